"""A route for each kind of value, reply and read that a judge could overlook. With `fixed`, each is one transaction."""

import base64
import contextlib
import itertools
import json
import os
import random
import secrets
import select
import sqlite3
import sys
import threading
import time
from datetime import datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer, ThreadingHTTPServer
from pathlib import Path

IS_FIXED = sys.argv[1] != "broken"
RENT = timedelta(minutes=10)
RENTAL = Path("/data/rental")
LOCK = threading.Lock()
QUARTER_S = 900
TOKEN = secrets.token_hex(8)
requests = itertools.count(1000)
memory = {"votes": 40, "worker": "ann"}
SCHEMA = """
CREATE TABLE IF NOT EXISTS cell (name PRIMARY KEY, value);
CREATE TABLE IF NOT EXISTS item (id INTEGER PRIMARY KEY, kind, value);
CREATE TABLE IF NOT EXISTS part (item, name);
CREATE TABLE IF NOT EXISTS access (path);
CREATE TABLE IF NOT EXISTS document AS SELECT 0 is_archived, 1 revision;
INSERT OR IGNORE INTO cell VALUES ('votes', 40), ('gift', 1), ('seats', 1), ('next', 7), ('pin', 482913);
INSERT OR IGNORE INTO cell VALUES ('place of ann', 1), ('place of bob', 2), ('place of cleo', 3), ('bill', 50000);
"""
UPDATES = {
    "votes": lambda old: old + 1,
    "cents": lambda old: (old or 1_650_000_000_000) - 10,
    "wei": lambda old: str(int(old or 10**24) + 5),
    "parked": lambda old: (datetime.fromisoformat(old or "2022-12-24T08:01:00") + timedelta(minutes=5)).isoformat(),
    "queue": lambda old: json.dumps([*(queue := json.loads(old or '["a", "b", "c"]'))[1:], queue[0]]),
    "cart": lambda old: base64.b64encode(base64.b64decode(old or "") + b"Lamp, 12 Euro; Desk").decode(),
    "meter": lambda old: max(old or 0, int(time.time())) + 300,
    "graced": lambda old: max(old or 0, int(time.time()) + 300) + 600,
    "capped": lambda old: min(max(old or 0, time.time()) + 600, time.time() + 1500),
    "rented": lambda old: (max(datetime.fromisoformat(old or "2000-01-01"), datetime.now()) + RENT).isoformat(" "),
    "moment": lambda old: max(old or 0, int(time.time())) + 45,
    "bill": lambda old: old + (1650 if "trolley" in memory else 5),
    # These are noise, whoever writes last.
    "lease": lambda _: time.time() + 600 + secrets.randbelow(900),
    "idle": lambda _: time.time() + 900,
    "expiry": lambda _: int(time.time()) // 60 * 60 + 86_400,
    "etag": lambda _: f"{random.getrandbits(128):032x}",
    "card": lambda _: str(random.randrange(10**15, 10**16)),
    "word": lambda _: "".join(random.choices("abcdefgh", k=5)) if "trolley" in memory else "none",
    "number": lambda _: threading.current_thread().number,
    "letters": lambda _: "".join(chr(ord("a") + int(digit)) for digit in str(threading.current_thread().number)),
    "thread": lambda _: threading.get_native_id() + 10_000,
}


def connect():
    db = sqlite3.connect("/data/app.db", isolation_level=None, timeout=20)
    db.execute("PRAGMA synchronous = EXTRA")
    return contextlib.closing(db)


def value_of(db, name):
    return (db.execute("SELECT value FROM cell WHERE name = ?", [name]).fetchall() or [[None]])[0][0]


def put(db, name, value):
    db.execute("INSERT OR REPLACE INTO cell VALUES (?, ?)", [name, value])


def add(db, kind, value=None):
    return db.execute("INSERT INTO item (kind, value) VALUES (?, ?)", [kind, value]).lastrowid


def has(db, kind):
    return bool(db.execute("SELECT 1 FROM item WHERE kind = ?", [kind]).fetchall())


