"""A report that is ready some time after its order. The arguments are those seconds, and how the server behaves."""

import json
import sqlite3
import sys
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

SECONDS, WAY = float(sys.argv[1]), sys.argv[2]


def run(statement, *values):
    with closing(sqlite3.connect("/data/app.db", isolation_level=None, timeout=20)) as db:
        db.execute("PRAGMA synchronous = EXTRA")
        return db.execute(statement, values).fetchall()


class Api(BaseHTTPRequestHandler):
    def do_GET(self):
        if WAY == "hangs after a restart" and IS_A_RESTART:
            time.sleep(1e6)
        [(due,)] = run("SELECT coalesce(max(due), 0) FROM reports")
        self.reply({"state": "ready" if time.time() >= due else "running"})

    def do_POST(self):
        run("INSERT INTO reports VALUES (?)", time.time() + SECONDS)
        self.reply({})

    def reply(self, content):
        body = json.dumps(content)
        self.wfile.write(f"HTTP/1.0 200 OK\r\ncontent-length: {len(body)}\r\n\r\n{body}".encode())


run("CREATE TABLE IF NOT EXISTS reports (due REAL)")
IS_A_RESTART = bool(run("SELECT due FROM reports"))
ThreadingHTTPServer(("0.0.0.0", 8080), Api).serve_forever()
