//! `cargo storm`: the runner's command line for the reference cluster's scenarios, with its load test and benchmarks.
//!
//! [`cli`] is all that it adds. The other modules keep the paths that programs written against the first release use;
//! their code is in `scenarios`, `seedstorm::campaign`, `seedstorm_runner` and `bench`.
//!
//! Empty without the feature `sim`.

#![allow(clippy::disallowed_methods, reason = "runs outside the simulation, beside the cluster")]
#![deny(clippy::print_stdout, clippy::print_stderr, reason = "the console's macros survive a closed pipe")]
#![cfg(feature = "sim")]

pub mod cli;
mod released;

pub use ::bench;
pub use released::campaign::sweep;
pub use released::diagnosis::determinism;
pub use released::{artifacts, build_info, campaign, diagnosis, job, mutants, queue};
pub use scenarios::{aftermath, catalogue, models, run, scenario, system, watch};
