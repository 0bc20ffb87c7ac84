"""Counters in SQLite. One that RACY names is read before the transaction that adds to it."""

import json
import os
import sqlite3
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def connect():
    db = sqlite3.connect("/data/counters.db", isolation_level=None, timeout=20)
    db.execute("PRAGMA synchronous = EXTRA")
    return db


class Handler(BaseHTTPRequestHandler):
    def answer(self, value):
        body = json.dumps(value).encode()
        self.wfile.write(b"HTTP/1.0 200 OK\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body))

    def do_GET(self):
        self.answer([{"name": name, "total": total} for name, total in connect().execute("SELECT * FROM counters")])

    def do_POST(self):
        db, name = connect(), self.path[1:]
        if name in os.environ["RACY"]:
            db.execute("BEGIN IMMEDIATE")
            (total,) = db.execute("SELECT total FROM counters WHERE name = ?", [name]).fetchone()
            db.execute("COMMIT")
            db.execute("UPDATE counters SET total = ? WHERE name = ?", [total + 5, name])
        else:
            db.execute("UPDATE counters SET total = total + 5 WHERE name = ?", [name])
        self.answer({})


first = connect()
first.execute("CREATE TABLE IF NOT EXISTS counters (name TEXT PRIMARY KEY, total INTEGER)")
first.execute("INSERT OR IGNORE INTO counters VALUES ('a', 0), ('b', 0), ('c', 0)")
ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
