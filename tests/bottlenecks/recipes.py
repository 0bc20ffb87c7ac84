"""Recipes, whose calories a partner works out. It has no bottleneck unless LIMIT names one of README.md."""

import fcntl
import hashlib
import json
import os
import secrets
import time
from importlib import import_module
from typing import Any

flask, requests, sqlalchemy = map(import_module, ("flask", "requests", "sqlalchemy"))
Row = dict[str, Any]

LIMIT = os.environ.get("LIMIT", "")
SCHEMA = """
CREATE TABLE users (id serial PRIMARY KEY, name text UNIQUE, salt text, digest text);
CREATE TABLE sessions (token text PRIMARY KEY, user_id integer);
CREATE TABLE recipes (id serial PRIMARY KEY, user_id integer, title text, ingredient text, servings integer,
    calories integer, UNIQUE (user_id, title));
CREATE INDEX ON recipes (user_id, id);
CREATE TABLE pantry (name text, cents integer);
INSERT INTO pantry SELECT 'Article ' || n, 50 + mod(n, 900) FROM generate_series(1, 60000) AS n;
INSERT INTO pantry VALUES ('Red lentils', 180);
CREATE INDEX ON pantry (lower(name));
ANALYZE pantry
"""
RECIPE = "id, title, ingredient, servings, calories"
AUDIT_SYNCS_S = 0.045
ENGINE = sqlalchemy.create_engine(
    os.environ["DATABASE_URL"], pool_size=2 if LIMIT == "small-pool" else 64, max_overflow=0
)
PARTNER = requests.Session()
PARTNER.trust_env = False
PARTNER.mount("http://", requests.adapters.HTTPAdapter(pool_maxsize=64))
app = flask.Flask(__name__)


class Refusal(Exception):
    def __init__(self, status: int, reason: str) -> None:
        super().__init__(reason)
        self.status = status


def sql(db: Any, statement: str, **values: object) -> list[Row]:
    result = db.execute(sqlalchemy.text(statement), values)
    return [dict(row) for row in result.mappings()] if result.returns_rows else []


def query(statement: str, **values: object) -> list[Row]:
    with ENGINE.begin() as db:
        return sql(db, statement, **values)


def one(rows: list[Row], status: int = 404, reason: str = "not found") -> Row:
    if not rows:
        raise Refusal(status, reason)
    return rows[0]


def field(name: str, kind: type) -> Any:
    body = flask.request.get_json(silent=True)
    if not isinstance(body, dict) or type(body.get(name)) is not kind:
        raise Refusal(400, f"{name} is missing or has the wrong type")
    return body[name]


def digest(salt: str, password: str) -> str:
    """Far too cheap for real passwords, so that it is no bottleneck."""
    return hashlib.sha256((salt + password).encode()).hexdigest()


def current_user() -> int:
    token = flask.request.headers.get("authorization", "").removeprefix("Bearer ")
    rows = query("SELECT user_id FROM sessions WHERE token = :token", token=token)
    return int(one(rows, 401, "log in first")["user_id"])


def own_recipe(recipe: int) -> Row:
    statement = f"SELECT {RECIPE} FROM recipes WHERE id = :recipe AND user_id = :user"
    return one(query(statement, recipe=recipe, user=current_user()))


def audit(event: str, recipe: int) -> None:
    """Appends to the audit log, which all workers share."""
    line = json.dumps({"time": time.time(), "event": event, "recipe": recipe}).encode() + b"\n"
    with open(os.environ["AUDIT_LOG"], "ab", buffering=0) as log:
        if LIMIT != "synced-audit":
            log.write(line)
            return
        # This stands for a verbose log that syncs each line. Disks differ a hundredfold, so the number of lines
        # is as many as this disk syncs in a fixed time.
        fcntl.flock(log, fcntl.LOCK_EX)
        end = time.monotonic() + AUDIT_SYNCS_S
        while time.monotonic() < end:
            log.write(line)
            os.fsync(log.fileno())


