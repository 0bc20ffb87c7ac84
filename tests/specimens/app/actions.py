"""What a specimen does, whatever its API looks like. It is correct but for the lines that name a bug."""

import base64
import contextlib
import os
import random
import threading
import time
from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Any

from stores import DATA, NAME, SPEC, Redis, Row, Store, opened

BUG, NOISE = SPEC["bug"], SPEC["noise"]
TICKETS: set[str] = set()
CURSOR = "page-two-of-"


class Refusal(Exception):
    def __init__(self, status: int, reason: str) -> None:
        super().__init__(reason)
        self.status = status


def run(work: Callable[[Store], Any]) -> Any:
    return opened().run(work)


def look(work: Callable[[Store], Any]) -> Any:
    return opened().look(work)


def now() -> str:
    if "times" not in NOISE:
        return ""
    return time.strftime(SPEC["time_format"], time.gmtime()) if SPEC["time_format"] else str(int(time.time() * 1000))


def raised(balance: Any, amount: int) -> Any:
    """A balance in the specimen's kind of value. `None` is that of a new account."""
    if SPEC["value"] == "bought time" and SPEC["counts_from_now"]:
        return max(int(balance or 0), int(time.time())) + 10 * amount
    if SPEC["value"] == "bought time":
        return (datetime.fromisoformat(balance or "2022-12-24T08:00:00") + timedelta(seconds=amount)).isoformat()
    if SPEC["value"] == "blob":
        total = int(base64.b64decode(balance).split()[-1]) if balance else 0
        return base64.b64encode(b"The balance in cents is %d" % (total + amount)).decode()
    if SPEC["value"] == "long digits":
        return str(int(balance or 10**21) + amount)
    return int(balance or 1_650_000_000 * (SPEC["value"] == "like a time")) + amount


def audit(text: str) -> None:
    run(lambda db: db.put("audit", text=text, made=now()))


def checked(given: Row, name: str, kind: type) -> Any:
    try:
        value = kind(given[NAME[name]] or None)
    except (KeyError, TypeError, ValueError):
        value = None
    if not given.get(NAME[name]) or not value or not str(value).isprintable() or kind is int and not 0 < value < 10**6:
        raise Refusal(422, "a field is missing or wrong")
    return value


def log_in(given: Row) -> Row:
    if checked(given, "word", str) != "open-sesame":
        raise Refusal(403, "that is not the word")
    ticket = os.urandom(12).hex()
    if SPEC["has_stored_sessions"]:
        run(lambda db: db.put("sessions", ticket=ticket))
    TICKETS.add(ticket)
    return {NAME["ticket"]: ticket}


def knows(ticket: str) -> bool:
    if SPEC["has_stored_sessions"]:
        return bool(look(lambda db: db.rows("sessions", ticket=ticket)))
    return ticket in TICKETS


def log_out(given: Row) -> Row:
    def end(db: Store) -> None:
        for row in db.rows("sessions", ticket=given[""]):
            db.put("sessions", **{**row, "ticket": "ended"})

    if SPEC["has_stored_sessions"]:
        run(end)
    TICKETS.discard(given[""])
    return {}


def create(given: Row) -> Row:
    label = checked(given, "label", str)

    def require_free(db: Store) -> None:
        if db.rows("accounts", label=label):
            raise Refusal(SPEC["status_if_taken"], "it is taken")

    def add_account(db: Store) -> Any:
        if BUG != "checked too early":
            require_free(db)
        colour = random.choice(["red", "green", "blue", "teal", "plum", "gold"]) if "drawn words" in NOISE else "red"
        return db.put("accounts", label=label, balance=raised(None, 0), colour=colour, made=now())

    def add_settings(db: Store, key: object) -> Row:
        db.put("settings", account=key, quota=20)
        return {NAME["id"]: key}

    if BUG == "checked too early":
        look(require_free)
    if BUG == "half done":
        key = run(add_account)
        return dict(run(lambda db: add_settings(db, key)))
    return dict(run(lambda db: add_settings(db, add_account(db))))


def add(given: Row) -> Row:
    key, amount, began = checked(given, "account", str), checked(given, "amount", int), time.monotonic()
    click = checked(given, "click", str) if SPEC["click"] else None

    def account(db: Store) -> Row:
        if not (rows := db.rows("accounts", id=key)):
            raise Refusal(404, "there is no such thing")
        return rows[0]

    def is_new(db: Store) -> bool:
        return click is None or not db.rows("clicks", click=click) and db.put("clicks", click=click) is not None

    def book(db: Store) -> None:
        row = account(db)
        if BUG == "key stored first" or is_new(db):
            booked = amount + (random.randint(1, 900) if SPEC["value"] == "random amounts" else 0)
            db.put("accounts", **{**row, "balance": raised((stale or row)["balance"], booked)})
            took = int((time.monotonic() - began) * 1000) if "durations" in NOISE else 0
            db.put("entries", account=key, amount=booked, took=took)

    stale = look(account) if BUG == "lost update" else None
    if BUG == "acknowledged early":
        threading.Timer(0.3, run, [book]).start()
    elif BUG == "sent again":
        try:
            run(book)
        except OSError:
            time.sleep(4)
            run(book)
    elif BUG != "key stored first" or run(is_new):
        run(book)
    return {NAME["amount"]: amount}


def note(given: Row) -> Row:
    text = checked(given, "text", str)
    return {NAME["id"]: run(lambda db: db.put("notes", text=text))}


def named(row: Row) -> Row:
    return {NAME[name]: value for name, value in row.items()}


def motto() -> str:
    """Made once, and kept where it may be lost at any time."""
    if SPEC["store"] == "redis":
        store = Redis()
        store.run(lambda _: store.send("GET", NAME["cache"]) or store.send("SET", NAME["cache"], "hello"))
    elif not os.path.exists(path := f"{DATA}/{NAME['cache']}"):
        with contextlib.suppress(OSError), open(path, "w", encoding="utf-8") as file:
            file.write("hello")
    return "hello"


def overview(_: Row) -> Row:
    def accounts(db: Store) -> Row:
        quotas = {str(it["account"]): it["quota"] for it in db.rows("settings")}
        rows = [named({**it, "quota": quotas.get(str(it["id"]))}) for it in db.rows("accounts")]
        return named({"accounts": rows, "notes": [named(it) for it in db.rows("notes")]})

    more = {"tip": random.choice(["Press N", "Drag it"])} if "tips" in NOISE else {}
    return {**look(accounts), **named(more), **named({"cache": motto()} if "cache" in NOISE else {})}


def index(given: Row) -> Row:
    """The first page of a history is empty, and has the cursor of the next."""
    return {"cursor": CURSOR + checked(given, "account", str)}


def history(given: Row) -> Row:
    key = checked(given, "account", str).removeprefix(CURSOR)
    return named({"entries": [named(it) for it in look(lambda db: db.rows("entries", account=key))]})


def switch(name: str) -> Callable[[Row], Row]:
    return lambda _: note({NAME["text"]: name})


READS = (overview, index, history)
ACTIONS = {NAME[it.__name__]: it for it in (log_in, log_out, create, add, note, *READS)}
ACTIONS |= {name: switch(name) for name in SPEC["switches"]}


def perform(name: str, given: Row) -> Row:
    if name not in ACTIONS:
        raise Refusal(404, "there is no such action")
    if "audit of all" in NOISE or "audit of writes" in NOISE and ACTIONS[name] not in READS:
        audit(name)
    if "log file" in NOISE:
        with open(f"{DATA}/{NAME['log']}", "a", encoding="utf-8") as file:
            print(time.time(), name, file=file)
    return ACTIONS[name](given)
