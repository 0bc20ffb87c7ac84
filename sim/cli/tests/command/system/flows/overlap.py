"""A counter that is read and then written. The argument says how its requests are served."""

import asyncio
import contextlib
import os
import socket
import sqlite3
import sys
import threading

SERVER = sys.argv[1]
guard = threading.Lock() if "mutex" in SERVER else contextlib.nullcontext()


def connect():
    return contextlib.closing(sqlite3.connect("/data/counter.db", isolation_level=None, timeout=20))


def read(db):
    if "transaction" in SERVER:
        db.execute("BEGIN IMMEDIATE")
    return db.execute("SELECT total FROM counter").fetchall()[0][0]


def finish(db, request, total):
    body = b'{"total": %d}' % total
    if request.startswith(b"POST"):
        db.execute("UPDATE counter SET total = ?", [total + 500])
        body = b"{}"
    db.commit()
    return b"HTTP/1.0 200 OK\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body)


def answer(client):
    with client, contextlib.suppress(OSError):
        # The rest stays unread while it waits for the mutex, as a large body would.
        if request := client.recv(4):
            with guard, connect() as db:
                client.recv(4096)
                total = read(db)
                client.sendall(finish(db, request, total))


def forward(client):
    with client, contextlib.suppress(OSError):
        if request := client.recv(4096):
            with socket.create_connection(("127.0.0.1", 8081)) as worker:
                worker.sendall(request)
                client.sendall(worker.recv(4096))


async def answer_in_a_task(reader, writer):
    if request := await reader.read(4096):
        with connect() as db:
            total = read(db)
            if "yielding" in SERVER:
                await asyncio.sleep(0.05)
            writer.write(finish(db, request, total))
    writer.close()


async def serve_in_tasks(listener):
    await (await asyncio.start_server(answer_in_a_task, sock=listener)).serve_forever()


def serve_in_threads(listener, handle):
    while True:
        threading.Thread(target=handle, args=[listener.accept()[0]]).start()


def serve_in_turn(listener):
    while True:
        answer(listener.accept()[0])


if "starts-only-once" in SERVER:
    while os.path.exists("/data/counter.db"):
        pass
with connect() as first:
    first.execute("PRAGMA journal_mode = WAL")
    first.execute("CREATE TABLE IF NOT EXISTS counter AS SELECT 1000 AS total")
inner = socket.create_server(("127.0.0.1", 8081))
outer = socket.create_server(("0.0.0.0", 8080))
if "event-loop" in SERVER:
    asyncio.run(serve_in_tasks(outer))
elif "threads" in SERVER:
    serve_in_threads(outer, answer)
elif "proxy" in SERVER:
    if os.fork():
        serve_in_threads(outer, forward)
    serve_in_turn(inner)
else:
    if SERVER == "two-workers":
        os.fork()
    serve_in_turn(outer)