def price(ingredient: str) -> int | None:
    name = "regexp_replace(lower(name), ' +', ' ', 'g')" if LIMIT == "pantry-scan" else "lower(name)"
    rows = query(f"SELECT min(cents) AS cents FROM pantry WHERE {name} = lower(:name)", name=ingredient)
    cents: int | None = rows[0]["cents"]
    return cents


def calories(recipe: Row) -> int:
    url = os.environ["PARTNER_URL"] + "/nutrition"
    reply = PARTNER.get(url, params={"ingredient": recipe["ingredient"]}, timeout=30)
    reply.raise_for_status()
    return int(reply.json()["calories"])


def sign_up() -> tuple[Row, int]:
    salt = secrets.token_hex(8)
    rows = query(
        "INSERT INTO users (name, salt, digest) VALUES (:name, :salt, :digest) ON CONFLICT DO NOTHING RETURNING id",
        name=field("name", str),
        salt=salt,
        digest=digest(salt, field("password", str)),
    )
    return one(rows, 409, "the name is taken"), 201


def log_in() -> tuple[Row, int]:
    rows = query("SELECT id, salt, digest FROM users WHERE name = :name", name=field("name", str))
    password = field("password", str)
    matches = [row for row in rows if secrets.compare_digest(row["digest"], digest(row["salt"], password))]
    user = one(matches, 401, "wrong name or password")
    token = secrets.token_hex(16)
    query("INSERT INTO sessions VALUES (:token, :user)", token=token, user=user["id"])
    return {"token": token}, 201


def add_recipe() -> tuple[Row, int]:
    rows = query(
        "INSERT INTO recipes (user_id, title, ingredient, servings) VALUES (:user, :title, :ingredient, :servings) "
        f"ON CONFLICT DO NOTHING RETURNING {RECIPE}",
        user=current_user(),
        title=field("title", str),
        ingredient=field("ingredient", str),
        servings=field("servings", int),
    )
    return one(rows, 409, "you have a recipe with this title"), 201


def show_recipe(recipe: int) -> Row:
    row = own_recipe(recipe)
    return row | {"cents": price(row["ingredient"])}


def change_recipe(recipe: int) -> Row:
    rows = query(
        f"UPDATE recipes SET servings = :servings WHERE id = :recipe AND user_id = :user RETURNING {RECIPE}",
        user=current_user(),
        recipe=recipe,
        servings=field("servings", int),
    )
    row = one(rows)
    audit("changed", recipe)
    return row


def analyse_recipe(recipe: int) -> Row:
    row = own_recipe(recipe)
    statement = f"UPDATE recipes SET calories = :calories WHERE id = :recipe RETURNING {RECIPE}"
    if LIMIT == "small-pool":
        with ENGINE.begin() as db:
            return one(sql(db, statement, recipe=recipe, calories=calories(row)))
    return one(query(statement, recipe=recipe, calories=calories(row)))


def list_recipes() -> Row:
    statement = f"SELECT {RECIPE} FROM recipes WHERE user_id = :user ORDER BY id DESC LIMIT 20"
    return {"recipes": query(statement, user=current_user())}


def create_app() -> Any:
    if not sqlalchemy.inspect(ENGINE).has_table("users"):
        query(SCHEMA)
    # Gunicorn forks its workers after this, and they must not share a connection.
    ENGINE.dispose()
    app.register_error_handler(Refusal, lambda refusal: ({"error": str(refusal)}, refusal.status))
    app.get("/health", endpoint="health")(lambda: {"ok": True})
    app.post("/users")(sign_up)
    app.post("/sessions")(log_in)
    app.post("/recipes")(add_recipe)
    app.get("/recipes")(list_recipes)
    app.get("/recipes/<int:recipe>")(show_recipe)
    app.patch("/recipes/<int:recipe>")(change_recipe)
    app.post("/recipes/<int:recipe>/analysis")(analyse_recipe)
    return app
