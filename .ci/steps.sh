# shellcheck shell=bash
# What .ci/run and .ci/nightly share: the environment, and steps that are timed. Sourced from the checkout's root.

# An exported RUSTFLAGS replaces the `--cfg madsim` of .cargo/config.toml; RUSTDOCFLAGS likewise.
unset RUSTFLAGS CARGO_ENCODED_RUSTFLAGS RUSTDOCFLAGS CARGO_ENCODED_RUSTDOCFLAGS

# Shared by all checkouts of a machine, and by the tools that are installed.
cache="${XDG_CACHE_HOME:-$HOME/.cache}/seedstorm"
export CARGO_TARGET_DIR="${CARGO_TARGET_DIR:-$cache/target}"
export PATH="$cache/tools/bin:$PATH"
mkdir -p "$CARGO_TARGET_DIR"

# Cargo goes by file times alone, so it would take what another checkout has built since for this one's: that
# checkout's code, with its paths compiled in. Newer times keep the incremental cache, which `cargo clean` would not.
last_checkout="$CARGO_TARGET_DIR/last-checkout"
if [ ! -f "$last_checkout" ] || [ "$(cat "$last_checkout")" != "$PWD" ]; then
    find . -name target -prune -o -name '*.rs' -exec touch -c {} +
    printf '%s\n' "$PWD" >"$last_checkout"
fi

durations=()

# step NAME COMMAND…: runs a command, says how long it took, and ends everything if it fails.
# Inside a function that is called here `set -e` is off: such a function returns its failures itself.
step() {
    local name=$1 began=$SECONDS status=0
    shift
    printf '\n=== %s\n' "$name"
    "$@" || status=$?
    if [ "$status" -ne 0 ]; then
        printf '\n=== FAILED with exit code %d after %d s: %s\n' "$status" "$((SECONDS - began))" "$name"
        exit "$status"
    fi
    durations+=("$(printf '%6d s  %s' "$((SECONDS - began))" "$name")")
    printf '=== done in %d s: %s\n' "$((SECONDS - began))" "$name"
}

summary() {
    printf '\n=== All %d steps passed\n' "${#durations[@]}"
    printf '%s\n' "${durations[@]}"
    printf '%6d s  in all\n' "$SECONDS"
}

# Storm as the tests have built it: a release build of its own would take longer than all that is done with it.
storm() {
    "$CARGO_TARGET_DIR/debug/storm-under-test" "$@"
}

# stock_programs [NAME…]: installs them, and sees that their seeds pass and repeat. With an example among the targets,
# cargo chooses the features that the tests were built with, and compiles nothing again.
stock_programs() {
    .ci/programs "$@" && cargo build --features sim --bin programs --example tickets &&
        "$CARGO_TARGET_DIR/debug/programs" table "$@"
}

# Where nothing is simulated, the cluster's crates compile in a fraction of the time without optimisation.
unoptimised=()
for package in apps client columns platform replica seedstorm-rt; do
    unoptimised+=(--config "profile.dev.package.$package.opt-level=0")
done
