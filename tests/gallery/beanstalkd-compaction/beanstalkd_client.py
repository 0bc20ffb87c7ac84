"""A `queue` workload for beanstalkd. Its arguments are the server, the delay of most jobs, and that of every tenth."""

import itertools
import json
import os
import socket
import sys
import time
from typing import Any

HOST, USUAL_DELAY, RARE_DELAY = sys.argv[1:]


def say(kind: str, f: str, **fields: Any) -> None:
    print(json.dumps({"type": kind, "f": f, **fields}), flush=True)


def ask(request: str) -> list[str]:
    connection.sendall(f"{request}\r\n".encode())
    return replies.readline().decode().split() or sys.exit("the connection has ended")


def enqueue(value: int) -> None:
    say("invoke", "enqueue", value=value)
    reply = ask(f"put 0 {USUAL_DELAY if value % 10 else RARE_DELAY} 2 {len(str(value))}\r\n{value}")
    say("ok" if reply[0] == "INSERTED" else "info", "enqueue", value=value)


def dequeue() -> bool:
    say("invoke", "dequeue")
    try:
        reply = ask("reserve-with-timeout 0")
        body = replies.read(int(reply[2]) + 2) if reply[0] == "RESERVED" else None
    except (OSError, SystemExit):
        # A job that was not deleted must come again, so this excuses no loss.
        say("fail", "dequeue")
        raise
    if body is None:
        say("ok" if reply[0] == "TIMED_OUT" else "fail", "dequeue", value=None)
        return False
    if body.endswith(b"\r\n"):
        say("ok", "dequeue", value=int(body))
    else:
        print(f"job {reply[1]} is damaged: {body!r}", flush=True)
        say("fail", "dequeue")
    ask(f"delete {reply[1]}")
    return True


connection = socket.create_connection((HOST, 11300), timeout=2)
replies = connection.makefile("rb")
if os.environ["SEEDSTORM_PHASE"] == "final":
    ask("kick 1000000")
    while dequeue():
        pass
    sys.exit(0)

for value in itertools.count(int(os.environ["SEEDSTORM_FIRST_VALUE"])):
    enqueue(value)
    dequeue()
    time.sleep(0.05)
