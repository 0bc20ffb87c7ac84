"""Deposits that a job adds to a balance, on the queue that QUEUE names. With BUG=1, the job is not idempotent.

`api` and `worker` are the two programs.
"""

import asyncio
import contextlib
import json
import os
import sys
import time
import uuid
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from importlib import import_module
from typing import Any

QUEUE, BUG = os.environ["QUEUE"], os.environ["BUG"] == "1"
REDIS, POSTGRES = "redis://redis", "postgresql://postgres@db/postgres?connect_timeout=5"
ADD = "if redis.call('SADD', KEYS[1], ARGV[1]) == 1 or ARGV[3] == '1' then redis.call('INCRBY', KEYS[2], ARGV[2]) end"
BOOK = """WITH new AS (INSERT INTO booked VALUES (%s) ON CONFLICT DO NOTHING RETURNING 1)
    UPDATE balance SET cents = cents + %s WHERE %s OR EXISTS (SELECT FROM new)"""


def sql(text: str, *values: object) -> Any:
    with import_module("psycopg").connect(POSTGRES, autocommit=True) as db:
        cursor = db.execute(text, values or None)
        return cursor.fetchone()[0] if cursor.description else None


def redis() -> Any:
    return import_module("redis").Redis.from_url(REDIS)


def book(key: str, cents: int) -> None:
    if QUEUE == "procrastinate":
        sql(BOOK, key, cents, BUG)
    else:
        redis().eval(ADD, 2, "booked", "balance", key, cents, int(BUG))


Programs = tuple[Callable[[str, int], object], Callable[[], object]]


def celery() -> Programs:
    app = import_module("celery").Celery("bank", broker=REDIS)

    def book_in_the_end(key: str, cents: int) -> None:
        """Celery drops a job whose retry it cannot publish, so `autoretry_for` does not help while Redis is away."""
        while True:
            try:
                return book(key, cents)
            except import_module("redis").RedisError:
                time.sleep(1)

    task = app.task(book_in_the_end, name="book", acks_late=True, ignore_result=True)
    return task.delay, lambda: app.worker_main("worker -P threads --without-gossip --without-mingle".split())


def rq() -> Programs:
    module = import_module("rq")
    queue = module.Queue(connection=redis())

    def work() -> object:
        return module.SimpleWorker([queue], connection=redis()).work()

    return (lambda *values: queue.enqueue("bank.book", *values, retry=module.Retry(5))), work


def procrastinate() -> Programs:
    module = import_module("procrastinate")
    connector = module.PsycopgConnector if "worker" in sys.argv else module.SyncPsycopgConnector
    app = module.App(connector=connector(conninfo=POSTGRES))
    task = app.task(book, name="book", retry=5)

    async def rescue(timestamp: int) -> None:
        for job in await app.job_manager.get_stalled_jobs():
            await app.job_manager.retry_job(job)

    app.periodic(cron="*/10 * * * *")(app.task(rescue, name="rescue"))
    if "migrate" in sys.argv:
        app.open().schema_manager.apply_schema()
        sql("CREATE TABLE booked (id text PRIMARY KEY); CREATE TABLE balance AS SELECT 0::bigint AS cents")
    elif "api" in sys.argv:
        app.open()
    return (lambda key, cents: task.defer(key=key, cents=cents)), app.run_worker


def rabbitmq() -> Programs:
    pika = import_module("pika")

    def channel() -> Any:
        opened = pika.BlockingConnection(pika.ConnectionParameters("broker")).channel()
        # A classic queue confirms a message before it has synced that.
        opened.queue_declare("jobs", durable=True, arguments={"x-queue-type": "quorum"})
        return opened

    def publish(*values: object) -> object:
        with (opened := channel()).connection:
            opened.confirm_delivery()
            opened.basic_publish("", "jobs", json.dumps(values), pika.BasicProperties(delivery_mode=2))
        return True

    def work() -> None:
        for delivery, _, body in (opened := channel()).consume("jobs"):
            book(*json.loads(body))
            opened.basic_ack(delivery.delivery_tag)

    return publish, work


def jetstream() -> Programs:
    nats = import_module("nats")

    async def publish(values: tuple[object, ...]) -> object:
        async with await nats.connect("broker", allow_reconnect=False) as link:
            return await link.jetstream().publish("jobs", json.dumps(values).encode())

    async def work() -> None:
        streams = (await nats.connect("broker", max_reconnect_attempts=-1)).jetstream()
        await streams.add_stream(name="jobs", subjects=["jobs"], retention="workqueue")
        jobs = await streams.pull_subscribe("jobs", "bank")
        print("started", flush=True)
        while True:
            with contextlib.suppress(TimeoutError):
                for job in await jobs.fetch():
                    book(*json.loads(job.data))
                    await job.ack()

    return (lambda *values: asyncio.run(publish(values))), lambda: asyncio.run(work())


class Api(BaseHTTPRequestHandler):
    def answer(self, status: int, work: Callable[[], object]) -> None:
        try:
            body = json.dumps(work()).encode()
        except Exception:
            status, body = 503, b"{}"
        self.wfile.write(b"HTTP/1.0 %d .\r\ncontent-length: %d\r\n\r\n%s" % (status, len(body), body))

    def do_POST(self) -> None:
        cents = json.loads(self.rfile.read(int(self.headers["content-length"]))).get("cents")
        if type(cents) is not int or not 0 < cents < 1000:
            return self.answer(400, dict)
        self.answer(202, lambda: {"is_accepted": enqueue(str(uuid.uuid4()), cents) is not None})

    def do_GET(self) -> None:
        def cents() -> object:
            return sql("SELECT cents FROM balance") if QUEUE == "procrastinate" else int(redis().get("balance") or 0)

        self.answer(200, lambda: {"cents": cents()})


if __name__ == "__main__":
    enqueue, work = {it.__name__: it for it in (celery, rq, procrastinate, rabbitmq, jetstream)}[QUEUE]()
    if "api" in sys.argv:
        ThreadingHTTPServer(("0.0.0.0", 8080), Api).serve_forever()
    elif "worker" in sys.argv:
        work()
