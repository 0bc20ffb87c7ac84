"""Requests whose damage looks harmless, or the reverse. The argument names a bug, or a way to have none."""

import json
import os
import random
import secrets
import sqlite3
import sys
import threading
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer
from socketserver import ForkingMixIn

WAY = sys.argv[1]
SCHEMA = f"""
PRAGMA journal_mode = WAL;
CREATE TABLE IF NOT EXISTS shop AS SELECT 50 stock, '' motto, NULL link, 1 is_open, 0 calls, 0 longest_wait;
CREATE TABLE IF NOT EXISTS sale (id INTEGER PRIMARY KEY, item);
CREATE TABLE IF NOT EXISTS delivery (key UNIQUE, amount);
CREATE TABLE IF NOT EXISTS tag (id INTEGER PRIMARY KEY {"AUTOINCREMENT" if "gaps" in WAY else ""}, name UNIQUE);
CREATE TABLE IF NOT EXISTS chosen (tag REFERENCES Tag, place);
CREATE TABLE IF NOT EXISTS ticket (day UNIQUE, coupon);
CREATE TABLE IF NOT EXISTS view (page);
CREATE TABLE IF NOT EXISTS queue (desk, place);
CREATE TABLE IF NOT EXISTS entry (id INTEGER PRIMARY KEY, previous REFERENCES entry, text, is_last DEFAULT 1);
CREATE TABLE IF NOT EXISTS trail (id INTEGER PRIMARY KEY, previous REFERENCES trail, sale REFERENCES sale, text);
CREATE TABLE IF NOT EXISTS cart (id INTEGER PRIMARY KEY {"AUTOINCREMENT" if "gaps" in WAY else ""}, name UNIQUE, item);
"""
TABLES = ("shop", "sale", "delivery", "tag", "chosen", "ticket", "entry")
ANSWERS = "SELECT a.text, q.text question FROM entry a JOIN entry q ON q.id = a.previous WHERE a.text LIKE 'answer%'"
LENGTHS = f"SELECT text, length(question) - instr(question, 'for') - 3 letters FROM ({ANSWERS})"
VIEWS = {
    "/answers": ANSWERS,
    "/carts": "SELECT * FROM cart ORDER BY name",
    "/lengths": LENGTHS,
    "/trail": "SELECT * FROM trail",
    # No text of these two is stored, so none tells which row an entry is about.
    "/labelled_lengths": f"SELECT upper(text) label, letters FROM ({LENGTHS})",
    "/labelled_ids": "SELECT upper(text) label, previous FROM entry",
}
guard = threading.Lock()
cache = {}
sessions = set()
# As a generator in memory may: the first process draws a blank for its second request, in each of its forks.
blanks = [] if os.path.exists("/data/app.db") else [False, True]


def connect():
    db = sqlite3.connect("/data/app.db", isolation_level=None, timeout=0 if "impatient" in WAY else 20)
    db.row_factory = sqlite3.Row
    return closing(db)


def rows(db, statement, *values):
    return [dict(row) for row in db.execute(statement, values)]


def buy(db, text):
    """Without a transaction, so a busy database may leave the sale and the stock apart."""
    if not guard.acquire(blocking=False):
        return None
    try:
        db.execute("INSERT INTO sale (item) VALUES ('lamp')")
        return rows(db, "UPDATE shop SET stock = stock - 1")
    finally:
        guard.release()


def buy_in_turn(db, text):
    db.execute("BEGIN")
    rows(db, "SELECT is_open FROM shop")
    with guard:
        db.execute("UPDATE shop SET stock = stock - 1")
        db.execute("COMMIT")
        return rows(db, "INSERT INTO sale (item) VALUES ('lamp')")


def close(db, text):
    """It notes how long it has waited, and chance decides who comes first after that."""
    start = time.monotonic()
    with guard:
        noted = [WAY == "counting", int((time.monotonic() - start) * 1000)]
        db.execute("UPDATE shop SET calls = calls + ?, longest_wait = max(longest_wait, ?)", noted)
    time.sleep(secrets.randbelow(50) / 1000)
    return [] if db.execute("UPDATE shop SET is_open = 0 WHERE is_open").rowcount else None


def deliver(db, key):
    """It adds a random amount, once for each key. The bug: it adds that to the stock that it has read before."""
    stale = rows(db, "SELECT stock FROM shop")[0]["stock"]
    amount = 1000 + (secrets.randbelow(9000) if "secret" in WAY else random.randrange(9000))
    db.execute("BEGIN IMMEDIATE")
    if db.execute("INSERT OR IGNORE INTO delivery VALUES (?, ?)", [key, amount]).rowcount:
        db.execute("UPDATE shop SET stock = coalesce(?, stock) + ?", [stale if "stale" in WAY else None, amount])
    return rows(db, "COMMIT")


def edit(db, text):
    """The bug: with a warm cache it saves the whole row, with the link that the cache had."""
    if "link" in cache:
        return rows(db, "UPDATE shop SET motto = 'new', link = ?", cache["link"])
    return rows(db, "UPDATE shop SET motto = 'new'")


