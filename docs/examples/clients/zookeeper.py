"""A `set` workload for ZooKeeper, on Kazoo.

    command = ["python3", "zookeeper.py", "${each zk: ${name}}"]
"""

import itertools
import json
import os
import sys
import time
from typing import Any

from kazoo.client import KazooClient  # type: ignore[import-untyped]
from kazoo.exceptions import KazooException  # type: ignore[import-untyped]
from kazoo.handlers.threading import KazooTimeoutError  # type: ignore[import-untyped]

HOSTS = sys.argv[1].split(",")
PREFIX = "seedstorm-"


def say(kind: str, f: str, **fields: Any) -> None:
    print(json.dumps({"type": kind, "f": f, **fields}), flush=True)


def connect(hosts: list[str]) -> KazooClient:
    # It reconnects by itself, but sends no request twice. By default its pauses would grow to an hour.
    client = KazooClient(",".join(hosts), timeout=4, connection_retry={"max_tries": -1, "max_delay": 1})
    client.start(timeout=4)
    return client


def read(host: str) -> bool:
    say("invoke", "read", node=host)
    try:
        server = connect([host])
        server.sync_async("/").get(timeout=2)
        names = server.get_children_async("/").get(timeout=2)
    except (KazooException, KazooTimeoutError) as error:
        say("fail", "read", error=repr(error))
        return False
    say("ok", "read", value=[int(name.removeprefix(PREFIX)) for name in names if name.startswith(PREFIX)])
    return True


if os.environ["SEEDSTORM_PHASE"] == "final":
    sys.exit(0 if all([read(host) for host in HOSTS]) else 1)

ensemble = connect(HOSTS)
for value in itertools.count(int(os.environ["SEEDSTORM_FIRST_VALUE"])):
    say("invoke", "add", value=value)
    try:
        ensemble.create_async(f"/{PREFIX}{value}").get(timeout=2)
        say("ok", "add", value=value)
    except (KazooException, KazooTimeoutError) as error:
        # A lost connection and an expired session both leave it open.
        say("info", "add", error=repr(error))
    time.sleep(0.05)
