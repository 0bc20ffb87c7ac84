"""Writes in bursts. `everysec` may lose the last seconds, so a write counts only when it is three seconds old."""

import itertools
import json
import os
import random
import socket
import sys
import time

stream = socket.create_connection((sys.argv[1], 6379), timeout=2).makefile("rwb")


def reply() -> str:
    line = stream.readline().decode()
    if line[:1] == "*":
        return " ".join(reply() for _ in range(int(line[1:])))
    if line[:1] == "$":
        return stream.read(int(line[1:]) + 2).decode()
    if line[:1] != ":":
        sys.exit(line or "the connection has ended")
    return line


def ask(command: str) -> str:
    stream.write(f"{command}\r\n".encode())
    stream.flush()
    return reply()


def say(kind: str, f: str, value: object, process: int = 0) -> None:
    print(json.dumps({"type": kind, "f": f, "value": value, "process": process}), flush=True)


def disk_keeps_up() -> bool:
    time.sleep(0.5)
    info = ask("INFO persistence").split()
    return {"aof_last_write_status:ok", "aof_buffer_length:0", "aof_pending_bio_fsync:0"} <= set(info)


if os.environ["SEEDSTORM_PHASE"] == "final":
    say("invoke", "read", None)
    say("ok", "read", [int(word) for word in ask("SMEMBERS s").split()])
    sys.exit()

values = itertools.count(int(os.environ["SEEDSTORM_FIRST_VALUE"]))
while True:
    burst = list(itertools.islice(values, random.randint(5, 30)))
    for process, value in enumerate(burst):
        say("invoke", "add", value, process)
        ask(f"SADD s {value}")
        time.sleep(0.01)
    # The connection is still the same, and so is the server's process.
    healthy = 0
    while healthy < 6:
        healthy = healthy + 1 if disk_keeps_up() else 0
    for process, value in enumerate(burst):
        say("ok", "add", value, process)
    time.sleep(random.uniform(0, 5))
