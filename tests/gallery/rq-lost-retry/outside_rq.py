"""Kills a real RQ worker while it schedules a retry, and shows what a second worker makes of the job.

Run it with a Python that has rq, and with redis-server on PATH. A proxy on loopback picks the moment: it kills the
first worker in place of passing on the transaction with the retry. It exits with 1 if the job is forgotten.
"""

import contextlib
import os
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator

from redis import Redis  # type: ignore[import-not-found]
from rq import Queue, Retry  # type: ignore[import-not-found]


@contextlib.contextmanager
def running(*command: str) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.terminate()


def worker(port: int, *flags: str) -> contextlib.AbstractContextManager[subprocess.Popen[bytes]]:
    return running(sys.executable, "-m", "rq.cli", "worker", "--url", f"redis://127.0.0.1:{port}",
                   "--maintenance-interval", "5", "--worker-ttl", "20", "--job-monitoring-interval", "5", *flags)


def kill_at_retry(listener: socket.socket, port: int, pid: int) -> None:
    def copy(source: socket.socket, target: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if b"ZADD" in data and b"rq:scheduled:" in data:
                    with open(f"/proc/{pid}/task/{pid}/children") as horses:
                        for victim in pid, *map(int, horses.read().split()):
                            os.kill(victim, signal.SIGKILL)
                    return
                target.sendall(data)

    while True:
        near, far = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
        for ends in (near, far), (far, near):
            threading.Thread(target=copy, args=ends, daemon=True).start()


def main(port: int) -> bool:
    time.sleep(2)
    queue = Queue(connection=Redis("127.0.0.1", port))
    job = queue.enqueue("math.sqrt", -1, retry=Retry(max=3, interval=1))
    listener = socket.create_server(("127.0.0.1", 0))
    with worker(listener.getsockname()[1]) as first:
        threading.Thread(target=kill_at_retry, args=(listener, port, first.pid), daemon=True).start()
        first.wait(60)
    with worker(port, "--with-scheduler"):
        time.sleep(90)
    registries = queue.started_job_registry, queue.scheduled_job_registry, queue.failed_job_registry
    holders = [registry.key for registry in registries if job.id in registry]
    waiting = queue.job_ids + queue.intermediate_queue.get_job_ids()
    job.refresh()
    print(f"90 s later: {job.get_status()}, {job.retries_left} retries left, in {holders}, waiting {waiting}")
    return not holders and not waiting


reserved = socket.socket()  # While it is bound, only a server that asks for its port gets it.
reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
reserved.bind(("127.0.0.1", 0))
free_port = reserved.getsockname()[1]
with tempfile.TemporaryDirectory() as directory:
    with running("redis-server", "--bind", "127.0.0.1", "--port", str(free_port), "--dir", directory):
        sys.exit(main(free_port))
