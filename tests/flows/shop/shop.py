"""A shop on the store that DATABASE_URL names. Each request is one serializable transaction, unless BUG says:

race    a delivery reads the stock before its transaction
half    an article and its stock are committed one after the other, and the retry finds the name taken
early   a delivery is acknowledged before it is stored
edge    a note that is null ends the process
"""

import hashlib
import json
import os
import secrets
import sys
import threading
import time
import uuid
from datetime import UTC, datetime
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from stores import Connection, Row, Store

BUGS = ("none", "race", "half", "early", "edge")
BUG = os.environ.get("BUG") or "none"
STORE = Store(os.environ["DATABASE_URL"])


class Refusal(Exception):
    def __init__(self, status: int, reason: str) -> None:
        super().__init__(reason)
        self.status = status


def now() -> str:
    return datetime.now(UTC).isoformat()


def text(body: Row, key: str) -> str:
    value = body.get(key)
    if not (isinstance(value, str) and 0 < len(value) <= 64 and value.isprintable()):
        raise Refusal(422, f"{key} must be a text of 1 to 64 characters")
    return value


def number(body: Row, key: str) -> int:
    value = body.get(key)
    if type(value) is not int or not 0 < value < 2**31:
        raise Refusal(422, f"{key} must be a positive integer of 31 bits")
    return value


def one(db: Connection, table: str, **where: object) -> Row:
    if not (rows := db.select(table, **where)):
        raise Refusal(404, f"not in {table}")
    return rows[0]


def require_free(db: Connection, table: str, **where: object) -> None:
    if db.select(table, **where):
        raise Refusal(409, f"already in {table}")


def digest(salt: str, body: Row) -> str:
    return hashlib.sha256((salt + text(body, "password")).encode()).hexdigest()


def sign_up(body: Row, db: Connection) -> Row:
    name, salt = text(body, "name"), secrets.token_hex(8)
    require_free(db, "users", name=name)
    user = db.insert("users", name=name, salt=salt, digest=digest(salt, body), created_at=now())
    return {"id": user["id"], "name": name}


def log_in(body: Row, db: Connection) -> Row:
    for user in db.select("users", name=text(body, "name")):
        if user["digest"] == digest(user["salt"], body):
            session = db.insert("sessions", id=secrets.token_hex(16), user_id=user["id"], created_at=now())
            return {"token": session["id"]}
    raise Refusal(401, "wrong name or password")


def create_article(body: Row) -> Row:
    name, amount = text(body, "name"), number(body, "amount")

    def add_article(db: Connection) -> Row:
        require_free(db, "articles", name=name)
        return db.insert("articles", name=name, note="", created_at=now(), updated_at=now())

    def add_stock(article: Row, db: Connection) -> Row:
        return article | db.insert("stock", id=article["id"], amount=amount)

    if BUG == "half":
        return STORE.run(partial(add_stock, STORE.run(add_article)))
    return STORE.run(lambda db: add_stock(add_article(db), db))


def describe(article: int, body: Row, db: Connection) -> Row:
    if BUG == "edge" and body.get("note", "") is None:
        os._exit(1)
    db.update("articles", one(db, "articles", id=article), note=text(body, "note"), updated_at=now())
    return {"id": article}


def deliver(body: Row) -> Row:
    article, amount = number(body, "article"), number(body, "amount")
    read = partial(one, table="stock", id=article)
    stale = STORE.run(read, writes=False) if BUG == "race" else None

    def add(db: Connection) -> None:
        stock = stale or read(db)
        db.update("stock", stock, amount=stock["amount"] + amount)

    if BUG == "early":
        threading.Timer(0.3, STORE.run, [add]).start()
    else:
        STORE.run(add)
    return {"article": article}


