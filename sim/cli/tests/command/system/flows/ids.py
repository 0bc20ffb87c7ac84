"""Requests whose rows have ids, or refer to those of others. The argument names a bug, or a way to have none."""

import json
import sqlite3
import sys
import threading
import time
import uuid
from contextlib import closing, nullcontext
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BUG = sys.argv[1]
ONE_AT_A_TIME = threading.Lock() if "in turn" in BUG or "refusing" in BUG else nullcontext()
PATIENCE = 0 if "impatient" in BUG else 0.25 if BUG == "brief" else 20
SCHEMA = """
CREATE TABLE IF NOT EXISTS shop AS SELECT 0 size, 0 last_item, 0 has_paid, 0 has_voted, 0 votes, 0 version, 50 stock;
CREATE TABLE IF NOT EXISTS item (id INTEGER PRIMARY KEY, name);
CREATE TABLE IF NOT EXISTS sale (id INTEGER PRIMARY KEY, token, kind);
CREATE TABLE IF NOT EXISTS payment (id INTEGER PRIMARY KEY, sale REFERENCES sale, rank);
CREATE TABLE IF NOT EXISTS favorite (id INTEGER PRIMARY KEY, name UNIQUE);
CREATE TABLE IF NOT EXISTS tally (choice PRIMARY KEY, votes);
CREATE TABLE IF NOT EXISTS reservation (name);
CREATE TABLE IF NOT EXISTS cart (id INTEGER PRIMARY KEY, total, is_closed DEFAULT 0);
"""


def value(db, statement, *values):
    rows = db.execute(statement, values).fetchall()
    return rows[0][0] if rows else None


def add_item(db, request):
    db.execute("BEGIN IMMEDIATE")
    item = value(db, "INSERT INTO item (name) VALUES ('lamp') RETURNING id")
    db.execute("UPDATE shop SET size = size + 1, last_item = ?", [item])
    db.execute("COMMIT")


def check_out(db, request):
    """An item that comes in between stays in the basket. It has another id than if it had come afterwards."""
    last = value(db, "SELECT max(id) FROM item")
    db.execute("BEGIN IMMEDIATE")
    count = db.execute("DELETE FROM item WHERE id <= ?", [last]).rowcount
    db.execute("INSERT INTO sale (kind) SELECT ? WHERE ?", [f"{count} lamps", count])
    db.execute("UPDATE shop SET size = size - ?", [0 if BUG == "size" and value(db, "SELECT 1 FROM item") else count])
    db.execute("COMMIT")


def sell(db, kind):
    statement = "INSERT INTO sale (token, kind) VALUES (?, ?) RETURNING id, token"
    return db.execute(statement, [str(uuid.uuid4()), kind]).fetchall()[0]


def pay(db, request):
    if not value(db, "UPDATE shop SET has_paid = 1 WHERE NOT has_paid RETURNING 1"):
        return 409
    sale = sell(db, "paid")
    if BUG == "latest":
        sale = db.execute("SELECT id, token FROM sale ORDER BY id DESC").fetchall()[0]
    db.execute("INSERT INTO payment (sale) VALUES (?)", [sale[request.path.split("/")[2]]])


def vote(db, request):
    is_free = "WHERE NOT has_voted" * (BUG != "vote")
    if value(db, "SELECT has_voted FROM shop") or not value(db, f"UPDATE shop SET has_voted = 1 {is_free} RETURNING 1"):
        return 409
    db.execute("INSERT INTO tally VALUES ('yes', 1) ON CONFLICT DO UPDATE SET votes = votes + 1")
    db.execute("UPDATE shop SET votes = votes + 1")


def like(db, request):
    """Two at once leave one row, with the second id."""
    if not value(db, "SELECT 1 FROM favorite"):
        db.execute("INSERT OR REPLACE INTO favorite (name) VALUES ('lamp')")


