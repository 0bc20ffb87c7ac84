"""A counter behind a lock in memory. The arguments are the kind of lock, the store, and how the lock is used."""

import contextlib
import http.client
import os
import queue
import sqlite3
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

LOCK, STORE, USE = sys.argv[1:]
condition, holders, tokens = threading.Condition(), [], queue.Queue()
tokens.put(None)
plain = {"mutex": threading.Lock(), "semaphore": threading.Semaphore()}
writes = []


@contextlib.contextmanager
def locked():
    if LOCK == "condition":
        with condition:
            condition.wait_for(lambda: not holders)
            holders.append(None)
        yield
        with condition:
            holders.clear()
            condition.notify()
    elif LOCK == "token":
        tokens.get()
        yield
        tokens.put(None)
    elif LOCK == "impatient":
        if not plain["mutex"].acquire(timeout=0.2):
            raise TimeoutError
        yield
        plain["mutex"].release()
    else:
        with plain[LOCK]:
            yield


def connect():
    db = sqlite3.connect("/data/counter.db", isolation_level=None, timeout=20)
    db.execute(f"PRAGMA journal_mode = {'WAL' if STORE == 'log' else 'DELETE'}")
    return contextlib.closing(db)


def read(db, name):
    if STORE == "file":
        with open(f"/data/{name}") as file:
            return int(file.read())
    return db.execute("SELECT total FROM counter WHERE name = ?", [name]).fetchall()[0][0]


def write(db, name, total):
    writes.append(name)
    if STORE == "file":
        with open("/data/new", "w") as file:
            file.write(str(total))
        os.rename("/data/new", f"/data/{name}")
    else:
        db.execute("INSERT OR REPLACE INTO counter VALUES (?, ?)", [name, total])


def add(db):
    """False if another request has come between."""
    read(db, "other")
    with locked():
        read(db, "other")
    with locked():
        total, count = read(db, "own"), len(writes)
        read(db, "other")
        if USE == "held":
            write(db, "own", total + 500)
            return True
    with locked():
        read(db, "other")
        if USE == "checked" and count != len(writes):
            return False
        write(db, "own", total + 500)
    return True


class Handler(BaseHTTPRequestHandler):
    def answer(self, status, body):
        self.wfile.write(b"HTTP/1.0 %d -\r\ncontent-length: %d\r\n\r\n%s" % (status, len(body), body))

    def do_GET(self):
        with connect() as db:
            self.answer(http.client.OK, b'{"total": %d}' % read(db, "own"))

    def do_POST(self):
        try:
            with connect() as db:
                self.answer(http.client.OK if add(db) else http.client.CONFLICT, b"{}")
        except TimeoutError:
            self.answer(http.client.SERVICE_UNAVAILABLE, b"{}")


with connect() as first:
    first.execute("CREATE TABLE IF NOT EXISTS counter (name TEXT PRIMARY KEY, total INTEGER)")
    if not os.path.exists("/data/filled"):
        write(first, "own", 1000)
        write(first, "other", 2000)
        os.mkdir("/data/filled")
    ThreadingHTTPServer(("0.0.0.0", 8080), Handler).serve_forever()
