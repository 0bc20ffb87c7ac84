"""Reports that are ready some time after their order. The arguments are those seconds, and what a restart breaks."""

import json
import sqlite3
import sys
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

SECONDS, STARTED = float(sys.argv[1]), time.monotonic()


def run(statement, *values):
    with closing(sqlite3.connect("/data/app.db", isolation_level=None, timeout=20)) as db:
        db.execute("PRAGMA synchronous = EXTRA")
        return db.execute(statement, values).fetchall()


class Api(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path == "/home":
            return self.reply({}, 500 if BROKEN == "the home page" and time.monotonic() - STARTED < 300 else 200)
        if BROKEN == "the polls":
            time.sleep(1e6)
        [(due,)] = run("SELECT coalesce(max(due), 0) FROM reports")
        return self.reply({"state": "ready" if time.time() >= due and BROKEN != "the worker" else "running"})

    def do_POST(self):
        run("INSERT INTO reports VALUES (?)", time.time() + SECONDS)
        self.reply({})

    def reply(self, content, status=200):
        body = json.dumps(content)
        self.wfile.write(f"HTTP/1.0 {status} X\r\ncontent-length: {len(body)}\r\n\r\n{body}".encode())


run("CREATE TABLE IF NOT EXISTS reports (due REAL)")
BROKEN = sys.argv[2] if run("SELECT due FROM reports") else "nothing"
ThreadingHTTPServer(("0.0.0.0", 8080), Api).serve_forever()
