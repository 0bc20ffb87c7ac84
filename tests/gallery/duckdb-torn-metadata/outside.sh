#!/usr/bin/env bash
# Lets a limit on the size of files cut short a real checkpoint's write of a metadata block, and opens the database.
# PYTHON must name a Python that has duckdb 2.0.1.
set -euo pipefail
python="${PYTHON:-python3}"
directory="$(mktemp -d)"
trap 'rm -rf "$directory"' EXIT
cd "$directory"

"$python" - <<'END'
import duckdb, os, resource
database = duckdb.connect("items.db")
database.execute("CREATE TABLE items AS SELECT 1 AS value; CHECKPOINT; CREATE TABLE one_more (value INTEGER)")
# The first block begins at 12288, so the kernel writes only its first page.
resource.setrlimit(resource.RLIMIT_FSIZE, (16384, 16384))
try:
    database.execute("CHECKPOINT")
except duckdb.Error as error:
    print(error, flush=True)
os._exit(0)
END
"$python" -c 'import duckdb; print(duckdb.connect("items.db").execute("FROM items").fetchall())' 2>&1 | tail -1 || true
