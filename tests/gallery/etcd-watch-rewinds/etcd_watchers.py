"""Writes one key, and keeps a watch of it open on each member for as long as that member lets it."""

import base64
import http.client
import itertools
import json
import os
import signal
import sys
import threading
import time
from typing import Any

HOSTS = sys.argv[1].split(",")
KEY = "aw=="
ERRORS = (OSError, ValueError, KeyError, http.client.HTTPException)
watches: dict[int, list[int]] = {}


def say(kind: str, process: int, function: str, value: Any) -> None:
    os.write(1, json.dumps({"type": kind, "process": process, "f": function, "value": value}).encode() + b"\n")


def post(host: str, path: str, body: Any, timeout: float | None) -> http.client.HTTPResponse:
    connection = http.client.HTTPConnection(host, 2379, timeout=timeout)
    connection.request("POST", path, json.dumps(body))
    return connection.getresponse()


def values_of(events: list[Any]) -> list[int]:
    return [int(base64.b64decode(it["kv"]["value"])) for it in events]


def write(process: int, host: str, value: int) -> None:
    say("invoke", process, "write", value)
    try:
        body = {"key": KEY, "value": base64.b64encode(b"%d" % value).decode()}
        done = "header" in json.load(post(host, "/v3/kv/put", body, 1))
    except ERRORS:
        done = False
    say("ok" if done else "info", process, "write", value)


def keep_writing(process: int, host: str) -> None:
    for value in itertools.count(int(os.environ["SEEDSTORM_FIRST_VALUE"]) + process, len(HOSTS)):
        write(process, host, value)
        time.sleep(0.4)


def keep_watching(process: int, host: str) -> None:
    # The first watch is short, because the faults begin only when something has been read.
    for limit in itertools.chain([1], itertools.repeat(sys.maxsize)):
        say("invoke", process, "watch", None)
        seen = watches[process] = []
        try:
            for line in post(host, "/v3/watch", {"create_request": {"key": KEY}}, None):
                seen += values_of(json.loads(line)["result"].get("events", []))
                if len(seen) >= limit:
                    break
        except ERRORS:
            time.sleep(0.5)
        say("ok", process, "watch", watches.pop(process))


def read_history(host: str) -> None:
    """Watches from the first revision to the newest."""
    newest = json.load(post(host, "/v3/kv/range", {"key": KEY}, 2))["kvs"][0]["mod_revision"]
    say("invoke", 0, "watch", None)
    events: list[Any] = []
    stream = post(host, "/v3/watch", {"create_request": {"key": KEY, "start_revision": 1}}, 2)
    while not any(it["kv"]["mod_revision"] == newest for it in events):
        events += json.loads(stream.readline())["result"].get("events", [])
    say("ok", 0, "watch", values_of(events))


if os.environ["SEEDSTORM_PHASE"] == "final":
    for member in HOSTS:
        read_history(member)
else:
    signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
    for number, member in enumerate(HOSTS):
        threading.Thread(target=keep_writing, args=(number, member), daemon=True).start()
        threading.Thread(target=keep_watching, args=(len(HOSTS) + number, member), daemon=True).start()
    signal.sigwait([signal.SIGTERM])
    # A member that has fallen behind needs a moment to catch up. Seedstorm waits two seconds for the client.
    time.sleep(1.5)
    for number, values in list(watches.items()):
        say("ok", number, "watch", values)
    os._exit(0)
