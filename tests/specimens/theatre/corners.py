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
    else:
        edit("title" if PLOT == "overwritten edit" else "state", "pending", "with a job")
    return 202, {}


def charge(_: Body) -> tuple[int, Body]:
    threading.Timer(0.5, post, ["http://api:8080/paid", {}]).start()
    return 200, {}


def show(_: Body) -> tuple[int, object]:
    ledger = [{"cents": int(it)} for it in redis("LRANGE", "ledger", 0, -1)]
    return 200, {"doc": json.loads(redis("GET", "doc") or "{}"), "ledger": ledger, "waits": waits}


def work() -> None:
    if PLOT == "pending for ever" and BUG:
        if redis("BRPOP", "jobs", 5):
            time.sleep(0.5)
            edit("state", "paid")
    elif redis("LINDEX", "busy", 0) or redis("BLMOVE", "jobs", "busy", "RIGHT", "LEFT", 5):
        if PLOT == "overpaid":
            atomically(PAY, ["ledger", "doc", "busy"], "anyway" if BUG else "once")
        elif PLOT == "overwritten edit" and BUG:
            redis("SET", "doc", json.dumps(json.loads(redis("GET", "doc")) | {"state": "paid"}))
        else:
            try:
                edit("state", "paid")
            except OSError:
                if not BUG:
                    raise
        insist(lambda: redis("LREM", "busy", 1, 1))


if sys.argv[1] == "api":
    routes: dict[str, Handler] = {"POST order": start, "GET overview": show}
    routes["POST rename"] = lambda _: edit("title", "final")
    routes["POST paid"] = lambda _: edit("state", "charged", "with a job")
    serve(routes)
elif sys.argv[1] == "provider":
    serve({"POST charges": charge})
print("started", flush=True)
while True:
    insist(work)
