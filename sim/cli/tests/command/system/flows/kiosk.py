"""A kiosk with a pool of two connections to its partner. BUG turns on one defect of its service."""

import contextlib
import http.client
import json
import os
import signal
import sqlite3
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

BUG = os.environ.get("BUG")
pool, busy, tokens, forms, log = threading.Semaphore(2), set(), [], {}, []
locks = [threading.Lock(), threading.Lock()]


@contextlib.contextmanager
def connection():
    if not pool.acquire(timeout=None if BUG == "nested" else 2):
        raise TimeoutError
    try:
        yield
    except OSError:
        if BUG not in ("leak", "shed"):
            pool.release()
        raise
    pool.release()


def take_a_late_answer(sock):
    sock.settimeout(None)
    if sock.recv(1):
        pool.acquire()


def call(path, method="GET"):
    for attempt in range(20 if BUG == "retries" else 1, 0, -1):
        link = http.client.HTTPConnection("partner", 8080, timeout=None if BUG == "patient" else 1)
        try:
            link.request(method, path)
            return json.load(link.getresponse())
        except OSError as error:
            if BUG == "late" and isinstance(error, TimeoutError):
                threading.Thread(target=take_a_late_answer, args=[link.sock.dup()], daemon=True).start()
            if attempt == 1:
                raise
        finally:
            link.close()


def price():
    if not tokens or BUG not in ("stale", "refused"):
        tokens[:] = [call("/token")]
    with connection() if BUG == "nested" else contextlib.nullcontext():
        if not call(f"/price?{tokens[0]}"):
            raise ConnectionError


def ship():
    """No defect: a log is delivered behind the requests, once a second until that works."""
    while True:
        time.sleep(1)
        with contextlib.suppress(OSError):
            if log:
                call("/token")
                log.clear()


@contextlib.contextmanager
def lock(name):
    if not locks[int(name)].acquire(timeout=500 if BUG == "timeout" else -1):
        raise TimeoutError
    try:
        yield
    finally:
        locks[int(name)].release()


def job():
    time.sleep(0.5)
    while True:
        with contextlib.suppress(OSError):
            call("/price", "POST")
            break
    sql("INSERT INTO orders VALUES (1)")


def deliver():
    """No defect: an order is stored first, and its call is made again until that works."""
    while True:
        time.sleep(2)
        with contextlib.suppress(OSError):
            if sql("SELECT * FROM orders WHERE amount = 0"):
                call("/price")
                sql("UPDATE orders SET amount = 1")


def sql(text):
    with contextlib.closing(sqlite3.connect("/data/kiosk.db", isolation_level=None, timeout=20)) as db:
        return db.execute(text).fetchall()


class Handler(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def serve(self):
        if BUG == "second" and os.uname().nodename.endswith("2"):
            raise ConnectionError
        if self.path == "/token":
            return int(time.time())
        if self.path.startswith("/price"):
            return time.time() < int(self.path[7:] or 2**40) + 20 * 86400
        if self.path == "/form":
            forms[key := os.urandom(12).hex()] = None
            return {"key": key}
        if self.path == "/jobs":
            return threading.Thread(target=job).start()
        if self.path.startswith("/move"):
            first, second = self.path[-2:] if BUG in ("order", "timeout") else "01"
            time.sleep(0.05 * int(first))
            with lock(first):
                call("/price")
                with lock(second):
                    call("/token")
                    return sql("INSERT INTO orders VALUES (1)")
        if self.command == "POST" and BUG == "outbox":
            sql("INSERT INTO orders VALUES (0)")
            call("/price")
            return sql("UPDATE orders SET amount = 1")
        if self.command == "POST":
            with connection():
                call("/price")
                price()
            return sql("INSERT INTO orders VALUES (1)")
        orders = sql("SELECT * FROM orders")
        for _ in orders if BUG == "each" else [0]:
            call("/price")
        return orders

    def do_GET(self):
        busy.add(self)
        log.append(self.path)
        key = self.headers["key"]
        try:
            status, body = (forms[key], b"0") if forms.get(key) else (200, json.dumps(self.serve()).encode())
        except OSError:
            status, body = {"shed": 429, "refused": 401}.get(BUG, 503), b""
        if key in forms:
            forms[key] = status
        self.wfile.write(b"HTTP/1.1 %d X\r\ncontent-length: %d\r\n\r\n%s" % (status, len(body), body))
        busy.discard(self)

    do_POST = do_GET


def stop(*_):
    while busy and BUG != "hasty":
        time.sleep(0.1)
    os._exit(0)


signal.signal(signal.SIGTERM, stop)
if len(sys.argv) == 1:
    sql("CREATE TABLE IF NOT EXISTS orders (amount)")
if BUG in ("ships", "outbox"):
    threading.Thread(target=ship if BUG == "ships" else deliver, daemon=True).start()
ThreadingHTTPServer.request_queue_size = 128
ThreadingHTTPServer(("", 8080), Handler).serve_forever()
