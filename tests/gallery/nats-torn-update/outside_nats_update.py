"""Shows on a real server that a kill during an update makes NATS give up a stream.

    python3 outside_nats_update.py [nats-server]

It updates the stream again and again, and sends SIGKILL at a random moment, in up to 20 rounds.
"""

import contextlib
import json
import random
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

SERVER = sys.argv[1] if len(sys.argv) > 1 else "nats-server"


def free_port() -> int:
    reserved = socket.socket()  # While it is bound, only a server that asks for its port gets it.
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved.bind(("127.0.0.1", 0))
    port = int(reserved.getsockname()[1])
    reserved.detach()  # It stays bound until the script ends.
    return port


PORT, HTTP_PORT = free_port(), free_port()


@contextlib.contextmanager
def server(directory: Path) -> Iterator["subprocess.Popen[bytes]"]:
    """Runs a server on `directory`/store, and prints its warnings when it has ended."""
    settings, log = directory / "nats.conf", directory / "log"
    settings.write_text(
        f"listen: 127.0.0.1:{PORT}\nhttp: 127.0.0.1:{HTTP_PORT}\n"
        f'jetstream {{ store_dir: "{directory}/store", max_file_store: 1G, sync_interval: always }}\n'
    )
    with log.open("w") as output:
        process = subprocess.Popen([SERVER, "--config", settings], stderr=output)
    try:
        while process.poll() is None and "Server is ready" not in log.read_text():
            time.sleep(0.05)
        yield process
    finally:
        process.terminate()
        process.wait()
        for line in log.read_text().splitlines():
            if any(level in line for level in ("[WRN]", "[ERR]", "[FTL]")):
                print("  log:", line[line.index("[", 1) :])


def request(subject: str, body: str = "") -> Any:
    with socket.create_connection(("127.0.0.1", PORT), timeout=10) as connection:
        connection.sendall(f"CONNECT {{}}\r\nSUB r 1\r\nPUB {subject} r {len(body)}\r\n{body}\r\n".encode())
        replies = connection.makefile("rb")
        for line in replies:
            if line.startswith(b"MSG"):
                return json.loads(replies.readline())
    return None


def messages() -> Any:
    reply = request("$JS.API.STREAM.INFO.S")
    return reply["error"]["description"] if "error" in reply else reply["state"]["messages"]


def fill() -> None:
    request("$JS.API.STREAM.CREATE.S", '{"name": "S", "subjects": ["s"]}')
    for value in range(100):
        request("s", str(value))
    print("acknowledged messages:", messages())


with tempfile.TemporaryDirectory() as temporary:
    directory = Path(temporary)
    with server(directory):
        fill()
    for attempt in range(1, 21):
        with server(directory) as process:
            if messages() != 100:
                break
            threading.Timer(random.uniform(0.05, 0.2), process.kill).start()
            with contextlib.suppress(OSError):
                while process.poll() is None:
                    update = {"name": "S", "subjects": ["s"], "description": str(time.time())}
                    request("$JS.API.STREAM.UPDATE.S", json.dumps(update))
        kills = attempt
    with server(directory):
        print(f"after {kills} kills and a clean restart:", messages())
        request("$JS.API.STREAM.CREATE.S", '{"name": "S", "subjects": ["s"]}')
        print("after creating the stream again:", messages())
    with server(directory):
        print("after one more restart:", messages())
