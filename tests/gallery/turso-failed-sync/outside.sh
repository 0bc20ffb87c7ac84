#!/usr/bin/env bash
# Fails one sync of the log in a real process, which goes on. The script then zeroes a page of that commit by hand.
# It needs strace, and PYTHON must name a Python that has pyturso 0.8.4.
set -euo pipefail
python="${PYTHON:-python3}"
directory="$(mktemp -d)"
trap 'rm -rf "$directory"' EXIT
cd "$directory"

cat >store.py <<'END'
import os, turso
connection = turso.connect("items.db", isolation_level=None)
def run(sql):
    try:
        return connection.execute(sql).fetchall()
    except Exception as error:
        print(sql[:32], "fails:", error, flush=True)
run("PRAGMA journal_mode = mvcc")
run("PRAGMA synchronous = FULL")
run("CREATE TABLE IF NOT EXISTS items (value INTEGER PRIMARY KEY, body TEXT)")
END
"$python" -c 'from store import *; run("INSERT INTO items (value) VALUES (0)")'
strace -f -o /dev/null -P "$PWD/items.db-log" -e trace=fsync -e inject=fsync:error=EIO:when=1 "$python" -c '
from store import *
run("INSERT INTO items VALUES (1, hex(randomblob(6000)))")
for value in range(2, 7):
    run(f"INSERT INTO items (value) VALUES ({value})")
print("before the kill:", run("SELECT value FROM items"), flush=True)
os.kill(os.getpid(), 9)' || true
# The second page holds nothing but the commit whose sync has failed.
dd if=/dev/zero of=items.db-log bs=4096 seek=1 count=1 conv=notrunc status=none
"$python" -c 'from store import *; print("without that page:", run("SELECT value FROM items"))'
