"""An order that calls a provider through a pool of two, with one defect for each trial of service."""

import contextlib
import os
import signal
import sys
import threading
import time
import urllib.request
from collections.abc import Iterator

from base import BUG, PLOT, Body, serve, sql

FLAW = PLOT if BUG else None
POOL, STARTED = threading.Semaphore(2), time.time()
OPEN: list[None] = []


@contextlib.contextmanager
def connection() -> Iterator[None]:
    if not POOL.acquire(timeout=None if FLAW == "nested pool" else 2):
        raise TimeoutError
    try:
        yield
    except OSError:
        if FLAW != "lost connection":
            POOL.release()
        raise
    POOL.release()


def call() -> None:
    urllib.request.urlopen("http://provider:8080/price", timeout=None if FLAW == "no timeout" else 1).close()


def order(_: Body) -> tuple[int, Body]:
    if FLAW == "stale token" and time.time() > STARTED + 20 * 86400:
        return 503, {}
    OPEN.append(None)
    try:
        with connection():
            call()
            with connection() if FLAW == "nested pool" else contextlib.nullcontext():
                return 200, {"order": sql("INSERT INTO orders VALUES (1) RETURNING rowid")}
    finally:
        OPEN.pop()


def stop(*_: object) -> None:
    while OPEN and FLAW != "hasty end":
        time.sleep(0.1)
    time.sleep(0 if FLAW == "hasty end" else 0.1)
    os._exit(0)


if sys.argv[1] == "provider":
    serve({"GET price": lambda _: (200, {})})
sql("CREATE TABLE IF NOT EXISTS orders (amount)")
signal.signal(signal.SIGTERM, stop)
serve({"POST order": order, "GET overview": lambda _: (200, {"orders": sql("SELECT * FROM orders")})})
