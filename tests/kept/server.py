#!/usr/bin/python3 -S
"""A set over HTTP that rewrites its log now and then. Its flaw: it empties the log before it writes it again."""
import os
import select
import socket
import sys

items: list[int] = []


def store(name: str, mode: str, values: list[int]) -> None:
    with open(name, mode) as file:
        file.write(b"".join(b"%d\n" % value for value in values))
        file.flush()
        os.fsync(file.fileno())


def sync_names() -> None:
    directory = os.open(".", os.O_RDONLY)
    os.fsync(directory)
    os.close(directory)


def compact() -> None:
    store("log", "wb", items)


def add(value: int) -> None:
    store("log", "ab", [value])
    items.append(value)
    if len(items) % 16 == 0:
        compact()


def load() -> None:
    with open("log", "a+b") as file:
        file.seek(0)
        text = file.read().partition(b"\0")[0]
        items.extend(map(int, text[: text.rfind(b"\n") + 1].split()))
    # After a failed sync, what was read may be in the cache alone.
    store("loaded", "wb", items)
    os.rename("loaded", "log")
    sync_names()


def answer(request: bytes) -> bytes:
    method, path = request.split()[:2]
    if method == b"PUT":
        add(int(path.rpartition(b"/")[2]))
    body = str(items if method == b"GET" else []).encode()
    return b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)


def serve(listener: socket.socket) -> None:
    requests: dict[socket.socket, bytes] = {}
    while True:
        for ready in select.select([listener, *requests], [], [])[0]:
            if ready is listener:
                requests[listener.accept()[0]] = b""
                continue
            try:
                requests[ready] += (more := ready.recv(4096))
                if requests[ready].endswith(b"\r\n\r\n"):
                    ready.sendall(answer(requests[ready]))
                    requests[ready] = b""
            except (ConnectionError, TimeoutError):
                more = b""
            if not more:
                del requests[ready]
                ready.close()


os.chdir(sys.argv[2])
load()
serve(socket.create_server((sys.argv[1], 8080)))
