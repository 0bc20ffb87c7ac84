#!/usr/bin/env bash
# Shows the loss on a real server. A limit on the size of files stands in for a disk that is nearly full.
# Usage: outside.sh [INFLUXD]. It needs curl and prlimit, and exits with 1 if it sees the failure.
set -euo pipefail
program=${1:-influxd} work=$(mktemp -d) url=http://127.0.0.1:28186 pid=
trap '[ -z "$pid" ] || kill -KILL "$pid"; wait 2>/dev/null; rm -rf "$work"' EXIT
cat >"$work/influx.conf" <<END
reporting-enabled = false
bind-address = "127.0.0.1:28188"
[meta]
dir = "$work/meta"
[data]
dir = "$work/data"
wal-dir = "$work/wal"
cache-snapshot-memory-size = 50000
[monitor]
store-enabled = false
[http]
bind-address = "127.0.0.1:28186"
log-enabled = false
END

# The output goes through a pipe, which no limit on the size of files hits.
start() {
    "$program" run -config "$work/influx.conf" > >(cat >>"$work/log") 2>&1 &
    pid=$!
    curl --silent --retry 20 --retry-delay 1 --retry-connrefused "$url/ping"
}
stop() { kill "$pid" && wait "$pid" && pid=; }
# write NUMBER BYTES
write() {
    echo "m v=$1i,text=\"$(head -c "$2" /dev/urandom | base64 -w0)\" $1" |
        curl --silent --output /dev/null --write-out "write $1: %{http_code}\n" --data-binary @- "$url/write?db=d"
}
values() { curl --silent -H 'Accept: application/csv' "$url/query?db=d&q=SELECT+v+FROM+m" | grep -o "[0-9]*$" | xargs; }

start
curl --silent --output /dev/null --data 'q=CREATE DATABASE d' "$url/query"
write 1 45000
prlimit --pid "$pid" --fsize=20000:
sleep 3
grep -m1 -o 'Error writing snapshot.*' "$work/log" || { echo "the snapshot came too early; try again" && exit 2; }
for number in 2 3 4; do write "$number" 100; done
prlimit --pid "$pid" --fsize=unlimited:
sleep 3
write 5 100
before=$(values)
stop
start
after=$(values)
echo "before an orderly restart: $before; after it: $after"
[ "$before" = "$after" ]
