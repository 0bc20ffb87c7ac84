//! How fast is it? Open-loop load on a cluster, with figures that say when they may not be used.
//!
//! The schedule decides when a request is due, whatever the cluster does; goose's users only carry the
//! requests out. In reading order:
//!
//! | module | holds |
//! |---|---|
//! | `options`, `error` | what a caller may choose, and what is refused |
//! | `schedule` | when each arrival is due, and which rates are driven: pure |
//! | `connection` | a user's own connections, and what comes back over them |
//! | `scenario` | requests to any HTTP service, as a file describes them |
//! | `measurement` | what happened, how the generator itself was doing, and whether a step's figures may be used |
//! | `generator` | from the schedule to requests: pacer, queue, and users on goose |
//! | `run`, `cancel` | the ladder from its first step to its last, also against a cluster that it starts |
//! | `faults` | what goes wrong with a cluster of processes, and what each fault cost |
//! | `sampling` | clients beside the load, whose history goes to the simulation's judges |
//! | `live` | what operators and their tools get while a run goes on |
//! | `cli` | the command line, and what is made of several reports |
//! | `bench` | how accurate all this is, beside `wrk` and `hey` |
//! | `test_client` | many clients of MetricStream, and whether each of their batches was counted |
//! | `os`, `random`, `text` | what the standard library does not offer, random numbers, files that people write |
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation, beside the cluster")]
#![deny(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "`server` has macros that survive a closed pipe"
)]

pub mod cli;
pub mod schedule;
pub mod test_client;

mod bench;
mod cancel;
mod connection;
mod error;
mod faults;
mod generator;
mod live;
mod measurement;
mod options;
mod os;
mod random;
mod run;
mod sampling;
mod scenario;
mod text;

pub use cancel::CancelToken;
pub use cli::output::check_writable;
pub use error::LoadError;
pub use faults::{Fault, FaultKind, FaultPlan, LinkShape, end_with_parent, free_address, simulated_impacts};
pub use live::progress::{self, Bars, Progress, Silent};
pub use measurement::{Slo, step};
pub use options::LoadOptions;
pub use run::{run, run_embedded, run_with_faults};
pub use scenario::{Request, ScenarioBuilder, ScenarioSource};
pub use text::read_text;
