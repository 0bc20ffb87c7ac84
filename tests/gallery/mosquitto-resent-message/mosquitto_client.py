"""A `queue` workload for an MQTT 3.1.1 broker, with QoS 2. Its argument is the broker.

One lasting session publishes retained messages and subscribes to them. As section 4.3.3 of the standard says, it keeps
its half of each handshake across connections.
"""

import itertools
import json
import os
import select
import signal
import socket
import struct
import sys
import time
from typing import Any

CONNECT, PUBLISH, PUBREC, PUBREL, PUBCOMP, SUBSCRIBE = 0x10, 0x34, 0x50, 0x62, 0x70, 0x82
DUP, RETAIN = 0x08, 0x01


def say(kind: str, f: str, **fields: Any) -> None:
    print(json.dumps({"type": kind, "f": f, "process": int(f == "dequeue"), **fields}), flush=True)


def text(word: str) -> bytes:
    return struct.pack(">H", len(word)) + word.encode()


class Session:
    def __init__(self) -> None:
        self.connection: socket.socket | None = None
        self.unanswered: tuple[int, bytes] | None = None
        self.unreleased: set[bytes] = set()
        self.ending = False

    def send(self, kind: int, body: bytes) -> None:
        assert self.connection
        self.connection.sendall(bytes([kind, len(body)]) + body)

    def read(self, length: int) -> bytes:
        assert self.connection
        data = b""
        while len(data) < length:
            if not (part := self.connection.recv(length - len(data))):
                raise ConnectionError
            data += part
        return data

    def connect(self) -> socket.socket:
        self.connection = socket.create_connection((sys.argv[1], 1883), timeout=2)
        self.send(CONNECT, text("MQTT") + bytes([4, 0, 0, 0]) + text("seedstorm"))
        if not self.read(4)[2]:
            self.unreleased.clear()
            self.send(SUBSCRIBE, b"\xff\xff" + text("values/#") + b"\x02")
        if self.unanswered:
            kind, body = self.unanswered
            self.send(kind if kind == PUBREL else kind | DUP, body)
        return self.connection

    def receive(self) -> None:
        kind, length = self.read(2)
        body = self.read(length)
        if kind & ~(DUP | RETAIN) == PUBLISH:
            rest = body[2 + body[1] :]
            if rest[:2] not in self.unreleased:
                self.unreleased.add(rest[:2])
                say("invoke", "dequeue")
                say("ok", "dequeue", value=int(rest[2:]))
            self.send(PUBREC, rest[:2])
        elif kind == PUBREL:
            self.unreleased.discard(body)
            self.send(PUBCOMP, body)
        elif kind == PUBREC:
            self.unanswered = (PUBREL, body)
            self.send(*self.unanswered)
        elif kind == PUBCOMP:
            self.unanswered = None

    def work(self, quiet: float, packet: tuple[int, bytes] | None = None) -> None:
        """Sends the packet, and goes on until its handshake has ended and nothing has come for `quiet` seconds."""
        self.unanswered = packet
        while True:
            try:
                if self.connection and packet:
                    self.send(*packet)
                connection = self.connection or self.connect()
                while self.unanswered or select.select([connection], [], [], quiet)[0]:
                    self.receive()
                return
            except OSError:
                self.connection = None
                time.sleep(0.2)


session = Session()
if os.environ["SEEDSTORM_PHASE"] == "final":
    session.work(1)
    say("invoke", "dequeue")
    say("ok", "dequeue", value=None)
    sys.exit(0)

# The final call lacks this half of the session, so no handshake may be open then.
signal.signal(signal.SIGTERM, lambda *_: setattr(session, "ending", True))
for value in itertools.count(int(os.environ["SEEDSTORM_FIRST_VALUE"])):
    say("invoke", "enqueue", value=value)
    number = struct.pack(">H", 1 + value % 60000)
    session.work(0.05, (PUBLISH | RETAIN, text(f"values/{value}") + number + str(value).encode()))
    say("ok", "enqueue", value=value)
    if session.ending:
        session.work(0.5)
        break
