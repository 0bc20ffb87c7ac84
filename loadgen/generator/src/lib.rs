//! The load generator: all that a request passes through. Internal: use `seedstorm-load`, which re-exports what is
//! stable.
//!
//! The schedule decides when a request is due, whatever the target does; goose's users only send the requests.
//! [`run()`] drives a load, and [`ScenarioBuilder`] has an example. In reading order:
//!
//! | module | holds |
//! |---|---|
//! | `options`, `workload`, `error` | what a caller may choose, and what is refused |
//! | [`schedule`] | when each arrival is due, and which rates are driven: pure |
//! | [`connection`] | a user's own connections, and the responses that arrive on them |
//! | `browsing` | above a connection: URLs, cookies, redirects, forms and credentials |
//! | [`data`] | the CSV and JSON Lines files that a scenario takes values from |
//! | `scenario` | requests as a file describes them |
//! | `measurement` | what happened, how the generator itself was doing, and whether a step is valid |
//! | `generator` | from the schedule to requests: pacer, queue, and users on goose |
//! | `run` | a load from its first step to its last, and the [`Hooks`] of a caller that runs the target itself |
//! | `faults` | what each injected fault cost |
//! | [`progress`] | what a run says while it goes on |
//! | [`os`] | what the standard library does not offer |
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]
#![deny(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "`seedstorm_console` has macros that survive a closed pipe"
)]

pub mod connection;
pub mod data;
#[doc(hidden)]
pub mod internal;
pub mod os;
pub mod progress;
pub mod schedule;

mod browsing;
mod error;
mod faults;
mod generator;
mod measurement;
mod options;
mod run;
mod scenario;
mod workload;

pub use error::LoadError;
pub use faults::{ActiveFault, FaultLog, simulated_impacts};
pub use measurement::{Arrival, Driver, Slo, User, latency, step};
pub use options::Options;
pub use progress::{Bars, Progress, Silent};
pub use run::{Hooks, Started, run, run_by_request, run_with_hooks};
pub use scenario::{Logins, Request, ScenarioBuilder, ScenarioSource, Script, ScriptRun, Setback, Visitor};
pub use seedstorm_console::CancelToken;
pub use workload::{GooseScenarios, SingleRequest, Workload};
