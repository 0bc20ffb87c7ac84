#!/usr/bin/env bash
# strace makes one sync of the log's directory fail: the one that ends a rewrite.
# Usage: outside.sh [SERVER [CLI]]. The server listens only on a Unix socket in a temporary directory.
set -eu
server=${1:-valkey-server} client=${2:-valkey-cli} dir=$(mktemp -d)
flags=(--port 0 --unixsocket "$dir/socket" --dir "$dir" --save "" --appendonly yes)
cli() { "$client" -s "$dir/socket" "$@"; }
trap 'cli shutdown nosave force >/dev/null 2>&1 || true; wait; rm -rf "$dir"' EXIT

# await TEXT COMMAND…: waits for up to 20 s until the server's answer has the text.
await() {
    for _ in {1..200}; do
        [[ $(cli "${@:2}" 2>&1) != *"$1"* ]] || return 0
        sleep 0.1
    done
    echo "no answer with $1" >&2 && exit 2
}

# The first sync is that of the start, and the second that of the rewrite's new incremental file.
mkdir "$dir/appendonlydir"
strace -o /dev/null -P "$dir/appendonlydir" -e inject=fsync,fdatasync:error=EIO:when=3 \
    "$server" "${flags[@]}" --appendfsync always >"$dir/log" 2>&1 &
await PONG ping
cli set first 1
cli bgrewriteaof
await aof_last_bgrewrite_status:err info persistence
cli set second 2
cli shutdown
wait

grep 'Fail to fsync' "$dir/log"
cat "$dir/appendonlydir/appendonly.aof.manifest"
ls "$dir/appendonlydir"
timeout 5 "$server" "${flags[@]}" 2>&1 | grep 'No such file' && echo "SHOWN: the server does not start"
