"""What several users want and few can have, and a price with a cache."""

import json

from base import BUG, NAME, PLOT, Body, Handler, amount, atomically, redis, serve

USERS, TAKEN, STOCK, CARTS, PRICE, CACHE = (NAME[it] for it in ("users", "orders", "total", "queue", "note", "busy"))
SUPPLY = {"last item": 6, "overdraft": 1000}.get(PLOT, 1)


def sign_up(body: Body) -> tuple[int, Body]:
    return (201 if redis("HSETNX", USERS, body["mail"], body["password"]) else 409), {}


def log_in(body: Body) -> tuple[int, Body]:
    is_known = redis("HGET", USERS, body["mail"]) == body["password"]
    return (200, {"ticket": body["mail"].encode().hex()}) if is_known else (401, {})


def for_users(handler: Handler) -> Handler:
    def checked(body: Body) -> tuple[int, object]:
        is_known = redis("HEXISTS", USERS, bytes.fromhex(body["user"] or "").decode(errors="replace"))
        return handler(body) if is_known else (401, {})

    return checked


def left() -> int:
    return SUPPLY - int(redis("GET", STOCK) or 0)


def reserve(body: Body) -> tuple[int, Body]:
    if left() < 1:
        return 409, {}
    redis("SADD", CARTS, body["user"])
    return 200, {}


def take(body: Body) -> tuple[int, Body]:
    """A user may have one seat or one voucher. The bug leaves out the check that counts, which is the last."""
    if not (redis("SISMEMBER", CARTS, body["user"]) if PLOT == "voucher" else left() >= amount(body)):
        return 409, {}
    script = """local had = tonumber(r('HGET', KEYS[2], ARGV[1]) or 0)
        if ARGV[4] == 'one each' and had > 0 then return 0 end
        if (r('GET', KEYS[1]) or 0) + ARGV[2] > tonumber(ARGV[3]) then return 0 end
        r('INCRBY', KEYS[1], ARGV[2]); return r('HINCRBY', KEYS[2], ARGV[1], ARGV[2])"""
    rule = "one each" if SUPPLY == 1 else "any"
    is_taken = atomically(script, [STOCK, TAKEN], body["user"], amount(body), 10**12 if BUG else SUPPLY, rule)
    return (201, {"is_yours": True}) if is_taken else (409, {})


def overview(body: Body) -> tuple[int, Body]:
    return 200, {"yours": int(redis("HGET", TAKEN, body["user"]) or 0), "is_sold_out": left() < 1}


def set_the_price(body: Body) -> tuple[int, Body]:
    atomically("r('SET', KEYS[1], ARGV[1]); r('DEL', KEYS[2])", [PRICE, CACHE], amount(body))
    return 200, {}


def price(_: Body) -> tuple[int, object]:
    if not (text := redis("GET", CACHE)):
        read = redis("GET", PRICE) or "5"
        text = json.dumps({"price": int(read)})
        if BUG:
            redis("SET", CACHE, text)
        else:
            script = "if (r('GET', KEYS[1]) or '5') == ARGV[1] then r('SET', KEYS[2], ARGV[2]) end"
            atomically(script, [PRICE, CACHE], read, text)
    return 200, json.loads(text)


routes: dict[str, Handler] = {f"POST {NAME['sign_up']}": sign_up, f"POST {NAME['log_in']}": log_in}
routes |= {f"POST {NAME['rename']}": for_users(reserve), f"POST {NAME['order']}": for_users(take)}
routes |= {f"GET {NAME['overview']}": for_users(overview)}
serve({f"POST {NAME['order']}": set_the_price, f"GET {NAME['overview']}": price} if PLOT == "stale cache" else routes)
