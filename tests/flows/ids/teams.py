"""Teams in Redis, listed by their points. A bonus may overwrite a fine, which puts another team first."""

import importlib
import json
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

store = importlib.import_module("redis").Redis("db")
START = {"red": 57, "blue": 10}


def points(team: str) -> int:
    return int(store.get(f"points:{team}") or 0)


class Handler(BaseHTTPRequestHandler):
    def answer(self, content: object) -> None:
        body = json.dumps(content).encode()
        self.wfile.write(b"HTTP/1.0 200 OK\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body))

    def do_GET(self) -> None:
        if self.path == "/teams":
            self.answer([{"id": team} for team in sorted(START, key=points, reverse=True)])
        else:
            self.answer({"points": points(self.path.removeprefix("/teams/"))})

    def do_POST(self) -> None:
        if self.path == "/open":
            store.mset({f"points:{team}": number for team, number in START.items()})
        elif self.path == "/fine":
            store.decrby("points:blue", 5)
        elif store.setnx("has-a-bonus", "yes"):
            store.set("points:blue", points("blue") + 50)
        self.answer({})


ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
