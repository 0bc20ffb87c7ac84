"""Numbers that a process counts in its memory, stored beside data or as data. The argument is `api` or `store`."""

import itertools
import json
import socket
import socketserver
import sqlite3
import sys
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

requests, operations = itertools.count(1), itertools.count(1000)
memory = {"views": 0}


class Store(socketserver.StreamRequestHandler):
    def handle(self):
        with connect() as db:
            db.execute(self.rfile.readline().decode())
            wallet = dict(db.execute("SELECT * FROM wallet").fetchone())
        self.wfile.write(json.dumps(wallet).encode() + b"\n")


def ask(statement=""):
    with socket.create_connection(("store", 7000), 3) as store:
        store.sendall(statement.encode() + b"\n")
        return json.loads(store.makefile().readline())


def top_up():
    """It sends the payment again if the connection breaks."""
    pay = "UPDATE wallet SET balance = balance + 1500, is_paid = 1, operation = {}"
    if not ask()["is_paid"]:
        try:
            ask(pay.format(next(operations)))
        except (OSError, ValueError):
            ask(pay.format(next(operations)))


def serve(db, path, number):
    if path == "/wallet":
        return ask()
    if path == "/topup":
        top_up()
    elif path == "/open":
        ask(f"UPDATE wallet SET balance = 5000, is_paid = 0, operation = {next(operations)}")
    elif path in ("/write", "/edit"):
        db.execute("UPDATE note SET text = ?, request = ?", [path, number])
    elif path == "/flush":
        # Two of these at once add the same views.
        db.execute("UPDATE note SET views = views + ?", [memory["views"]])
        memory["views"] = 0
    elif path == "/note":
        memory["views"] += 1
        return dict(db.execute("SELECT * FROM note").fetchone())
    return {}


def connect():
    db = sqlite3.connect("/data/app.db", isolation_level=None, timeout=20)
    db.row_factory = sqlite3.Row
    return closing(db)


class Api(BaseHTTPRequestHandler):
    def do_GET(self):
        number = next(requests)
        try:
            with connect() as db:
                status, body = 200, json.dumps(serve(db, self.path, number))
        except (OSError, ValueError):
            status, body = 503, "{}"
        self.wfile.write(f"HTTP/1.0 {status} X\r\ncontent-length: {len(body)}\r\n\r\n{body}".encode())

    do_POST = do_GET


with connect() as first:
    first.execute("CREATE TABLE IF NOT EXISTS note AS SELECT 1 id, '' text, 0 request, 50000 views")
    first.execute("CREATE TABLE IF NOT EXISTS wallet AS SELECT 1 id, 0 balance, 0 operation, 0 is_paid")
if sys.argv[1] == "store":
    socketserver.TCPServer.allow_reuse_address = True
    socketserver.TCPServer(("0.0.0.0", 7000), Store).serve_forever()
ThreadingHTTPServer(("0.0.0.0", 8080), Api).serve_forever()
