"""Draws a specimen with more actors than one user: a worker, a schedule, a provider, or a second user."""

import json
import random
import shutil
from pathlib import Path

from draw import HERE, SWITCHES, WORDS, Spec

# Each with the checkers that may report it.
JOBS = {
    "job lost": {"atomicity", "lost-write"},
    "job twice": {"atomicity", "serializability", "lost-write"},
    "error swallowed": {"atomicity"},
    "left running": {"atomicity", "lost-write"},
    "stale job": {"serializability"},
    "two schedulers": {"serializability"},
    "callback twice": {"idempotence", "atomicity", "serializability"},
    "typed callback": {"idempotence"},
    "call without a key": {"lost-write"},
    "never recounted": {"atomicity"},
}
USERS = {it: {"serializability"} for it in ("one seat", "voucher", "last item", "overdraft")}
USERS["stale cache"] = {"serializability", "lost-write"}
# Each with its checker, and the techniques and faults without which no other trial finds its bug first.
CORNERS = {
    "pending for ever": ("lost-write", ["races", "interruptions"]),
    "overwritten edit": ("serializability", ["interruptions", "durability"]),
    "job after a callback": ("atomicity", ["races", "durability", "crash"]),
    "overpaid": ("atomicity", ["races", "durability"]),
    "waiting time": ("serializability", ["interruptions", "durability"]),
    "early job": ("atomicity", ["interruptions", "durability"]),
    "early callback": ("idempotence", ["interruptions", "durability"]),
    "no janitor": ("atomicity", ["races", "durability", "reset_connections"]),
    "migrated twice": ("serializability", ["interruptions", "durability"]),
    "total of the day": ("atomicity", ["races", "durability", "reset_connections"]),
    "counted sleeps": ("serializability", ["interruptions", "durability"]),
    "seeded twice": ("serializability", ["interruptions", "durability"]),
    "paused janitor": ("atomicity", ["races", "durability", "reset_connections"]),
    "telling janitor": ("atomicity", ["races", "durability", "reset_connections"]),
    "lost session": ("lost-write", ["races", "interruptions"]),
    "lost session and file": ("lost-write", ["races", "interruptions"]),
    "slow janitor": ("atomicity", ["races", "durability", "reset_connections"]),
    "closed cart": ("lost-write", ["races", "interruptions"]),
}
# Their visits also set these keys, which makes them long.
JANITORS = ("paused janitor", "telling janitor", "slow janitor")
SESSIONS = ("lost session", "lost session and file")
LONG = (*JANITORS, *SESSIONS)
STARTS = ("seeded twice", "migrated twice")
BUGS = JOBS | USERS | {plot: {checker} for plot, (checker, _) in CORNERS.items()}
NAMED = "queue busy total orders users note once order rename paid overview sign_up log_in".split()
CACHE = "redis-server --dir ${data} --protected-mode no"
REDIS = f"{CACHE} --appendonly yes --appendfsync always"


