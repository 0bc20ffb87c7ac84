"""`try HOST` adds a learner that never starts, asks for its promotion, and removes it again. `check HOST` looks for a
voter that has never run."""

import http.client
import json
import sys
from typing import Any

CANNOT_TELL = 75
ROUNDS = 10
connection = http.client.HTTPConnection(sys.argv[2], 2379, timeout=10)


def member(verb: str, **request: Any) -> dict[str, Any]:
    connection.request("POST", f"/v3/cluster/member/{verb}", json.dumps(request))
    reply: dict[str, Any] = json.load(connection.getresponse())
    return reply


def strangers() -> list[dict[str, Any]]:
    """A member has a name once it has run."""
    return [it for it in member("list")["members"] if "name" not in it]


def try_promotions() -> int:
    for left in strangers():
        if left.get("isLearner"):
            member("remove", ID=left["ID"])
    for number in range(ROUNDS):
        # An id is made of the URL and the second, and a removed one is refused.
        added = member("add", peerURLs=[f"http://10.0.0.99:{2380 + number}"], isLearner=True)
        if "member" not in added:
            print(added)
            return 1
        if "learner member which is in sync" not in member("promote", ID=added["member"]["ID"]).get("message", ""):
            break
        member("remove", ID=added["member"]["ID"])
    return 0


def check() -> int:
    try:
        voters = [it for it in strangers() if not it.get("isLearner")]
    except (OSError, KeyError, http.client.HTTPException):
        return CANNOT_TELL
    print(voters)
    return int(bool(voters))


sys.exit(try_promotions() if sys.argv[1] == "try" else check())
