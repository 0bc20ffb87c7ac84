//! The simulated world: machines, faults as data, and the record of what clients saw. Knows no node: a
//! machine is a name, an address and an `async fn` that starts it.
//!
//! | module | what it holds |
//! |---|---|
//! | [`plan`] | a run's knobs and timed faults, as data |
//! | [`mod@draw`] | a plan drawn from a seed |
//! | [`atlas`] | which machine may be damaged now |
//! | [`nemesis`] | carries a plan out |
//! | [`prelude`] | what most scenarios use |
//! | [`record`] | client operations as they happen |
//! | [`stage`] | a stage for systems of one's own: machines, clients, faults, the verdict |
//! | [`guest`] | unmodified Linux programs for its machines |
//! | [`phases`] | a run in phases: start, load under faults, recovery, what is stored |
//! | [`verdict`] | what came of a run |
//! | [`mod@run`] | runs a scenario with one seed |
//! | [`mod@observe`] | the same, with everything that is known of it |
//! | [`mod@sweep`] | many seeds of a scenario |
//! | `evidence` | what a sweep has exercised, without which it is inconclusive |
//! | `stuck` | runs that do not end, and when a sweep gives up on them |
//! | [`artifacts`] | the events and the history of a run, as files |
//! | [`determinism`] | one seed twice, compared: in one process, or in two |
//! | [`guided`] | a campaign that varies the plans that met something rare |
//! | [`stackless`] | a fault at a call site, for another build of the program |
//! | [`shrink`] | the smallest plan that still fails |
//! | [`explain`] | why it fails: the fault that decides, and when |
//! | [`scenario`] | the [`Scenario`] trait: what campaigns and the runner need to know about a system |
//! | `script` | a plan as far as a run has read it, so that a fork of the run can go on with another |
//! | [`timeline`] | what the timeline of a run shows, and what a scenario adds to it |
//! | `shortcuts` | the run that decides, where one that was spared work does not hold |
//! | [`campaign`] | many runs of a scenario in worker processes: sweeps, shrinking, explanations, failure files |
//! | [`mutants`] | known bugs, put back: what is found, and how soon |
//! | [`testing`] | scenarios as tests of `cargo test`, see [`macro@test`] |
//!
//! Newcomers start with [`mod@run`]; `docs/tutorial.md` walks through an example.
//!
//! The feature `sim` has all of this. `sim-rt` is for services on `rt`: it compiles sooner, because it leaves out stock
//! programs, and a seed has the same history with either. Without both, this crate is empty.
#![cfg(feature = "sim-rt")]
#![cfg_attr(
    not(feature = "sim"),
    allow(dead_code, unused_imports, reason = "some of it serves only stock programs")
)]

pub mod artifacts;
pub mod atlas;
pub mod campaign;
pub mod determinism;
pub mod draw;
mod evidence;
pub mod explain;
pub mod guided;
pub mod mutants;
pub mod nemesis;
pub mod observe;
pub mod phases;
pub mod prelude;
pub mod record;
pub mod run;
pub mod scenario;
mod script;
mod shortcuts;
pub mod shrink;
pub mod stackless;
pub mod stage;
mod stuck;
pub mod sweep;
pub mod testing;
pub mod timeline;
pub mod verdict;
mod visits;

pub use atlas::Atlas;
pub use determinism::{check_determinism, check_determinism_with};
pub use draw::{FaultProfile, Strategy, draw};
pub use nemesis::Nemesis;
pub use observe::{Observed, Unfinished, observe};
pub use plan::{Fault, FaultKind, Plan, PlanError};
pub use record::Recorder;
pub use rt::sim::disk::DiskModel;
pub use run::{Run, run, run_with};
pub use scenario::Scenario;
pub use seedstorm_macros::test;
pub use seedstorm_plan as plan;
#[doc(hidden)]
pub use seedstorm_plan::__knob;
pub use seedstorm_plan::knobs;
pub use seedstorm_story as story;
pub use stage::Stage;
pub use sweep::{Sweep, hunt, sweep, sweep_with};
pub use verdict::{Finding, Verdict};
pub use {check, guest, reports, rt};
