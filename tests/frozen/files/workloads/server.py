"""Cells and lists in memory, over HTTP, RESP, PostgreSQL's protocol and NATS's. A request is a name and numbers."""

import base64
import json
import socket
import struct
import sys
import threading
from collections.abc import Callable
from typing import Any, BinaryIO

cells: dict[int, int] = {}
lists: dict[int, list[int]] = {}
lock = threading.Lock()
Send = Callable[[bytes], None]


def write(key: int, value: int) -> int:
    cells[key] = value
    return value


def add(key: int, amount: int) -> int:
    return write(key, cells.get(key, 0) + amount)


def append(key: int, value: int) -> int:
    lists.setdefault(key, []).append(value)
    return value


CALLS: dict[str, Callable[..., Any]] = {
    "ping": lambda: {"ok": True, "session": 7},
    "get": cells.get,
    "wrapped": lambda key: {"value": base64.b64encode(str(cells.get(key, 0)).encode()).decode(), "key": key},
    "put": write,
    "add": add,
    "cas": lambda key, old, new: cells.get(key, 0) == old and write(key, new) == new,
    "move": lambda source, target, amount: [add(source, -amount), add(target, amount)],
    "all": lambda: cells,
    "append": append,
    "items": lambda key: lists.get(key, [])[:],
    "pop": lambda key: lists[key].pop(0) if lists.get(key) else None,
    "txn": lambda *steps: [[f, key, cells.get(key) if f == "r" else write(key, value)] for f, key, value in steps],
}


def call(name: str, *arguments: Any) -> Any:
    with lock:
        return json.loads(json.dumps(CALLS[name](*(int(it) if isinstance(it, str) else it for it in arguments))))


def http(stream: BinaryIO, send: Send) -> None:
    while line := stream.readline():
        headers = dict(it.decode().lower().strip().split(": ", 1) for it in iter(stream.readline, b"\r\n"))
        body = stream.read(int(headers.get("content-length", 0)))
        _, name, *words = line.decode().split()[1].split("/")
        if name == "events":
            reply = "".join(f"{value}\n" for value in call("items", 0))
        else:
            reply = json.dumps(call(name, *(json.loads(body) if body else words)))
        send(f"HTTP/1.1 200 OK\r\ncontent-length: {len(reply)}\r\n\r\n{reply}".encode())


def frame(value: Any) -> str:
    if isinstance(value, list):
        return f"*{len(value)}\r\n" + "".join(map(frame, value))
    return "$-1\r\n" if value is None else f":{int(value)}\r\n"


def resp(stream: BinaryIO, send: Send) -> None:
    queued: list[list[str]] | None = None
    while line := stream.readline():
        words = [stream.readline().decode().strip() for _ in range(2 * int(line[1:]))][1::2]
        reply = "+OK\r\n"
        if words[0] == "MULTI":
            queued = []
        elif words[0] == "EXEC" and queued is not None:
            with lock:
                reply, queued = frame([CALLS[name](*map(int, rest)) for name, *rest in queued]), None
        elif queued is not None:
            queued.append(words)
            reply = "+QUEUED\r\n"
        elif words[0] != "AUTH":
            reply = frame(call(*words))
        send(reply.encode())


def postgres(stream: BinaryIO, send: Send) -> None:
    def message(kind: bytes, body: bytes) -> bytes:
        return kind + struct.pack("!i", len(body) + 4) + body

    def receive() -> bytes:
        return stream.read(max(int.from_bytes(stream.read(4), "big") - 4, 0))

    if b"user\0ann\0database\0shop\0" not in receive():
        return
    send(message(b"R", bytes(4)) + message(b"Z", b"I"))
    while stream.read(1) == b"Q":
        value = str(call(*receive().decode().strip("\0").split()[1:])).encode()
        row = message(b"T", b"\0\1v\0" + bytes(18)) + message(b"D", struct.pack("!hi", 1, len(value)) + value)
        send(row + message(b"C", b"SELECT 1\0") + message(b"Z", b"I"))


def nats(stream: BinaryIO, send: Send) -> None:
    subscriptions = {}
    while line := stream.readline():
        verb, *words = line.decode().split()
        if verb == "PING":
            send(b"PONG\r\n")
        elif verb == "SUB":
            subscriptions[words[0]] = words[-1]
        elif verb == "PUB":
            body = stream.read(int(words[-1]) + 2).decode().split()
            reply = json.dumps(call(*words[0].split("."), *body))
            send(f"MSG {words[1]} {subscriptions[words[1]]} {len(reply)}\r\n{reply}\r\n".encode())


port, serve = {"http": (80, http), "resp": (6379, resp), "postgres": (5432, postgres), "nats": (4222, nats)}[sys.argv[1]]
listener = socket.create_server(("", port))
while True:
    peer = listener.accept()[0]
    threading.Thread(target=serve, args=(peer.makefile("rb"), peer.sendall), daemon=True).start()
