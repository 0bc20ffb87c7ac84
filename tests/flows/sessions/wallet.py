"""Sessions in a table, which only some pages renew. With the bug `guests`, that table also holds a racy balance."""

import contextlib
import importlib
import json
import os
import secrets
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

DRIVER = os.environ["DRIVER"]


def run(statement: str, *values: object) -> list[tuple[object, ...]]:
    database = "postgres" if DRIVER == "psycopg2" else "shop"
    driver = importlib.import_module(DRIVER)
    with contextlib.closing(driver.connect(host="db", user="shop", password="only-for-tests", database=database)) as db:
        cursor = db.cursor()
        cursor.execute(statement, values)
        rows = list(cursor.fetchall()) if cursor.description else []
        db.commit()
    return rows


class Handler(BaseHTTPRequestHandler):
    def answer(self, content: object, status: int = 200, header: str = "") -> None:
        body = json.dumps(content)
        self.wfile.write(f"HTTP/1.0 {status} X\r\n{header}content-length: {len(body)}\r\n\r\n{body}".encode())

    def serve(self) -> None:
        ticket = self.headers.get("cookie", "").removeprefix("ticket=")
        if self.path == "/enter":
            ticket = secrets.token_hex(16)
            run("INSERT INTO visitors VALUES (%s, 0, 0)", ticket)
            return self.answer({}, header=f"set-cookie: ticket={ticket}\r\n")
        found = run("SELECT balance FROM visitors WHERE ticket = %s", ticket)
        if not found:
            return self.answer({}, 401)
        if self.path.startswith("/page/"):
            run("UPDATE visitors SET renewals = renewals + 1 WHERE ticket = %s", ticket)
        elif self.path == "/pay" and os.environ["BUG"] == "guests":
            run("UPDATE visitors SET balance = %s + 500 WHERE ticket = %s", found[0][0], ticket)
        elif self.command == "POST":
            run("INSERT INTO notes VALUES (%s)", self.path)
        notes = run("SELECT name FROM notes ORDER BY 1") if self.command == "GET" else []
        return self.answer({"balance": found[0][0], "notes": notes} if self.command == "GET" else {})

    do_GET = do_POST = serve


run("CREATE TABLE IF NOT EXISTS visitors (ticket char(32) PRIMARY KEY, renewals int, balance int)")
run("CREATE TABLE IF NOT EXISTS notes (name text)")
ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
