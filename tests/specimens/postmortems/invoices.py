"""Invoices, with a tax office and a bank as partners. It is correct unless BUG names a bug of README.md."""

import hashlib
import os
import secrets
import select
import signal
import sys
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, nullcontext
from datetime import UTC, datetime, timedelta
from importlib import import_module
from typing import Any

flask, psycopg2, requests, sqlalchemy = map(import_module, ("flask", "psycopg2", "requests", "sqlalchemy"))
Row = dict[str, Any]

BUG = os.environ.get("BUG", "")
SCHEMA = """
CREATE TABLE users (id serial PRIMARY KEY, name text UNIQUE, salt text, digest text);
CREATE TABLE sessions (token text, user_id integer, created_at timestamptz) PARTITION BY RANGE (created_at);
CREATE INDEX ON sessions (token);
CREATE TABLE customers (id serial PRIMARY KEY, user_id integer, vat text, percent integer, UNIQUE (user_id, vat));
CREATE TABLE invoices (id serial PRIMARY KEY, user_id integer, reference text, customer_id integer, cents integer,
    percent integer, state text DEFAULT 'open', charge text, UNIQUE (user_id, reference))
"""
ENGINE = sqlalchemy.create_engine(
    os.environ["DATABASE_URL"],
    pool_timeout=10,
    pool_pre_ping=True,
    connect_args={"options": "-c statement_timeout=8s -c idle_in_transaction_session_timeout=15s"},
)
REPORTS = ThreadPoolExecutor(4)
STOPPING = threading.Event()
METRICS: Counter[str] = Counter()
METRICS_LOCK = threading.RLock()


class Refusal(Exception):
    def __init__(self, status: int, reason: str) -> None:
        super().__init__(reason)
        self.status = status


def wait_for_database(connection: Any) -> None:
    """Bounds each wait on the client's side, since statement_timeout does not help if the reply is lost."""
    deadline = time.monotonic() + 10
    while (state := connection.poll()) != psycopg2.extensions.POLL_OK:
        poller = select.poll()
        poller.register(connection, select.POLLIN if state == psycopg2.extensions.POLL_READ else select.POLLOUT)
        if not poller.poll(max(0, deadline - time.monotonic()) * 1000):
            raise psycopg2.OperationalError("the database does not answer")


@contextmanager
def transaction() -> Iterator[Any]:
    if BUG == "early-close" and STOPPING.is_set():
        raise Refusal(503, "the database is closed")
    with ENGINE.begin() as db:
        yield db


def sql(db: Any, statement: str, **values: object) -> list[Row]:
    result = db.execute(sqlalchemy.text(statement), values)
    return [dict(row) for row in result.mappings()] if result.returns_rows else []


def query(statement: str, **values: object) -> list[Row]:
    with transaction() as db:
        return sql(db, statement, **values)


def one(rows: list[Row], status: int = 404, reason: str = "not found") -> Row:
    if not rows:
        raise Refusal(status, reason)
    return rows[0]


def count(name: str) -> None:
    with METRICS_LOCK:
        METRICS[name] += 1


class Partner:
    """Another company's API. It may occupy only six of our threads, so that it cannot take the rest down."""

    def __init__(self, name: str) -> None:
        self.name, self.url = name, os.environ[f"{name.upper()}_URL"]
        self.slots = threading.BoundedSemaphore(6)
        self.token, self.good_until = "", 0.0

    @contextmanager
    def slot(self) -> Iterator[None]:
        if not self.slots.acquire(timeout=0.25):
            raise Refusal(503, f"too many calls to {self.name}")
        try:
            yield
        except BaseException:
            if not (BUG == "lost-permit" and self.name == "tax"):
                self.slots.release()
            raise
        self.slots.release()

    def watch(self, done: threading.Event) -> None:
        while not done.wait(30):
            count(f"slow {self.name}")

    def send(self, method: str, path: str, **options: object) -> Any:
        patience = None if BUG == "no-read-timeout" and path == "/charges" else 8
        done = threading.Event()
        if BUG == "watchdog" and self.name == "bank":
            threading.Thread(target=self.watch, args=(done,), daemon=True).start()
        with METRICS_LOCK if BUG == "metrics-lock" and self.name == "tax" else nullcontext():
            count(f"call {self.name}")
            reply = requests.request(method, self.url + path, timeout=(3, patience), **options)
        if reply.status_code != 401:
            reply.raise_for_status()
        done.set()
        return reply

    def call(self, method: str, path: str, body: Row | None = None, key: str | None = None) -> Any:
        for _ in range(2):
            if not self.token or (time.time() > self.good_until and BUG != "stale-token"):
                grant = self.send("POST", "/token", json={"client": "invoices"}).json()
                self.token, self.good_until = grant["access_token"], time.time() + grant["expires_in"] - 60
            headers = {"authorization": f"Bearer {self.token}", "idempotency-key": key}
            reply = self.send(method, path, json=body, headers=headers)
            if reply.status_code != 401:
                return reply.json()
            self.good_until = 0
        raise Refusal(502, f"{self.name} refuses our token")


