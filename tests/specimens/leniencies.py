"""The specimen of each rule by which the judge only warns, and those of the kinds of trial that no drawn one has."""

import json
import shutil
from pathlib import Path

from actors import REDIS
from draw import HERE, Spec

# Each with the checker that reports it, and the one technique that it needs.
PLOTS = {
    "unread rows": ("hidden-damage", "races"),
    "retry repairs": ("passing-damage", "interruptions"),
    "time repairs": ("passing-damage", "races"),
    "both accepted": ("both-accepted", "races"),
    "other worker": ("worker-state", "races"),
    "skipped number": ("skipped-number", "interruptions"),
    "server error": ("server-error", "races"),
    "stale read": ("stale-read", "durability"),
    "failed call": ("best-effort", "interruptions"),
    "unsynced commit": ("unsynced-commit", "durability"),
    "volatile data": ("volatile-data", "durability"),
    "failed job": ("failed-job", "interruptions"),
    "queue gap": ("queue-gap", "interruptions"),
    "single callback": ("repeated-callback", "races"),
    "more data": ("n-plus-one", "more_data"),
    "lag": ("lost-write", "durability"),
    "edge value": ("recovery", "edge_values"),
}
OF_SERVICE = {
    "nested pool": ("recovery", "pools"),
    "lost connection": ("recovery", "pools"),
    "no timeout": ("recovery", "pools"),
    "stale token": ("recovery", "lifetimes"),
    "hasty end": ("dropped-request", "lifetimes"),
}
PLOTS |= OF_SERVICE | {"cold cache": ("serializability", "races")}
FAILURES = ("lag", "cold cache", "edge value", "nested pool", "lost connection", "no timeout", "stale token")
TECHNIQUES = ["races", "interruptions", "durability", "edge_values", "pools", "lifetimes", "more_data"]
VISIT = """[[flow]]
[[flow.step]]
path = "/order"
body = '{"item": "lamp"}'
[[flow.step]]
path = "/overview"
"""
CACHED_READ = '[[flow.step]]\npath = "/total"\n'


def draw(seed: int) -> Spec:
    """Each pair of seeds has the next plot: the even one without its flaw, and the odd one with it."""
    plot = list(PLOTS)[seed // 2 % len(PLOTS)]
    return {"plot": plot, "bug": plot if seed % 2 else None, "names": {}}


def system(plot: str) -> str:
    def machine(name: str, command: str, more: str) -> str:
        return f'[[machine]]\nname = "{name}"\ncommand = "exec {command}"\n{more}\n'

    def program(name: str, more: str) -> str:
        script = "service" if plot in OF_SERVICE else "lenient"
        return machine(name, f"/usr/bin/python3 -S -B {script}.py {name}", f'after = ["db"]\n{more}')

    text = f"faults.without = {[it for it in TECHNIQUES if it != PLOTS[plot][1]]}\n"
    text += machine("db", f"{REDIS} --repl-diskless-sync-delay 0", "ready.tcp = 6379")
    if plot in ("stale read", "lag"):
        text += machine("replica", f"{REDIS} --replicaof db 6379", 'after = ["db"]\nready.log = "sync: Finished"')
    text += program("api", "ready.tcp = 8080")
    if plot in ("failed job", "queue gap"):
        text += program("worker", 'ready.log = "started"')
    if plot in ("failed call", "single callback", *OF_SERVICE):
        text += program("provider", "external = true\nready.tcp = 8080")
    text += '[workload]\nkind = "flows"\nprotocol = "http"\n'
    return text + 'machines = "api"\nport = 8080\nscenario = "visit.toml"\n'


def write(spec: Spec, directory: Path) -> None:
    shutil.copytree(HERE / "theatre", directory, dirs_exist_ok=True)
    (directory / "specimen.json").write_text(json.dumps(spec, indent=1))
    (directory / "visit.toml").write_text(VISIT + CACHED_READ * (spec["plot"] == "cold cache"))
    (directory / "seedstorm.toml").write_text(system(spec["plot"]))
