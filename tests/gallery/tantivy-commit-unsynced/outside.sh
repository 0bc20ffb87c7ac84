#!/usr/bin/env bash
# Prints the last syncs and renames of a real commit: no sync follows the rename to meta.json.
# It needs strace, and PYTHON must name a Python that has tantivy 0.27.0.
set -euo pipefail
python="${PYTHON:-python3}"
directory="$(mktemp -d)"
trap 'rm -rf "$directory"' EXIT
cd "$directory"

mkdir index
cat >commit.py <<'END'
import os, tantivy
schema = tantivy.SchemaBuilder()
schema.add_integer_field("key", stored=True, indexed=True)
writer = tantivy.Index(schema.build(), path="index").writer(num_threads=1)
writer.add_document(tantivy.Document(key=1))
writer.commit()
os.access("the commit has returned", os.F_OK)
END
strace -f -y -o trace -e trace=fsync,fdatasync,rename,renameat,renameat2,access "$python" commit.py
grep -B4 "has returned" trace
