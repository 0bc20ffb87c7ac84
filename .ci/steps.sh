# shellcheck shell=bash
# What .ci/run and .ci/nightly share: the environment, and steps that are timed. Sourced from the checkout's root.

# An exported RUSTFLAGS replaces the `--cfg madsim` of .cargo/config.toml; RUSTDOCFLAGS likewise.
unset RUSTFLAGS CARGO_ENCODED_RUSTFLAGS RUSTDOCFLAGS CARGO_ENCODED_RUSTDOCFLAGS

# Shared by all checkouts of a machine, and by the tools that are installed.
cache="${XDG_CACHE_HOME:-$HOME/.cache}/seedstorm"
# The cache's target directory belongs to .ci/mirror, which sets this variable.
export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-$PWD/target}"
export PATH="$cache/tools/bin:$PATH"
mkdir -p "$CARGO_TARGET_DIR"

# Cargo goes by file times alone, so it would take what another checkout has built since for this one's: that
# checkout's code, with its paths compiled in. That includes the C and the texts that are compiled in.
last_checkout="$CARGO_TARGET_DIR/last-checkout"
if [ ! -f "$last_checkout" ] || [ "$(cat "$last_checkout")" != "$PWD" ]; then
    find . \( -name target -o -name .git -o -path ./reports/out \) -prune -o -type f -exec touch -c {} +
    printf '%s\n' "$PWD" >"$last_checkout"
fi

# Steps run in processes of their own, so their lines of the summary are kept in a file.
begin_steps() {
    steps_directory="$(mktemp -d)"
    lane=''
    trap '[ -z "$lane" ] || kill -- "-$lane" 2>/dev/null || true; rm -rf "$steps_directory"' EXIT
}

# Sets `cpu` to the seconds of this shell and of all children that have ended.
read_cpu() {
    local stat fields
    read -r stat <"/proc/$BASHPID/stat"
    read -ra fields <<<"${stat##*) }"
    cpu=$(((fields[11] + fields[12] + fields[13] + fields[14]) / 100))
}

# step NAME COMMAND…: runs a command, says how long it took, and ends everything if it fails.
# Inside a function that is called here `set -e` is off: such a function returns its failures itself.
step() {
    local name=$1 began=$SECONDS status=0
    shift
    printf '\n=== %s\n' "$name"
    (
        "$@" || exit
        read_cpu
        printf '%6d s %6d s  %s\n' "$((SECONDS - began))" "$cpu" "$name" >>"$steps_directory/summary"
        printf '=== done in %d s, with %d s of CPU: %s\n' "$((SECONDS - began))" "$cpu" "$name"
    ) || status=$?
    if [ "$status" -ne 0 ]; then
        printf '\n=== FAILED with exit code %d after %d s: %s\n' "$status" "$((SECONDS - began))" "$name"
        exit "$status"
    fi
}

# together FIRST SECOND: runs the steps of two functions at the same time. What the second prints comes afterwards.
together() {
    local status=0
    # With job control it has a process group, which ends as a whole, and it does not ignore SIGINT.
    set -m
    "$2" </dev/null >"$steps_directory/lane" 2>&1 &
    lane=$!
    set +m
    "$1"
    wait "$lane" || status=$?
    lane=''
    cat "$steps_directory/lane"
    [ "$status" -eq 0 ] || exit "$status"
}

summary() {
    printf '\n=== All %d steps passed\n' "$(wc -l <"$steps_directory/summary")"
    printf '%8s %8s\n' wall CPU
    cat "$steps_directory/summary"
    read_cpu
    printf '%6d s %6d s  in all\n' "$SECONDS" "$cpu"
}

# Storm as the tests have built it: a release build of its own would take longer than all that is done with it.
storm() {
    "$CARGO_TARGET_DIR/debug/storm-under-test" "$@"
}

# stock_programs [NAME…]: installs them, and sees that their seeds pass and repeat. With an example among the targets,
# cargo chooses the features that the tests were built with, and compiles nothing again.
stock_programs() {
    .ci/programs "$@" && cargo build --profile test --workspace --features sim --bin programs --example tickets &&
        "$CARGO_TARGET_DIR/debug/programs" table "$@"
}

# specimens FIRST END [OPTION…]
specimens() (
    # shellcheck source=/dev/null # What it sets is meant for this subshell alone.
    source .ci/installed.sh && tests/specimens/run "$@"
)

# Where nothing is simulated, these crates compile in a fraction of the time without optimisation.
unoptimised=()
for package in apps client platform replica seedstorm-rt; do
    unoptimised+=(--config "profile.test.package.$package.opt-level=0")
done
