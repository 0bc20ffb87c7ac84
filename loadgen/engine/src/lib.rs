//! Open-loop load on any HTTP service, with results that say when they cannot be trusted.
//!
//! The schedule decides when a request is due, whatever the target does; goose's users only send the requests.
//! [`run()`] drives a load, and [`ScenarioBuilder`] has an example.
//!
//! | module | holds |
//! |---|---|
//! | [`schedule`] | when each arrival is due, and which rates are driven: pure |
//! | [`connection`] | a user's own connections, and the responses that arrive on them |
//! | [`data`] | the CSV and JSON Lines files that a scenario takes values from |
//! | [`import`] | drafts of scenarios, from OpenAPI, curl, Postman and HAR |
//! | `faults` | what a caller needs to inject faults into real processes |
//! | `live` | what operators and their tools get during a run |
//! | [`cli`] | `seedstorm load`, and the parts that other command lines share with it |
//! | [`os`] | what the standard library does not offer |
//!
//! Only `faults`, `live` and [`cli`] are in this crate. What a request passes through is in `seedstorm-load-generator`,
//! and what is read before a run is in `seedstorm-load-inputs`, so that a build can optimise the generator alone.
#![allow(clippy::disallowed_methods, reason = "runs outside the simulation")]
#![deny(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "`seedstorm_console` has macros that survive a closed pipe"
)]

pub mod cli;

mod faults;
mod live;

/// Drafts of scenario files, from an OpenAPI document, curl commands, a Postman collection or a HAR file.
///
/// A draft names what it leaves out, and holds `${env:NAME}` where its source had a secret.
pub mod import {
    #[doc(inline)]
    pub use seedstorm_load_inputs::import::{
        Draft, ImportError, Selection, from_curl, from_har, from_openapi, from_postman,
    };
}

#[cfg(unix)]
pub use faults::shim;
pub use faults::{free_address, notation, reserve_address, time_elections};
pub use seedstorm_console::CancelToken;
#[doc(hidden)]
pub use seedstorm_load_generator::internal::{Capture, Extractor, Machine, Recorded, own_time, walk};
#[doc(inline)]
pub use seedstorm_load_generator::{
    ActiveFault, Arrival, Bars, Driver, FaultLog, GooseScenarios, Hooks, LoadError, Logins, Options,
    Progress, Request, ScenarioBuilder, ScenarioSource, Script, ScriptRun, Setback, Silent, SingleRequest,
    Slo, Started, User, Visitor, Workload, connection, data, latency, os, progress, run, run_by_request,
    run_with_hooks, schedule, simulated_impacts, step,
};
#[doc(hidden)]
pub use seedstorm_load_inputs::SiteCookies;
