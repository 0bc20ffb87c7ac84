#!/usr/bin/env bash
# Shows the failure on a real registry. strace kills it when it is about to write the file of the tag.
# Usage: outside.sh [REGISTRY]. It needs curl and strace, and exits with 1 if it sees the failure.
set -euo pipefail
program=${1:-docker-registry} work=$(mktemp -d) url=http://127.0.0.1:28150/v2 pid=
type=application/vnd.oci.image.index.v1+json
trap '[ -z "$pid" ] || kill -KILL "$pid"; wait 2>/dev/null; rm -rf "$work"' EXIT
cat >"$work/registry.yml" <<END
version: 0.1
storage: { filesystem: { rootdirectory: "$work" } }
http: { addr: "127.0.0.1:28150" }
END

start() {
    "$program" serve "$work/registry.yml" >>"$work/log" 2>&1 &
    pid=$!
    curl --silent --output /dev/null --retry 20 --retry-delay 1 --retry-connrefused "$url/"
}
push() {
    curl --silent --write-out "push $1: %{http_code}\n" --request PUT --header "Content-Type: $type" \
        --data '{"schemaVersion": 2, "manifests": [], "annotations": {"build": "'"$1"'"}}' "$url/app/manifests/latest"
}
pull() { curl --silent --fail-with-body -w ' pull: %{http_code}\n' -H "Accept: $type" "$url/app/manifests/latest"; }

start
push 1
pull
strace -f -qq -o /dev/null -p "$pid" -e trace=write -e inject=write:signal=KILL \
    -P "$work/docker/registry/v2/repositories/app/_manifests/tags/latest/current/link" &
sleep 2
if push 2; then echo "the registry was not killed" && exit 2; fi
wait
start
pull || exit 1
