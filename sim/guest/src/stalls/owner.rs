//! Whose code a function is. Races are mostly in a program's own code, which is a small part of what runs.

use crate::memory::{Function, Functions};
use std::path::Path;

/// The C library and its kin, and libraries that checksum themselves when they are loaded.
const LEFT_ALONE: [&str; 10] =
    ["ld-", "libc.", "libc-", "libpthread", "libm.", "libgcc_s", "libcrypto", "libssl", "libgcrypt", "fips"];
/// The same for Go's packages. Its maps are not among them: they notice a concurrent write.
const GO_LEFT_ALONE: [&str; 5] = ["runtime", "internal/", "crypto/", "syscall.", "go:"];
const GO_MAPS: [&str; 2] = ["runtime.map", "internal/runtime/maps."];
/// Of symbols that the C and C++ libraries leave in a program.
const FOREIGN: [&str; 8] = ["__", "_IO_", "_dl_", "_nl_", "_int_", "_ZSt", "_ZNSt", "_ZNKSt"];
/// The closure of a Rust thread is inlined into this.
const RUST_THREAD: &str = "__rust_begin_short_backtrace";
const EVALUATION_LOOP: &str = "_PyEval_EvalFrameDefault";

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Owner {
    Program,
    Library,
    /// CPython's evaluation loop, which runs the code of both.
    Interpreter,
}

/// Those of one file.
pub(crate) struct Owners<'a> {
    functions: &'a Functions,
    is_of_the_system: bool,
    is_python: bool,
    /// How symbols spell the crate that has the `main` of a Rust program: in a path, and in a type.
    rust_crate: Option<[String; 2]>,
}

fn begins_with_any(text: &str, prefixes: &[&str]) -> bool {
    prefixes.iter().any(|prefix| text.starts_with(prefix))
}

impl<'a> Owners<'a> {
    pub(crate) fn may_stall_in(file: &Path) -> bool {
        !begins_with_any(&file.file_name().unwrap_or_default().to_string_lossy(), &LEFT_ALONE)
    }

    pub(crate) fn new(functions: &'a Functions, file: &Path) -> Self {
        let path = file.to_string_lossy();
        Owners {
            functions,
            is_of_the_system: path.contains(".so")
                && (begins_with_any(&path, &["/usr/", "/lib"]) || path.contains("/lib/python")),
            is_python: functions.named(EVALUATION_LOOP).is_some(),
            rust_crate: functions
                .rust_crate()
                .map(|name| [format!("{}{name}", name.len()), format!("${name}..")]),
        }
    }

    /// True for a shared library that came with the system or with a language.
    pub(super) fn is_of_the_system(&self) -> bool {
        self.is_of_the_system
    }

    /// `None` if it is to have no breakpoints.
    pub(crate) fn of(&self, function: &Function) -> Option<Owner> {
        let symbol = self.functions.symbol(function);
        let is_own = if function.is_go {
            // The runtime's assembly code is in no package.
            let is_runtime = begins_with_any(symbol, &GO_LEFT_ALONE) || !symbol.contains('.');
            if is_runtime && !begins_with_any(symbol, &GO_MAPS) {
                return None;
            }
            let in_module =
                self.functions.go_module.as_deref().and_then(|module| symbol.strip_prefix(module));
            symbol.starts_with("main.") || in_module.is_some_and(|rest| rest.starts_with(['.', '/']))
        } else if symbol == EVALUATION_LOOP {
            return Some(Owner::Interpreter);
        } else if let Some(spellings) = &self.rust_crate {
            spellings.iter().any(|name| symbol.contains(name)) || symbol.contains(RUST_THREAD)
        } else {
            !self.is_of_the_system && !self.is_python && !begins_with_any(symbol, &FOREIGN)
        };
        Some(if is_own { Owner::Program } else { Owner::Library })
    }
}