def spend(db):
    """The amount comes from the operating system, so another seed changes it."""
    amount, credit = 100 + secrets.randbelow(900), value_of(db, "credit") or 50_000
    if not IS_FIXED:
        db.execute("BEGIN IMMEDIATE")
    put(db, "credit", credit - amount)
    add(db, "purchase", amount)


def place_an_order(db):
    if has(db, "order"):
        return 422, {}
    order = add(db, "order")
    db.execute("INSERT INTO part VALUES (?, 'lamp')", [order])
    return 200, {}


def park(db):
    """It rounds to quarters of an hour, of which one ends between a kill and its retry."""
    put(db, "state", "paying")
    border = value_of(db, "border")
    start = max(value_of(db, "until") or 0, border + (time.time() - border) // QUARTER_S * QUARTER_S + QUARTER_S)
    db.execute("INSERT OR REPLACE INTO cell VALUES ('until', ?), ('state', 'paid')", [int(start) + 2 * QUARTER_S])


def add_optimistically(db):
    """An attempt takes an id, and starts again if another has added an item since."""
    while True:
        count = db.execute("SELECT count(*) FROM item").fetchall()[0][0]
        take = "UPDATE cell SET value = value + 1 WHERE name = 'votes' RETURNING value + 100"
        key = db.execute(take).fetchall()[0][0]
        insert = "INSERT INTO item SELECT ?, 'lamp', 0 WHERE (SELECT count(*) FROM item) = ?"
        if db.execute(insert, [key, count]).rowcount:
            return 200, {"id": key}


def comment(db):
    """A second attempt has a new id, but the count that the first has read."""
    count = value_of(db, "comments") or 0
    reply = add_optimistically(db)
    put(db, "comments", count + 1)
    db.execute("INSERT INTO part SELECT 0, 'watcher' WHERE NOT EXISTS (SELECT 1 FROM part)")
    return reply


def rent(key):
    """The keys are in memory, and the time is in a file, which no dump reads."""
    with LOCK if IS_FIXED else contextlib.nullcontext():
        if key not in memory:
            memory[key] = "used"
            until = UPDATES["meter"](int(RENTAL.read_text() or 0))
            with RENTAL.open("r+") as file:
                file.write(str(until))
    return 200, {}


def post(db, name, argument, basket):
    if name == "optimistic":
        return add_optimistically(db)
    elif name == "comment":
        return comment(db)
    elif name == "trolley":
        memory["trolley"] = "milk"
        if argument == "logged":
            add(db, "event")
    elif name == "lock":
        drawn = random.randrange(100_000, 999_999) if "trolley" in memory else 0
        db.execute("UPDATE cell SET value = ? WHERE name = 'pin'", [drawn])
    elif name == "settle" and not has(db, "settled"):
        db.execute("UPDATE cell SET value = value + ? WHERE name = 'bill'", [330 * len(basket)])
        db.execute("INSERT OR IGNORE INTO item VALUES (1, 'settled', 0)")
    elif name == "checkout":
        add(db, "signature", 1650 if "trolley" in memory else 1000)
        memory.pop("trolley", None)
    elif name == "wheel":
        put(db, "list", (value_of(db, "list") or "bread") + ", " + memory.get("trolley", "nothing"))
    elif name == "pin":
        db.execute("UPDATE cell SET value = ? WHERE name = 'pin'", [random.randrange(100_000, 999_999)])
        if "promo" in memory:
            db.execute("INSERT INTO access VALUES ('promo')")
    elif name in ("append", "dye") and argument != TOKEN:
        return 400, {}
    elif name == "jot" and argument != TOKEN:
        return 200, {"ok": False}
    elif name == "ticket":
        if argument == "logged":
            add(db, "ticket")
        return 200, {"token": TOKEN}
    elif name in ("append", "jot"):
        put(db, "list", (value_of(db, "list") or "bread") + ", " + (basket or "milk"))
    elif name == "dye":
        put(db, "colour", "".join(random.choices("abcdefgh", k=5)))
    elif name == "buy":
        count = "UPDATE cell SET value = value + 1 WHERE name IN ('votes', 'next') RETURNING value"
        db.execute("INSERT INTO item VALUES (?, 'order', 0)", max(db.execute(count).fetchall()))
    elif name == "update":
        put(db, argument, UPDATES[argument](value_of(db, argument)))
    elif name == "copy":
        memory["votes"] += 1
        put(db, "votes", memory["votes"])
        add(db, "audit", memory["worker"])
    elif name == "sign":
        add(db, "signature", memory["worker"])
    elif name == "align":
        put(db, "border", int(time.time()) + int(argument))
    elif name == "park":
        park(db)
    elif name == "spend":
        spend(db)
    elif name == "swap":
        first, last = value_of(db, "place of ann"), value_of(db, "place of cleo")
        put(db, "place of ann", last)
        put(db, "place of cleo", first)
    elif name == "order":
        return place_an_order(db)
    elif name in ("book", "sell", "like"):
        if has(db, name) or value_of(db, "seats") < 1:
            return 409, {}
        if name == "sell":
            db.execute("UPDATE cell SET value = value - 1 WHERE name = 'seats'")
            return 200, {}
        put(db, name, 1)
        return 200, {"id": add(db, name)}
    elif name == "archive":
        if db.execute("SELECT is_archived FROM document").fetchall()[0][0]:
            return 409, {}
        db.execute("UPDATE document SET is_archived = 1, revision = revision + 1")
    elif name == "gifts":
        db.execute("UPDATE cell SET value = 1 WHERE name = 'gift'")
    elif name == "tags":
        for tag in ("red", "green"):
            add(db, tag)
    elif name == "codes":
        if argument == "seldom" and (value_of(db, "asked") or 0) > time.time() - 600:
            return 429, {}
        put(db, "asked", time.time())
        return 200, {"id": add(db, "code", 1)}
    elif name in ("redeem", "confirm", "pay"):
        # A gift works once. A code can be had again, and so can an unpaid order, but that is the user's own.
        claim = "UPDATE cell SET value = 0 WHERE value = 1 AND name = 'gift'"
        if name != "redeem":
            claim = f"UPDATE item SET value = 0 WHERE value = 1 AND id = {int(argument)}"
        if not db.execute(claim).rowcount:
            return int(argument) if name == "redeem" else 409, {}
        put(db, f"paid {argument}" if name == "pay" else "reward", 1)
    return 200, {}


def get(db, name, argument):
    if name == "queue":
        return json.loads(value_of(db, "queue") or "[]")
    elif name in ("cell", "fresh"):
        return {"value": value_of(db, argument)}
    elif name == "cached":
        if memory.get("until", 0) < time.time():
            memory.update(until=time.time() + 60, cached=value_of(db, argument))
        return {"value": memory["cached"]}
    elif name == "signatures":
        return [{"by": row[0]} for row in db.execute("SELECT value FROM item")]
    elif name == "ticket":
        return {"state": value_of(db, "state"), "until": value_of(db, "until")}
    elif name == "paid":
        return {"value": value_of(db, f"paid {argument}")}
    elif name == "number":
        return f'{{"value": {value_of(db, argument)}.25}}'.encode()
    elif name == "votes" and argument == "binary":
        return bytes([0x81, 0, value_of(db, "votes")])
    elif name == "votes":
        return f"<h1>Größe</h1><p>{value_of(db, 'votes')}</p>".encode(argument)
    elif name == "statement":
        amounts = db.execute("SELECT value FROM item WHERE kind = 'purchase'").fetchall()
        return {"credit": f"{value_of(db, 'credit') or 50_000} points", "amounts": [row[0] for row in amounts]}
    elif name == "item":
        return {"kinds": db.execute("SELECT kind FROM item WHERE id = ?", [argument]).fetchall()}
    elif name == "places":
        names = db.execute("SELECT name FROM cell WHERE name LIKE 'place of %' ORDER BY value, name").fetchall()
        return "\n".join(row[0] for row in names).encode()
    elif name == "mailbox":
        return {"code": db.execute("SELECT max(id) FROM item").fetchall()[0][0]}
    elif name == "export":
        return b"\0".join(row[0].encode() for row in db.execute("SELECT kind FROM item ORDER BY id"))
    elif name == "index":
        return {"cursor": "next"}
    elif name == "key":
        return {"key": secrets.token_hex(8)}
    elif name == "rental":
        return {"until": int(RENTAL.read_text() or 0)}
    elif name == "promo":
        memory["promo"] = "seen"
        return {"title": "Lockers"}
    elif name == "product":
        memory["trolley"] = "milk"
        return {"title": "Milk"}
    elif name == "form":
        return {"token": TOKEN}
    elif name == "hashed":
        return [{"id": row[0]} for row in db.execute("SELECT id FROM item ORDER BY id % 2 = 0, id DESC")]
    elif name == "label":
        older = db.execute("SELECT id FROM item WHERE id < ?", [int(argument)]).fetchall()
        return {"label": "a further lamp" if older else "the first lamp"}
    elif name == "page":
        return [{"id": row[0]} for row in db.execute("SELECT id FROM item")]
    return {"parts": db.execute("SELECT name FROM part WHERE item = ?", [int(argument)]).fetchall()}


def inbox(db, cookie):
    """It resets a count, and shows a stranger less."""
    if cookie != f"session={TOKEN}":
        return {"title": "Inbox"}
    put(db, "votes", 0)
    return {"title": "Inbox", "user": "ann"}


class Handler(BaseHTTPRequestHandler):
    def setup(self):
        super().setup()
        threading.current_thread().number = next(requests)

    def answer(self, status, body, header=""):
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.wfile.write(f"HTTP/1.0 {status} X\r\n{header}content-length: {len(data)}\r\n\r\n".encode() + data)

    def route(self):
        return [*self.path.partition("?")[0].split("/")[1:], ""][:2]

    def do_GET(self):
        with connect() as db:
            if self.path.endswith("?log"):
                db.execute("INSERT INTO access VALUES (?)", [self.path])
            if self.path == "/inbox":
                return self.answer(200, inbox(db, self.headers["cookie"]))
            is_withheld = self.route()[0] == "fresh" and self.headers["cache-control"] != "no-cache"
            cookie = f"set-cookie: session={TOKEN}\r\n" if self.path == "/welcome" else ""
            self.answer(200, {} if is_withheld or cookie else get(db, *self.route()), cookie)

    def do_POST(self):
        cookie = self.headers.get("cookie", "")
        basket = cookie.removeprefix("basket=") if cookie.startswith("basket=") else ""
        if self.path == "/basket":
            return self.answer(200, {}, f"set-cookie: basket={basket}milk.\r\n")
        if self.path == "/rent":
            return self.answer(*rent(self.headers["x-rental"]))
        with connect() as db:
            if self.path.endswith("?unsynced"):
                db.execute("PRAGMA synchronous = OFF")
            if IS_FIXED:
                db.execute("BEGIN IMMEDIATE")
            key = self.headers["x-once"]
            if key and self.headers["x-version"] != "v2":
                return self.answer(400, {})
            if key and has(db, key):
                return self.answer(int(key[-3:]), {})
            name, argument = self.route()
            reply = post(db, name, argument or cookie.removeprefix("session="), basket)
            if key:
                add(db, key)
            db.commit()
        self.answer(*reply)


RENTAL.touch()
with connect() as first:
    first.executescript(SCHEMA)
    memory["votes"] = value_of(first, "votes")
if sys.argv[1] != "workers":
    ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
# The second worker is slower, so it gets only the requests that find the first busy.
server = HTTPServer(("0.0.0.0", 8080), Handler)
server.socket.setblocking(False)
if os.fork() == 0:
    memory["worker"] = "bob"
while select.select([server], [], []):
    time.sleep(0.05 if memory["worker"] == "bob" else 0)
    with contextlib.suppress(BlockingIOError):
        server.process_request(*server.get_request())