TAX, BANK = Partner("tax"), Partner("bank")


def field(name: str) -> object:
    body = flask.request.get_json(silent=True)
    return body.get(name) if isinstance(body, dict) else None


def text(name: str) -> str:
    value = field(name)
    if not (isinstance(value, str) and 0 < len(value) <= 64 and value.isprintable()):
        raise Refusal(400, f"{name} must be a short text")
    return value


def number(name: str) -> int:
    value = field(name)
    if type(value) is not int or not 0 < value < 10**9:
        raise Refusal(400, f"{name} must be a positive number")
    return value


def digest(password: str, salt: str) -> str:
    # Few rounds, to keep simulations short.
    return hashlib.pbkdf2_hmac("sha256", password.encode(), salt.encode(), 100).hex()


def account(status: int) -> int:
    rows = query("SELECT * FROM users WHERE name = :name", name=text("name"))
    if not (rows and secrets.compare_digest(rows[0]["digest"], digest(text("password"), rows[0]["salt"]))):
        raise Refusal(status, "the name and the password do not match")
    return int(rows[0]["id"])


def user() -> int:
    token = flask.request.headers.get("authorization", "").removeprefix("Bearer ")
    rows = query("SELECT user_id FROM sessions WHERE token = :t AND created_at > now() - interval '12 hours'", t=token)
    return int(one(rows, 401, "log in first")["user_id"])


def sign_up() -> Row:
    salt = secrets.token_hex(16)
    insert = "INSERT INTO users (name, salt, digest) VALUES (:name, :salt, :digest) ON CONFLICT DO NOTHING"
    query(insert, name=text("name"), salt=salt, digest=digest(text("password"), salt))
    return {"id": account(409)}


def log_in() -> Row:
    me, token = account(401), secrets.token_hex(16)
    with transaction() as db:
        sql(db, "DELETE FROM sessions WHERE user_id = :me AND created_at < now() - interval '12 hours'", me=me)
        sql(db, "INSERT INTO sessions VALUES (:token, :me, now())", token=token, me=me)
    return {"token": token}


def add_customer() -> Row:
    me, vat = user(), text("vat")
    if not (vat.isascii() and vat.isalnum()):
        raise Refusal(400, "vat must be letters and digits")
    with TAX.slot():
        percent = TAX.call("GET", f"/registrations/{vat}")["percent"]
    upsert = """INSERT INTO customers (user_id, vat, percent) VALUES (:me, :vat, :percent)
        ON CONFLICT (user_id, vat) DO UPDATE SET percent = :percent RETURNING *"""
    return one(query(upsert, me=me, vat=vat, percent=percent))


def add_invoice() -> Row:
    values = {"me": user(), "reference": text("reference"), "customer": number("customer"), "cents": number("cents")}
    with transaction() as db:
        known = sql(db, "SELECT * FROM invoices WHERE user_id = :me AND reference = :reference", **values)
        find = "SELECT percent FROM customers WHERE id = :customer AND user_id = :me"
        customer = one(query(find, **values) if BUG == "second-connection" else sql(db, find, **values))
        insert = """INSERT INTO invoices (user_id, reference, customer_id, cents, percent)
            VALUES (:me, :reference, :customer, :cents, :percent)
            ON CONFLICT (user_id, reference) DO UPDATE SET reference = :reference RETURNING *"""
        return one(known or sql(db, insert, **values, **customer))