def edit_all(db, text):
    """The bug: it writes back the link that it has read."""
    link = rows(db, "SELECT link FROM shop")[0]["link"]
    return link and rows(db, "UPDATE shop SET motto = 'new', link = ?", link)


def choose(db, text):
    """It makes its tags, and then replaces the chosen ones. The bug: it takes the latest tag for its own."""
    names = text.split("-")
    for name in names:
        db.execute("INSERT OR IGNORE INTO tag (name) VALUES (?)", [name])
    db.execute("BEGIN IMMEDIATE")
    db.execute("DELETE FROM chosen")
    for place, name in enumerate(names):
        wanted = "id = (SELECT max(id) FROM tag) AND ? NOTNULL" if WAY == "guessing" and place else "name = ?"
        db.execute(f"INSERT INTO chosen SELECT id, ? FROM tag WHERE {wanted}", [place, name])
    return rows(db, "COMMIT")


def claim(db, name):
    """The bug: it takes the oldest tag that nobody has chosen for its own."""
    db.execute("INSERT OR IGNORE INTO tag (name) VALUES (?)", [name])
    free = "SELECT id, ?1 FROM tag WHERE id NOT IN (SELECT tag FROM chosen) AND (name = ?1 OR ?2) ORDER BY id LIMIT 1"
    return rows(db, f"INSERT INTO chosen {free}", name, WAY == "oldest")


def weigh(db, amount):
    """The bug: it takes the oldest parcel that has no label for its own."""
    own = db.execute("INSERT INTO delivery (amount) VALUES (?)", [int(amount)]).lastrowid
    oldest = "(SELECT min(rowid) FROM delivery WHERE key ISNULL)" if WAY == "oldest" else own
    return rows(db, f"UPDATE OR IGNORE delivery SET key = ? WHERE rowid = {oldest}", f"{amount} kg")


def open_form(db, text):
    db.execute("INSERT INTO view VALUES ('form')")
    cache.update(rows(db, "SELECT link FROM shop")[0])
    return []


def stamp(db, text):
    """Two requests in turn get different seconds. The bug: a format with a count, which is read too early."""
    count = rows(db, "SELECT count(*) + 1 number FROM delivery")[0]["number"]
    mark = time.strftime(WAY.format(count))
    db.execute("INSERT INTO delivery VALUES (NULL, ?)", [mark])
    time.sleep(1)
    return []


def number(db, text):
    """Its first number is the present second. The bug: each later one follows the highest that it has read."""
    last = rows(db, "SELECT max(amount) number FROM delivery")[0]["number"]
    own = last + 1 if last and WAY == "series" else int(time.time())
    db.execute("INSERT INTO delivery VALUES (NULL, ?)", [own])
    time.sleep(1)
    return []


def queue(db, text):
    """The bug: the count is read too early. The row also has a drawn value."""
    count = rows(db, "SELECT count(*) + 1 number FROM queue")[0]["number"]
    return rows(db, "INSERT INTO queue VALUES (?, ?)", count + random.randrange(10, 900), count)


def offer(db, text):
    return rows(db, "UPDATE shop SET calls = ?", int(time.time()) + 10)


def accept(db, text):
    """An offer holds for ten seconds. The bug: the count is read too early."""
    count = rows(db, "SELECT count(*) + 1 number FROM delivery")[0]["number"]
    return rows(db, "INSERT INTO delivery SELECT NULL, ? FROM shop WHERE calls > ?", count, time.time())


def hold(db, seconds):
    db.execute("INSERT INTO delivery VALUES (NULL, ?)", [int(time.time()) + int(seconds)])
    time.sleep(1)
    return []


def ask(db, name):
    """Each entry refers to the one before. That suits a log, but does not tell the question of an answer."""
    for kind in ("question", "answer"):
        db.execute("BEGIN IMMEDIATE")
        db.execute("UPDATE entry SET is_last = 0")
        db.execute("INSERT INTO entry (previous, text) SELECT max(id), ? FROM entry", [f"{kind} for {name}"])
        db.execute("COMMIT")
    return []


def audit(db, item):
    """The entries of two sales look the same, apart from the sale that they are about."""
    sale = db.execute("INSERT INTO sale (item) VALUES (?)", [item]).lastrowid
    for text in ("made", "confirmed"):
        db.execute("INSERT INTO trail (previous, sale, text) SELECT max(id), ?, ? FROM trail", [sale, text])
    return []


def replace(db, text):
    name, item = text.split("-")
    db.execute("DELETE FROM cart WHERE name = ?", [name])
    return rows(db, "INSERT OR REPLACE INTO cart (name, item) VALUES (?, ?)", name, item)