def draw(seed: int) -> Spec:
    """Each pair of seeds has the next bug: the even one without it, and the odd one with it."""
    plot, names = list(BUGS)[seed // 2 % len(BUGS)], random.Random(seed // 2).sample(WORDS, len(NAMED))
    names = NAMED if plot in CORNERS else names
    about = {"plot": plot, "bug": plot if seed % 2 else None, "store": "redis", "style": plot, "switches": SWITCHES}
    return about | {"names": dict(zip(NAMED, names, strict=True))}


def visit(plot: str, name: dict[str, str]) -> str:
    def step(action: str, body: Spec | None = None, path: str = "", more: str = "") -> str:
        sent = f"body = '{json.dumps(body)}'\n" * (body is not None)
        return f'[[flow.step]]\nname = "{action}"\npath = "/{name[action]}{path}"\n{sent}{more}\n'

    account, ticket = {"mail": "ann@example.test", "password": "open-sesame"}, 'headers.x-ticket = "${ticket}"'
    switches = "".join(f"[[flow.step]]\npath = '/{key}'\nbody = '{{}}'\n" for key in SWITCHES)
    if plot in JANITORS:
        return "[[flow]]\n" + switches + step("order", {}) + step("overview")
    if plot in SESSIONS:
        steps = [step("log_in", account, more='extract.ticket = "/ticket"'), step("rename", {}, more=ticket), switches]
        return "[[flow]]\n" + "".join(steps) + step("order", {}, more=ticket) + step("overview", more=ticket)
    if plot == "closed cart":
        steps = [step("log_in", {}, more='extract.ticket = "/ticket"'), step("order", {}, more=ticket)]
        return "[[flow]]\n" + "".join(steps) + step("overview", more=ticket) + step("paid", {}, more=ticket)
    if plot in CORNERS:
        return "[[flow]]\n" + step("order", {}) + step("rename", {}) * (plot == "overwritten edit") + step("overview")
    if plot == "stale cache":
        return "[[flow]]\n" + step("overview") + step("order", {"amount": 30}) + step("overview")
    if plot in USERS:
        steps = [step("sign_up", account), step("log_in", account, more='extract.ticket = "/ticket"')]
        steps += [step("rename", {}, more=ticket)] * (plot == "voucher")
        steps += [step("order", {"amount": 10 if plot == "overdraft" else 1}, more=ticket)]
        return "[[flow]]\n" + "".join(steps) + step("overview", more=ticket)
    steps = [step("order", {"amount": 30}, more='extract.order = "/id"')]
    steps += [step("rename", {"title": "final"}, "/${order}")] * (plot == "stale job")
    steps += [step("paid", {"order": "${order}"})] * (plot == "typed callback")
    return "[[flow]]\n" + "".join(steps) + step("overview")


def system(plot: str) -> str:
    def machine(name: str, more: str) -> str:
        script = "users" if plot in USERS else "long" if plot in LONG else "corners" if plot in CORNERS else "jobs"
        command = f"/usr/bin/python3 -S -B {'cart' if plot == 'closed cart' else script}.py {name}"
        return f'[[machine]]\nname = "{name}"\ncommand = "exec {command}"\nafter = ["db"]\n{more}\n'

    text = f"faults.without = {CORNERS[plot][1]}\n" if plot in CORNERS else ""
    text += f'[[machine]]\nname = "db"\ncommand = "exec {REDIS}"\nready.tcp = 6379\n'
    text += machine("api", "ready.tcp = 8080" + "\ncount = 2" * (plot in STARTS))
    if plot in ("two schedulers", "counted sleeps"):
        text += machine("scheduler", 'count = 2\nready.log = "started"')
    elif plot in JANITORS:
        text += machine("scheduler", 'ready.log = "started"') + machine("worker", 'ready.log = "started"')
    elif plot in (*SESSIONS, "closed cart"):
        text += f'[[machine]]\nname = "cache"\ncommand = "exec {CACHE}"\nready.tcp = 6379\n'
    elif plot not in (*USERS, "typed callback", "never recounted", "waiting time", *STARTS, "early callback"):
        text += machine("worker", 'ready.log = "started"')
    if plot in ("callback twice", "call without a key", "job after a callback", "early callback"):
        text += machine("provider", "external = true\nready.tcp = 8080")
    text += '[workload]\nkind = "flows"\nprotocol = "http"\nmachines = "api"\nport = 8080\nscenario = "visit.toml"\n'
    more = {"typed callback": 'callbacks = ["paid"]\n', "call without a key": 'promises = ["provider"]\n'}
    return text + more.get(plot, "")


def write(spec: Spec, directory: Path) -> None:
    shutil.copytree(HERE / "theatre", directory, dirs_exist_ok=True)
    (directory / "specimen.json").write_text(json.dumps(spec, indent=1))
    (directory / "visit.toml").write_text(visit(spec["plot"], spec["names"]))
    (directory / "seedstorm.toml").write_text(system(spec["plot"]))
