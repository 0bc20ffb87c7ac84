//! The public API. In the module of each package, the compiler is the test: every path is imported, every function is
//! called with its types, and every struct, enum and trait is built, matched or implemented as far as a user can.

#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#![allow(warnings, clippy::all, reason = "it cannot follow later advice")]

/// Compiles only if the type has all these traits.
macro_rules! implements {
    ($type:ty: $($bound:path),+) => {
        const _: () = {
            use std::{fmt::Debug, fmt::Display, hash::Hash};
            const fn has<T: $($bound +)+>() {}
            has::<$type>()
        };
    };
}

mod checkers;
mod console;
mod guest;
mod load;
mod machines;
mod of_4f6a6bd2;
mod of_5ffa3115;
mod of_6911aa84;
mod plan;
mod reports;
mod runner;
mod system;
mod template;
mod workloads;
mod world;

use std::path::Path;

/// Its tests are in a module of their own, because the macro writes a `main`.
mod runner_of_a_user {
    seedstorm_runner::main!();
}

#[test]
fn every_case_is_a_plan_that_is_written_back_whole() {
    let cases = std::fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("files/cases")).unwrap();
    let read = |text: &str| seedstorm_plan::Plan::from_toml(text).unwrap();
    let plans = Vec::from_iter(cases.map(|it| read(&std::fs::read_to_string(it.unwrap().path()).unwrap())));
    assert!(plans.len() > 5);
    for plan in plans {
        assert_eq!(read(&plan.to_toml()), plan);
    }
}