def change_invoice(invoice: int) -> Row:
    update = """UPDATE invoices SET cents = :cents
        WHERE id = :id AND user_id = :me AND (state = 'open' OR cents = :cents) RETURNING *"""
    return one(query(update, id=invoice, me=user(), cents=number("cents")), 409, "no such open invoice")


def collect(invoice: int) -> Row:
    """Freezes the amount, and then charges it. If that is broken off, the same request completes it."""
    me = user()
    freeze = """UPDATE invoices SET state = CASE state WHEN 'open' THEN 'collecting' ELSE state END
        WHERE id = :id AND user_id = :me RETURNING *"""
    with BANK.slot():
        row = one(query(freeze, id=invoice, me=me))
        gross = row["cents"] * (100 + row["percent"]) // 100
        charge = BANK.call("POST", "/charges", {"cents": gross}, key=f"invoice-{invoice}")["id"]
    settle = "UPDATE invoices SET state = 'paid', charge = :charge WHERE id = :id RETURNING *"
    return one(query(settle, id=invoice, charge=charge))


def list_invoices() -> Row:
    return {"invoices": query("SELECT * FROM invoices WHERE user_id = :me ORDER BY id", me=user())}


def gather(me: int, patience: float | None) -> Row:
    statements = {
        "customers": "SELECT id, vat, percent FROM customers WHERE user_id = :me ORDER BY id",
        "totals": "SELECT state, sum(cents) AS cents FROM invoices WHERE user_id = :me GROUP BY 1 ORDER BY 1",
    }
    parts = {name: REPORTS.submit(query, statement, me=me) for name, statement in statements.items()}
    try:
        return {name: part.result(patience) for name, part in parts.items()}
    finally:
        for part in parts.values():
            part.cancel()


def overview() -> Row:
    if BUG == "nested-tasks":
        return REPORTS.submit(gather, user(), None).result(10)
    return gather(user(), 10)


def metrics() -> Row:
    with METRICS_LOCK:
        return dict(METRICS)


def counted(response: Any) -> Any:
    count(f"status {response.status_code}")
    return response


def failed(error: Exception) -> tuple[Row, int]:
    if isinstance(error, Refusal):
        return {"error": str(error)}, error.status
    print(f"{flask.request.path}: {error!r}", file=sys.stderr)
    return {"error": "try again"}, 503


def migrate() -> None:
    with transaction() as db:
        sql(db, "SELECT pg_advisory_xact_lock(1)")
        if one(sql(db, "SELECT to_regclass('users') AS name"))["name"]:
            return
        sql(db, SCHEMA)
        end = datetime.now(UTC).date() + timedelta(days=14)
        sql(db, f"CREATE TABLE sessions_first PARTITION OF sessions FOR VALUES FROM (MINVALUE) TO ('{end}')")
        if BUG != "last-partition":
            sql(db, "CREATE TABLE sessions_rest PARTITION OF sessions DEFAULT")


def create_app() -> Any:
    drain: Any = signal.getsignal(signal.SIGTERM)

    def stop(*arguments: object) -> None:
        STOPPING.set()
        drain(*arguments)

    signal.signal(signal.SIGTERM, stop)
    psycopg2.extensions.set_wait_callback(wait_for_database)
    while not STOPPING.is_set():
        try:
            migrate()
            break
        except sqlalchemy.exc.DBAPIError as error:
            print(f"waiting for the database: {error!r}", file=sys.stderr)
            time.sleep(1)
    app = flask.Flask(__name__)
    app.config["MAX_CONTENT_LENGTH"] = 65536
    app.post("/users")(sign_up)
    app.post("/sessions")(log_in)
    app.post("/customers")(add_customer)
    app.post("/invoices")(add_invoice)
    app.patch("/invoices/<int:invoice>")(change_invoice)
    app.post("/invoices/<int:invoice>/collection")(collect)
    app.get("/invoices")(list_invoices)
    app.get("/overview")(overview)
    app.get("/metrics")(metrics)
    app.after_request(counted)
    for kind in (Refusal, TimeoutError, requests.RequestException, sqlalchemy.exc.SQLAlchemyError):
        app.register_error_handler(kind, failed)
    return app
