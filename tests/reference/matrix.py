"""What the reference server is run with, and what each run must find."""
from dataclasses import dataclass

# The levels of transactions, by what they forbid on top of the weaker ones.
RU, RC, SI, RR, SER = "read-uncommitted", "read-committed", "snapshot-isolation", "repeatable-read", "serializable"
SESSION_SI, SESSION_SER = "strong-session-snapshot-isolation", "strong-session-serializable"
STRONG_SI, STRICT = "strong-snapshot-isolation", "strict-serializable"
LEVELS = [RU, RC, SI, RR, SER, SESSION_SI, SESSION_SER, STRONG_SI, STRICT]

# By kind: its consistencies, and the requests of the built-in clients.
KINDS: dict[str, tuple[list[str], dict[str, str]]] = {
    "register": ([""], {"write": "append ${key} ${value}", "read": "last ${key}", "cas": "cas ${key} ${old} ${value}"}),
    "set": (["eventual", "linearizable"], {"add": "append 0 ${value}", "read": "items 0"}),
    "counter": (["eventual", "linearizable"], {"add": "append 0 1", "read": "count 0"}),
    "queue": (["at-least-once", "exactly-once"], {"enqueue": "append 0 ${value}", "dequeue": "dequeue"}),
    "mutex": ([""], {"acquire": "acquire ${value}", "release": "release ${value}"}),
    "expiring-mutex": ([""], {"acquire": "acquire ${value} ${ttl}", "release": "release ${value}"}),
    "bank": ([""], {"transfer": "transfer ${from} ${to} ${amount}", "read": "balances"}),
    "list-append": (LEVELS, {"txn": "txn-lists ${client} ${txn}"}),
    "rw-register": (LEVELS, {"txn": "txn-registers ${client} ${txn}"}),
    "watch": ([""], {"write": "append 0 ${value}", "watch": "watch"}),
    "lease": ([""], {"grant": "grant ${value} ${ttl}", "renew": "renew ${value} ${ttl}", "read": "lives ${value}"}),
    "availability": ([""], {"read": "count 0"}),
}

SOUND = "sound"
PASS = ""
# Flaws that show only after a fault. A real machine cannot lose its power.
FAULTS = {
    "never-syncs": "power_loss",
    "forgets": "crash",
    "hangs-at-restart": "crash",
    "read-only-after-restart": "crash",
}
# Checkers that look at the machines. The history of such a run has nothing wrong in it.
OF_THE_SYSTEM = {"no-stop", "starts-again", "recovery", "invariant audit"}


@dataclass(frozen=True)
class Row:
    """`finds` is a regular expression for the checker that must object, or PASS if the consistency allows the flaw."""

    kind: str
    consistency: str
    flaw: str
    finds: str
    clients: tuple[str, ...] = ("built-in", "own")


def each_consistency(kind: str, findings: dict[str, str | list[str]]) -> list[Row]:
    """A list has a finding for each consistency."""
    consistencies = KINDS[kind][0]
    return [
        Row(kind, consistency, flaw, finds if isinstance(finds, str) else finds[place])
        for flaw, finds in findings.items()
        for place, consistency in enumerate(consistencies)
    ]


def transactions(kind: str) -> list[Row]:
    """Each flaw at the weakest levels that forbid it, and at the strongest that allow it."""
    fractured = "G-single|G-nonadjacent|fractured-read|incompatible-order"
    findings = {
        "hides-own-writes": {RU: "internal"},
        "invents": {RU: "garbage-read"},
        "keeps-refused": {RU: PASS, RC: "G1a"},
        "fractures": {RC: PASS, SI: fractured},
        "skews-writes": {SI: PASS, RR: "G2-item", SER: "G2-item"},
        "lags": {SER: PASS, SESSION_SI: "G.*-process", SESSION_SER: "G.*-process"},
        "lags-behind-others": {SESSION_SI: PASS, SESSION_SER: PASS, STRONG_SI: "G.*-realtime", STRICT: "G.*-realtime"},
        "replica-sticks": {SER: "replicas-differ"},
        "forgets": {RU: "lost-write"},
    }
    if kind == "list-append":
        findings["doubles"] = {RU: "duplicate-elements"}
    return [Row(kind, level, flaw, finds) for flaw, levels in findings.items() for level, finds in levels.items()]


ORIGINS: dict[str, str | list[str]] = {"invents": "garbage-read", "keeps-refused": "dirty-read"}
ROWS = [
    *(row for kind in KINDS for row in each_consistency(kind, {SOUND: PASS})),
    *(Row("register", "", flaw, "linearizability") for flaw in ["drops", "lags", "invents", "ignores-conditions"]),
    *each_consistency("set", {
        **ORIGINS,
        "drops": "lost-write",
        "forgets": "lost-write",
        "never-syncs": "lost-write",
        "doubles": "duplicate",
        "replica-sticks": "replicas-differ",
        "replica-lags": [PASS, "stale-read"],
        "backlog": [PASS, "stale-read"],
    }),
    *each_consistency("counter", {
        "drops": "counter-too-low",
        "doubles": "counter-too-high",
        "keeps-refused": "counter-too-high",
        "replica-sticks": ["replicas-differ", "counter-too-low"],
        "replica-lags": [PASS, "counter-too-low"],
        "backlog": [PASS, "counter-too-low"],
    }),
    *each_consistency("queue", {**ORIGINS, "drops": "lost-write", "doubles": [PASS, "duplicate"], "backlog": PASS}),
    *each_consistency("mutex", {"ignores-conditions": "two-holders"}),
    *each_consistency("expiring-mutex", {"expires-early": "two-holders"}),
    *each_consistency("bank", {"drops": "wrong-total", "overdraws": "negative-balance"}),
    *transactions("list-append"),
    *transactions("rw-register"),
    *each_consistency("watch", {
        **ORIGINS,
        "doubles": "duplicate",
        "drops": "watch-gap",
        "reverses": "watch-order",
        "replica-reverses": "watch-diverged",
        "rewinds-revisions": "revision-fell",
    }),
    *each_consistency("lease", {"expires-early": "lease-lost"}),
    # The built-in clients leave a lease alone once it is gone.
    Row("lease", "", "flickers", "lease-revived", ("own",)),
    Row("set", "eventual", "exits", "no-stop"),
    Row("set", "eventual", "aborts", "no-stop"),
    Row("set", "eventual", "hangs-at-restart", "starts-again"),
    Row("set", "eventual", "fails-audit", "invariant audit"),
    *(Row(kind, "", "read-only-after-restart", "recovery") for kind in ["set", "register", "bank", "list-append"]),
    *(Row(kind, "", "dead-replica", "recovery") for kind in ["set", "queue", "list-append", "availability"]),
    # One's own client has no final call to make for these.
    *(Row(kind, "", "dead-replica", "recovery", ("built-in",)) for kind in ["mutex", "watch", "lease"]),
]
