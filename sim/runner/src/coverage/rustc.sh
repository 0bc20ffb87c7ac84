#!/bin/sh
# Cargo's RUSTC_WRAPPER for `coverage`. Flags for all packages would slow every seed, and build everything again.
is_in() { case " $1 " in *" ${CARGO_PKG_NAME:-?} "*) ;; *) return 1 ;; esac; }

case "${CARGO_CRATE_NAME:-}" in build_script_*) exec "$@" ;; esac
if is_in "$SEEDSTORM_COUNTED"; then
    RUSTC_BOOTSTRAP=1 exec "$@" -Cinstrument-coverage -Zcoverage-options=branch
elif is_in "$SEEDSTORM_DEPENDENTS"; then
    # Generic and async functions are compiled where they are used, and keep their counters only if that crate is
    # instrumented too. Its own functions need none.
    RUSTC_BOOTSTRAP=1 exec "$@" -Cinstrument-coverage -Zcoverage-options=branch \
        '-Zcrate-attr=feature(coverage_attribute)' '-Zcrate-attr=coverage(off)'
fi
exec "$@"
