#!/usr/bin/env bash
# Draws nodes/docs/write.svg: where the processor time of 10,000 writes a second goes, by thread and function, from a
# real run of the generator and its cluster of three nodes.
#
#   nodes/docs/flame.sh             builds loadgen first
#   nodes/docs/flame.sh PROGRAM     with a loadgen that is there already
#
# Needs Linux perf (apt-get install linux-perf) and inferno (cargo install inferno).
set -euo pipefail
# Before the folder changes, as it may be relative.
loadgen=${1:+$(realpath "$1")}
cd "$(dirname "${BASH_SOURCE[0]}")/../.."

for program in perf inferno-collapse-perf inferno-flamegraph; do
    if ! command -v "$program" >/dev/null; then
        echo "$program is missing: apt-get install linux-perf; cargo install inferno" >&2
        exit 2
    fi
done
if [ -z "$loadgen" ]; then
    cargo build --release --bin loadgen
    loadgen="${CARGO_TARGET_DIR:-target}/release/loadgen"
fi

work="$(mktemp -d)"
trap 'rm -rf "$work"' EXIT
status=0
perf record --quiet --freq 199 --call-graph dwarf --output "$work/samples" -- \
    "$loadgen" --rps 10000 --once --quiet --duration 10s >"$work/report" || status=$?
# 3 is a rate that was missed, by a machine that is slow or busy with being measured. The picture is still true.
if [ "$status" -ne 0 ] && [ "$status" -ne 3 ]; then
    cat "$work/report" >&2
    exit "$status"
fi
perf script --input "$work/samples" --no-inline 2>/dev/null | inferno-collapse-perf >"$work/stacks"
# The share of each thread and of its system calls, for the text beside the picture.
awk '{
    samples = $NF; all += samples; split($0, frames, ";"); total[frames[1]] += samples
    if (/entry_SYSCALL_64/) kernel[frames[1]] += samples
} END {
    for (thread in total)
        printf "%5.1f %% %s, %.1f %% in the kernel\n", 100 * total[thread] / all, thread, 100 * kernel[thread] / all
}' "$work/stacks" | sort -rn
inferno-flamegraph --title "10,000 writes a second: processor time" --countname samples --minwidth 0.2 \
    <"$work/stacks" >nodes/docs/write.svg
echo "nodes/docs/write.svg"
