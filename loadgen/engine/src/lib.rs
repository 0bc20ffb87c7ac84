//! Open-loop load on any HTTP service, with results that say when they cannot be trusted.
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
//! | `live` | what operators and their tools get during a run |
//! | [`import`] | drafts of scenarios, from OpenAPI, curl and HAR |
//! | [`cli`] | `seedstorm load`, and the parts that other command lines share with it |
//! | [`os`] | what the standard library does not offer |
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]
#![deny(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "`seedstorm_console` has macros that survive a closed pipe"
)]

pub mod cli;
pub mod connection;
pub mod data;
pub mod import;
pub mod os;
pub mod schedule;

mod browsing;
mod error;
mod faults;
mod generator;
mod live;
mod measurement;
mod options;
mod run;
mod scenario;
mod workload;

pub use error::LoadError;
#[cfg(unix)]
pub use faults::shim;
pub use faults::{ActiveFault, FaultLog, free_address, notation, simulated_impacts, time_elections};
pub use live::progress::{self, Bars, Progress, Silent};
pub use measurement::{Arrival, Driver, Slo, User, latency, step};
pub use options::Options;
pub use run::{Hooks, Started, run, run_by_request, run_with_hooks};
#[doc(hidden)]
pub use scenario::walk;
pub use scenario::{Logins, Request, ScenarioBuilder, ScenarioSource, Script, ScriptRun, Setback, Visitor};
pub use seedstorm_console::CancelToken;
pub use workload::{GooseScenarios, SingleRequest, Workload};
#[doc(hidden)]
pub use {browsing::SiteCookies, scenario::Extractor};
