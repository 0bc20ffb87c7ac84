//! The command line for any Seedstorm scenario. With the feature `sim`, one line in `examples/storm.rs` gives it to the
//! `#[seedstorm::test]` scenarios of a crate:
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

#[cfg(feature = "sim")]
mod cases;
pub mod check;
#[cfg(feature = "sim")]
pub mod cli;
#[cfg(feature = "sim")]
mod coverage;
#[cfg(feature = "sim")]
pub mod debug;
#[cfg(feature = "sim")]
mod entry;
#[cfg(all(test, feature = "sim"))]
mod fixture;
#[cfg(feature = "sim")]
pub mod job;
#[cfg(feature = "sim")]
pub mod memory;
pub mod merge;
#[cfg(feature = "sim")]
pub mod mutants;
#[cfg(feature = "sim")]
mod progress;
#[cfg(feature = "sim")]
#[doc(hidden)]
pub use progress::Waiting;
#[cfg(feature = "sim")]
pub mod queue;
pub mod report_files;
mod stale;
pub mod usage;

#[cfg(feature = "sim")]
pub use entry::{__main_of_tests, main};
#[cfg(feature = "sim")]
#[doc(hidden)]
pub use seedstorm as __seedstorm;
