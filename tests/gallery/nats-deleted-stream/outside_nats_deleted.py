"""Shows on a real server that NATS deletes a stream which it cannot open during one start.

    python3 outside_nats_deleted.py [nats-server]

It causes the errors with file modes, which do not stop root. As root, put `unshare --user` before the command.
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


def fill() -> None:
    request("$JS.API.STREAM.CREATE.S", '{"name": "S", "subjects": ["s"]}')
    for value in range(100):
        request("s", str(value))
    print("acknowledged messages:", messages())


for trouble, name, mode in [("the directory is read-only", ".", 0o500), ("a file is unreadable", "msgs/1.blk", 0)]:
    with tempfile.TemporaryDirectory() as temporary:
        directory = Path(temporary)
        with server(directory) as process:
            fill()
            process.kill()
        path = directory / "store/jetstream/$G/streams/S" / name
        path.chmod(mode)
        with server(directory):
            print(f"while {trouble}:", messages())
        with contextlib.suppress(FileNotFoundError):
            path.chmod(0o700)
        with server(directory):
            print("after that is mended:", messages())
        print("message files:", [file.name for file in directory.rglob("*.blk")], end="\n\n")
