//! What a run measures, of the target and of the generator itself, and what may be concluded from it.
//!
//! | file | holds |
//! |---|---|
//! | `latency` | HDR histograms, and the figures taken from them |
//! | `arrival` | one arrival while a user serves it: its requests, and what they add up to |
//! | `driver` | what a caller implements to serve arrivals itself |
//! | `recorder`, `tally` | what came of all of them |
//! | `rows` | the names under which requests are counted |
//! | `probe`, `cpu` | how the generator itself was doing |
//! | `machines` | what the host and the machines of the target did meanwhile |
//! | `traces` | the ids that requests carry for a tracing tool |
//! | `throughput` | how fast the target completed the arrivals, and whether it kept up: pure |
//! | `slo` | what users are promised: pure |
//! | `step` | may a step's figures be used, and did the target sustain it: pure |

mod arrival;
pub(crate) mod cpu;
mod driver;
pub mod latency;
pub(crate) mod machines;
mod probe;
mod recorder;
mod rows;
mod slo;
pub mod step;
mod tally;
mod throughput;
mod traces;

pub use arrival::Arrival;
pub(crate) use arrival::{Extent, Outcome, Told};
pub use driver::{Driver, User};
pub(crate) use probe::Probe;
pub(crate) use recorder::Recorder;
pub(crate) use rows::Kind;
pub use slo::Slo;
pub(crate) use slo::{Measured, breach};
pub(crate) use tally::{RequestTally, SeriesTally, StepTally, VALUES, values};
pub(crate) use throughput::{Throughput, Window};
