"""The application of the entries for Celery."""

import redis  # type: ignore[import-not-found]
from celery import Celery  # type: ignore[import-not-found]

app = Celery(broker="redis://db")
app.conf.broker_connection_retry_on_startup = True
# Without a timeout, a worker may wait for ever on a connection that the broker has forgotten.
app.conf.broker_transport_options = {"socket_timeout": 5, "socket_connect_timeout": 5}
store = redis.Redis("db", socket_timeout=5)


def answer(value: int) -> None:
    store.rpush(f"answer:{value}", value)


app.task(answer, name="answer")
