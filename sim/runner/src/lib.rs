//! The command line for any Seedstorm scenario. With the feature `sim`, or `sim-rt` if no stock program runs, one line
//! in `examples/storm.rs` gives it to the `#[seedstorm::test]` scenarios of a crate:
//!
//! ```text
//! seedstorm_runner::main!("../tests/visits.rs");
//! ```
//!
//! | module | what it holds |
//! |---|---|
//! | `cli` | the commands, and how a program adds its own |
//! | `job`, `progress` | a campaign and its report; bars, or lines in a log |
//! | `cases` | kept cases, which run before its seeds |
//! | `stale` | the failures that an earlier campaign has left beside the report |
//! | `memory` | what campaigns leave to the next one, and bisection |
//! | `queue` | campaigns whose workers are on any number of machines |
//! | `mutants` | known bugs, put back and hunted |
//! | `coverage` | which code runs under a campaign |
//! | `debug` | a run that stops at an event |
//! | [`report_files`] | reports on the disk and on the screen |
//! | [`merge`] | one report from the shards of a campaign |
//! | [`check`] | whether a history of Jepsen is valid |
//! | [`usage`] | help and mistakes of a command line |
//!
//! The last four need no simulation. This crate is the body of a binary, so its errors are `anyhow`'s, for people.

#![allow(clippy::disallowed_methods, reason = "runs around simulations, on the real machine")]
#![deny(clippy::print_stdout, clippy::print_stderr, reason = "the console's macros survive a closed pipe")]

#[cfg(feature = "sim-rt")]
mod cases;
pub mod check;
#[cfg(feature = "sim-rt")]
pub mod cli;
#[cfg(feature = "sim-rt")]
mod coverage;
#[cfg(feature = "sim-rt")]
pub mod debug;
#[cfg(feature = "sim-rt")]
mod entry;
#[cfg(all(test, feature = "sim-rt"))]
mod fixture;
#[cfg(feature = "sim-rt")]
pub mod job;
#[cfg(feature = "sim-rt")]
pub mod memory;
pub mod merge;
#[cfg(feature = "sim-rt")]
pub mod mutants;
#[cfg(feature = "sim-rt")]
mod progress;
#[cfg(feature = "sim-rt")]
#[doc(hidden)]
pub use progress::Waiting;
#[cfg(feature = "sim-rt")]
pub mod queue;
pub mod report_files;
mod stale;
pub mod usage;

#[cfg(feature = "sim-rt")]
pub use entry::{__main_of_tests, main};
#[cfg(feature = "sim-rt")]
#[doc(hidden)]
pub use seedstorm as __seedstorm;
