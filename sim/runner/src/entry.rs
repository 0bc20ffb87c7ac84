//! The `main` of a program with scenarios.

use anyhow::{Error, ensure};
use seedstorm::Scenario;
use seedstorm::scenario::{Program, Target};
use seedstorm::testing::{REGISTERED, Registered};
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;

/// Defines `main` with the whole command line, for the `#[seedstorm::test]` scenarios in the named files and in this
/// one. Paths are relative to this file. Scenarios under `src` are not picked up.
///
/// ```text
/// seedstorm_runner::main!("../tests/visits.rs", "../tests/orders.rs");
/// seedstorm_runner::main!(features = "sim"; "../tests/visits.rs");
/// ```
///
/// `features` are those that the program has to be built with; replay commands, bisection and `mutants` pass them on.
#[macro_export]
macro_rules! main {
    (features = $features:literal $(; $($file:literal),* $(,)?)?) => {
        $($(
            const _: () = {
                #[allow(unused, reason = "what only its tests use")]
                #[path = $file]
                mod __seedstorm_tests;
            };
        )*)?

        fn main() -> ::std::process::ExitCode {
            let mut program = $crate::program!(::std::vec::Vec::new());
            program.features = $features;
            $crate::__main_of_tests(program)
        }
    };
    ($($file:literal),* $(,)?) => {
        $crate::main!(features = ""; $($file),*);
    };
}

/// The [`Program`] that is being compiled, with these scenarios; for [`main()`].
#[macro_export]
macro_rules! program {
    ($scenarios:expr) => {{
        use $crate::__seedstorm::scenario::{Program, Target};
        let name = ::core::option_env!("CARGO_BIN_NAME").unwrap_or(::core::env!("CARGO_CRATE_NAME"));
        let is_example = ::std::path::Path::new(::core::file!()).iter().any(|part| part == "examples");
        let target = if is_example { Target::Example(name) } else { Target::Bin(name) };
        Program::new(::core::env!("CARGO_PKG_NAME"), ::core::env!("CARGO_MANIFEST_DIR"), target, $scenarios)
    }};
}

/// Runs the command line of this process for `program`.
///
/// ```no_run
/// use seedstorm::scenario::Staged;
/// use seedstorm::stage::FaultSource;
/// use std::{process::ExitCode, sync::Arc};
///
/// fn main() -> ExitCode {
///     let idle = Staged::new("idle", FaultSource::default(), async |_: seedstorm::Stage| ());
///     seedstorm_runner::main(&seedstorm_runner::program!(vec![Arc::new(idle)]))
/// }
/// ```
pub fn main(program: &Program) -> ExitCode {
    crate::cli::run(program, std::env::args_os())
}

#[doc(hidden)]
pub fn __main_of_tests(mut program: Program) -> ExitCode {
    // An example may have its source anywhere.
    let binary = std::env::current_exe().unwrap_or_default();
    if let Target::Bin(name) = program.target
        && binary.parent().is_some_and(|directory: &Path| directory.ends_with("examples"))
    {
        program.target = Target::Example(name);
    }
    match scenarios(&REGISTERED) {
        Ok(found) => program.scenarios = found,
        Err(error) => return crate::cli::exit_code(&program, Err(error)),
    }
    main(&program)
}

/// The scenarios of tests, under the names that `cargo test` has for them.
fn scenarios(tests: &[Registered]) -> anyhow::Result<Vec<Arc<dyn Scenario>>> {
    ensure!(
        !tests.is_empty(),
        "this program has no scenario: give seedstorm_runner::main! the files with your #[seedstorm::test] \
         functions, which must be outside src and outside #[cfg(test)] modules"
    );
    let mut scenarios: Vec<Arc<dyn Scenario>> = Vec::new();
    for Registered { test, about, scenario } in tests {
        let name = test.name().trim_start_matches("__seedstorm_tests::");
        ensure!(
            scenarios.iter().all(|known| known.name() != name),
            "two scenarios are called {name}: rename one"
        );
        scenarios.push(Arc::new(scenario(name, test.fault_source().map_err(Error::msg)?).about(about)));
    }
    // The linker has no order.
    scenarios.sort_by_key(|scenario| scenario.name());
    Ok(scenarios)
}

#[cfg(test)]
mod tests {
    use super::*;
    use seedstorm::scenario::Staged;
    use seedstorm::testing::Test;

    fn names(tests: &[(&'static str, &'static str)]) -> Result<Vec<&'static str>, String> {
        let registered = |&(path, faults)| Registered {
            test: Test { path, package: "mine", seeds: 1, faults },
            about: "",
            scenario: |name, faults| Staged::new(name, faults, async |_| ()),
        };
        let found = scenarios(&tests.iter().map(registered).collect::<Vec<_>>());
        found
            .map(|all| all.iter().map(|scenario| scenario.name()).collect())
            .map_err(|error| error.to_string())
    }

    #[test]
    fn scenarios_have_the_names_of_their_tests() {
        let tests = [("storm::__seedstorm_tests::orders::paid", "crash"), ("storm::idle", "calm")];
        assert_eq!(names(&tests), Ok(vec!["idle", "orders::paid"]));
    }

    #[test]
    fn what_cannot_be_run_is_refused() {
        assert!(names(&[]).unwrap_err().contains("no scenario"));
        assert!(names(&[("storm::a", "crush")]).unwrap_err().starts_with("faults of a: "));
        let twice = [("storm::a", "crash"), ("storm::__seedstorm_tests::a", "crash")];
        assert_eq!(names(&twice), Err("two scenarios are called a: rename one".into()));
    }
}
