#!/usr/bin/env bash
# A limit on the size of files kills the server in the middle of writing a transaction. Needs prlimit.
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

start() {
    "$server" "${flags[@]}" --appendfsync always >/dev/null &
    await PONG ping
}
transfer() { printf 'multi\ndecrby a 10\nincrby b 10\nexec\n' | cli >/dev/null 2>&1 || true; }
balances() { cli mget a b | xargs; }

start
cli mset a 100 b 0
# There is room for MULTI, for DECRBY, and for a part of INCRBY.
prlimit --pid $! --core=0 --fsize=$(($(stat -c %s "$dir"/appendonlydir/*.incr.aof) + 60))
transfer
wait

start
echo "after the crash: $(balances)"
transfer
echo "after another transfer: $(balances)"
cli shutdown
wait

start
echo "after a clean restart: $(balances)"
[ "$(balances)" = "80 10" ] && echo "SHOWN: 10 of 100 are gone"
