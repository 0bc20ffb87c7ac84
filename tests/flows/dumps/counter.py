"""A counter that loses updates, kept where only a complete dump sees it. PLACE says where.

Each request also adds a row to an ordinary table, so a trial relies on the stores to raise its suspicion.
"""

import contextlib
import importlib
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PLACE = os.environ["PLACE"]
DECIMAL = "1000000000000000000000.5"
# How to make the counter, to read it, and to give it a new value.
STATEMENTS = {
    "numeric": (
        f"CREATE TABLE IF NOT EXISTS counter AS SELECT {DECIMAL} AS n",
        f"SELECT n - {DECIMAL} FROM counter",
        f"UPDATE counter SET n = {DECIMAL} + {{value}}",
    ),
    "view": (
        "CREATE MATERIALIZED VIEW IF NOT EXISTS counter AS SELECT 0 AS n",
        "SELECT n FROM counter",
        "DROP MATERIALIZED VIEW counter; CREATE MATERIALIZED VIEW counter AS SELECT {value} AS n",
    ),
    "large-object": (
        "SELECT lo_from_bytea(7, '0') WHERE NOT EXISTS (SELECT FROM pg_largeobject_metadata)",
        "SELECT convert_from(lo_get(7), 'UTF8')",
        "SELECT lo_put(7, 0, '{value}')",
    ),
    "invisible": (
        "CREATE TABLE IF NOT EXISTS counter (n int INVISIBLE DEFAULT 0) AS SELECT 1 AS id",
        "SELECT n FROM counter",
        "UPDATE counter SET n = {value}",
    ),
}
MAKE, READ, WRITE = STATEMENTS[PLACE]


def run(*statements: str) -> int:
    """One transaction. Gives the number that its last statement selects, if it selects one."""
    driver = importlib.import_module(os.environ["DRIVER"])
    database = "postgres" if driver.__name__ == "psycopg2" else "shop"
    connection = driver.connect(host="db", user="shop", password="only-for-tests", database=database)
    with contextlib.closing(connection):
        cursor = connection.cursor()
        for statement in statements:
            cursor.execute(statement)
        number = int(float(cursor.fetchone()[0])) if statements[-1] == READ else 0
        connection.commit()
    return number


class Handler(BaseHTTPRequestHandler):
    def answer(self, number: int) -> None:
        self.wfile.write(b"HTTP/1.0 200 OK\r\ncontent-length: %d\r\n\r\n%d" % (len(str(number)), number))

    def do_GET(self) -> None:
        self.answer(run(READ))

    def do_POST(self) -> None:
        self.answer(run("INSERT INTO clicks VALUES (1)", WRITE.format(value=run(READ) + 1)))


run(MAKE, "CREATE TABLE IF NOT EXISTS clicks (n int)")
ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
