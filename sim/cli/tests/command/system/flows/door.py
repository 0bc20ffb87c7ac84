"""A booking gets a random code for the door, and a cancellation resets that. The two must not cross."""

import json
import secrets
import sqlite3
import sys
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

TRAITS = sys.argv[1]
RESET = 111111 if "default" in TRAITS else None
links = set()


def connect():
    return closing(sqlite3.connect("/data/door.db", isolation_level=None, timeout=20))


def give_a_code(db):
    if "sound" in TRAITS:
        db.execute("BEGIN IMMEDIATE")
    if not db.execute("SELECT 1 FROM room WHERE bookings").fetchall():
        return 409
    db.execute("UPDATE door SET code = ?", [200000 + secrets.randbelow(800000)])
    db.commit()
    return 200


class Api(BaseHTTPRequestHandler):
    def do_GET(self):
        with connect() as db:
            bookings, code = db.execute("SELECT * FROM room, door").fetchone()
        self.reply(200, {"rooms": [{"bookings": bookings}], "doors": [{"code": code}]})

    def do_POST(self):
        with connect() as db:
            if self.path == "/book":
                db.execute("UPDATE room SET bookings = bookings + 1")
                links.add(link := secrets.token_hex(16))
                self.reply(200, {"link": link})
            elif self.path == "/code":
                self.reply(give_a_code(db), {})
            elif "forgetful" in TRAITS and self.path.split("/")[2] not in links:
                self.reply(404, {})
            else:
                db.execute("BEGIN IMMEDIATE")
                db.execute("UPDATE room SET bookings = max(bookings - 1, 0)")
                db.execute("UPDATE door SET code = ?", [RESET])
                db.commit()
                self.reply(200, {})

    def reply(self, status, content):
        body = json.dumps(content)
        self.wfile.write(f"HTTP/1.0 {status} X\r\ncontent-length: {len(body)}\r\n\r\n{body}".encode())


with connect() as first:
    first.execute("CREATE TABLE IF NOT EXISTS room AS SELECT 0 bookings")
    first.execute("CREATE TABLE IF NOT EXISTS door AS SELECT ? code", [RESET])
ThreadingHTTPServer(("0.0.0.0", 8080), Api).serve_forever()
