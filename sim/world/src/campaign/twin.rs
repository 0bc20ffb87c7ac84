//! The passing twin of a failing plan: the same run without the fault that decides.
//!
//! It runs in a worker, which leaves its facts in a private file for the process that tells the story.

use super::Task;
use super::crew::Runner;
use super::order::{Order, Wish};
use crate::explain::{deciding_fault, without};
use crate::{Fault, Plan, stuck};
use reports::model::{SeedResult, SeedVerdict};
use seedstorm_story::damage::Blame;
use seedstorm_story::facts::Facts;
use serde::{Deserialize, Serialize};
use std::cell::Cell;
use std::cmp::Reverse;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;
use tempfile::TempDir;

const OUT_OF_TIME: &str = "The search for the deciding fault ran out of time. `explain` searches for longer.";
const INTERRUPTED: &str = "The search for the deciding fault was interrupted. `explain` searches again.";
const FAILS_ANYWAY: &str = "The run also fails without any fault.";
const NONE_DECIDES: &str = "No single fault was found without which the run passes.";

/// What a story is told with, besides its own run.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Beside {
    /// The file with the facts of the twin, and the fault that it lacks; `None`: it lacks all.
    pub(super) twin: Option<(PathBuf, Option<Fault>)>,
    /// What sparing files has shown, if that was tried.
    pub(super) blame: Option<Blame>,
    /// Sentences about the searches that have led to the run.
    pub(super) notes: Vec<String>,
}

impl Beside {
    /// The facts of the twin, and the place among the faults of `run` of the one that it lacks. The place is beyond
    /// the last one if it lacks all.
    pub(super) fn twin_of(&self, run: &Facts) -> Option<(Facts, usize)> {
        let (file, lacking) = self.twin.as_ref()?;
        let place = lacking.as_ref().map_or(Some(run.faults.len()), |fault| place_of(fault, run))?;
        Some((Facts::from_bytes(&fs::read(file).ok()?)?, place))
    }
}

fn place_of(fault: &Fault, run: &Facts) -> Option<usize> {
    let read = |settings: &str| serde_json::from_str::<serde_json::Value>(settings).ok();
    let planned = serde_json::to_value(fault).ok();
    let alike = || run.faults.iter().enumerate().filter(|(_, begun)| begun.kind == fault.kind.name());
    let is_due = |settings: &str| read(settings).is_some_and(|table| table["at_ms"] == fault.at_ms);
    // The run may have written into a fault whom it has hit, and when.
    let found = alike()
        .find(|(_, begun)| read(&begun.settings) == planned)
        .or_else(|| alike().find(|(_, begun)| is_due(&begun.settings)))
        .or_else(|| alike().next_back());
    found.map(|(place, _)| place)
}

/// What is known about the fault that decides.
pub(super) enum Decider {
    Fault(Fault),
    /// Each was tried.
    None,
    /// The search has ended before that.
    Unknown,
}

impl Decider {
    /// Spends at most `lasts`. `failing` is a plan that need not be tried.
    pub(super) fn search(runner: &Runner<'_>, plan: &Plan, lasts: Duration, failing: Option<&Plan>) -> Self {
        let (runner, has_gaps) = (runner.afresh(), Cell::new(false));
        let holds = |plan: &Plan| {
            if Some(plan) == failing {
                return false;
            }
            let result = runner.vary(plan, None, lasts);
            has_gaps.set(has_gaps.get() || result.as_ref().is_none_or(is_cut_short));
            result.is_some_and(|result| result.verdict == SeedVerdict::Held)
        };
        match deciding_fault(plan, holds) {
            Some((fault, _)) => Decider::Fault(fault.clone()),
            None if has_gaps.get() => Decider::Unknown,
            None => Decider::None,
        }
    }

    pub(super) fn kind(&self) -> Option<String> {
        if let Decider::Fault(fault) = self { Some(fault.kind.name().to_owned()) } else { None }
    }
}

pub(super) fn is_cut_short(result: &SeedResult) -> bool {
    result.harness_fault.as_deref().is_some_and(stuck::has_met_its_wall_limit)
}

/// A twin, if there is one. Its file goes with it.
pub(super) struct Twin {
    pub(super) decider: Decider,
    pub(super) beside: Beside,
    directory: Option<TempDir>,
}

impl Twin {
    fn new(decider: Decider) -> Self {
        Twin { decider, beside: Beside::default(), directory: tempfile::tempdir().ok() }
    }

    /// Looks for it. Apart from its own run, that takes at most `lasts`. Without any time, nothing is run.
    pub(super) fn search(runner: &Runner<'_>, plan: &Plan, lasts: Duration) -> Self {
        let Some(last) = plan.faults.iter().min_by_key(|fault| Reverse(fault.at_ms)) else {
            return Twin::new(Decider::None);
        };
        if plan.is_a_trial() {
            return Twin::new(Decider::Fault(last.clone()));
        } else if lasts.is_zero() {
            return Twin::of(runner, plan, Decider::Unknown);
        }
        let began = runner.elapsed();
        // Mostly the last fault decides, and then one run both finds the twin and records it.
        let mut twin = Twin::new(Decider::Fault(last.clone()));
        let failing = match twin.record(runner, plan, Some(last)) {
            Some(SeedVerdict::Held) => return twin,
            Some(SeedVerdict::Violated) => Some(without(plan, Some(last))),
            _ => None,
        };
        let left = lasts.saturating_sub(runner.elapsed() - began);
        Twin::of(runner, plan, Decider::search(runner, plan, left, failing.as_ref()))
    }

    /// Records the twin that `decider` names. If no single fault decides, that is the run without any.
    pub(super) fn of(runner: &Runner<'_>, plan: &Plan, decider: Decider) -> Self {
        let mut twin = Twin::new(Decider::None);
        let note = match &decider {
            Decider::Fault(fault) => {
                twin.record(runner, plan, Some(fault));
                None
            }
            Decider::None if plan.faults.is_empty() => None,
            Decider::None => match twin.record(runner, plan, None) {
                Some(SeedVerdict::Violated) => Some(FAILS_ANYWAY),
                _ => Some(NONE_DECIDES),
            },
            Decider::Unknown if runner.is_cancelled() => Some(INTERRUPTED),
            Decider::Unknown => Some(OUT_OF_TIME),
        };
        twin.beside.notes.extend(note.map(str::to_owned));
        Twin { decider, ..twin }
    }

    /// Runs the plan without one fault, or without all, and takes that as the twin if it passes.
    fn record(&mut self, runner: &Runner<'_>, plan: &Plan, lacking: Option<&Fault>) -> Option<SeedVerdict> {
        let file = self.directory.as_ref()?.path().join("twin");
        let order = Order::of(Task::bare(runner.options, without(plan, lacking)));
        let order =
            Order { wish: Some(Wish::Facts(file.clone())), from_start: true, skips_control: true, ..order };
        let verdict = runner.place(order)?.verdict;
        self.beside.twin = (verdict == SeedVerdict::Held).then(|| (file, lacking.cloned()));
        Some(verdict)
    }
}
