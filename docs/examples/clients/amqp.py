"""A `queue` workload for RabbitMQ's quorum queues, on Pika.

    command = ["python3", "amqp.py", "${each rabbit: ${name}}"]

AMQP_USER and AMQP_PASSWORD log in; both are guest by default.
"""

import itertools
import json
import os
import random
import sys
import time
from typing import Any

import pika
from pika.adapters.blocking_connection import BlockingChannel
from pika.exceptions import AMQPError, UnroutableError

HOSTS = sys.argv[1].split(",")
QUEUE = "seedstorm"


def say(kind: str, f: str, **fields: Any) -> None:
    print(json.dumps({"type": kind, "f": f, **fields}), flush=True)


def connect(host: str) -> BlockingChannel:
    login = pika.PlainCredentials(os.environ.get("AMQP_USER", "guest"), os.environ.get("AMQP_PASSWORD", "guest"))
    # Pika has no time limit for a request. Heartbeats end the wait for a broker that is gone.
    settings = pika.ConnectionParameters(host, credentials=login, heartbeat=2, socket_timeout=2, stack_timeout=4)
    channel = pika.BlockingConnection(settings).channel()
    channel.queue_declare(QUEUE, durable=True, arguments={"x-queue-type": "quorum"})
    channel.confirm_delivery()
    return channel


def enqueue(channel: BlockingChannel, value: int) -> None:
    say("invoke", "enqueue", value=value, node=host)
    try:
        channel.basic_publish("", QUEUE, str(value), pika.BasicProperties(delivery_mode=2), mandatory=True)
    except AMQPError as error:
        # A message that the broker has nacked may still be in the queue.
        say("fail" if isinstance(error, UnroutableError) else "info", "enqueue", error=repr(error))
        raise
    say("ok", "enqueue", value=value)


def dequeue(channel: BlockingChannel) -> bool:
    say("invoke", "dequeue", node=host)
    try:
        delivery, _, body = channel.basic_get(QUEUE)
    except AMQPError as error:
        # What was not acknowledged must come again, so this excuses no loss.
        say("fail", "dequeue", error=repr(error))
        raise
    # The history must have the value before the broker may forget it.
    say("ok", "dequeue", value=int(body) if body else None)
    if delivery and delivery.delivery_tag:
        channel.basic_ack(delivery.delivery_tag)
    return bool(body)


# An error ends the client, which closes its connection. It is started again, and picks a broker anew.
host = random.choice(HOSTS)
channel = connect(host)
if os.environ["SEEDSTORM_PHASE"] == "final":
    while dequeue(channel):
        pass
    sys.exit(0)

for value in itertools.count(int(os.environ["SEEDSTORM_FIRST_VALUE"])):
    enqueue(channel, value)
    if value % 2:
        dequeue(channel)
    time.sleep(0.1)
