#!/usr/bin/env bash
# strace holds the second sync of the log for five seconds, and WAITAOF answers long before that.
# With INSTEAD=ping in the environment there is no rewrite, and WAITAOF waits.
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

# The delay for each key keeps the rewrite from saving the write in its own file meanwhile.
strace -f -o /dev/null -P "$dir/appendonlydir/appendonly.aof.1.incr.aof" -e inject=fdatasync:delay_enter=5s:when=2 \
    "$server" "${flags[@]}" --rdb-key-save-delay 5000000 >/dev/null 2>&1 &
await PONG ping
printf 'set first 1\nwaitaof 1 0 0\n' | cli >/dev/null

SECONDS=0
answers=$(printf 'set second 2\n%s\nwaitaof 1 0 0\n' "${INSTEAD:-bgrewriteaof}" | cli | xargs)
echo "The answers are '$answers', after $SECONDS s"
[[ $answers = *"1 0" ]] && [ "$SECONDS" -lt 4 ] && echo "SHOWN: the sync cannot have ended"
