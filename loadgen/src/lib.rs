//! Open-loop load with the reference cluster as its default target. The engine is [`seedstorm_load`].
//!
//! | module | holds |
//! |---|---|
//! | `options`, `flags` | what a caller may choose, and the same on the command line |
//! | `run` | a load against a cluster that is already running, in this process, or in processes of its own |
//! | `faults` | what goes wrong with a cluster of processes |
//! | `sampling` | clients beside the load, whose history goes to the simulation's checkers |
//! | `cli`, `scenario` | the command line, and its subcommand for scenario files |
//! | `bench` | how accurate the engine is, compared with `wrk` and `hey` |
//! | `test_client` | many clients of MetricStream, and whether each of their batches was counted |
//! | `os` | what the standard library does not offer for child processes |
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation, beside the cluster")]
#![deny(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "`seedstorm_console` has macros that survive a closed pipe"
)]

pub mod cli;
pub mod test_client;

mod bench;
mod faults;
mod flags;
mod options;
mod os;
mod run;
mod sampling;
mod scenario;

pub use faults::{Fault, FaultKind, FaultPlan, LinkShape, end_with_parent};
pub use options::LoadOptions;
pub use run::{run, run_embedded, run_with_faults};
pub use seedstorm_console::{CancelToken, check_writable, read_text};
pub use seedstorm_load::{
    Bars, LoadError, Progress, Request, ScenarioBuilder, ScenarioSource, Silent, Slo, free_address, progress,
    reserve_address, schedule, simulated_impacts, step,
};
