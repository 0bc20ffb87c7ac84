"""A route for each habit of ordinary applications that could mislead a trial. Any GET lists the rows."""

import json
import os
import random
import sqlite3
import time
import urllib.request
from contextlib import closing
from datetime import datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


def connect():
    db = sqlite3.connect("/data/app.db", timeout=20, isolation_level=None)
    if "SYNCHRONOUS" in os.environ:
        db.execute(f"PRAGMA synchronous = {os.environ['SYNCHRONOUS']}")
    return closing(db)


def change(db, path):
    """The status and the body."""
    (value,) = db.execute("SELECT value FROM row WHERE id = 1").fetchone()
    if path == "/renew":
        # The bug: two renewals at once give one extension.
        later = datetime.fromisoformat(value) + timedelta(30)
        db.execute("UPDATE row SET value = ? WHERE id = 1", [later.isoformat()])
    elif path == "/invite":
        code = "".join(random.choices("abcdefghijklmnopqrstuvwxyz", k=6))
        if not db.execute("INSERT OR IGNORE INTO row VALUES (0, ?)", [code]).rowcount:
            return 409, {}
    elif path == "/bookmark":
        try:
            preview = str(urllib.request.urlopen("http://previews:8080/preview", b"{}", 5).status)
        except OSError:
            preview = "no preview"
        db.execute("INSERT OR REPLACE INTO row VALUES (0, ?)", [preview])
    elif path == "/upload":
        db.execute("INSERT OR REPLACE INTO row VALUES (0, ?)", [time.time()])
    elif path == "/publish":
        latest = time.time() - int(os.environ.get("JOB_SECONDS", 6))
        is_ready = db.execute("DELETE FROM row WHERE id = 0 AND value < ?", [latest]).rowcount
        return 200 if is_ready else 409, {}
    elif path == "/book":
        # The bug: a claim that no read shows is committed before the booking.
        if not db.execute("INSERT OR IGNORE INTO claim VALUES (1)").rowcount:
            return 409, {}
        db.execute("INSERT INTO row VALUES (0, 'booked')")
    elif path == "/sign-up" and not db.execute("SELECT 1 FROM row WHERE id = 0").fetchone():
        # The bug: the second of two at once gets the database's error.
        try:
            db.execute("INSERT INTO row VALUES (0, 'member')")
        except sqlite3.IntegrityError:
            return 500, {}
    elif path == "/add":
        db.execute("INSERT INTO claim VALUES (NULL)")
    elif path == "/graphql":
        return 200, {"data": None, "errors": [{"message": "not authenticated"}]}
    return 200, {}


class Handler(BaseHTTPRequestHandler):
    # Connections are kept for as long as one of the pauses between polls.
    protocol_version, timeout = "HTTP/1.1", 2

    def answer(self, status, body):
        text = json.dumps(body).encode()
        self.send_response(status)
        if status == 302:
            self.send_header("location", "/login")
        self.send_header("content-length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def do_GET(self):
        with connect() as db:
            if self.path == "/count":
                return self.answer(200, {"count": db.execute("SELECT count(*) FROM claim").fetchone()[0]})
            elif "action=renew" in self.path or self.path.startswith("/take"):
                change(db, "/renew")
            elif self.path == "/extend":
                db.execute("BEGIN IMMEDIATE")
                change(db, "/renew")
                db.commit()
            elif self.path == "/reset":
                db.execute("UPDATE row SET value = '2027-03-01T09:00:00+00:00' WHERE id = 1")
            elif self.path.startswith(("/visit", "/change-log")):
                db.execute("INSERT INTO claim VALUES (NULL)")
            rows = db.execute("SELECT value FROM row WHERE id < 2").fetchall()
        status = 302 if self.path.startswith(("/private", "/take", "/visit", "/extend", "/reset")) else 200
        if self.path == "/visit" and rows[0][0] > "2027-04-15":
            status = 410
        self.answer(status, [] if self.path.endswith("=other") else rows)

    def do_POST(self):
        self.rfile.read(int(self.headers.get("content-length", 0)))
        if self.path == "/strict" and self.headers["host"] != "localhost:3000":
            return self.answer(400, {})
        with connect() as db:
            self.answer(*((302, {}) if self.path in ("/login", "/private") else change(db, self.path)))


with connect() as db:
    db.execute("CREATE TABLE IF NOT EXISTS claim (seat INTEGER PRIMARY KEY)")
    db.executescript("CREATE TABLE IF NOT EXISTS row (id INTEGER PRIMARY KEY, value); BEGIN")
    rows = [[1 + number] for number in range(int(os.environ.get("ROWS", 1)))]
    db.executemany("INSERT OR IGNORE INTO row VALUES (?, '2027-03-01T09:00:00+00:00')", rows)
    db.commit()
ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
