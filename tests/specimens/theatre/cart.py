"""A cart that the visit closes at its end, which looks like a logout. The bug keeps it where a power loss takes it."""

import secrets

from base import BUG, Body, redis, serve

HOST = "cache" if BUG else "db"


def is_open(body: Body) -> bool:
    return bool(redis("HGET", f"cart:{body['user']}", "state", host=HOST) == "open")


def create(_: Body) -> tuple[int, Body]:
    ticket = secrets.token_hex(16)
    redis("HSET", f"cart:{ticket}", "state", "open", "items", 0, host=HOST)
    return 200, {"ticket": ticket}


def add(body: Body) -> tuple[int, Body]:
    if not is_open(body):
        return 404, {}
    redis("HINCRBY", f"cart:{body['user']}", "items", 1, host=HOST)
    redis("INCR", "sold")
    return 200, {}


def close(body: Body) -> tuple[int, Body]:
    if not is_open(body):
        return 404, {}
    redis("HSET", f"cart:{body['user']}", "state", "closed", host=HOST)
    return 200, {}


def show(body: Body) -> tuple[int, Body]:
    own = {"state": "open", "items": redis("HGET", f"cart:{body['user']}", "items", host=HOST)}
    return 200, {"currency": "EUR", **(own if is_open(body) else {})}


serve({"POST log_in": create, "POST order": add, "GET overview": show, "POST paid": close})
