"""An order for each rule by which the judge only warns, and for the kinds of trial that no other specimen has."""

import itertools
import json
import sys
import threading
import time

from base import BUG, PLOT, Body, Handler, atomically, insist, post, redis, serve, sql

NUMBERS, KEPT, LOCK = itertools.count(1000), list[str](), threading.Lock()


def add(row: Body, key: str = "one") -> None:
    redis("HSET", "orders", key, json.dumps(row))


def numbered() -> int:
    script = "r('RPUSH', KEYS[2], 'INV-' .. (ARGV[1] == '' and r('INCR', KEYS[1]) or ARGV[1]))"
    atomically(script, ["number", "lines"], redis("INCR", "number") if BUG else "")
    return 200


def once() -> int:
    """Whoever comes second is refused."""
    if not BUG:
        return 200 if redis("HSETNX", "orders", "one", "{}") else 409
    if redis("HEXISTS", "orders", "one"):
        return 409
    return 200 if redis("HSETNX", "orders", "one", "{}") or PLOT == "both accepted" else 500


def write(body: Body) -> None:
    if PLOT == "unread rows" and BUG:
        redis("HSET", "orders", "unread", int(redis("HGET", "orders", "unread") or 0) + 1)
    elif PLOT == "retry repairs" and BUG:
        redis("SET", "total", 30)
    elif PLOT == "time repairs" and BUG:
        count = int(redis("GET", "total") or 0)
        redis("SET", "total", count + 1, "EX", 3600)
    elif PLOT == "other worker":
        redis("LPUSH", "lines", f"request {next(NUMBERS)}")
    elif PLOT == "unsynced commit":
        sql("INSERT INTO orders VALUES (1)")
    elif PLOT == "volatile data" and BUG:
        KEPT.append("lamp")
        return
    elif PLOT == "edge value":
        LOCK.acquire()
        if body.get("item") is not None or not BUG:
            LOCK.release()
    elif PLOT == "cold cache":
        atomically("r('INCR', KEYS[1]); r('DEL', KEYS[2])", ["total", "cache"])
    elif PLOT == "more data":
        redis("RPUSH", "lines", "lamp")
    elif PLOT == "single callback":
        post("http://provider:8080/charges", {})
    elif PLOT in ("failed job", "queue gap"):
        atomically("r('HSET', KEYS[1], 'one', ARGV[1]); r('LPUSH', KEYS[2], 1)", ["orders", "queue"], '"queued"')
        return
    if PLOT != "unsynced commit":
        add({"mail": notify()} if PLOT == "failed call" else {})


def notify() -> str:
    try:
        post("http://provider:8080/mails", {})
    except OSError:
        if not BUG:
            raise
        return "not sent"
    return "sent"


def order(body: Body) -> tuple[int, Body]:
    if PLOT == "skipped number":
        return numbered(), {}
    if PLOT in ("both accepted", "server error"):
        return once(), {}
    write(body)
    return 200, {}


def overview(_: Body) -> tuple[int, Body]:
    if PLOT == "unsynced commit":
        return 200, {"orders": sql("SELECT * FROM orders")}
    lags = PLOT in ("stale read", "lag")
    row = redis("HGET", "orders", "one", host="replica" if lags else "db")
    if lags and not row and not BUG:
        row = redis("HGET", "orders", "one")
    orders = [json.loads(row)] if row else []
    if PLOT == "more data":
        count = redis("LLEN", "lines")
        return 200, {"lines": [redis("LINDEX", "lines", it) for it in range(count)] if BUG else ["lamp"] * count}
    status = 404 if PLOT == "lag" and not orders else 200
    return status, {"orders": orders + KEPT, "total": redis("GET", "total"), "lines": redis("LRANGE", "lines", 0, -1)}


def total(_: Body) -> tuple[int, Body]:
    if not (text := redis("GET", "cache")):
        text = redis("GET", "total") or "0"
        is_current = "true" if BUG else "(r('GET', KEYS[1]) or '0') == ARGV[1]"
        atomically(f"if {is_current} then r('SET', KEYS[2], ARGV[1]) end", ["total", "cache"], text)
    return 200, {"total": text}


def paid(_: Body) -> tuple[int, Body]:
    atomically(f"r('{'INCRBY' if BUG else 'SET'}', KEYS[1], 30)", ["total"])
    return 200, {}


def take_a_job() -> None:
    if PLOT == "queue gap" and BUG:
        if not redis("LLEN", "busy"):
            if not redis("BRPOP", "queue", 5):
                return
            insist(lambda: redis("LPUSH", "busy", 1))
    elif redis("LLEN", "busy"):
        if PLOT == "failed job" and BUG:
            atomically("r('HSET', KEYS[1], 'one', ARGV[1]); r('DEL', KEYS[2])", ["orders", "busy"], '"given up"')
            return
    elif not redis("BLMOVE", "queue", "busy", "RIGHT", "LEFT", 5):
        return
    atomically("r('HSET', KEYS[1], 'one', ARGV[1]); r('DEL', KEYS[2])", ["orders", "busy"], '"done"')


def charge(_: Body) -> tuple[int, Body]:
    def call_back() -> None:
        time.sleep(1)
        post("http://api:8080/paid", {})

    threading.Thread(target=call_back).start()
    return 200, {}


if sys.argv[1] == "api":
    if PLOT == "unsynced commit":
        sql("CREATE TABLE IF NOT EXISTS orders (amount)")
    routes: dict[str, Handler] = {"POST order": order, "POST paid": paid, "GET overview": overview, "GET total": total}
    serve(routes, PLOT == "other worker" and BUG)
elif sys.argv[1] == "provider":
    serve({"POST mails": lambda _: (200, {}), "POST charges": charge})
print("started", flush=True)
while True:
    insist(take_a_job)
