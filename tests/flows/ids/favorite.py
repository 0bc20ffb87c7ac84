"""A correct application whose account may not advance ids. Two requests at once leave one row, with the second id."""

import contextlib
import importlib
import json
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

DRIVER = os.environ["DRIVER"]
REPLACE = {
    "psycopg2": ("LOCK favorite", "DELETE FROM favorite", "INSERT INTO favorite (name) VALUES ('lamp')"),
    "pymysql": ("REPLACE INTO favorite (name) VALUES ('lamp')",),
}
READ = "SELECT id, name FROM favorite"


def run(*statements: str) -> list[dict[str, object]]:
    """One transaction. Gives the favorites if its last statement selects them."""
    database = "postgres" if DRIVER == "psycopg2" else "shop"
    driver = importlib.import_module(DRIVER)
    with contextlib.closing(driver.connect(host="db", user="shop", password="only-for-tests", database=database)) as db:
        cursor = db.cursor()
        for statement in statements:
            cursor.execute(statement)
        rows = cursor.fetchall() if statements[-1] == READ else []
        db.commit()
    return [{"id": number, "name": name} for number, name in rows]


class Handler(BaseHTTPRequestHandler):
    def answer(self, content: object) -> None:
        body = json.dumps(content).encode()
        self.wfile.write(b"HTTP/1.0 200 OK\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body))

    def do_GET(self) -> None:
        self.answer(run(READ))

    def do_POST(self) -> None:
        self.answer(run(*REPLACE[DRIVER]) if not run(READ) else [])


if DRIVER == "pymysql":
    run("CREATE TABLE IF NOT EXISTS favorite (id serial, name char(9) UNIQUE)")
ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
