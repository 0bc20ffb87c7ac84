"""Adds each value by remote write, as a series `item` with the label `n`."""

import itertools
import json
import os
import struct
import sys
import time
from collections.abc import Callable
from http.client import HTTPConnection, HTTPException


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, data: bytes) -> bytes:
    return bytes([number << 3 | 2]) + varint(len(data)) + data


def ask(method: str, path: str, body: bytes | None = None) -> bytes:
    connection = HTTPConnection(sys.argv[1], timeout=2)
    connection.request(method, path, body)
    reply = connection.getresponse()
    if reply.status >= 300:
        raise HTTPException(reply.status, reply.read())
    return reply.read()


def add(value: int) -> int:
    # The filler takes as much of the log as a scrape of several hundred series.
    labels = {"__name__": "item", "filler": os.urandom(4000).hex(), "n": str(value)}
    series = b"".join(field(1, field(1, name.encode()) + field(2, text.encode())) for name, text in labels.items())
    sample = b"\x09" + struct.pack("<d", 1) + b"\x10" + varint(1000)
    message = field(1, series + field(2, sample))
    # A block of Snappy may consist of one uncompressed literal.
    ask("POST", "/api/v1/write", varint(len(message)) + b"\xf4" + struct.pack("<H", len(message) - 1) + message)
    return value


def read() -> list[int]:
    answer = json.loads(ask("GET", "/api/v1/query?time=1&query=sum+by+(n)(item)"))
    return [int(series["metric"]["n"]) for series in answer["data"]["result"]]


def attempt(f: str, value: int | None, action: Callable[[], object]) -> bool:
    print(json.dumps({"type": "invoke", "f": f, "value": value}), flush=True)
    try:
        print(json.dumps({"type": "ok", "f": f, "value": action()}), flush=True)
        return True
    except (OSError, HTTPException) as error:
        print(json.dumps({"type": "info", "f": f, "error": str(error)}), flush=True)
        return False


if os.environ["SEEDSTORM_PHASE"] == "final":
    sys.exit(not attempt("read", None, read))
for item in itertools.count(int(os.environ["SEEDSTORM_FIRST_VALUE"])):
    attempt("add", item, lambda: add(item))
    time.sleep(0.2)
