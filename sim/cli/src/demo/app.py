"""A coffee card: pay money in, and buy coffee with it. It has two bugs, which `seedstorm test` finds."""

import os
import signal
import sqlite3
import sys
from contextlib import closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from socketserver import ThreadingMixIn

DEPOSIT = 10
PRICE = 3
PAGE = """<!doctype html>
<title>Coffee card</title>
<link rel="icon" href="data:,">
<h1>Coffee card</h1>
<p>Balance in euros: <b>{balance}</b></p>
<p>Coffees bought: <i>{coffees}</i></p>
<form method="post" action="/deposit"><button>Pay in {deposit} euros</button></form>
<form method="post" action="/buy"><button>Buy a coffee for {price} euros</button></form>
"""


def deposit(db: sqlite3.Connection) -> None:
    (balance,) = db.execute("SELECT balance FROM card").fetchone()
    db.execute("UPDATE card SET balance = ?", [balance + DEPOSIT])


def buy(db: sqlite3.Connection) -> None:
    paid = db.execute("UPDATE card SET balance = balance - ? WHERE balance >= ?", [PRICE, PRICE])
    if paid.rowcount:
        db.execute("INSERT INTO coffee (price) VALUES (?)", [PRICE])


def page(db: sqlite3.Connection) -> str:
    balance, coffees = db.execute("SELECT balance, (SELECT count(*) FROM coffee) FROM card").fetchone()
    return PAGE.format(balance=balance, coffees=coffees, deposit=DEPOSIT, price=PRICE)


def connect() -> sqlite3.Connection:
    """Outside of BEGIN and COMMIT, each statement is a transaction of its own."""
    db = sqlite3.connect(os.environ.get("DATABASE", "card.db"), isolation_level=None, timeout=30)
    db.execute("PRAGMA synchronous = EXTRA")
    return db


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        with closing(connect()) as db:
            self.reply(200, page(db))

    def do_POST(self) -> None:
        action = {"/deposit": deposit, "/buy": buy}.get(self.path)
        if action is None:
            return self.reply(404, "There is no such form.")
        with closing(connect()) as db:
            action(db)
        self.reply(303, "Done.")

    def reply(self, status: int, text: str) -> None:
        self.send_response(status)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.send_header("Content-Length", str(len(text.encode())))
        if status == 303:
            self.send_header("Location", "/")
        self.end_headers()
        self.wfile.write(text.encode())


class Server(ThreadingMixIn, HTTPServer):
    request_queue_size = 128


with closing(connect()) as setup:
    setup.executescript("""
        CREATE TABLE IF NOT EXISTS card AS SELECT 0 AS balance;
        CREATE TABLE IF NOT EXISTS coffee (id INTEGER PRIMARY KEY, price);
    """)

# When it is asked to stop, the server first finishes the requests that it has begun.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
with Server(("", 8080), Handler) as server:
    server.serve_forever()
