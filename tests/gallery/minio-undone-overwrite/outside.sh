#!/usr/bin/env bash
# Shows the loss on four real servers, with kill -9 alone. VERSIONED=true runs the control.
# Usage: outside.sh [MINIO]. It needs curl, strace and ip, and exits with 1 if it sees the failure.
set -euo pipefail
# In a container, MinIO wants other addresses than 127.0.0.1. So the script makes a private network that has nothing
# but a loopback device, and gives that a second address.
[ -n "${PRIVATE_NETWORK:-}" ] || PRIVATE_NETWORK=1 exec unshare --map-root-user --net bash "$0" "$@"
ip link set lo up
ip address add 192.0.2.1/32 dev lo

program=${1:-minio} work=$(mktemp -d) pids=() drives=()
trap 'kill -KILL "${pids[@]}" 2>/dev/null || true; wait 2>/dev/null; rm -rf "$work"' EXIT
export MINIO_CI_CD=1 MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off HOME=$work
for n in 1 2 3 4; do drives+=("http://192.0.2.1:2810$n$work/$n"); done

start() {
    "$program" server --address "192.0.2.1:2810$1" "${drives[@]}" >>"$work/log" 2>&1 &
    pids[$1]=$!
}
crash() { kill -KILL "${pids[$1]}" && { wait "${pids[$1]}" 2>/dev/null || true; }; }
# s3 SERVER PATH FLAG…
s3() {
    curl --silent --max-time 60 --write-out ' %{http_code}\n' --user minioadmin:minioadmin \
        --aws-sigv4 aws:amz:us-east-1:s3 --header x-amz-content-sha256:UNSIGNED-PAYLOAD "${@:3}" \
        "http://192.0.2.1:2810$1/$2" | tr -d '\n' | sed -E 's|.*<Code>(.*)</Code>.*</Error>|\1|'
}
ready() {
    for n in 1 2 3 4; do
        curl -so /dev/null --retry 60 --retry-delay 1 --retry-connrefused "http://192.0.2.1:2810$n/minio/health/cluster"
    done
    sleep 15
}

for n in 1 2 3 4; do start "$n"; done
ready
echo "bucket: $(s3 1 items -X PUT --header "x-amz-bucket-object-lock-enabled:${VERSIONED:-false}")"
echo "put one: $(s3 1 items/k -X PUT --data one)"
crash 4
echo "put two, while server 4 is down: $(s3 1 items/k -X PUT --data two)"

# strace only holds server 2 after its rename, so that the kill comes before its answer.
file=$work/2/items/k/xl.meta
inode=$(stat -c %i "$file")
strace -f -qq -o /dev/null -p "${pids[2]}" -P "$file" -e trace=/rename -e inject=/rename:delay_exit=3s &
sleep 4
echo "put three, during which server 2 is killed: $(s3 1 items/k -X PUT --data three)" &
put=$!
for _ in {1..200}; do [ "$(stat -c %i "$file")" = "$inode" ] || break; sleep 0.05; done
crash 2
wait "$put"
echo "drives that have the object: $(cd "$work" && echo ?/items/k/xl.meta)"

start 2
start 4
ready
for n in 1 2 3 4; do echo "get from server $n: $(s3 "$n" items/k)"; done
[[ "$(s3 1 items/k)" = *200 ]]
