#!/usr/bin/env bash
# Shows the loss on a real server. A limit on the size of files stands in for a disk that is full for a moment.
# Usage: outside.sh [PROMETHEUS]. It needs curl, prlimit and Python, and exits with 1 if it sees the failure.
set -euo pipefail
program=${1:-prometheus} work=$(mktemp -d) url=http://127.0.0.1:28190 pid=
trap '[ -z "$pid" ] || kill -KILL "$pid"; wait 2>/dev/null; rm -rf "$work"' EXIT
: >"$work/empty.yml"

# The output goes through a pipe, which no limit on the size of files hits.
start() {
    "$program" --config.file="$work/empty.yml" --storage.tsdb.path="$work/tsdb" --web.listen-address=127.0.0.1:28190 \
        --web.enable-remote-write-receiver > >(cat >>"$work/log") 2>&1 &
    pid=$!
    curl --silent --output /dev/null --retry 20 --retry-delay 1 --retry-connrefused "$url/-/ready"
}
# write NUMBER: one sample of a new series, whose labels take 8 KB. The Snappy block is one literal.
write() {
    python3 - "$1" >"$work/body" <<'END'
import os, struct, sys
varint = lambda n: bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)
field = lambda n, data: bytes([n << 3 | 2]) + varint(len(data)) + data
labels = {"__name__": "item", "filler": os.urandom(4000).hex(), "n": sys.argv[1]}
series = b"".join(field(1, field(1, name.encode()) + field(2, text.encode())) for name, text in labels.items())
message = field(1, series + field(2, b"\x09" + struct.pack("<d", 1) + b"\x10" + varint(1000)))
sys.stdout.buffer.write(varint(len(message)) + b"\xf4" + struct.pack("<H", len(message) - 1) + message)
END
    curl --silent --output /dev/null --write-out "write $1: %{http_code}\n" --header Content-Type: \
        --data-binary "@$work/body" "$url/api/v1/write"
}
values() { curl --silent "$url/api/v1/query?time=1&query=item" | grep -o '"n":"[0-9]*' | cut -c6- | sort -n | xargs; }

start
for number in 1 2 3 4; do write "$number"; done
# The next record crosses the end of the first page of 32 KiB.
prlimit --pid "$pid" --fsize=32500:
write 5
prlimit --pid "$pid" --fsize=unlimited:
for number in 6 7 8; do write "$number"; done
before=$(values)
kill "$pid" && wait "$pid"
start
after=$(values)
grep -o 'corruption in segment.*' "$work/log" || true
echo "before an orderly restart: $before; after it: $after"
[ "$before" = "$after" ]
