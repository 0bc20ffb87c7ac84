//! The smallest plan that still fails as a larger one does.
//!
//! Of a drawn plan's dozen faults two or three matter, as a rule. [`Shrink::run`] leaves out what it can: faults, by
//! delta debugging (Zeller and Hildebrandt: "Simplifying and Isolating Failure-Inducing Input", 2002), time between
//! them, their length and strength, machines and clients, knobs. A smaller plan is run, and kept if it breaks the same
//! law; that it breaks another one does not count.
//!
//! Nor does it count if another kind of fault decides, since two bugs may break one law. The fault that decides is the
//! one up to which the plan must be carried out to fail. A smaller plan has to need one of that kind or of a milder one,
//! as [`reports::causes`] tells them, or none at all. Only if the faults that are left beside it in the end fail without
//! it, and none is a harder form of it, is it taken for one that has merely shifted the timing.
//!
//! A fault that is left out shifts everything after it, and a bug of timing may hide although the fault had nothing to
//! do with it. So the plan without it is tried with a few other seeds, too, before the fault is taken for a needed one.
//!
//! How a plan is run is up to the caller. Candidates have a fixed order, several are tried at a time, and the first one
//! that fails is taken: for a given number of tries the result is the same, however many run side by side.
//!
//! ```
//! use seedstorm::draw::DrawInput;
//! use seedstorm::guided::Source;
//! use seedstorm::shrink::Shrink;
//! use seedstorm::stage::FaultSource;
//! use seedstorm::{Plan, Stage, run_with};
//! use std::sync::atomic::{AtomicBool, Ordering};
//! use std::time::Duration;
//!
//! /// Machines that do not survive a crash.
//! async fn scenario(stage: Stage) {
//!     for name in ["a", "b", "c"] {
//!         let started = AtomicBool::new(false);
//!         stage.machine(name, move || {
//!             let again = started.swap(true, Ordering::Relaxed);
//!             async move { if again { Err("its file is half written") } else { std::future::pending().await } }
//!         });
//!     }
//!     stage.inject_faults(Duration::from_secs(5)).await;
//!     rt::time::sleep(Duration::from_secs(1)).await;
//! }
//!
//! let input = DrawInput {
//!     machines: ["a", "b", "c"].map(str::to_owned).to_vec(),
//!     clients: Vec::new(),
//!     selectors: Vec::new(),
//!     duration_ms: 5000,
//!     max_faults: 12,
//!     kinds: vec!["isolate", "crash", "pause"],
//! };
//! let attempt = |plan: &Plan| {
//!     let faults = FaultSource::plan(plan.faults.clone());
//!     let under_faults = move |stage: Stage| scenario(stage.with_faults(faults));
//!     run_with(plan.seed, plan.world.options(), under_faults).verdict.laws()
//! };
//! let failing = (0..).map(|seed| input.plan(seed)).find(|plan| !attempt(plan).is_empty()).unwrap();
//! let smallest = Shrink::default().run(&failing, attempt).unwrap();
//! assert_eq!(smallest.law, "no-stop");
//! assert_eq!(smallest.plan.faults.len(), 1, "{}", smallest.plan.to_toml());
//! assert_eq!(smallest.plan.faults[0].kind.name(), "crash");
//! ```

mod search;
mod steps;
#[cfg(test)]
mod tests;

use crate::plan::{Knob, Plan, PlanError};
use rt::sim::processors;
use search::Search;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

/// How a smaller plan is looked for, and for how long.
#[derive(Clone)]
pub struct Shrink<'a> {
    /// Plans that are run at a time.
    pub jobs: usize,
    /// Wall time after which no other plan is run.
    pub lasts: Duration,
    /// Plans that are run at most.
    pub tries: u64,
    /// Knobs that count something, such as machines or clients, with the least that makes sense: the fewer, the smaller
    /// the plan. All other knobs are left out where they are not needed.
    pub counts: &'a [Knob],
    /// Refuses what cannot be carried out. Faults of machines that it does not know any more are left out with them.
    pub check: &'a (dyn Fn(&Plan) -> Result<(), PlanError> + Sync),
    /// Ends the search early.
    pub cancel: Arc<AtomicBool>,
}

/// What a search has found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shrunk {
    /// The smallest plan that still fails.
    pub plan: Plan,
    /// The law that it breaks, see [`crate::Finding::law`].
    pub law: String,
    /// Plans that were run.
    pub tries: u64,
    /// True if nothing more can be left out; false if the search ended before that was known.
    pub is_complete: bool,
}

/// A minute on all processors, for plans without knobs.
impl Default for Shrink<'_> {
    fn default() -> Self {
        Shrink {
            jobs: processors(),
            lasts: Duration::from_secs(60),
            tries: u64::MAX,
            counts: &[],
            check: &anything,
            cancel: Arc::default(),
        }
    }
}

fn anything(_: &Plan) -> Result<(), PlanError> {
    Ok(())
}

impl Shrink<'_> {
    /// The smallest plan that breaks the law that `plan` breaks first. `attempt` runs a plan and gives the laws that it
    /// breaks, as [`crate::Verdict::laws`] does. `None` if `plan` breaks none. However the search ends, it gives the
    /// smallest plan so far.
    pub fn run(&self, plan: &Plan, attempt: impl Fn(&Plan) -> Vec<String> + Sync) -> Option<Shrunk> {
        self.run_noting_another(plan, &[], attempt).map(|(shrunk, _)| shrunk)
    }

    /// The same, with the first plan that has broken the law without the kind of fault that decides. `met_ns` says
    /// when each fault of `plan` has struck, and may be empty.
    pub(crate) fn run_noting_another(
        &self,
        plan: &Plan,
        met_ns: &[Option<u64>],
        attempt: impl Fn(&Plan) -> Vec<String> + Sync,
    ) -> Option<(Shrunk, Option<Plan>)> {
        Search::new(self, plan.clone(), attempt).begin(met_ns).map(Search::finish)
    }

    /// Only leaves out faults, and the time after the last one. What is left has the same history for as long as it can.
    pub(crate) fn essence(
        &self,
        plan: &Plan,
        met_ns: &[Option<u64>],
        attempt: impl Fn(&Plan) -> Vec<String> + Sync,
    ) -> Option<(Plan, Option<Plan>)> {
        Search::new(self, plan.clone(), attempt).begin(met_ns).map(Search::essence)
    }
}
