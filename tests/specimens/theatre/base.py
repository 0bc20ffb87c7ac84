"""What the programs of a specimen with several actors share: its names, Redis and HTTP."""

import contextlib
import json
import os
import select
import socket
import sqlite3
import time
import urllib.request
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer
from pathlib import Path
from typing import Any

SPEC = json.loads((Path(__file__).parent / "specimen.json").read_text())
PLOT: str = SPEC["plot"]
BUG: bool = SPEC["bug"] is not None
NAME: dict[str, str] = SPEC["names"]

Body = dict[str, Any]
Handler = Callable[[Body], tuple[int, Any]]


def redis(*words: object, host: str = "db") -> Any:
    """Each command has a connection of its own, which waits for ever."""
    parts = [str(it).encode() for it in words]
    with socket.create_connection((host, 6379)) as link, link.makefile("rb") as replies:
        link.sendall(b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(it), it) for it in parts))

        def receive() -> Any:
            line = replies.readline().decode().strip()
            if line[:1] in "-":
                raise OSError(line)
            if line[1:] == "-1":
                return None
            if line[0] == "*":
                return [receive() for _ in range(int(line[1:]))]
            if line[0] == ":":
                return int(line[1:])
            return replies.readline().decode().strip() if line[0] == "$" else line[1:]

        return receive()


def atomically(script: str, keys: list[str], *values: object) -> Any:
    """`r` calls a command."""
    return redis("EVAL", f"local r = redis.call; {script}", len(keys), *keys, *values)


def sql(statement: str) -> list[object]:
    """For those that keep their data in SQLite."""
    with contextlib.closing(sqlite3.connect("/data/app.db", isolation_level=None, timeout=20)) as db:
        db.execute(f"PRAGMA synchronous = {'FULL' if BUG and PLOT == 'unsynced commit' else 'EXTRA'}")
        return db.execute(statement).fetchall()


def post(url: str, body: Body) -> Any:
    with urllib.request.urlopen(url, json.dumps(body).encode(), timeout=5) as reply:
        return json.load(reply)


def insist(work: Callable[[], object]) -> None:
    while True:
        try:
            work()
            return
        except OSError:
            time.sleep(1)


def serve(routes: dict[str, Handler], has_a_spare_worker: bool = False) -> None:
    """A handler gets the fields of the body, and `id` and `user` from the path and a header."""

    class Server(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            _, route, *rest = self.path.split("/")
            body = json.loads(self.rfile.read(int(self.headers["content-length"] or 0)) or "{}")
            body |= {"id": "".join(rest), "user": self.headers["x-ticket"]}
            try:
                status, value = routes[f"{self.command} {route}"](body)
            except (KeyError, TypeError, ValueError):
                status, value = 400, {}
            except OSError:
                status, value = 503, {}
            text = json.dumps(value).encode()
            self.wfile.write(b"HTTP/1.0 %d .\r\ncontent-length: %d\r\n\r\n%s" % (status, len(text), text))

        do_GET = do_POST

    if not has_a_spare_worker:
        ThreadingHTTPServer(("0.0.0.0", 8080), Server).serve_forever()
    # Each process takes one request at a time. The spare one is slower, so it gets only those that find the other busy.
    server = HTTPServer(("0.0.0.0", 8080), Server)
    server.socket.setblocking(False)
    delay = 0.05 if os.fork() == 0 else 0
    while select.select([server], [], []):
        time.sleep(delay)
        with contextlib.suppress(BlockingIOError):
            server.process_request(*server.get_request())


def amount(body: Body) -> int:
    if type(body["amount"]) is not int or not 0 < body["amount"] < 10**9:
        raise ValueError
    return body["amount"]
