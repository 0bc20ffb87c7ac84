"""Applications whose visits are long enough for the shortcuts of the sweep, which must change no verdict."""

import json
import os
import secrets
import sys
import time
from pathlib import Path

from base import BUG, PLOT, SPEC, Body, Handler, atomically, insist, redis, serve

EDIT = """local doc = cjson.decode(r('GET', KEYS[1]) or '{}'); doc[ARGV[1]] = ARGV[2]
    r('SET', KEYS[1], cjson.encode(doc)); if ARGV[3] then r('LPUSH', KEYS[2], 1) end"""
SESSIONS = "cache"
DATA = Path("/data")
TICKS = 24 if PLOT == "slow janitor" else 2


def edit(*words: str) -> None:
    atomically(EDIT, ["doc", "jobs"], *words)


def document() -> Body:
    fields: Body = json.loads(redis("GET", "doc") or "{}")
    return fields


def setter(key: str) -> Handler:
    return lambda _: (200, {"reply": redis("SET", key, "on")})


def order_a_job(_: Body) -> tuple[int, Body]:
    edit("state", "pending", "with a job")
    return 202, {}


def work() -> None:
    """A job that it has taken is lost with it."""
    if redis("BRPOP", "jobs", 5):
        edit("state", "paid")


def tick() -> None:
    """It sends the same statement as a job does. Its janitor needs several ticks to deal with a lost job."""
    time.sleep(1800)
    edit("checked", "yes")
    if not BUG and document().get("state") == "pending" and redis("INCR", "overdue") >= TICKS:
        edit(*(["error", "timed out"] if PLOT == "telling janitor" else ["state", "pending", "with a job"]))


def log_in(_: Body) -> tuple[int, Body]:
    ticket = secrets.token_hex(16)
    redis("HSET", f"session:{ticket}", "user", "ann", host=SESSIONS)
    redis("SET", "newest", "ann", host=SESSIONS)
    return 200, {"ticket": ticket}


def with_a_session(handler: Handler) -> Handler:
    def guarded(body: Body) -> tuple[int, object]:
        body["session"] = f"session:{body['user']}"
        return handler(body) if redis("EXISTS", body["session"], host=SESSIONS) else (401, {})

    return guarded


def draft(body: Body) -> tuple[int, Body]:
    redis("HSET", body["session"], "draft", "lamp", host=SESSIONS)
    return 200, {}


def order_at_once(_: Body) -> tuple[int, Body]:
    redis("SET", "state", "paid", host=SESSIONS if BUG else "db")
    return 200, {}


def show(body: Body) -> tuple[int, Body]:
    state = redis("GET", "state", host=SESSIONS if BUG else "db")
    return 200, {"state": state, "draft": redis("HGET", body["session"], "draft", host=SESSIONS)}


def save(name: str, text: str) -> None:
    with (DATA / name).open("w") as file:
        file.write(text)
        file.flush()
        if not BUG:
            os.fsync(file.fileno())
            directory = os.open(DATA, os.O_RDONLY)
            os.fsync(directory)
            os.close(directory)


def draft_in_a_file(body: Body) -> tuple[int, Body]:
    save("draft", "lamp")
    return draft(body)


def order_in_a_file(_: Body) -> tuple[int, Body]:
    """Every power loss takes the sessions, and only some take this file too."""
    redis("RPUSH", "audit", "ordered")
    save("state", "paid")
    return 200, {}


def show_the_file(body: Body) -> tuple[int, Body]:
    """Without the draft it hides the state, so the mask for lost sessions covers that."""
    redis("HINCRBY", body["session"], "views", 1, host=SESSIONS)
    has_a_draft, file = redis("HGET", body["session"], "draft", host=SESSIONS), DATA / "state"
    state = file.read_text() if has_a_draft and file.exists() else None
    return 200, {"draft": has_a_draft, "state": state, "orders": redis("LLEN", "audit")}


if sys.argv[1] == "api":
    routes = {f"POST {key}": setter(key) for key in SPEC["switches"]}
    if PLOT.endswith("janitor"):
        routes |= {"POST order": order_a_job, "GET overview": lambda _: (200, document())}
    else:
        guarded: dict[str, Handler] = {"POST rename": draft, "POST order": order_at_once, "GET overview": show}
        if PLOT == "lost session and file":
            guarded = {"POST rename": draft_in_a_file, "POST order": order_in_a_file, "GET overview": show_the_file}
        routes |= {route: with_a_session(handler) for route, handler in guarded.items()} | {"POST log_in": log_in}
    serve(routes)
print("started", flush=True)
while True:
    insist(tick if sys.argv[1] == "scheduler" else work)
