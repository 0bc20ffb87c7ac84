//! Known bugs of a service, put back one at a time: does its scenario find them?
//!
//! Each `*.patch` beside this file is a bug of another example, which it names as its `scenario`. They are compiled
//! together, in a copy of the sources, and then the example's own test, which sweeps seeds, runs with one of them at a
//! time. For a service of your own: the same with your folder of patches, and your test.
//!
//!     cargo run -p seedstorm --features sim --example known_bugs

use seedstorm::mutants::Hunt;
use std::process::ExitCode;

fn main() -> ExitCode {
    let hunt = Hunt::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."), "sim/world/examples/known_bugs");
    match hunt.run(|mutant| format!("-p seedstorm --features sim --example {}", mutant.scenario)) {
        Ok(score) => {
            println!("{score}");
            score.exit_code()
        }
        Err(error) => {
            eprintln!("{error}");
            ExitCode::from(2)
        }
    }
}
