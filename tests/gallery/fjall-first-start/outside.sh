#!/usr/bin/env bash
# Kills a real process while fjall creates its database, and starts it twice more. None gets as far as to listen.
# It needs strace, and STORE must name a program that opens a database of fjall 3.1.13 at its first argument.
set -euo pipefail
store="${STORE:-fjall-3.1.13}"
directory="$(mktemp -d)"
trap 'rm -rf "$directory"' EXIT
cd "$directory"

# The first sync is that of the new journal.
strace -f -o /dev/null -e trace=fsync -e inject=fsync:signal=KILL "$store" store || true
ls store
for _ in 1 2; do
    timeout 5 "$store" store 2>&1 | head -1 || true
done
