//! Many runs of a [`crate::Scenario`]. `#[seedstorm::test]` and the runner's command line are both built on this.
//!
//! | module | what it holds |
//! |---|---|
//! | `sweep`, `guided` | many seeds: a number of them, or as many as fit into a time |
//! | `phases` | a whole [`Campaign`], which gets past the failures that it knows |
//! | `seeds`, `surveys`, `stragglers` | the order of its seeds, what they are drawn from, and those that are slow |
//! | `agenda`, `divergences`, `suspects` | the first trials of flows in their order, which of their scenes get the reads, and which findings are confirmed |
//! | `dossier`, `triage` | their causes, and what each of them needs |
//! | `crew`, `dealer` | its workers, and which of them runs which seed |
//! | [`shrink`], `smaller` | the smallest plan that fails the same way |
//! | [`renew`] | a plan near an older one that fails as that did |
//! | `kept` | a case as a regression test, and the evidence that it is fixed |
//! | [`explain`] | why it fails |
//! | [`story`], `twin` | how it came to fail, beside the same run without the deciding fault |
//! | `blame` | which of the files that a power loss has damaged matters |
//! | [`determinism`] | every seed again, in a fresh process |
//! | [`failure_files`] | what a failing seed leaves behind |
//! | [`record`], [`host_files`], [`system_file`] | the run that a case has recorded, and all that it depends on |
//! | `task`, `order`, `attempt`, `unrepeated` | one run: what is asked, what a worker answers, and when that can be reported |
//! | [`status`] | what a slow seed is doing |
//! | `memory` | what workers hold, and how many of them fit the host |
//! | `pool`, `worker`, `executable`, `snapshots` | the process that it runs in, its file, and the forks that spare it a beginning |
//!
//! Seeds run in worker processes, so that one that hangs, dies or eats memory costs no other.
//!
//! A thread that loops cannot be stopped, and one that eats memory takes all others with it. So a campaign starts as
//! many processes of its own program as there are jobs, hands each of them one task at a time over its standard
//! input, watches its time and its memory from outside ([`WorkerSlot`]), kills what goes beyond its [`Limits`], and
//! goes on with a new process. A worker answers with [`serve`]. What a task is, and what comes of it, the program
//! decides: both are a line of JSON.
#![allow(clippy::disallowed_methods, reason = "runs around simulations, in processes and threads of its own")]

mod agenda;
mod attempt;
mod blame;
mod crew;
mod dealer;
pub mod determinism;
mod divergences;
mod dossier;
mod executable;
pub mod explain;
pub mod failure_files;
#[cfg(test)]
pub(crate) mod fixture;
mod guided;
pub mod host_files;
#[doc(hidden)]
pub mod kept;
mod memory;
mod order;
mod parallel;
mod phases;
mod pool;
pub mod record;
pub mod renew;
mod seeds;
pub mod shrink;
mod smaller;
#[cfg(all(feature = "sim", target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
mod snapshots;
pub mod status;
pub mod story;
mod stragglers;
mod surveys;
mod suspects;
mod sweep;
pub mod system_file;
mod task;
mod triage;
mod twin;
mod unrepeated;
mod worker;

#[doc(hidden)]
pub use agenda::{News, Wishes};
pub(crate) use attempt::keep_files;
#[doc(hidden)]
pub use executable::still_running;
pub use memory::{MIB, resident_bytes};
pub(crate) use order::Answer;
pub use parallel::{in_parallel, in_parallel_while};
pub use phases::Campaign;
pub use pool::WorkerSlot;
use std::time::Duration;
pub use sweep::{SweepOptions, report, run_all, run_all_counting, sweep, sweep_plans};
pub use task::{Task, Workers};
pub(crate) use task::{WORKER, slot};
pub use worker::{serve, serve_tasks};

/// Begins a line that is an answer: a worker's program may say other things, too.
const ANSWER: &str = "seedstorm-answer ";

/// What one seed may use. Simulated time is limited by the simulation itself.
///
/// The default is about a minute and a gibibyte. For a scenario that [branches](crate::Scenario::branches), as a system
/// file does, these two values stand for limits that fit its boot and the host's memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Wall time.
    pub wall: Duration,
    /// Resident memory of the worker.
    pub memory_bytes: u64,
}

impl Default for Limits {
    fn default() -> Self {
        Limits { wall: rt::sim::stopwatch::FITTED, memory_bytes: memory::FITTED_BYTES }
    }
}
