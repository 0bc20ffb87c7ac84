"""Shows two races of Oscar's checkout on real processes on loopback.

Run it with a Python that has django-oscar and psycopg2, beside oscar_site.py and oscar_guests.py. As root, put
`unshare --user` before the command. Its arguments are the commands initdb and postgres, and further flags for postgres.
"""

import contextlib
import os
import socket
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psycopg2  # type: ignore[import-untyped]
from oscar_guests import buy


def free_port() -> str:
    reserved = socket.socket()  # While it is bound, only a server that asks for its port gets it.
    reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reserved.bind(("127.0.0.1", 0))
    port = str(reserved.getsockname()[1])
    reserved.detach()  # It stays bound until the script ends.
    return port


def start(*words: str) -> None:
    process = subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    started.callback(process.wait)
    started.callback(process.send_signal, 3)  # PostgreSQL's immediate shutdown


def attempt(seat: int) -> bool:
    try:
        return buy(f"127.0.0.1:{os.environ['PORT']}", seat)
    except OSError:
        return False


os.environ.update(PGPORT=free_port(), PORT=free_port())
site = [sys.executable, str(Path(__file__).with_name("oscar_site.py")), "127.0.0.1"]
with tempfile.TemporaryDirectory() as data, contextlib.ExitStack() as started, ThreadPoolExecutor() as guests:
    subprocess.run([sys.argv[1], "-D", data, "-U", "postgres", "--no-sync"], check=True, stdout=subprocess.DEVNULL)
    start(sys.argv[2], "-D", data, "-h", "127.0.0.1", "-k", "", *sys.argv[3:])
    time.sleep(3)
    subprocess.run([*site, "fill"], check=True)
    start(*site, "127.0.0.1")
    time.sleep(15)
    for seat in range(1, 11, 2):
        print(f"two guests buy the seats {seat} and {seat + 1}:", list(guests.map(attempt, [seat, seat + 1])))
    for seat in range(11, 16):
        print(f"two guests buy the seat {seat}:", list(guests.map(attempt, [seat, seat])))
    print("a later guest buys the seat 15:", attempt(15))
    rows = psycopg2.connect(host="127.0.0.1", user="postgres").cursor()
    rows.execute("SELECT count(*) FROM partner_stockrecord WHERE num_allocated > num_in_stock")
    print("seats sold twice:", *rows.fetchone())
    uses = "SELECT sum(frequency) FROM order_orderdiscount"
    rows.execute(f"SELECT ({uses}), num_applications FROM offer_conditionaloffer")
    print("uses of the offer that allows 5, and the uses that it has counted:", *rows.fetchone())
