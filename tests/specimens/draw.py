"""Draws a specimen from a seed: a tiny application, its system file and a visit. Each property is drawn by itself."""

import json
import random
import shutil
import uuid
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

HERE = Path(__file__).resolve().parent
# The words of each list by which Seedstorm has ever guessed, and a few that mean nothing.
WORDS = (HERE / "words.txt").read_text().split()
STORES = ["sqlite"] * 4 + ["files"] * 2 + ["redis"] * 2 + ["postgres"]
STYLES = ["rest", "links", "forms", "graphql", "rpc", "batches"]
NOISES = ["times", "durations", "tips", "drawn words", "cache", "audit of writes", "audit of all", "log file"]
VALUES = ["small", "small", "like a time", "long digits", "bought time", "blob", "random amounts"]
# Each with the checkers that may report it.
BUGS = {
    "lost update": {"serializability"},
    "checked too early": {"serializability"},
    "half done": {"atomicity"},
    "key stored first": {"atomicity"},
    "sent again": {"atomicity"},
    # Its late write is a job, which is lost too if it is killed, or held until it or its rival times out.
    "acknowledged early": {"lost-write", "atomicity", "serializability"},
}
NAMED = """accounts settings entries notes clicks sessions audit id label balance colour made account quota amount took
    text click ticket word tip cache log file function counter log_in create add note overview history error door
    message operation outcome route log_out""".split()
SWITCHES = "red green blue cyan pink gray gold".split()
# They are not drawn.
OWN_NAMES = {it: it for it in ("index", "cursor", *SWITCHES)}

Spec = dict[str, Any]


