"""Eight counters, each with a log that is written in a commit of its own. The argument names a bug."""

import contextlib
import json
import os
import random
import sqlite3
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BUG = sys.argv[1]
messages = []


def connect():
    db = sqlite3.connect("/data/long.db", isolation_level=None, timeout=20)
    db.execute("PRAGMA synchronous = FULL")
    return contextlib.closing(db)


def total_of(db, name):
    return db.execute("SELECT total FROM counters WHERE name = ?", [name]).fetchall()[0][0]


class Handler(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def answer(self, value, status=200, headers=""):
        body = json.dumps(value)
        head = f"HTTP/1.0 {status} X\r\n{headers}content-type: application/json\r\ncontent-length: {len(body)}"
        self.wfile.write(f"{head}\r\n\r\n{body}".encode())

    def do_GET(self):
        if BUG == "torn-cache" and self.path == "/a":
            with open("/data/cache", "w") as cache:
                cache.write("page")
        # As dear as the page of a large application.
        for _ in range(3000 if self.path in ("/b", "/c") else 0):
            os.path.exists("/data/template")
        with connect() as db:
            if BUG == "idle-write" and self.path == "/":
                db.execute("INSERT INTO log VALUES ('for a moment')")
                db.execute("DELETE FROM log WHERE name = 'for a moment'")
            if BUG == "moody" and random.Random(time.time_ns()).random() < 0.3:
                db.execute("INSERT INTO log VALUES ('by chance')")
            if self.path == "/":
                self.answer({"message": messages.pop() if messages else "none"})
            elif self.path == "/a" and BUG == "lost-update":
                # The first step with that damage must not stand for the other, whose page shows it.
                self.answer({"total": "hidden"})
            elif self.path.startswith("/log/"):
                self.answer({"entries": db.execute("SELECT count(*) FROM log").fetchall()[0][0]})
            else:
                self.answer({"total": total_of(db, self.path[1:])})

    def edit(self, db):
        """An optimistic lock. Only the next page says whether it has held."""
        old = total_of(db, "h")
        is_saved = db.execute("UPDATE counters SET total = ? WHERE name = 'h' AND total = ?", [old + 500, old]).rowcount
        messages.append("saved" if is_saved or BUG == "silent-conflict" else "somebody else was faster")
        self.answer({}, 303, "location: /\r\n")

    def do_POST(self):
        name = self.path[1:]
        with connect() as db:
            if name == "h":
                return self.edit(db)
            stale = total_of(db, name) if name in ("a", "c") and BUG == "lost-update" else None
            db.execute("BEGIN IMMEDIATE")
            db.execute("UPDATE counters SET total = coalesce(?, total) + 500 WHERE name = ?", [stale, name])
            db.execute("INSERT INTO payments VALUES (?)", [name])
            db.execute("COMMIT")
            db.execute("INSERT INTO log VALUES (?)", [name])
        self.answer({"log": "main"})


with connect() as first:
    first.execute("PRAGMA journal_mode = WAL")
    first.execute("CREATE TABLE IF NOT EXISTS counters (name TEXT PRIMARY KEY, total INTEGER)")
    first.execute("CREATE TABLE IF NOT EXISTS log (name TEXT)")
    first.execute("CREATE TABLE IF NOT EXISTS payments (name TEXT)")
    first.executemany("INSERT OR IGNORE INTO counters VALUES (?, 1000)", "abcdefgh")
ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
