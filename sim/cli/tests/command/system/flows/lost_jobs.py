"""An order that a thread ships after the reply. The argument says what becomes of one that a crash interrupts."""

import json
import sqlite3
import sys
import threading
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

WAY = sys.argv[1]
# While the thread is held at an injection point, no read is answered.
guard = threading.Lock()


def run(statement):
    with guard, closing(sqlite3.connect("/data/app.db", isolation_level=None, timeout=20)) as db:
        return db.execute(statement).fetchall()


class Api(BaseHTTPRequestHandler):
    def do_GET(self):
        # The thread comes between the first read and the last.
        time.sleep(0.2)
        self.reply({"state": run("SELECT state FROM orders")[-1][0]})

    def do_POST(self):
        if WAY == "taken back":
            run("UPDATE orders SET state = 'packing' WHERE state = 'draft'")
        if WAY == "in a new row":
            run("INSERT INTO orders VALUES ('packing')")
        latest = "(SELECT max(rowid) FROM orders)"
        threading.Timer(0.3, run, [f"UPDATE orders SET state = 'shipped' WHERE rowid = {latest}"]).start()
        self.reply({})

    def reply(self, content):
        body = json.dumps(content)
        self.wfile.write(f"HTTP/1.0 200 OK\r\ncontent-length: {len(body)}\r\n\r\n{body}".encode())


run("CREATE TABLE IF NOT EXISTS orders AS SELECT 'draft' state")
run("UPDATE orders SET state = 'draft' WHERE state = 'packing'")
ThreadingHTTPServer(("0.0.0.0", 8080), Api).serve_forever()
