"""Shows on real processes what DBOS does if it loses a COMMIT that is still under way, or if a write is refused.

Usage: python outside_dbos.py claim|checkpoint|restart|io-error|read-only [--initdb PATH] [--postgres PATH]

It needs a Python that has dbos. As root, put `unshare --user` before the command. PostgreSQL runs on loopback.

In the first three, commits wait for 15 seconds, because a synchronous standby is away. Meanwhile a proxy closes the
application's connections, or with `restart` the application is killed and started again.

With `io-error`, writes to the table of outcomes fail for 5 seconds. That needs strace, and the right to attach it.
With `read-only`, the database is read-only for 5 seconds.
"""

import argparse
import contextlib
import socket
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any

import psycopg  # type: ignore[import-not-found]


def application(url: str) -> None:
    from dbos import DBOS, SetWorkflowID  # type: ignore[import-not-found]

    def checkout(asks: bool) -> None:
        if asks:
            print("in the workflow", flush=True)
            input()
        DBOS.set_event("number", 1)

    workflow = DBOS.workflow()(checkout)
    DBOS(config={"name": "store", "application_version": "1", "system_database_url": url, "log_level": "ERROR"})
    DBOS.launch()
    DBOS.register_queue("orders", polling_interval_sec=2)
    print("launched", flush=True)
    is_direct = input() not in ("claim", "restart")
    with SetWorkflowID("order-1"):
        if is_direct:
            DBOS.start_workflow(workflow, True)
        else:
            DBOS.enqueue_workflow("orders", workflow, False)
            print("enqueued", flush=True)
    time.sleep(600)


class Proxy:
    def __init__(self, port: int) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.sockets: list[socket.socket] = []
        threading.Thread(target=self.accept, args=[port], daemon=True).start()

    def accept(self, port: int) -> None:
        while True:
            pair = [self.listener.accept()[0], socket.create_connection(("127.0.0.1", port))]
            self.sockets += pair
            for ends in pair, pair[::-1]:
                threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, source: socket.socket, sink: socket.socket) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)

    def close_connections(self) -> None:
        for end in list(self.sockets):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)


@contextlib.contextmanager
def running(*words: str, **options: Any) -> Iterator["subprocess.Popen[str]"]:
    process = subprocess.Popen(words, text=True, **options)
    try:
        yield process
    finally:
        process.send_signal(3)  # PostgreSQL's immediate shutdown
        process.wait()


def show(options: argparse.Namespace, directory: str, stack: contextlib.ExitStack) -> None:
    reserved = socket.socket()  # While it is bound, only a server that asks for its port gets it.
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved.bind(("127.0.0.1", 0))
    port = reserved.getsockname()[1]
    quiet: dict[str, Any] = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL, "cwd": directory}
    subprocess.run([options.initdb, "-D", "db", "-U", "postgres", "--no-sync"], check=True, **quiet)
    settings = ["-D", "db", "-h", "127.0.0.1", "-p", str(port), "-k", ""]
    server = stack.enter_context(running(options.postgres, *settings, **quiet))
    time.sleep(3)
    admin = psycopg.connect(f"host=127.0.0.1 port={port} user=postgres", autocommit=True)
    proxy = Proxy(port)
    url = f"postgresql://postgres:unused@127.0.0.1:{proxy.listener.getsockname()[1]}/postgres"

    def start() -> Any:
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "bufsize": 1}
        return stack.enter_context(running(sys.executable, __file__, url, **pipes))

    def configure(setting: str, value: str) -> None:
        admin.execute(f"ALTER SYSTEM SET {setting} = '{value}'")
        admin.execute("SELECT pg_reload_conf()")
        time.sleep(0.2)

    app = start()
    app.stdout.readline()
    print(options.what, file=app.stdin)
    app.stdout.readline()
    if options.what == "io-error":
        table = admin.execute("SELECT pg_relation_filepath('dbos.workflow_output')").fetchall()[0][0]
        backends = [f"--attach={pid}" for (pid,) in admin.execute("SELECT pid FROM pg_stat_activity")]
        failing = ["-P", f"{directory}/db/{table}", "-e", "inject=pwrite64,pwritev:error=EIO"]
        with running("strace", "-fqq", "-e", "signal=none", f"--attach={server.pid}", *backends, *failing):
            time.sleep(2)
            print(file=app.stdin)
            time.sleep(5)
    elif options.what == "read-only":
        configure("default_transaction_read_only", "on")
        print(file=app.stdin)
        time.sleep(5)
        configure("default_transaction_read_only", "off")
    else:
        configure("synchronous_standby_names", "away")
        print(file=app.stdin)
        time.sleep(5)
        print("waiting:", admin.execute("SELECT query FROM pg_stat_activity WHERE wait_event = 'SyncRep'").fetchall())
        if options.what == "restart":
            app.kill()
            start()
        else:
            proxy.close_connections()
        time.sleep(10)
        configure("synchronous_standby_names", "")
    time.sleep(30)
    print("30 s later:", admin.execute("SELECT workflow_uuid, status FROM dbos.workflow_status").fetchall())


if sys.argv[1:] and sys.argv[1].startswith("postgresql:"):
    application(sys.argv[1])
else:
    parser = argparse.ArgumentParser()
    parser.add_argument("what", choices=["claim", "checkpoint", "restart", "io-error", "read-only"])
    parser.add_argument("--initdb", default="initdb")
    parser.add_argument("--postgres", default="postgres")
    with tempfile.TemporaryDirectory() as temporary, contextlib.ExitStack() as started:
        show(parser.parse_args(), temporary, started)
