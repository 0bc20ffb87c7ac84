"""A shop on SQLite, which tells the machine `mail` of each new article. With the argument `flawed`:

- an article and its stock are committed one after the other, and the retry finds the name taken;
- a delivery reads the stock before its transaction;
- a note is acknowledged before it is stored, and one that is null ends the process.
"""

import json
import os
import socket
import sqlite3
import sys
import threading

FLAWED = sys.argv[1] == "flawed"
TABLES = """
CREATE TABLE IF NOT EXISTS sessions (token TEXT PRIMARY KEY);
CREATE TABLE IF NOT EXISTS articles (id INTEGER PRIMARY KEY, name TEXT UNIQUE NOT NULL, note TEXT);
CREATE TABLE IF NOT EXISTS stock (id INTEGER PRIMARY KEY, amount INTEGER NOT NULL);
"""


def connect():
    db = sqlite3.connect("/data/shop.db", timeout=60, isolation_level=None)
    db.execute("PRAGMA synchronous = EXTRA")
    return db


def field(body, key, kind):
    if type(body[key]) is not kind:
        raise TypeError(key)
    return body[key]


def mail():
    with socket.create_connection(("mail", 8080), timeout=2) as link:
        link.sendall(b"POST /send HTTP/1.1\r\nhost: mail\r\ncontent-length: 0\r\n\r\n")
        if not link.recv(999):
            raise ConnectionError


def create(db, name, amount):
    db.execute("BEGIN IMMEDIATE")
    article = db.execute("INSERT INTO articles (name) VALUES (?)", [name]).lastrowid
    if FLAWED:
        db.execute("COMMIT")
        mail()
        db.execute("BEGIN IMMEDIATE")
    db.execute("INSERT INTO stock VALUES (?, ?)", [article, amount])
    db.execute("COMMIT")
    if not FLAWED:
        try:
            mail()
        except OSError:
            pass
    return 201, {"id": article}


def change_stock(db, article, amount, is_careless):
    if not is_careless:
        db.execute("BEGIN IMMEDIATE")
    if not (rows := db.execute("SELECT amount FROM stock WHERE id = ?", [article]).fetchall()):
        return 404, {}
    db.execute("UPDATE stock SET amount = ? WHERE id = ?", [rows[0][0] + amount, article])
    db.commit()
    return 200, {}


def describe(db, article, body):
    if FLAWED and body["note"] is None:
        os._exit(1)
    update = "UPDATE articles SET note = ? WHERE id = ?", [field(body, "note", str), article]
    if not db.execute("SELECT id FROM articles WHERE id = ?", [article]).fetchall():
        return 404, {}
    if FLAWED:
        threading.Timer(0.3, lambda: connect().execute(*update)).start()
    else:
        db.execute(*update)
    return 200, {}


def route(db, request, authorization, body):
    match request:
        case "POST", "send":
            return 200, {}
        case "GET", "openapi.json":
            with open("recordings/openapi.json") as document:
                return 200, json.load(document)
        case "POST", "login" if (body["username"], body["password"]) == ("ann", "open-sesame"):
            db.execute("INSERT INTO sessions VALUES (?)", [token := os.urandom(16).hex()])
            return 200, {"token": token}
    sessions = db.execute("SELECT 1 FROM sessions WHERE token = ?", [authorization.removeprefix("Bearer ")]).fetchall()
    if not sessions and authorization != "Basic YW5uOm9wZW4tc2VzYW1l":
        return 401, {}
    match request:
        case "GET", "articles":
            rows = db.execute("SELECT id, name, note, amount FROM articles LEFT JOIN stock USING (id)")
            return 200, [dict(zip(["id", "name", "note", "amount"], row, strict=True)) for row in rows]
        case "POST", "articles":
            return create(db, field(body, "name", str), field(body, "amount", int))
        case "PATCH", "articles", article:
            return describe(db, article, body)
        case "POST", "articles", article, "deliveries":
            return change_stock(db, article, field(body, "amount", int), FLAWED)
        case "POST", "articles", article, "sales":
            return change_stock(db, article, -field(body, "amount", int), False)
    return 404, {}


def serve(link):
    with link, link.makefile("rb") as lines:
        if not (words := lines.readline().decode().split()):
            return
        headers = {}
        while line := lines.readline().decode().strip():
            name, value = line.split(":", 1)
            headers[name.lower()] = value.strip()
        text, db = lines.read(int(headers.get("content-length", 0))), connect()
        try:
            request = [words[0], *words[1].split("/")[1:]]
            status, reply = route(db, request, headers.get("authorization", ""), json.loads(text or "{}"))
        except (KeyError, TypeError, ValueError, OverflowError):
            status, reply = 422, {}
        except sqlite3.IntegrityError:
            status, reply = 409, {}
        except (OSError, sqlite3.Error):
            status, reply = 503, {}
        db.close()
        text = json.dumps(reply)
        head = f"HTTP/1.1 {status} \r\nconnection: close\r\ncontent-type: application/json\r\n"
        link.sendall(f"{head}content-length: {len(text)}\r\n\r\n{text}".encode())


connect().executescript(TABLES)
listener = socket.create_server(("", 8080))
while True:
    threading.Thread(target=serve, args=[listener.accept()[0]]).start()
