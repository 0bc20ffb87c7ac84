"""A front on port 80, and a back that it asks by name. HABIT chooses how they behave."""

import collections
import contextlib
import itertools
import os
import select
import signal
import socket
import sys
import tempfile
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

HABITS = os.environ.get("HABIT", "").split()
kept = []
addresses = []
busy = set()
numbers = itertools.count()


def back():
    line = socket.socket(type=socket.SOCK_DGRAM)
    line.bind((sys.argv[2], 50051))
    callers = collections.deque(maxlen=None if "queues" in HABITS else 2)
    while True:
        with contextlib.suppress(OSError):
            while not callers or select.select([line], [], [], 0)[0]:
                callers.append(line.recvfrom(16)[1])
            time.sleep(0.03 if "waits" in HABITS else 0)
            line.sendto(b"done", callers.popleft())


def ask():
    if not (addresses and "resolves_once" in HABITS):
        addresses[:] = [socket.gethostbyname("back")]
    with socket.socket(type=socket.SOCK_DGRAM) as line, contextlib.suppress(OSError):
        line.settimeout(0.25)
        line.sendto(b"job", (addresses[0], 50051))
        return bool(line.recv(16))
    if "counts_failures" in HABITS and next(numbers) > 12:
        os._exit(1)
    if "keeps_failures" in HABITS:
        kept.append(bytearray(b"x") * 100_000)
    return False


def ask_again():
    return any(ask() for _ in range(4))


def render():
    if "descriptors" in HABITS or "pool" in HABITS and len(kept) < 400:
        kept.append(os.open(__file__, os.O_RDONLY))
    if "memory" in HABITS:
        kept.append(b"x" * (100 << 10))
    if "files" in HABITS:
        os.close(tempfile.mkstemp()[0])
    return True


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        busy.add(self)
        try:
            works = {"/page": render, "/flaky": lambda: next(numbers) % 2}.get(self.path, ask_again)()
        except OSError:
            works = False
        self.wfile.write(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % (200 if works else 503))
        busy.discard(self)

    do_POST = do_GET


def front():
    ThreadingHTTPServer.request_queue_size = 512
    server = ThreadingHTTPServer((sys.argv[2], 80), Handler)
    if "drains" in HABITS:
        signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
    server.serve_forever()
    while busy:
        time.sleep(0.001)


back() if sys.argv[1] == "back" else front()
