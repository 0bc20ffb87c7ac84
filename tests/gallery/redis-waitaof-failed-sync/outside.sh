#!/usr/bin/env bash
# strace makes every sync of the log fail, and WAITAOF still confirms a write.
# Usage: outside.sh [SERVER [CLI]]. The server listens only on a Unix socket in a temporary directory.
set -eu
server=${1:-redis-server} client=${2:-redis-cli} dir=$(mktemp -d)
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

strace -f -o "$dir/trace" -P "$dir/appendonlydir/appendonly.aof.1.incr.aof" -e trace=fsync,fdatasync \
    -e inject=fsync,fdatasync:error=EIO "$server" "${flags[@]}" >/dev/null 2>&1 &
await PONG ping

answers=$(printf 'set key 1\nwaitaof 1 0 5000\n' | cli | xargs)
echo "SET and WAITAOF have answered '$answers'"
grep sync "$dir/trace"
[ "$answers" = "OK 1 0" ] && echo "SHOWN: no sync has succeeded"
