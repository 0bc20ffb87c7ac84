#!/usr/bin/env bash
# Kills a real process while redb creates its database, and starts it twice more. None gets as far as to listen.
# It needs strace, and STORE must name a program that opens a database of redb 5.0.1 at its first argument.
set -euo pipefail
store="${STORE:-redb-5.0.1}"
directory="$(mktemp -d)"
trap 'rm -rf "$directory"' EXIT
cd "$directory"

# The first sync is that of the header without its magic number.
strace -f -o /dev/null -e trace=fdatasync -e inject=fdatasync:signal=KILL "$store" store || true
wc -c store
for _ in 1 2; do
    timeout 5 "$store" store 2>&1 | head -1 || true
done
