"""Makes the replica set `rs` of the hosts that it is given, as `rs.initiate()` does in mongosh."""

import sys
from typing import Any

from pymongo import MongoClient
from pymongo.errors import OperationFailure

ALREADY_INITIALIZED = 23

hosts = sys.argv[1:]
members = [{"_id": number, "host": host} for number, host in enumerate(hosts)]
settings = {"electionTimeoutMillis": 2000, "heartbeatIntervalMillis": 500}
first: "MongoClient[dict[str, Any]]" = MongoClient(hosts[0], directConnection=True)
try:
    first.admin.command("replSetInitiate", {"_id": "rs", "members": members, "settings": settings})
except OperationFailure as error:
    # A job runs again if a fault has made it fail.
    if error.code != ALREADY_INITIALIZED:
        raise
