#!/usr/bin/env bash
# Kills a real process between the two renames of a pack, and opens its database again.
# It needs strace, and PYTHON must name a Python that has ZODB 6.4.
set -euo pipefail
python="${PYTHON:-python3}"
directory="$(mktemp -d)"
trap 'rm -rf "$directory"' EXIT
cd "$directory"

count='import ZODB; print("items:", len(ZODB.connection("Data.fs").root()))'
"$python" - <<'END'
import ZODB
database = ZODB.DB("Data.fs")
for item in range(100):
    with database.transaction() as connection:
        connection.root()[item] = item
database.close()
END
"$python" -c "$count"
# The signal comes before the rename of Data.fs.pack has any effect.
strace -f -o /dev/null -P "$PWD/Data.fs.pack" -e trace=rename -e inject=rename:error=EINTR:signal=KILL \
    "$python" -c 'import ZODB; ZODB.DB("Data.fs").pack()' || true
ls
"$python" -c "$count"
