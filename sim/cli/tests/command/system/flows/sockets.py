"""A till on WebSockets that stores who comes and goes. Each socket has a token, and holds a seat until it closes."""

import base64
import contextlib
import hashlib
import json
import secrets
import sqlite3
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BUG = sys.argv[1]
SCHEMA = """
CREATE TABLE IF NOT EXISTS log (word);
CREATE TABLE IF NOT EXISTS seat (holder);
CREATE TABLE IF NOT EXISTS till AS SELECT 100 cash, 0 sales, 0 is_closed;
"""


def connect():
    db = sqlite3.connect("/data/app.db", isolation_level=None, timeout=20)
    db.execute("PRAGMA synchronous = EXTRA")
    return contextlib.closing(db)


def act(db, action, token):
    if action == "sell":
        ((cash,),) = db.execute("SELECT cash FROM till").fetchall()
        db.execute("UPDATE till SET cash = ?, sales = sales + 1", [cash + 30])
    elif action == "close":
        if db.execute("UPDATE till SET is_closed = 1 WHERE NOT is_closed").rowcount:
            db.execute("UPDATE till SET cash = 5")
    elif action == "hold":
        if db.execute("SELECT 1 FROM seat").fetchall():
            return {"ok": False}
        db.execute("INSERT INTO seat VALUES (?)", [token])
    return {"ok": True}


def answer(db, action, token, has_entered):
    """A socket that has not entered gets answers with the usual fields."""
    if action == "look":
        query = "SELECT cash, (SELECT count(*) FROM seat) FROM till"
        return dict(zip(["cash", "seats"], db.execute(query).fetchall()[0] if has_entered else [0, 0], strict=True))
    if not has_entered or action == "enter":
        return {"ok": has_entered}
    if action != BUG:
        db.execute("BEGIN IMMEDIATE")
    reply = act(db, action, token)
    db.commit()
    return reply


class Handler(BaseHTTPRequestHandler):
    def say(self, value):
        text = json.dumps(value).encode()
        self.wfile.write(bytes([0x81, len(text)]) + text)

    def messages(self):
        while (head := self.rfile.read(6))[:1] == b"\x81":
            data = self.rfile.read(head[1] & 127)
            yield json.loads(bytes(byte ^ head[2 + at % 4] for at, byte in enumerate(data)))

    def live(self, db):
        key = self.headers["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        head = b"HTTP/1.1 101 X\r\nupgrade: websocket\r\nconnection: upgrade\r\nsec-websocket-accept: %s\r\n\r\n"
        self.wfile.write(head % base64.b64encode(hashlib.sha1(key.encode()).digest()))
        token, has_entered = secrets.token_hex(12), False
        self.say({"token": token})
        try:
            for message in self.messages():
                if message["token"] != token or message["do"] == "hang up":
                    return
                if message["do"] == "enter":
                    db.execute("INSERT INTO log VALUES ('came')")
                    has_entered = True
                self.say(answer(db, message["do"], token, has_entered))
        finally:
            release = f"DELETE FROM seat WHERE holder = '{token}'"
            db.executescript(f"BEGIN; {release}; INSERT INTO log VALUES ('went'); COMMIT")

    def do_GET(self):
        with connect() as db:
            if self.path == "/live":
                return self.live(db)
            text = json.dumps([{"word": word} for (word,) in db.execute("SELECT * FROM log")]).encode()
        self.wfile.write(b"HTTP/1.0 200 X\r\ncontent-length: %d\r\n\r\n%s" % (len(text), text))


with connect() as first:
    first.executescript(SCHEMA)
ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
