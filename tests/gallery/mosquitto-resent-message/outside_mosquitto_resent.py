"""Shows on a real broker that Mosquitto's SQLite plugin makes it deliver a message of QoS 2 twice.

    python3 outside_mosquitto_resent.py PATH/mosquitto_persist_sqlite.so [mosquitto]

The broker is stopped with SIGTERM after it has sent PUBREL, and before the subscriber's PUBCOMP has arrived.
"""

import contextlib
import getpass
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

PLUGIN = sys.argv[1]
SERVER = sys.argv[2] if len(sys.argv) > 2 else "mosquitto"
CONNECT, PUBLISH, PUBREC, PUBREL, SUBSCRIBE = 0x10, 0x34, 0x50, 0x62, 0x82
NAMES = {2: "CONNACK", 3: "PUBLISH", 5: "PUBREC", 6: "PUBREL", 7: "PUBCOMP", 9: "SUBACK"}


@contextlib.contextmanager
def broker(settings: Path) -> Iterator[None]:
    process = subprocess.Popen([SERVER, "-c", settings])
    try:
        time.sleep(1)
        yield
    finally:
        process.terminate()
        process.wait()


def receive(connection: socket.socket) -> tuple[str, bytes]:
    kind, length = connection.recv(2)
    return NAMES[kind >> 4], connection.recv(length)


def ask(connection: socket.socket, kind: int, body: bytes) -> tuple[str, bytes]:
    connection.sendall(bytes([kind, len(body)]) + body)
    return receive(connection)


def connect(name: bytes) -> socket.socket:
    connection = socket.create_connection(("127.0.0.1", port), timeout=5)
    ask(connection, CONNECT, b"\0\4MQTT\4\0\0\0\0\3" + name)
    return connection


reserved = socket.socket()  # While it is bound, only a server that asks for its port gets it.
reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
reserved.bind(("127.0.0.1", 0))
port = reserved.getsockname()[1]

for storage in [f"global_plugin {PLUGIN}", "persistence true"]:
    with tempfile.TemporaryDirectory() as directory:
        settings = Path(directory, "mosquitto.conf")
        settings.write_text(
            f"listener {port} 127.0.0.1\nallow_anonymous true\nuser {getpass.getuser()}\nlog_type error\n"
            f"persistence_location {directory}\n{storage}\n"
        )
        print(storage)
        with broker(settings):
            subscriber, publisher = connect(b"sub"), connect(b"pub")
            ask(subscriber, SUBSCRIBE, b"\0\1\0\1t\2")
            ask(publisher, PUBLISH, b"\0\1t\0\1order")
            ask(publisher, PUBREL, b"\0\1")
            name, message = receive(subscriber)
            print("  before the restart:", name, message, *ask(subscriber, PUBREC, message[3:5]))
        with broker(settings):
            print("  after the restart: ", *receive(connect(b"sub")))
