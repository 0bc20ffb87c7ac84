"""Streams batches into a table through PgBouncer, and exits if it still has a server between two transactions.

    pgbouncer_loader.py DSN autocommit|transaction
"""

import contextlib
import random
import socket
import sys
import time
from typing import Any

import psycopg2  # type: ignore[import-untyped]


class Batch:
    """A file that arrives in three parts. One part in ten has a row that is no number."""

    parts = 3

    def read(self, _size: int) -> str:
        time.sleep(0.02)
        self.parts -= 1
        if self.parts < 0:
            return ""
        return f"{'n/a' if random.random() < 0.1 else 1}\t{'x' * 9000}\n"


def connect(**options: str) -> Any:
    return psycopg2.connect(sys.argv[1], connect_timeout=5, sslmode="disable", gssencmode="disable", **options)


def load(db: Any, console: Any) -> None:
    console.autocommit = True
    db.autocommit = sys.argv[2] == "autocommit"
    clients = console.cursor()
    while True:
        try:
            db.cursor().copy_expert("COPY imports FROM STDIN", Batch())
            db.commit()
        except psycopg2.DataError as error:
            print(error.pgcode, "the batch was refused", flush=True)
            db.rollback()
        time.sleep(1)
        # The address tells this connection from an earlier one that PgBouncer has not seen end.
        with socket.fromfd(db.fileno(), socket.AF_INET, socket.SOCK_STREAM) as own:
            address = own.getsockname()
        clients.execute("SHOW CLIENTS")
        for row in clients:
            client = dict(zip([column.name for column in clients.description], row))
            if (client["addr"], client["port"]) == address and client["link"]:
                sys.exit("error: a second after its transaction has ended, the loader still has its server")


print("loading", flush=True)
while True:
    with contextlib.suppress(psycopg2.Error):
        with contextlib.closing(connect()) as db, contextlib.closing(connect(dbname="pgbouncer")) as console:
            load(db, console)
    time.sleep(1)
