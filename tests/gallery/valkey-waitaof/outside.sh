#!/usr/bin/env bash
# strace holds every sync of the log for five seconds, and WAITAOF answers long before that.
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

strace -f -o /dev/null -P "$dir/appendonlydir/appendonly.aof.1.incr.aof" -e inject=fdatasync:delay_enter=5s \
    "$server" "${flags[@]}" >/dev/null 2>&1 &
await PONG ping

SECONDS=0
answers=$(printf 'set key 1\nwaitaof 1 0 0\n' | cli | xargs)
echo "SET and WAITAOF have answered '$answers' after $SECONDS s"
[ "$answers" = "OK 1 0" ] && [ "$SECONDS" -lt 4 ] && echo "SHOWN: no sync can have ended"
