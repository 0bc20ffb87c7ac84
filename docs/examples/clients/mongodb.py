"""A `set` workload for a replica set of MongoDB, or for one server, on PyMongo.

    command = ["python3", "mongodb.py", "${each db: ${name}}"]

MONGODB_USER and MONGODB_PASSWORD log in, if they are set.
"""

import itertools
import json
import os
import sys
import time
from typing import Any

from pymongo import MongoClient
from pymongo.collection import Collection
from pymongo.errors import PyMongoError, ServerSelectionTimeoutError

HOSTS = sys.argv[1].split(",")


def say(kind: str, f: str, **fields: Any) -> None:
    print(json.dumps({"type": kind, "f": f, **fields}), flush=True)


def connect(hosts: list[str], **options: Any) -> "Collection[dict[str, int]]":
    client: "MongoClient[dict[str, int]]" = MongoClient(
        hosts,
        username=os.environ.get("MONGODB_USER"),
        password=os.environ.get("MONGODB_PASSWORD"),
        retryWrites=False,
        retryReads=False,
        serverSelectionTimeoutMS=2000,
        connectTimeoutMS=2000,
        socketTimeoutMS=2000,
        **options,
    )
    return client.seedstorm.items


def read(host: str) -> bool:
    say("invoke", "read", node=host)
    try:
        member = connect([host], directConnection=True, readPreference="nearest", readConcernLevel="majority")
        say("ok", "read", value=[item["_id"] for item in member.find()])
    except PyMongoError as error:
        say("fail", "read", error=repr(error))
        return False
    return True


if os.environ["SEEDSTORM_PHASE"] == "final":
    sys.exit(0 if all([read(host) for host in HOSTS]) else 1)

# Anything weaker may be rolled back, by design.
items = connect(HOSTS, w="majority", journal=True)
for value in itertools.count(int(os.environ["SEEDSTORM_FIRST_VALUE"])):
    say("invoke", "add", value=value)
    try:
        items.insert_one({"_id": value})
        say("ok", "add", value=value)
    except ServerSelectionTimeoutError as error:
        say("fail", "add", error=repr(error))
    except PyMongoError as error:
        # "Not primary" also comes from one that has stepped down after the write.
        say("info", "add", error=repr(error))
    time.sleep(0.05)