def refill(db, text):
    """It replaces the row of one user, whose id is free in between."""
    name, item = text.split("-")
    db.execute("DELETE FROM sale WHERE item LIKE ?", [f"{name}:%"])
    absent = "NOT EXISTS (SELECT * FROM sale WHERE item LIKE ?)"
    return rows(db, f"INSERT INTO sale (item) SELECT ? WHERE {absent}", f"{name}:{item}", f"{name}:%")


def share(db, text):
    link = secrets.token_hex(16)
    db.execute("UPDATE shop SET link = coalesce(link, ?)", [link])
    cache.clear()
    return []


def pick(db, text):
    cache["colour"] = text
    return []


def spin(db, text):
    if "picked" in WAY and "colour" not in cache:
        return []
    coupon = None if blanks and blanks.pop(0) else secrets.token_hex(16)
    db.execute("INSERT OR IGNORE INTO ticket VALUES ('monday', ?)", [coupon if "chance" in WAY else None])
    if "lost" in WAY:
        # The bug: it gives the coupon only if nobody has sold anything in between.
        db.execute("INSERT INTO sale (item) VALUES ('spin')")
        db.execute("UPDATE ticket SET coupon = ? WHERE (SELECT count(*) FROM sale) = 1", [secrets.token_hex(16)])
    return []


def log_in(db, text):
    sessions.add(session := secrets.token_hex(16))
    return {"session": session}


def sell(db, text):
    sale = db.execute("INSERT INTO sale (item) VALUES (?)", [text]).lastrowid
    if "noted" in WAY:
        db.execute("UPDATE shop SET motto = ?", [text])
    if WAY == "list":
        return rows(db, "SELECT * FROM sale ORDER BY id DESC")
    if WAY == "count":
        return rows(db, "SELECT count(*) sales FROM sale")[0]
    row = rows(db, "SELECT * FROM sale WHERE id = ? OR ? ORDER BY id DESC", sale, "latest" in WAY)[0]
    return row | {"words": [{"word": word} for word in row["item"].split("-")]}


def rename(db, text):
    if WAY == "history":
        db.execute("INSERT INTO sale (item) VALUES ('edited')")
    if WAY == "versions":
        db.execute("INSERT INTO sale (item) VALUES (?)", [text])
    db.execute("UPDATE shop SET motto = ?", [text])
    return rows(db, "SELECT motto FROM shop")[0]


ACTIONS = [buy, buy_in_turn, choose, claim, close, deliver, edit, edit_all, open_form]
ACTIONS += [accept, ask, audit, hold, log_in, number, offer, pick, refill, rename, replace, sell, share, spin]
ACTIONS += [queue, stamp, weigh]
ROUTES = {action.__name__: action for action in ACTIONS}
ROUTES["restock"] = lambda db, text: rows(db, "UPDATE shop SET stock = stock + 10")
ROUTES["connect"] = lambda db, text: rows(db, "UPDATE shop SET link = ?", secrets.token_hex(16))
ROUTES["rotate"] = lambda db, text: rows(db, "UPDATE shop SET link = ? WHERE link NOTNULL", secrets.token_hex(16))
ROUTES["give"] = lambda db, text: rows(db, "INSERT INTO ticket VALUES (NULL, 'gift')")
ROUTES["reopen"] = lambda db, text: rows(db, "UPDATE shop SET is_open = 1")


class Api(BaseHTTPRequestHandler):
    def is_logged_out(self):
        return "session" in WAY and self.path != "/log_in" and self.headers["x-session"] not in sessions

    def do_GET(self):
        if self.is_logged_out():
            return self.reply(401, {})
        # As a tip of the day does, it takes a number from the generator of the writes.
        random.random()
        with connect() as db:
            if self.path == "/form":
                cache.update(rows(db, "SELECT link FROM shop")[0])
            if self.path in VIEWS:
                return self.reply(200, rows(db, VIEWS[self.path]))
            return self.reply(200, {name: rows(db, f"SELECT * FROM {name}") for name in TABLES})

    def do_POST(self):
        if self.is_logged_out():
            return self.reply(401, {})
        route, _, text = self.path[1:].partition("/")
        try:
            with connect() as db:
                content = ROUTES[route](db, text)
            self.reply(409 if content is None else 200, content or {})
        except sqlite3.OperationalError:
            time.sleep(0.2 if route == "buy_in_turn" else 0)
            self.reply(500 if route == "restock" and "unlike" in WAY else 503, {})

    def reply(self, status, content):
        body = json.dumps(content)
        self.wfile.write(f"HTTP/1.0 {status} X\r\ncontent-length: {len(body)}\r\n\r\n{body}".encode())


class ForkingServer(ForkingMixIn, HTTPServer):
    pass


# It stays open beside threads, so that the log is not removed after each request. It must not cross a fork.
with connect() as first:
    first.executescript(SCHEMA)
    if WAY.removesuffix(" and noted") not in ("latest", "own", "history", "versions", "count", "list"):
        ThreadingHTTPServer(("0.0.0.0", 8080), Api).serve_forever()
ForkingServer(("0.0.0.0", 8080), Api).serve_forever()
