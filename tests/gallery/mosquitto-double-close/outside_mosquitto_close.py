"""Shows on a real broker that Mosquitto crashes if its disk is full when it saves.

    unshare --map-root-user --mount python3 outside_mosquitto_close.py [mosquitto]

The disk is a small tmpfs, which exists only in that mount namespace.
"""

import contextlib
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

SERVER = sys.argv[1] if len(sys.argv) > 1 else "mosquitto"


def packet(kind: int, body: bytes) -> bytes:
    return bytes([kind, len(body)]) + body


reserved = socket.socket()  # While it is bound, only a server that asks for its port gets it.
reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
reserved.bind(("127.0.0.1", 0))
port = reserved.getsockname()[1]

with tempfile.TemporaryDirectory() as directory, contextlib.ExitStack() as cleanup:
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", directory], check=True)
    cleanup.callback(subprocess.run, ["umount", directory])
    settings = Path(directory, "mosquitto.conf")
    settings.write_text(
        f"listener {port} 127.0.0.1\nallow_anonymous true\nuser root\nlog_type error\n"
        f"persistence true\npersistence_location {directory}\nautosave_interval 1\n"
    )
    broker = subprocess.Popen([SERVER, "-c", settings])
    cleanup.callback(broker.wait)
    cleanup.callback(broker.kill)
    time.sleep(1)
    with socket.create_connection(("127.0.0.1", port), timeout=2) as connection:
        connection.sendall(packet(0x10, b"\0\4MQTT\4\2\0\0\0\1c"))
        # More retained messages than the disk has room for.
        connection.sendall(b"".join(packet(0x31, b"\0\4%04d" % topic + bytes(100)) for topic in range(1000)))
        time.sleep(4)
    print("the broker still runs" if broker.poll() is None else f"the broker has ended with {broker.returncode}")
