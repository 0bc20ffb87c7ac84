//! Compiles the two pieces of C that live inside a guest's process: the stub and the vDSO.

use std::env;
use std::path::PathBuf;
use std::process::Command;

/// No C library and no vector registers. The user's `CFLAGS` are left out: a sanitizer or a profiler would need both.
const FREESTANDING: &str = "-O2 -Wall -Wextra -ffreestanding -nostdlib -fPIC -fno-stack-protector \
    -fcf-protection=none -mgeneral-regs-only -fno-asynchronous-unwind-tables -Wl,--build-id=none";

fn main() {
    println!("cargo::rerun-if-changed=stub");
    println!("cargo::rustc-check-cfg=cfg(supported)");
    let is = |key: &str, value: &str| env::var(key).is_ok_and(|found| found == value);
    if cfg!(any(feature = "programs", not(feature = "rt-only")))
        && is("CARGO_CFG_TARGET_OS", "linux")
        && is("CARGO_CFG_TARGET_ARCH", "x86_64")
        && is("CARGO_CFG_TARGET_ENV", "gnu")
    {
        println!("cargo::rustc-cfg=supported");
        compile("stub", "-static -no-pie -Wl,-T,stub/stub.ld");
        compile("vdso", "-shared -Wl,-T,stub/vdso.ld,--hash-style=both,-soname=linux-vdso.so.1");
    }
}

fn compile(name: &str, flags: &str) {
    let output = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default()).join(name);
    let mut compiler = Command::new(cc::Build::new().get_compiler().path());
    compiler.args(FREESTANDING.split_whitespace()).args(flags.split_whitespace());
    match compiler.arg(format!("stub/{name}.c")).arg("-o").arg(output).status() {
        Ok(status) if status.success() => {}
        failure => {
            panic!("cannot compile stub/{name}.c, which needs gcc or clang and Linux's headers: {failure:?}")
        }
    }
}
