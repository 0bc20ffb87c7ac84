#!/usr/bin/env bash
# outside.sh SERVER: kills a real follower while it installs a snapshot, and starts it again. SERVER is a build of
# tests/programs/guests/raft. strace stands in for a large snapshot, by delaying its rename for 3 s. The exit code is 1
# if the follower does not start again. With PURGE=after-snapshot in the environment, it does.
set -euo pipefail
server=$1 work="$(mktemp -d)" pids=()
trap 'kill -9 "${pids[@]}" 2>/dev/null || true; wait 2>/dev/null; rm -rf "$work"' EXIT

# member ID [WRAPPER…]
member() {
    mkdir -p "$work/$1"
    "${@:2}" "$server" "$1" "$work/$1" 127.0.0.1:28471,127.0.0.1:28472,127.0.0.1:28473 --heartbeat-interval=500 \
        --election-timeout-min=5000 --election-timeout-max=6000 --install-snapshot-timeout=10000 \
        --snapshot-policy=since_last:4 --max-in-snapshot-log-to-keep=0 >"$work/$1.log" 2>&1 &
    pids+=($!)
}

add() {
    for number in "$@"; do
        curl -fsSL --noproxy '*' --max-time 5 --retry 20 --retry-delay 1 --retry-all-errors -X PUT \
            "http://127.0.0.1:28471/$number" 2>/dev/null
    done
}

# awaits PATTERN: a line of the third member's log.
awaits() {
    for _ in {1..300}; do
        ! grep -qE "$1" "$work/3.log" || return 0
        sleep 0.1
    done
    echo "the follower has not printed: $1" >&2 && exit 2
}

stop_last() {
    kill -9 "${pids[-1]}"
    wait "${pids[-1]}" 2>/dev/null || true
    unset 'pids[-1]'
}

member 2 && member 1 && member 3
add 1 2 3 4
awaits 'saved the snapshot'
sleep 1
stop_last
add {5..16}
# With -D the server itself is the child of this shell.
member 3 strace -D -f -o /dev/null -P "$work/3/snapshot.new" -e trace=rename -e inject=rename:delay_enter=3s
awaits 'installing the snapshot'
sleep 1
stop_last
cat "$work/3.log"
echo "--- after kill -9"
member 3
awaits 'Error|vote'
cat "$work/3.log"
! grep -q Error "$work/3.log"
