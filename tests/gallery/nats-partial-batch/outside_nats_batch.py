"""Shows on a real server that a kill during an atomic batch leaves a part of it in a stream with interest retention.

    python3 outside_nats_batch.py [nats-server]

It sends a batch of 1,000 messages, and SIGKILL as soon as the stream's file begins to grow.
"""

import contextlib
import json
import socket
import subprocess
import sys
import tempfile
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


def batch(name: str) -> bytes:
    data = 'CONNECT {"headers": true}\r\n'
    for sequence in range(1, 1001):
        commit = "Nats-Batch-Commit: 1\r\n" if sequence == 1000 else ""
        headers = f"NATS/1.0\r\nNats-Batch-Id: {name}\r\nNats-Batch-Sequence: {sequence}\r\n{commit}\r\n"
        data += f"HPUB s {len(headers)} {len(headers)}\r\n{headers}\r\n"
    return data.encode()


for retention in ["interest", "limits"] * 3:
    with tempfile.TemporaryDirectory() as temporary:
        directory = Path(temporary)
        with server(directory) as process:
            stream = {"name": "S", "subjects": ["s"], "allow_atomic": True, "retention": retention}
            request("$JS.API.STREAM.CREATE.S", json.dumps(stream))
            consumer = {"stream_name": "S", "config": {"durable_name": "C", "ack_policy": "explicit"}}
            request("$JS.API.CONSUMER.DURABLE.CREATE.S.C", json.dumps(consumer))
            block = directory / "store/jetstream/$G/streams/S/msgs/1.blk"
            with socket.create_connection(("127.0.0.1", PORT)) as connection:
                connection.sendall(batch("one"))
                deadline = time.time() + 10
                while not block.stat().st_size and time.time() < deadline:
                    time.sleep(0.0001)
                process.kill()
        with server(directory):
            print(f"{retention}: {messages()} of the batch's 1000 messages")
