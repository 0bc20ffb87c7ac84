#!/usr/bin/env bash
# Kills a real process when its checkpoint has emptied the log, and opens the database twice.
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
"$python" -c 'from store import *; run("INSERT INTO items (value) VALUES (1)")'
# This process commits nothing, so its first sync of the log is the one after the truncation.
strace -f -o /dev/null -P "$PWD/items.db-log" -e trace=fsync -e inject=fsync:signal=KILL \
    "$python" -c 'from store import *; run("PRAGMA wal_checkpoint(TRUNCATE)")' || true
wc -c items.db*
for _ in 1 2; do
    "$python" -c 'from store import *; print(run("SELECT value FROM items"))' 2>&1 | tail -1 || true
done
