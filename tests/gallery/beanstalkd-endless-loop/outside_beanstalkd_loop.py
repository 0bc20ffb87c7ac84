"""Shows on a real server that beanstalkd loops for ever after one failed write to its binlog.

    python3 outside_beanstalkd_loop.py [beanstalkd]

The write fails because the script lowers the server's limit on the size of files for one `put`.
"""

import resource
import socket
import subprocess
import sys
import tempfile
import time

SERVER = sys.argv[1] if len(sys.argv) > 1 else "beanstalkd"


def ask(request: str) -> None:
    with socket.create_connection(("127.0.0.1", port), timeout=2) as connection:
        connection.sendall(f"{request}\r\n".encode())
        try:
            print(request.split()[0], "->", connection.recv(100))
        except TimeoutError:
            print(request.split()[0], "-> no answer in 2 s")


reserved = socket.socket()  # While it is bound, only a server that asks for its port gets it.
reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
reserved.bind(("127.0.0.1", 0))
port = reserved.getsockname()[1]

with tempfile.TemporaryDirectory() as directory:
    # The server inherits that Python ignores SIGXFSZ, so it gets an error and no signal.
    command = [SERVER, "-l", "127.0.0.1", "-p", str(port), "-b", directory]
    server = subprocess.Popen(command, stderr=subprocess.PIPE, restore_signals=False)
    counter = subprocess.Popen(["uniq", "-c"], stdin=server.stderr)
    try:
        time.sleep(1)
        limits = resource.prlimit(server.pid, resource.RLIMIT_FSIZE)
        resource.prlimit(server.pid, resource.RLIMIT_FSIZE, (1, limits[1]))
        ask("put 0 0 60 1\r\nx")
        resource.prlimit(server.pid, resource.RLIMIT_FSIZE, limits)
        ask("reserve-with-timeout 0")
        ask("stats")
    finally:
        server.kill()
        server.wait()
        counter.wait()