def draw(seed: int) -> Spec:
    """An odd seed has a bug, and the even one before it is the same application without."""
    choose = random.Random(seed // 2)
    names = dict(zip(NAMED, choose.sample(WORDS, len(NAMED)), strict=True))
    for file in ("file", "log"):
        names[file] += choose.choice(["", ".log", ".txt", ".db", "-journal", "-wal"])
    store = choose.choice(STORES)
    # Only a store with a server can lose a reply.
    bug = choose.choice([it for it in BUGS if it != "sent again" or store in ("redis", "postgres")])
    click = choose.choice([None, "header", "field"])
    return {
        "bug": bug if seed % 2 else None,
        "store": store,
        "journal": choose.choice(["WAL", "DELETE"]),
        "is_local": store in ("redis", "postgres") and choose.random() < 0.3,
        "has_a_function": choose.random() < 0.5,
        "style": choose.choice(STYLES),
        "login": choose.choice(["none", "cookie", "header", "query"]),
        "has_stored_sessions": choose.random() < 0.5,
        "ids": choose.choice(["counted", "from 1000", "with letters", "drawn"]),
        "click": {"sent again": None, "key stored first": click or "header"}.get(bug, click),
        "click_value": str(uuid.UUID(int=choose.getrandbits(128))) if choose.random() < 0.7 else "click-1",
        "noise": [it for it in NOISES if choose.random() < 0.3],
        "time_format": choose.choice(["", "%Y-%m-%dT%H:%M:%SZ", "%d %b %H:%M:%S", "%H.%M.%S"]),
        "outcomes": choose.choice([[True, False], [0, 7], ["done", "failed"], [200, 500], [1, 2]]),
        "delay_ms": choose.choice([0, 0, 3, 40]),
        "locks_to_read": choose.random() < 0.3,
        "logs_out": choose.random() < 0.3,
        "names": names,
        "value": choose.choice(VALUES),
        "encoding": choose.choice(["utf-8", "utf-8", "latin-1", "utf-16"]),
        "status_if_taken": choose.choice([409, 400, 403, 404, 410, 422, 423]),
        "reading": choose.choice(["by id", "by id", "list and detail"]),
        "has_a_cursor": choose.random() < 0.3,
        "counts_from_now": choose.random() < 0.5,
        # With eight steps that write, the sweep goes by the stores.
        "further_steps": choose.choice([0] * 8 + [2, 7]),
    }


def step(spec: Spec, action: str, given: Spec, gives: str | None = None) -> str:
    """One step of the visit. `gives` is the field of its reply that later steps use."""
    name, style, is_a_read = spec["names"] | OWN_NAMES, spec["style"], action in ("overview", "history", "index")
    lines: Spec = {}
    query = [f"{name['ticket']}=${{held_ticket}}"] if spec["login"] == "query" and action != "log_in" else []
    if spec["login"] == "header" and action != "log_in":
        lines[f"headers.x-{name['ticket']}"] = "${held_ticket}"
    if action == "add" and spec["click"] == "header":
        lines[f"headers.x-{name['click']}"] = spec["click_value"]
    elif action == "add" and spec["click"]:
        given = {**given, "click": spec["click_value"]}
    path, place = f"/{name['route']}", ""
    if style in ("rest", "forms", "links"):
        path = f"/{name[action]}" + (f"/{given['account']}" if "account" in given else "")
        given = {key: value for key, value in given.items() if key != "account"}
    fields = {name[key]: value for key, value in given.items()}
    call = {name["operation"]: name[action], **fields}
    if style == "graphql":
        verb, place = "query" if is_a_read else "mutation", f"/data/{name[action]}"
        lines["body"] = json.dumps({"query": f"{verb} {{ {name[action]} }}", "variables": fields})
    elif style in ("rpc", "batches"):
        others = [{name["operation"]: name["note"], name["text"]: "milk"}] * (action == "add")
        lines["body"], place = (json.dumps(call), "") if style == "rpc" else (json.dumps([call, *others]), "/0")
    elif style == "rest" and not is_a_read:
        lines["body"] = json.dumps(fields)
    elif not is_a_read:
        lines |= {"status": 303, "follow_redirects": False}
        if style == "links":
            query.append(urlencode(fields))
        else:
            lines |= {"body": urlencode(fields), "headers.content-type": "application/x-www-form-urlencoded"}
    lines["path"] = path + "?" * bool(query) + "&".join(query)
    text = "[[flow.step]]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in lines.items())
    if gives == "cursor":
        in_a_page = '<span class="cursor">([^<]+)'
        source = f"{{ pattern = '{in_a_page}' }}" if style in ("forms", "links") else f'"{place}/cursor"'
        text += f"extract.cursor = {source}\n"
    elif gives == "accounts":
        in_a_page = f'<li><span class="{name["id"]}">([^<]+)'
        is_a_page = style in ("forms", "links")
        source = f"{{ pattern = '{in_a_page}' }}" if is_a_page else f'"{place}/{name[gives]}/0/{name["id"]}"'
        text += f"extract.listed_id = {source}\n"
    elif gives:
        is_in_a_redirect = style in ("forms", "links")
        source = '{ header = "location", pattern = "=(.+)" }' if is_in_a_redirect else f'"{place}/{name[gives]}"'
        text += f"extract.held_{gives} = {source}\n"
    return text


def visit(spec: Spec) -> str:
    # Only pages have another encoding, and no pattern matches in UTF-16.
    is_unreadable = spec["style"] in ("forms", "links") and spec["encoding"] == "utf-16"
    is_listed = spec["reading"] == "list and detail" and not is_unreadable
    account = "${listed_id}" if is_listed else "${held_id}"
    steps = [
        step(spec, "overview", {}),
        *(step(spec, switch, {}) for switch in SWITCHES[: spec["further_steps"]]),
        step(spec, "create", {"label": "lamp"}, "id"),
        step(spec, "add", {"account": "${held_id}", "amount": 30}),
        step(spec, "overview", {}, "accounts" if is_listed else None),
    ]
    if spec["has_a_cursor"] and not is_unreadable:
        steps += [step(spec, "index", {"account": account}, "cursor")]
        account = "${cursor}"
    steps += [step(spec, "history", {"account": account})]
    if spec["login"] != "none":
        steps.insert(0, step(spec, "log_in", {"word": "open-sesame"}, None if spec["login"] == "cookie" else "ticket"))
        steps += [step(spec, "log_out", {})] * spec["logs_out"]
    return "[[flow]]\n" + "".join(steps)


def system(spec: Spec) -> str:
    servers = {
        "redis": (
            "",
            "redis-server --dir ${data} --protected-mode no --appendonly yes --appendfsync always"
            " --unixsocket /tmp/redis.sock",
        ),
        "postgres": (
            'setup = [["initdb", "-D", "${data}/db", "-U", "postgres", "--no-sync", "--no-locale",'
            ' "--wal-segsize", "1"]]\n'
            'files.hba = """\nhost all all all trust\nlocal all all trust"""\n',
            "postgres -D ${data}/db -h '*' -k /tmp --hba_file=${data}/hba --shared_buffers=4MB --autovacuum=off",
        ),
    }
    text, start = "", "/usr/bin/python3 -S -B server.py"
    setup, server = servers.get(spec["store"], ("", ""))
    if spec["is_local"]:
        start = f"rm -f ${{data}}/db/postmaster.pid /tmp/.s.PGSQL.5432.lock; {server} & exec {start}"
    elif server:
        stop = 'stop_signal = "SIGINT"\n' * (spec["store"] == "postgres")
        text, setup = f'[[machine]]\nname = "db"\ncommand = "exec {server}"\n{setup}{stop}', 'after = ["db"]\n'
    text += f'[[machine]]\nname = "api"\ncommand = {json.dumps(start)}\nenv.DATA = "${{data}}"\n{setup}'
    text += 'ready.tcp = 8080\n[workload]\nkind = "flows"\nprotocol = "http"\n'
    return text + 'machines = "api"\nport = 8080\nscenario = "visit.toml"\n'


def write(spec: Spec, directory: Path) -> None:
    shutil.copytree(HERE / "app", directory, dirs_exist_ok=True)
    described = spec | {"names": spec["names"] | OWN_NAMES, "switches": SWITCHES}
    (directory / "specimen.json").write_text(json.dumps(described, indent=1))
    (directory / "visit.toml").write_text(visit(spec))
    (directory / "seedstorm.toml").write_text(system(spec))
