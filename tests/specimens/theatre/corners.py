"""Small applications in which the judge has to tell a bug from what looks like one of its excuses."""

import json
import sys
import threading
import time

from base import BUG, PLOT, Body, Handler, atomically, insist, post, redis, serve

EDIT = """local doc = cjson.decode(r('GET', KEYS[1]) or '{}'); doc[ARGV[1]] = ARGV[2]
    r('SET', KEYS[1], cjson.encode(doc)); if ARGV[3] then r('LPUSH', KEYS[2], 1) end"""
PAY = """if ARGV[1] == 'anyway' or r('LREM', KEYS[3], 1, 1) == 1 then local count = r('RPUSH', KEYS[1], 30)
    r('SET', KEYS[2], cjson.encode({state = count > 1 and 'overpaid' or 'paid'})) end"""
SEED = "if ARGV[1] == '1' or r('LLEN', KEYS[1]) == 0 then r('RPUSH', KEYS[1], 5) end"
MIGRATE = """if ARGV[1] == '1' or r('LLEN', KEYS[1]) == 0 then
    r('RPUSH', KEYS[1], 100 * (r('LPOP', KEYS[1]) or 5)) end"""
SELL = "if ARGV[1] == '1' or r('LREM', KEYS[2], 1, 1) == 1 then r('RPUSH', KEYS[1], ARGV[2]) end"
EMPTY = '{"cents": 0}' if PLOT == "early callback" else "{}"
lock = threading.Lock()
waits = [{"number": 0, "wait_ms": 90000}]


def edit(*words: str) -> tuple[int, Body]:
    atomically(EDIT, ["doc", "jobs"], *words)
    return 200, {}


def start(_: Body) -> tuple[int, Body]:
    if PLOT == "waiting time":
        if BUG:
            redis("SET", "doc", json.dumps({"count": json.loads(redis("GET", "doc") or "{}").get("count", 0) + 1}))
        began = time.time()
        with lock:
            waited = int((time.time() - began) * 200) * 5
            time.sleep(0.04)
            waits.append({"number": len(waits), "wait_ms": waited})
    elif PLOT == "job after a callback":
        post("http://provider:8080/charges", {})
    elif PLOT == "early callback":
        post("http://provider:8080/charges", {})
        redis("SET", "charge", 1)
    elif PLOT == "early job" and BUG:
        redis("LPUSH", "jobs", 1)
        edit("state", "pending")
    elif PLOT == "counted sleeps":
        redis("LPUSH", "busy", 1)
    elif PLOT in ("seeded twice", "migrated twice"):
        edit("state", "paid")
    else:
        edit("title" if PLOT == "overwritten edit" else "state", "pending", "with a job")
    return 202, {}


def charge(_: Body) -> tuple[int, Body]:
    threading.Timer(0.5, post, ["http://api:8080/paid", {}]).start()
    return 200, {}


def paid(_: Body) -> tuple[int, Body]:
    """The bug of the early callback changes only a number, as a slow request would change a duration."""
    if PLOT != "early callback":
        return edit("state", "charged", "with a job")
    if not BUG or redis("EXISTS", "charge"):
        redis("SET", "doc", json.dumps({"cents": 30}))
    return 200, {}


def show(_: Body) -> tuple[int, object]:
    ledger = [{"cents": int(it)} for it in redis("LRANGE", "ledger", 0, -1)]
    if PLOT == "total of the day":
        ages = [time.time() - int(it) for it in redis("LRANGE", "sales", 0, -1)]
        return 200, {"today": 30 * sum(it < 86400 for it in ages)}
    ended = time.strftime("%A at %I %p", time.gmtime(int(redis("GET", "ended") or 0)))
    return 200, {"doc": json.loads(redis("GET", "doc") or EMPTY), "ledger": ledger, "waits": waits, "ended": ended}


def work_and_clean_up() -> None:
    """Only each hundredth turn looks for the job of a dead worker, and gives it up."""
    for _ in range(100):
        if redis("BLMOVE", "jobs", "busy", "RIGHT", "LEFT", 5):
            edit("state", "paid")
            redis("DEL", "busy")
    if not BUG and redis("DEL", "busy") and json.loads(redis("GET", "doc"))["state"] != "paid":
        edit("state", "abandoned")


def work() -> None:
    if PLOT == "no janitor":
        work_and_clean_up()
    elif PLOT == "pending for ever" and BUG:
        if redis("BRPOP", "jobs", 5):
            time.sleep(0.5)
            edit("state", "paid")
    elif redis("LINDEX", "busy", 0) or redis("BLMOVE", "jobs", "busy", "RIGHT", "LEFT", 5):
        time.sleep(0.5 if PLOT == "early job" else 0)
        if PLOT == "overpaid":
            atomically(PAY, ["ledger", "doc", "busy"], "anyway" if BUG else "once")
        elif PLOT == "total of the day":
            atomically(SELL, ["sales", "busy"], int(BUG), int(time.time()))
        elif PLOT == "overwritten edit" and not BUG:
            began = time.time()
            edit("state", "paid")
            edit("is_slow", str(int(time.time() - began > 0.5)))
            redis("SET", "ended", int(time.time()))
        elif PLOT == "overwritten edit" and BUG:
            redis("SET", "doc", json.dumps(json.loads(redis("GET", "doc")) | {"state": "paid"}))
        elif PLOT != "early job" or redis("EXISTS", "doc"):
            try:
                edit("state", "paid")
            except OSError:
                if not BUG:
                    raise
        insist(lambda: redis("LREM", "busy", 1, 1))


def tick() -> None:
    for _ in range(100):
        time.sleep(0.5)
        redis("GET", "stop")
    if redis("LLEN", "busy"):
        atomically(PAY, ["ledger", "doc", "busy"], "anyway" if BUG else "once")
        if BUG:
            redis("DEL", "busy")


def seed() -> None:
    if not redis("LLEN", "ledger"):
        atomically(SEED if PLOT == "seeded twice" else MIGRATE, ["ledger"], int(BUG))


if sys.argv[1] == "api":
    if PLOT == "total of the day":
        insist(lambda: atomically("if r('LLEN', KEYS[1]) == 0 then " + SELL + " end", ["sales"], 1, int(time.time())))
    if PLOT in ("seeded twice", "migrated twice"):
        insist(seed)
    routes: dict[str, Handler] = {"POST order": start, "POST paid": paid, "GET overview": show}
    routes["POST rename"] = lambda _: edit("title", "final")
    serve(routes)
elif sys.argv[1] == "provider":
    serve({"POST charges": charge})
print("started", flush=True)
while True:
    insist(tick if sys.argv[1] == "scheduler" else work)
