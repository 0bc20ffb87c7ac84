"""A till on SQLite with three defects. A comment names the route on each line that a finding may blame."""

import json
import sqlite3
import sys
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any


def query(text: str, *values: object) -> list[Any]:
    with closing(sqlite3.connect(sys.argv[1], timeout=20, isolation_level=None)) as db:
        return [row[0] for row in db.execute(text, values).fetchall()]


def deposit(body: Any) -> int:
    cents = query("SELECT cents FROM wallet")[0]  # blame: /deposits
    query("UPDATE wallet SET cents = ?", cents + int(body["cents"]))  # blame: /deposits
    return 200


def pay(body: Any) -> int:
    if query("SELECT 1 FROM payments WHERE invoice = ?", str(body["invoice"])):  # blame: /payments
        return 409
    query("INSERT INTO payments VALUES (?)", str(body["invoice"]))  # blame: /payments
    return 201


def transfer(body: Any) -> int:
    query("UPDATE checking SET cents = cents - ?", int(body["cents"]))  # blame: /transfers
    query("UPDATE savings SET cents = cents + ?", int(body["cents"]))  # blame: /transfers
    return 200


class Handler(BaseHTTPRequestHandler):
    def answer(self, status: int, body: object) -> None:
        self.send_response(status)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def do_GET(self) -> None:
        sums = {name: query(f"SELECT cents FROM {name}")[0] for name in ("wallet", "checking", "savings")}
        self.answer(200, {**sums, "payments": query("SELECT invoice FROM payments")})

    def do_POST(self) -> None:
        route = {"/deposits": deposit, "/payments": pay, "/transfers": transfer}[self.path]
        self.answer(route(json.loads(self.rfile.read(int(self.headers["content-length"])))), {})


query("CREATE TABLE IF NOT EXISTS payments (invoice TEXT)")
for table in ("wallet", "checking", "savings"):
    query(f"CREATE TABLE IF NOT EXISTS {table} AS SELECT 100 AS cents")
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
