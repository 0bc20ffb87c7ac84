#!/bin/sh
# Cargo's RUSTC_WRAPPER for `sweep --edges`.
case "${CARGO_CRATE_NAME:-}" in
build_script_*) exec "$@" ;;
kernel) [ "$CARGO_PKG_NAME" != seedstorm-kernel ] || exec "$@" --cfg seedstorm_edges ;;
esac
case " $SEEDSTORM_COUNTED " in *" ${CARGO_PKG_NAME:-?} "*)
    exec "$@" -Cpasses=sancov-module -Cllvm-args=-sanitizer-coverage-level=3 \
        -Cllvm-args=-sanitizer-coverage-trace-pc-guard
    ;;
esac
exec "$@"