def place_order(user: int, body: Row, db: Connection) -> Row:
    reference, amount = text(body, "reference"), number(body, "amount")
    require_free(db, "orders", reference=reference)
    stock = one(db, "stock", id=number(body, "article"))
    if stock["amount"] < amount:
        raise Refusal(409, "sold out")
    db.update("stock", stock, amount=stock["amount"] - amount)
    order = {"reference": reference, "user_id": user, "article_id": stock["id"], "amount": amount}
    return db.insert("orders", id=str(uuid.uuid4()), **order, state="open", created_at=now(), shipped_at=None)


def return_order(user: int, key: str, db: Connection) -> Row:
    order = one(db, "orders", id=key, user_id=user)
    stock = one(db, "stock", id=order["article_id"])
    db.delete("orders", order)
    db.update("stock", stock, amount=stock["amount"] + order["amount"])
    return {"id": key}


def articles(db: Connection) -> list[Row]:
    amounts = {row["id"]: row["amount"] for row in db.select("stock")}
    return [row | {"amount": amounts.get(row["id"])} for row in db.select("articles")]


def route(method: str, path: str, token: str, body: Row) -> object:
    match method, path:
        case "POST", "/users":
            return STORE.run(partial(sign_up, body))
        case "POST", "/sessions":
            return STORE.run(partial(log_in, body))
    if not (sessions := STORE.run(lambda db: db.select("sessions", id=token), writes=False)):
        raise Refusal(401, "log in first")
    user = sessions[0]["user_id"]
    match [method, *path.split("/")[1:]]:
        case "GET", "articles":
            return STORE.run(articles, writes=False)
        case "POST", "articles":
            return create_article(body)
        case "PATCH", "articles", key if key.isdecimal() and len(key) < 10:
            return STORE.run(partial(describe, int(key), body))
        case "POST", "deliveries":
            return deliver(body)
        case "GET", "orders":
            return STORE.run(lambda db: db.select("orders", user_id=user), writes=False)
        case "POST", "orders":
            return STORE.run(partial(place_order, user, body))
        case "DELETE", "orders", key:
            return STORE.run(partial(return_order, user, key))
    raise Refusal(404, "no such path")


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    wbufsize = -1

    def body(self) -> Row:
        try:
            body = json.loads(self.rfile.read(int(self.headers.get("content-length", 0))) or "{}")
        except ValueError as error:
            raise Refusal(400, "the body is not JSON") from error
        if not isinstance(body, dict):
            raise Refusal(422, "the body must be an object")
        return body

    def answer(self) -> None:
        token = self.headers.get("authorization", "").removeprefix("Bearer ")
        status = 201 if self.command == "POST" else 200
        try:
            reply = route(self.command, self.path, token, self.body())
        except Refusal as refusal:
            status, reply = refusal.status, {"error": str(refusal)}
        except Exception as error:
            self.log_error("%r", error)
            status, reply = 503, {"error": "the outcome is unknown"}
        payload = json.dumps(reply).encode()
        self.send_response(status)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(payload)))
        self.end_headers()
        self.wfile.write(payload)

    do_GET = do_POST = do_PATCH = do_DELETE = answer


def ship(key: str, db: Connection) -> None:
    for order in db.select("orders", id=key, state="open"):
        db.update("orders", order, state="shipped", shipped_at=now())


def work() -> None:
    """Ships each order one poll after it has first seen it."""
    seen: list[Row] = []
    while True:
        time.sleep(1)
        try:
            for order in seen:
                STORE.run(partial(ship, order["id"]))
            seen = STORE.run(lambda db: db.select("orders", state="open"), writes=False)
        except Exception as error:
            print(f"worker: {error!r}", file=sys.stderr)


def main() -> None:
    if BUG not in BUGS:
        sys.exit(f"BUG must be one of {', '.join(BUGS)}")
    while True:
        try:
            STORE.run(lambda db: db.create_tables())
            break
        except Exception as error:
            print(f"waiting for the store: {error!r}", file=sys.stderr)
            time.sleep(1)
    threading.Thread(target=work, daemon=True).start()
    ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()


if __name__ == "__main__":
    main()
