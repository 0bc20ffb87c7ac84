"""A ticket desk on SQLite. The argument `bank` makes it the external machine that the desk calls.

Its flaws: a booking counts the seats before its transaction, and a payment that is announced twice counts twice.
"""

import json
import os
import socket
import sqlite3
import sys
import threading
import time
from collections.abc import Callable
from io import BufferedReader

TABLES = """
CREATE TABLE IF NOT EXISTS users (name TEXT PRIMARY KEY, session TEXT);
CREATE TABLE IF NOT EXISTS show (seats INTEGER, paid INTEGER);
CREATE TABLE IF NOT EXISTS tickets (owner TEXT, is_printed INTEGER);
INSERT INTO show SELECT 2, 0 WHERE NOT EXISTS (SELECT 1 FROM show);
"""
Reply = tuple[int, object]


def sql(text: str, *values: object) -> list[tuple]:
    db = sqlite3.connect("/data/desk.db", timeout=60, isolation_level=None)
    try:
        db.execute("PRAGMA synchronous = EXTRA")
        return db.execute(text, values).fetchall()
    finally:
        db.close()


def call_the_bank() -> None:
    with socket.create_connection(("bank", 8080), timeout=2) as link:
        link.sendall(b"POST /charges HTTP/1.1\r\nhost: bank\r\ncontent-length: 0\r\n\r\n")
        if not link.recv(999):
            raise ConnectionError


def print_tickets() -> None:
    time.sleep(0.2)
    sql("UPDATE tickets SET is_printed = 1")


def book() -> Reply:
    if not (seats := sql("SELECT seats FROM show")[0][0]):
        return 409, {}
    sql("UPDATE show SET seats = ?", seats - 1)
    return 200, {}


def route(request: str, session: str, body: dict) -> Reply:
    match request:
        case "GET /rates" | "POST /charges" if sys.argv[1] == "bank":
            return 200, {}
        case "GET /reviews":
            return 200, {"errors": [{"message": "there are none"}]}
        case "POST /signup":
            sql("INSERT INTO users VALUES (?, ?)", body["username"], session)
            return 201, {}
        case "POST /paid":
            sql("UPDATE show SET paid = paid + 1")
            return 200, {}
    if not (users := sql("SELECT name FROM users WHERE session = ?", session)):
        return 401, {}
    match request:
        case "GET /me":
            return 200, {"name": users[0][0]}
        case "GET /show":
            return 200, {"show": sql("SELECT * FROM show"), "tickets": sql("SELECT * FROM tickets")}
        case "POST /seats":
            return book()
        case "POST /tickets":
            call_the_bank()
            sql("INSERT INTO tickets VALUES (?, 0)", users[0][0])
            threading.Thread(target=print_tickets).start()
            return 201, {}
    return 404, {}


def talk(lines: BufferedReader, send: Callable[[bytes], None], key: str) -> None:
    """A WebSocket that tells the number of seats, and ends on a question that no subscription has preceded."""
    import base64
    import hashlib

    accept = base64.b64encode(hashlib.sha1(f"{key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11".encode()).digest())
    send(b"HTTP/1.1 101 \r\nupgrade: websocket\r\nconnection: upgrade\r\nsec-websocket-accept: %s\r\n\r\n" % accept)
    is_open = False
    while (head := lines.read(6))[:1] == b"\x81":
        message = bytes(byte ^ head[2 + at % 4] for at, byte in enumerate(lines.read(head[1] & 127)))
        if not (is_open := is_open or b"subscribe" in message):
            return
        text = json.dumps({"seats": sql("SELECT seats FROM show")[0][0]}).encode()
        send(bytes([0x81, len(text)]) + text)


def serve(link: socket.socket) -> None:
    with link, link.makefile("rb") as lines:
        if not (request := " ".join(lines.readline().decode().split()[:2])):
            return
        headers = {}
        while line := lines.readline().decode().strip():
            name, value = line.split(":", 1)
            headers[name.lower()] = value.strip()
        if key := headers.get("sec-websocket-key"):
            return talk(lines, link.sendall, key)
        body, session = lines.read(int(headers.get("content-length", 0))), headers.get("cookie", "")
        head = "connection: close\r\ncontent-type: application/json\r\n"
        if request == "POST /signup":
            session = f"session={os.urandom(16).hex()}"
            head += f"set-cookie: {session}\r\n"
        try:
            status, reply = route(request, session, json.loads(body or "{}"))
        except (KeyError, ValueError, sqlite3.IntegrityError):
            status, reply = 409, {}
        except (OSError, sqlite3.Error):
            status, reply = 503, {}
        text = json.dumps(reply)
        link.sendall(f"HTTP/1.1 {status} \r\n{head}content-length: {len(text)}\r\n\r\n{text}".encode())


sqlite3.connect("/data/desk.db").executescript(TABLES)
listener = socket.create_server(("", 8080), backlog=200)
while True:
    threading.Thread(target=serve, args=[listener.accept()[0]]).start()
