"""Shows four defects of Dramatiq on real processes on loopback.

Run it with a Python that has dramatiq and redis, and with redis-server on PATH. Its argument is one of lost-retry,
lost-fetch, dropped-delays and dead-consumer. It exits with 1 if the defect shows.
"""

import contextlib
import os
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import dramatiq  # type: ignore[import-not-found]
import redis  # type: ignore[import-not-found]
from dramatiq.brokers.redis import RedisBroker  # type: ignore[import-not-found]

# The two settings only make the messages of dead workers return sooner.
ACTORS = """
import os, pathlib, time, dramatiq
from dramatiq.brokers.redis import RedisBroker
dramatiq.set_broker(RedisBroker(url=os.environ["URL"], heartbeat_timeout=3000, maintenance_chance=1_000_000))

@dramatiq.actor(min_backoff=500, max_backoff=1000)
def touch(name):
    if name == "flaky" and not os.path.exists("tried"):
        pathlib.Path("tried").touch()
        time.sleep(1)
        raise RuntimeError("the first try fails")
    pathlib.Path(name + ".done").touch()
"""


@contextlib.contextmanager
def running(*command: str) -> Iterator[None]:
    with open("log", "a") as log, subprocess.Popen(command, stdout=log, stderr=log) as process:
        try:
            yield
        finally:
            process.terminate()


@contextlib.contextmanager
def server(port: int) -> Iterator[None]:
    with running("redis-server", "--bind", "127.0.0.1", "--port", str(port), "--appendonly", "yes",
                 "--appendfsync", "always"):
        time.sleep(1)
        yield


@contextlib.contextmanager
def worker(port: int) -> Iterator[None]:
    os.environ["URL"] = f"redis://127.0.0.1:{port}"
    starts = Path("log").read_text().count("ready for action")
    with running(sys.executable, "-m", "dramatiq", "actors", "-p", "1", "-t", "2"):
        for _ in range(300):
            if Path("log").read_text().count("ready for action") > starts:
                break
            time.sleep(0.1)
        yield


def lossy_proxy(port: int) -> int:
    """Breaks the connection in place of the first reply that holds a message."""
    listener = socket.create_server(("127.0.0.1", 0))
    broken = threading.Event()

    def copy(source: socket.socket, target: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if b"actor_name" in data and not broken.is_set():
                    broken.set()
                    break
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)

    def serve() -> None:
        while True:
            near, far = listener.accept()[0], socket.create_connection(("127.0.0.1", port))
            for ends in (near, far), (far, near):
                threading.Thread(target=copy, args=ends, daemon=True).start()

    threading.Thread(target=serve, daemon=True).start()
    return int(listener.getsockname()[1])


def show(defect: str, port: int) -> bool:
    def send(name: str, delay: int | None = None) -> None:
        message = dramatiq.Message(queue_name="default", actor_name="touch", args=(name,), kwargs={}, options={})
        RedisBroker(url=f"redis://127.0.0.1:{port}").enqueue(message, delay=delay)

    def state(when: str) -> set[str]:
        done = {path.stem for path in Path().glob("*.done")}
        keys = sorted(key.decode() for key in redis.Redis("127.0.0.1", port).keys() if b"heartbeats" not in key)
        print(f"{when}: done {sorted(done)}, keys {keys}")
        return done

    with contextlib.ExitStack() as servers:
        servers.enter_context(server(port))
        with worker(lossy_proxy(port) if defect == "lost-fetch" else port):
            if defect == "lost-fetch":
                send(wanted := "fetched")
                time.sleep(2)
            elif defect == "lost-retry":
                send(wanted := "flaky")
                for _ in range(500):
                    if Path("tried").exists():
                        break
                    time.sleep(0.01)
            else:
                send(wanted := "delayed", 8000)
                time.sleep(2)
            if defect == "dead-consumer":
                # Redis stalls for longer than the 5 s after which redis-py 8 gives up a request.
                redis.Redis("127.0.0.1", port).client_pause(13_000)
                time.sleep(13)
            elif defect != "lost-fetch":
                servers.close()
                time.sleep(2)
                servers.enter_context(server(port))
            send("later")
            send("later-delayed", 500)
            time.sleep(20)
            done = state("20 s later")
        with worker(port):
            time.sleep(8)
            state("after a restart of the worker")
    for line in Path("log").read_text().splitlines():
        if "CRITICAL" in line or "Exception in thread" in line:
            print(line)
    return wanted not in done


with tempfile.TemporaryDirectory() as directory:
    os.chdir(directory)
    Path("actors.py").write_text(ACTORS)
    reserved = socket.socket()  # While it is bound, only a server that asks for its port gets it.
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved.bind(("127.0.0.1", 0))
    free_port = reserved.getsockname()[1]
    sys.exit(show(sys.argv[1], free_port))
