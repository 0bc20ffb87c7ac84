"""Orders that a worker, a schedule or a provider's callback completes. The argument says which program this is."""

import json
import sys
import threading
import time
import uuid

from base import BUG, NAME, PLOT, Body, amount, atomically, insist, post, redis, serve

QUEUE, BUSY, TOTAL, ORDERS = (NAME[it] for it in ("queue", "busy", "total", "orders"))
# It adds an order to the total, unless that is done.
BOOK = """local order = cjson.decode(r('HGET', KEYS[1], ARGV[1]))
    if order.state ~= 'done' or ARGV[2] == 'anyway' then r('INCRBY', KEYS[2], order.amount) end
    order.state = 'done'; r('HSET', KEYS[1], ARGV[1], cjson.encode(order))"""
EDIT = """local order = cjson.decode(r('HGET', KEYS[1], ARGV[1]))
    if order.state ~= 'done' or ARGV[2] == 'title' then
        order[ARGV[2]] = ARGV[2] == 'attempts' and order.attempts + 1 or ARGV[3] end
    r('HSET', KEYS[1], ARGV[1], cjson.encode(order))"""


def book(key: str, is_checked: bool = True) -> None:
    atomically(BOOK, [ORDERS, TOTAL], key, "once" if is_checked else "anyway")


def edit(key: str, field: str, value: str = "") -> None:
    atomically(EDIT, [ORDERS], key, field, value)


def order(body: Body) -> tuple[int, Body]:
    key = str(uuid.uuid4())
    row = {"id": key, "amount": amount(body), "title": "draft", "state": "queued", "attempts": 0}
    if PLOT == "never recounted":
        redis("HSET", ORDERS, key, json.dumps(row))
        redis("INCRBY", TOTAL, row["amount"])
        return 201, row
    script = "r('HSET', KEYS[1], ARGV[1], ARGV[2]); r('LPUSH', KEYS[2], ARGV[1])"
    atomically(script, [ORDERS, QUEUE], key, json.dumps(row))
    return 202, row


def rename(body: Body) -> tuple[int, Body]:
    edit(body["id"], "title", str(body["title"]))
    return 200, {}


def paid(body: Body) -> tuple[int, Body]:
    if not redis("HEXISTS", ORDERS, body["order"]):
        return 404, {}
    book(body["order"], not BUG or PLOT == "call without a key")
    return 200, {}


def overview(_: Body) -> tuple[int, Body]:
    return 200, {"total": int(redis("GET", TOTAL) or 0), "orders": [json.loads(it) for it in redis("HVALS", ORDERS)]}


def work(key: str) -> None:
    if PLOT == "stale job" and BUG:
        row = json.loads(redis("HGET", ORDERS, key))
        redis("HSET", ORDERS, key, json.dumps(row | {"state": "done"}))
    elif PLOT in ("callback twice", "call without a key"):
        once = {} if BUG and PLOT == "call without a key" else {NAME["once"]: key}
        post("http://provider:8080/charges", {"amount": 30, "note": f"order {key}", **once})
    elif PLOT == "error swallowed" and BUG:
        try:
            book(key)
        except OSError:
            print("never mind", flush=True)
    else:
        edit(key, "attempts")
        redis("HEXISTS", ORDERS, key)
        if PLOT == "left running":
            edit(key, "state", "running")
            redis("SET", NAME["note"], "the work")
        book(key, not (BUG and PLOT == "job twice"))


def take_a_job() -> None:
    if PLOT == "left running" or PLOT == "job lost" and BUG:
        if PLOT == "left running" and not BUG:
            # Nothing is tried again, but the user is told.
            for row in map(json.loads, redis("HVALS", ORDERS)):
                if row["state"] == "running" or row["id"] == redis("LINDEX", BUSY, 0):
                    edit(row["id"], "state", "given up")
            redis("DEL", BUSY)
        if key := redis("BLMOVE", QUEUE, BUSY, "RIGHT", "LEFT", 5):
            work(key)
    elif key := redis("LINDEX", BUSY, 0) or redis("BLMOVE", QUEUE, BUSY, "RIGHT", "LEFT", 5):
        work(key)
        insist(lambda: redis("LREM", BUSY, 1, key))


def tick() -> None:
    time.sleep(60)
    for row in map(json.loads, redis("HVALS", ORDERS)):
        if row["state"] != "done":
            book(row["id"], not BUG)


def provide() -> None:
    charges: dict[str, Body] = {}
    url = f"http://api:8080/{NAME['paid']}"

    def call_back(key: str) -> None:
        time.sleep(1)
        if PLOT == "callback twice":
            insist(lambda: post(url, {"order": key}))
        else:
            post(url, {"order": key})

    def charge(body: Body) -> tuple[int, Body]:
        key = body.get(NAME["once"], str(uuid.uuid4()))
        if key not in charges:
            charges[key] = {"id": f"charge-{len(charges) + 100}"}
            threading.Thread(target=call_back, args=[body["note"].split()[1]]).start()
        return 201, charges[key]

    serve({"POST charges": charge})


def recount() -> None:
    """On the first start it finds no key, and so names none."""
    for key in redis("KEYS", f"*{ORDERS}"):
        redis("SET", TOTAL, sum(json.loads(it)["amount"] for it in redis("HVALS", key)))


if sys.argv[1] == "api":
    if PLOT == "never recounted" and not BUG:
        insist(recount)
    handlers = {"order": order, "rename": rename, "paid": paid}
    serve({f"POST {NAME[name]}": it for name, it in handlers.items()} | {f"GET {NAME['overview']}": overview})
elif sys.argv[1] == "provider":
    provide()
print("started", flush=True)
while True:
    insist(tick if sys.argv[1] == "scheduler" else take_a_job)
