"""A `set` workload for MySQL, MariaDB and Galera, on PyMySQL.

    command = ["python3", "mysql.py", "${each db: ${name}}"]

MYSQL_USER (root by default) and MYSQL_PASSWORD log in. The user must be allowed to create a database.
"""

import itertools
import json
import os
import random
import sys
import time
from typing import Any

import pymysql
from pymysql.constants import ER

HOSTS = sys.argv[1].split(",")
NO_TABLE = (ER.BAD_DB_ERROR, ER.NO_SUCH_TABLE)


def say(kind: str, f: str, **fields: Any) -> None:
    print(json.dumps({"type": kind, "f": f, **fields}), flush=True)


def connect(host: str) -> pymysql.cursors.Cursor:
    user, password = os.environ.get("MYSQL_USER", "root"), os.environ.get("MYSQL_PASSWORD", "")
    return pymysql.connect(
        host=host, user=user, password=password, autocommit=True, connect_timeout=2, read_timeout=2, write_timeout=2
    ).cursor()


def add_until_an_error(host: str, values: "itertools.count[int]") -> None:
    db = connect(host)
    if not db.execute("SELECT 1 FROM information_schema.tables WHERE table_schema = 'seedstorm'"):
        db.execute("CREATE DATABASE IF NOT EXISTS seedstorm")
        db.execute("CREATE TABLE IF NOT EXISTS seedstorm.items (v BIGINT PRIMARY KEY)")
    for value in values:
        say("invoke", "add", value=value, node=host)
        try:
            db.execute("INSERT INTO seedstorm.items VALUES (%s)", (value,))
        except (pymysql.MySQLError, OSError) as error:
            # Not even a deadlock is certain: a cluster may report one for a write that its other members commit.
            say("info", "add", error=repr(error))
            raise
        say("ok", "add", value=value)
        time.sleep(0.05)


def read(host: str) -> bool:
    say("invoke", "read", node=host)
    try:
        db = connect(host)
        db.execute("SELECT v FROM seedstorm.items")
        say("ok", "read", value=[row[0] for row in db.fetchall()])
    except (pymysql.MySQLError, OSError) as error:
        if not error.args or error.args[0] not in NO_TABLE:
            say("fail", "read", error=repr(error))
            return False
        say("ok", "read", value=[])
    return True


if os.environ["SEEDSTORM_PHASE"] == "final":
    sys.exit(0 if all([read(host) for host in HOSTS]) else 1)

values = itertools.count(int(os.environ["SEEDSTORM_FIRST_VALUE"]))
while True:
    try:
        add_until_an_error(random.choice(HOSTS), values)
    except (pymysql.MySQLError, OSError) as error:
        print(repr(error), file=sys.stderr)
        time.sleep(0.2)
