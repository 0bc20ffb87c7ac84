"""Orders with one item each. The bug `oldest` gives an item to the oldest order that has none."""

import contextlib
import importlib
import json
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

DRIVER = os.environ["DRIVER"]
ID = "serial" if DRIVER == "psycopg2" else "int AUTO_INCREMENT"
OLDEST = "(SELECT min(id) FROM orders WHERE id NOT IN (SELECT order_id FROM items))"
ORDER = OLDEST if os.environ["BUG"] == "oldest" else "%(id)s"
READ = "SELECT orders.name, items.name FROM orders JOIN items ON orders.id = order_id ORDER BY 1, 2"


def run(statement: str, **values: object) -> list[tuple[object, ...]]:
    """It commits at once."""
    database = "postgres" if DRIVER == "psycopg2" else "shop"
    driver = importlib.import_module(DRIVER)
    with contextlib.closing(driver.connect(host="db", user="shop", password="only-for-tests", database=database)) as db:
        if DRIVER == "psycopg2":
            db.autocommit = True
        else:
            db.autocommit(True)
        cursor = db.cursor()
        cursor.execute(statement, values)
        return list(cursor.fetchall()) if cursor.description else []


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = json.dumps([{"order": order, "item": item} for order, item in run(READ)]).encode()
        self.wfile.write(b"HTTP/1.0 200 OK\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body))

    def do_POST(self) -> None:
        [(order,)] = run("INSERT INTO orders (name) VALUES (%(name)s) RETURNING id", name=self.path)
        run(f"INSERT INTO items (order_id, name) SELECT {ORDER}, %(name)s", id=order, name=self.path)
        self.wfile.write(b"HTTP/1.0 204 No Content\r\n\r\n")


run(f"CREATE TABLE IF NOT EXISTS orders (id {ID} PRIMARY KEY, name text)")
run("CREATE TABLE IF NOT EXISTS items (order_id int, name text, FOREIGN KEY (order_id) REFERENCES orders (id))")
ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
