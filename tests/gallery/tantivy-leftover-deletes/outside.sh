#!/usr/bin/env bash
# Kills a real process in a commit that deletes, and then tries the same update three times.
# It needs strace, and PYTHON must name a Python that has tantivy 0.27.0.
set -euo pipefail
python="${PYTHON:-python3}"
directory="$(mktemp -d)"
trap 'rm -rf "$directory"' EXIT
cd "$directory"

mkdir index
cat >update.py <<'END'
import sys, tantivy
schema = tantivy.SchemaBuilder()
schema.add_integer_field("key", stored=True, indexed=True)
writer = tantivy.Index(schema.build(), path="index").writer(num_threads=1)
for key in map(int, sys.argv[1:]):
    writer.delete_documents_by_term("key", key)
    writer.add_document(tantivy.Document(key=key))
writer.commit()
print("committed")
END
"$python" update.py 1 2 3
# A commit syncs the directory just before it replaces meta.json.
strace -f -o /dev/null -P "$PWD/index" -e trace=fdatasync -e inject=fdatasync:signal=KILL "$python" update.py 1 || true
ls index/*.del
for _ in 1 2 3; do
    "$python" update.py 1 2>&1 | tail -1 || true
done
