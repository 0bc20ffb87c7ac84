"""The application of the entries for Dramatiq. PATIENT names the connections that retry without a limit."""

import os
import time
from typing import Any

import dramatiq  # type: ignore[import-not-found]
import redis  # type: ignore[import-not-found]
from dramatiq.brokers.redis import RedisBroker  # type: ignore[import-not-found]
from redis.backoff import ConstantBackoff  # type: ignore[import-not-found]
from redis.retry import Retry  # type: ignore[import-not-found]


def connect(purpose: str) -> Any:
    options = {"retry": Retry(ConstantBackoff(0.5), -1)} if purpose in os.environ["PATIENT"] else {}
    return redis.Redis.from_url(os.environ["REDIS_URL"], **options)


# By default, the messages of a dead worker return only after a minute and about a thousand commands.
dramatiq.set_broker(RedisBroker(client=connect("broker"), heartbeat_timeout=5000, maintenance_chance=1_000_000))
store = connect("store")


def record(value: int) -> None:
    time.sleep(float(os.environ.get("WORK_SECONDS", "0")))
    store.sadd("done", value)


def answer(value: int) -> None:
    store.rpush(f"answer:{value}", value)


for function in record, answer:
    dramatiq.actor(function, min_backoff=1000, max_backoff=2000)
