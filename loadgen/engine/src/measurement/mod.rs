//! What a run measures, of the target and of the generator itself, and what may be concluded from it.
//!
//! | file | holds |
//! |---|---|
//! | `latency` | HDR histograms, and the figures taken from them |
//! | `recorder` | what came of each request |
//! | `probe`, `cpu` | how the generator itself was doing |
//! | `slo` | what users are promised: pure |
//! | `step` | may a step's figures be used, and did the target sustain it: pure |

pub(crate) mod cpu;
pub mod latency;
mod probe;
mod recorder;
mod slo;
pub mod step;

pub(crate) use probe::Probe;
pub(crate) use recorder::{Answered, Recorder, SeriesTally, StepTally, VALUES, values};
pub use slo::Slo;
