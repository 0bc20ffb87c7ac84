"""A `set` workload through PgBouncer, on psycopg2. Each of its threads logs in, adds some numbers and leaves.

    pgbouncer_client.py DSN [--adds N] [--idle SECONDS] [--deadline SECONDS]

`{}` in the DSN stands for the number of the thread. With a deadline, queries take a random time, and one that takes
too long is cancelled from a timer, as drivers do.
"""

import argparse
import contextlib
import itertools
import json
import os
import random
import sys
import threading
import time
from typing import Any

import psycopg2  # type: ignore[import-untyped]

parser = argparse.ArgumentParser()
parser.add_argument("dsn")
parser.add_argument("--adds", type=int, default=1, help="how many numbers a connection adds")
parser.add_argument("--idle", type=float, default=0.2, help="the longest pause between two connections")
parser.add_argument("--deadline", type=float, default=0)
options = parser.parse_args()


def say(thread: int, kind: str, f: str, **fields: Any) -> None:
    os.write(1, json.dumps({"process": thread, "type": kind, "f": f, **fields}).encode() + b"\n")


def connect(thread: int) -> Any:
    db = psycopg2.connect(options.dsn.format(thread), connect_timeout=5, sslmode="disable", gssencmode="disable")
    db.autocommit = True
    return db


def cancel(db: Any) -> None:
    with contextlib.suppress(psycopg2.Error):
        db.cancel()


def add(thread: int, db: Any, value: int) -> None:
    timer = threading.Timer(options.deadline, cancel, [db])
    if options.deadline:
        timer.start()
    say(thread, "invoke", "add", value=value)
    try:
        work = random.uniform(0, 2 * options.deadline)
        db.cursor().execute("INSERT INTO items SELECT %s FROM pg_sleep(%s)", (value, work))
        say(thread, "ok", "add", value=value)
    except psycopg2.Error as error:
        say(thread, "info", "add", error=str(error))
    # The connection is not used again while its cancel request is under way.
    if options.deadline:
        timer.cancel()
        timer.join()


def visit(thread: int) -> None:
    while True:
        try:
            with contextlib.closing(connect(thread)) as db:
                for _ in range(options.adds):
                    if not db.closed:
                        add(thread, db, next(values))
        except psycopg2.Error as error:
            print(str(error).strip(), file=sys.stderr)
        time.sleep(random.uniform(0, options.idle))


if os.environ["SEEDSTORM_PHASE"] == "final":
    cursor = connect(0).cursor()
    say(0, "invoke", "read")
    cursor.execute("SELECT v FROM items")
    say(0, "ok", "read", value=[row[0] for row in cursor])
else:
    values = itertools.count(int(os.environ["SEEDSTORM_FIRST_VALUE"]))
    for number in range(1, 4):
        threading.Thread(target=visit, args=[number]).start()
    visit(0)
