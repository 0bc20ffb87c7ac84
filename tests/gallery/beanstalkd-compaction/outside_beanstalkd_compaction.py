"""Shows on a real server that a kill during compaction makes beanstalkd lose an old job.

    python3 outside_beanstalkd_compaction.py [beanstalkd]

strace holds the server for a while after each `unlink`, and the script kills it when the first binlog has gone.
"""

import contextlib
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

SERVER = sys.argv[1] if len(sys.argv) > 1 else "beanstalkd"
HOLD = ["strace", "-o", "/dev/null", "-e", "trace=unlink", "-e", "inject=unlink:delay_exit=10s"]


@contextlib.contextmanager
def server(directory: str, wrapper: list[str]) -> Iterator[socket.socket]:
    reserved = socket.socket()  # While it is bound, only a server that asks for its port gets it.
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved.bind(("127.0.0.1", 0))
    port = reserved.getsockname()[1]
    command = [*wrapper, SERVER, "-l", "127.0.0.1", "-p", str(port), "-b", directory, "-f", "0", "-s", "4096"]
    process = subprocess.Popen(command, start_new_session=True)
    try:
        time.sleep(1)
        with socket.create_connection(("127.0.0.1", port), timeout=2) as connection:
            yield connection
    finally:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def ask(connection: socket.socket, request: str) -> str:
    connection.sendall(f"{request}\r\n".encode())
    return connection.recv(100).decode()


for title, wrapper in [("killed between two requests", []), ("killed just after the unlink", HOLD)]:
    with tempfile.TemporaryDirectory() as directory:
        with server(directory, wrapper) as connection, contextlib.suppress(TimeoutError):
            print("a job for tomorrow:", repr(ask(connection, "put 0 86400 60 4\r\nkeep")))
            for _ in range(1000):
                ask(connection, "delete " + ask(connection, "put 0 0 60 1\r\nx").split()[1])
        print("binlog.1 is", "there" if Path(directory, "binlog.1").exists() else "gone")
        with server(directory, []) as connection:
            print(f"{title}:", repr(ask(connection, "peek 1")), end="\n\n")
