#!/usr/bin/env bash
# A limit on the size of files stands for the full disk: it, too, makes a write short. Needs prlimit.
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

(trap '' XFSZ && exec "$server" "${flags[@]}" >/dev/null) &
pid=$!
await PONG ping
cli bgrewriteaof
await aof_rewrite_in_progress:0 info persistence

prlimit --pid "$pid" --fsize=50:
cli set first "written while the disk is full"
await aof_last_write_status:err info persistence
prlimit --pid "$pid" --fsize=unlimited:
await aof_last_write_status:ok info persistence
cli set second "written afterwards"
cli shutdown
wait

od -c "$dir"/appendonlydir/*.incr.aof | head -5
timeout 5 "$server" "${flags[@]}" 2>&1 | grep 'Bad file format' && echo "SHOWN: the server does not start"
