"""Stands in for PostgreSQL: its protocol for simple queries, its image's variables, and SQLite behind them."""

import os
import socketserver
import sqlite3
import struct

USER = os.environ.get("POSTGRES_USER", "postgres")
LOGIN = (USER, os.environ.get("POSTGRES_DB", USER), os.environ.get("POSTGRES_PASSWORD", ""))
TEXT_COLUMN = b"c\0" + struct.pack("!IhIhih", 0, 0, 25, -1, -1, 0)

tables = sqlite3.connect(":memory:", isolation_level=None, check_same_thread=False)
tables.execute("CREATE TABLE charges (order_id)")


def message(kind: bytes, body: bytes) -> bytes:
    return kind + struct.pack("!I", len(body) + 4) + body


def error(code: str, text: str) -> bytes:
    return message(b"E", f"VERROR\0C{code}\0M{text}\0\0".encode())


def cell(value: object) -> bytes:
    text = str(value).encode()
    return struct.pack("!i", -1) if value is None else struct.pack("!i", len(text)) + text


def answer(sql: str) -> bytes:
    try:
        cursor = tables.execute(sql)
    except sqlite3.Error as cause:
        return error("42601" if "syntax" in str(cause) else "42P01", str(cause))
    if cursor.description is None:
        return message(b"C", b"UPDATE 1\0")
    width = struct.pack("!h", len(cursor.description))
    rows = [message(b"D", width + b"".join(map(cell, row))) for row in cursor]
    head = message(b"T", width + TEXT_COLUMN * len(cursor.description))
    return head + b"".join(rows) + message(b"C", f"SELECT {len(rows)}\0".encode())


class Session(socketserver.StreamRequestHandler):
    def receive(self, kind_bytes: int) -> bytes:
        length = self.rfile.read(kind_bytes + 4)[kind_bytes:]
        return self.rfile.read(int.from_bytes(length, "big") - 4) if length else b""

    def handle(self) -> None:
        words = self.receive(0)[4:].decode().split("\0")
        asked = dict(zip(words[::2], words[1::2]))
        if not asked:
            return
        self.wfile.write(message(b"R", struct.pack("!I", 3)))
        if (asked["user"], asked["database"], self.receive(1)[:-1].decode()) != LOGIN:
            self.wfile.write(error("28P01", "password authentication failed"))
            return
        self.wfile.write(message(b"R", bytes(4)) + message(b"Z", b"I"))
        while sql := self.receive(1):
            self.wfile.write(answer(sql[:-1].decode()) + message(b"Z", b"I"))


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer(("", int(os.environ.get("PGPORT", "5432"))), Session).serve_forever()
