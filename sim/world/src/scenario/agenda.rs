//! What a scenario with flows and its campaign tell each other: which trials there are, and what those suspect. Plain data.

use serde::{Deserialize, Serialize};

/// The first trials, in the order of their seeds.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct Agenda {
    pub items: Vec<Item>,
    /// The scenario has other things to check too, so its campaigns do not end with the sweep.
    pub has_more: bool,
}

/// One first trial.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct Item {
    pub seed: u64,
    /// The number of its step. The trials of one step share reference runs if they have the same worker.
    pub step: usize,
    /// Fingerprints of what its step and its rival do, and one of those together with the trial.
    pub traces: Vec<u64>,
    pub fingerprint: u64,
    /// It has the likeliest aims of its kind. All such trials together are *the sweep*.
    pub is_of_the_sweep: bool,
    /// About how many it takes.
    pub aims: u64,
    /// Its place in the report.
    pub cell: reports::record::Cell,
}

/// Damage that a trial has seen, and that may yet turn out to be noise, or to pass.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[doc(hidden)]
pub struct Suspicion {
    /// The aim, as a case names it.
    pub at: String,
    /// Suspicions with the same number are taken for one cause.
    pub cause: u64,
    /// So are those that have damaged the same thing with the same stack, which this number stands for.
    #[serde(default)]
    pub stack: Option<u64>,
    /// The higher, the sooner it is confirmed.
    pub harm: u8,
    pub checker: String,
    /// The noise that would explain it, in the form of [`super::Coverage::judged_all`]. Empty if none would.
    pub noise: Vec<(String, bool)>,
    /// One line without secrets.
    pub words: String,
    /// It is a *divergence*: the stores differ, and no read has been sent yet.
    pub is_only_stored: bool,
}
