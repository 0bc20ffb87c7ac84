"""Teams in Redis, listed by their points. Two bugs put another team first.

A bonus may overwrite a fine. And a new team may get its points twice, if it is both founded and invited.
"""

import importlib
import json
import secrets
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
            green = store.get("id-of-green")
            ids = {team: team for team in START} | ({"green": green.decode()} if green else {})
            self.answer([{"id": ids[team]} for team in sorted(ids, key=points, reverse=True)])
        else:
            team = self.path.removeprefix("/teams/")
            self.answer({"points": points(team if team in START else "green")})

    def do_POST(self) -> None:
        if self.path == "/open":
            store.mset({f"points:{team}": number for team, number in START.items()})
        elif self.path == "/fine":
            store.decrby("points:blue", 5)
        elif self.path in ("/found", "/invite"):
            if store.setnx(f"done:{self.path}", "yes") and not store.exists("id-of-green"):
                store.pipeline().setnx("id-of-green", secrets.token_hex(16)).incrby("points:green", 40).execute()
        elif store.setnx("has-a-bonus", "yes"):
            store.set("points:blue", points("blue") + 50)
        self.answer({})


ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