def revise(db, request):
    """In turn, the rank is the id of the request's own sale. It refers to no row all the same."""
    sell(db, request.path)
    db.execute("BEGIN IMMEDIATE")
    db.execute("UPDATE shop SET version = version + 1")
    db.execute("INSERT INTO payment (rank) SELECT version FROM shop WHERE ?", [request.path.endswith("/ranked")])
    db.execute("COMMIT")


def raise_by(db, amount, column, table, condition="1"):
    old = value(db, f"SELECT {column} FROM {table} WHERE {condition}") if "stale" in BUG else column
    db.execute(f"UPDATE {table} SET {column} = {old} + {amount} WHERE {condition}")


def fill_cart(db, request):
    guess = value(db, "SELECT count(*) + 1 FROM cart") if BUG == "guess" else None
    db.execute("BEGIN IMMEDIATE")
    request.cart = request.cart or value(db, "INSERT INTO cart (total) VALUES (0) RETURNING id")
    db.execute("UPDATE cart SET total = total + 500 WHERE id = ?", [request.cart])
    db.execute("UPDATE shop SET stock = stock - 7")
    db.execute("COMMIT")
    request.cart = guess or request.cart


def close_cart(db, cart):
    return value(db, "UPDATE cart SET is_closed = 1 WHERE id = ? AND NOT is_closed RETURNING 1", cart)


def redeem(db, request):
    if not close_cart(db, request.cart):
        return 409
    raise_by(db, -130, "total", "cart", f"id = {request.cart}")


def restock(db, request):
    """It needs an earlier cart, and its form fits only the cookie that the user had when loading it."""
    if request.path != f"/restock/{len(request.cart)}" or not close_cart(db, 1):
        return 409
    raise_by(db, 7, "stock", "shop")


def cancel(db, request):
    if not close_cart(db, request.path.split("/")[2]):
        return 409
    raise_by(db, 7, "stock", "shop")


ROUTES = {it.__name__: it for it in (add_item, check_out, pay, vote, like, revise, fill_cart, redeem, restock, cancel)}
ROUTES["give"] = lambda db, request: sell(db, "gift") and None


def connect():
    db = sqlite3.connect("/data/app.db", isolation_level=None, timeout=PATIENCE)
    db.row_factory = sqlite3.Row
    return closing(db)


class Api(BaseHTTPRequestHandler):
    @property
    def cookie(self):
        return self.headers.get("cookie", "").removeprefix("cart=")

    def do_GET(self):
        if self.path == "/form":
            self.reply(200, {"form": len(self.cookie), "for": f"for-{self.cookie}"})
            return
        with connect() as db:
            tables = ("shop", "item", "sale", "payment", "favorite", "tally", "cart")
            self.reply(200, {name: [dict(row) for row in db.execute(f"SELECT * FROM {name}")] for name in tables})

    def do_POST(self):
        self.cart = self.cookie
        if "refusing" in BUG and ONE_AT_A_TIME.locked():
            # Only a hold keeps the lock so long, and then it is always the rival that is refused.
            time.sleep(0.1 if "leaky" in BUG else 0)
            if "leaky" in BUG and ONE_AT_A_TIME.locked():
                with connect() as db:
                    db.execute("INSERT INTO reservation VALUES ('lamp')")
            self.reply(409, {})
            return
        try:
            with ONE_AT_A_TIME, connect() as db:
                status = ROUTES[self.path.split("/")[1]](db, self) or 200
        except sqlite3.OperationalError:
            if "polite" not in BUG:
                raise
            status = 409
        self.reply(status, {"cart": self.cart}, f"set-cookie: cart={self.cart}\r\n" * (self.path == "/fill_cart"))

    def reply(self, status, content, headers=""):
        body = json.dumps(content)
        self.wfile.write(f"HTTP/1.0 {status} X\r\n{headers}content-length: {len(body)}\r\n\r\n{body}".encode())


with connect() as first:
    first.executescript(SCHEMA)
ThreadingHTTPServer(("0.0.0.0", 8080), Api).serve_forever()
