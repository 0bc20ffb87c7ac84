#!/usr/bin/env bash
# Prints the syncs, renames and removals of a real pack: the renames come without any sync.
# It needs strace, and PYTHON must name a Python that has ZODB 6.4.
set -euo pipefail
python="${PYTHON:-python3}"
directory="$(mktemp -d)"
trap 'rm -rf "$directory"' EXIT
cd "$directory"

"$python" - <<'END'
import ZODB
database = ZODB.DB("Data.fs")
for item in range(100):
    with database.transaction() as connection:
        connection.root()[item] = item
database.close()
END
strace -f -y -e trace=fsync,fdatasync,sync_file_range,rename,unlink \
    "$python" -c 'import ZODB; database = ZODB.DB("Data.fs"); database.pack(); database.close()'
