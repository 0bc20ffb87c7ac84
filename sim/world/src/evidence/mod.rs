//! No pass without evidence: what runs have exercised, added up over a sweep.
//!
//! Seeds that all pass show nothing if no fault took effect, or if nothing in a checked history succeeded. One run may be
//! like that by chance, so a run's verdict never says it. Each run leaves its [`Evidence`], and the sum has the gaps.

mod points;

use parking_lot::{Mutex, MutexGuard};
pub use points::TESTS;
use reports::record::Grid;
use reports::shards::Shard;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

/// The shortcuts that a run has really taken. Without the knob of any other, it would have been the same run.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Taken {
    pub(crate) starts: bool,
    pub(crate) disks: bool,
}

/// What one run, or many, were meant to exercise and did.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Evidence {
    /// Faults were chosen, whether or not anything injected them.
    pub(crate) wants_faults: bool,
    /// A fault was planned or scripted.
    pub(crate) has_faults: bool,
    pub(crate) took_effect: bool,
    /// Stock programs ran, whose determinism cannot be enforced in full.
    #[serde(default)]
    pub(crate) has_programs: bool,
    /// The host's files and directories that they have read.
    #[serde(default)]
    pub(crate) host_files: BTreeSet<String>,
    /// By the line that sets a trigger: its words, and whether it has fired.
    #[serde(default)]
    pub(crate) triggers: BTreeMap<String, (String, bool)>,
    /// By the line that records or checks a history, whether an operation of it succeeded.
    pub(crate) histories: BTreeMap<String, bool>,
    /// Coverage points that are known only once a run has named them. All must be reached.
    #[serde(default)]
    pub(crate) declared: BTreeSet<String>,
    /// Gaps in the scenario's own words, and whether each is closed.
    #[serde(default)]
    pub(crate) requirements: BTreeMap<String, bool>,
    /// Sentences about how it was run, which change no verdict.
    #[serde(default)]
    pub(crate) notes: BTreeSet<String>,
    /// The call sites of stock programs that faults could aim at, and whether one has hit each.
    #[serde(default)]
    pub(crate) sites: BTreeMap<String, bool>,
    /// The first trials of flows, and the columns that they have masked.
    #[serde(default)]
    pub(crate) grid: Grid,
    #[serde(default)]
    pub(crate) masks: BTreeSet<String>,
    /// Those of one run. The sum has none.
    #[serde(default)]
    pub(crate) suspicions: Vec<crate::scenario::Suspicion>,
    /// What the run's trial has found to be noise. None unless it has judged all its aims.
    #[serde(default)]
    pub(crate) noise: Option<Vec<(String, bool)>>,
    /// The run has met a mistake in the system file that every other one would meet too.
    #[serde(default)]
    pub(crate) has_a_mistake: bool,
    /// What one run has learned for the plans of others; see [`crate::Scenario::survey_for`].
    #[serde(default)]
    pub(crate) survey: Option<String>,
    pub(crate) allows_no_faults: bool,
    pub(crate) allows_no_success: bool,
    /// The type name of the scenario's future, which has the path of its function in it.
    pub(crate) scenario: Option<String>,
    /// Paths and type names of code that is known to have run.
    pub(crate) entered: BTreeSet<String>,
}

/// Stands for the operations that a scenario counts itself.
pub(crate) const ALL_OPERATIONS: &str = "the scenario";

impl Evidence {
    pub(crate) fn add(&mut self, other: Evidence) {
        self.wants_faults |= other.wants_faults;
        self.has_faults |= other.has_faults;
        self.took_effect |= other.took_effect;
        self.has_programs |= other.has_programs;
        self.allows_no_faults |= other.allows_no_faults;
        self.allows_no_success |= other.allows_no_success;
        for (place, has_success) in other.histories {
            *self.histories.entry(place).or_default() |= has_success;
        }
        for (place, (words, has_fired)) in other.triggers {
            self.triggers.entry(place).or_insert((words, false)).1 |= has_fired;
        }
        self.scenario = self.scenario.take().or(other.scenario);
        self.entered.extend(other.entered);
        self.host_files.extend(other.host_files);
        self.declared.extend(other.declared);
        self.notes.extend(other.notes);
        self.masks.extend(other.masks);
        self.grid.merge(other.grid);
        for (gap, is_met) in other.requirements {
            *self.requirements.entry(gap).or_default() |= is_met;
        }
        for (site, was_hit) in other.sites {
            *self.sites.entry(site).or_default() |= was_hit;
        }
    }

    /// How many call sites were hit, in a sentence.
    pub(crate) fn sites_hit(&self, shard: Option<Shard>) -> Option<String> {
        let (seen, hit) = (self.sites.len(), self.sites.values().filter(|was_hit| **was_hit).count());
        let faults = shard.map_or("Faults".to_owned(), |it| format!("In shard {}, faults", it.number));
        let rest = if hit < seen { " More seeds, or --for, go on to the rest." } else { "" };
        (seen > 0).then(|| format!("{faults} hit {hit} of the {seen} call sites that were seen.{rest}"))
    }

    /// How far the trials of flows have come, and what they have not compared.
    pub(crate) fn of_trials(&self, quotes: bool) -> Vec<String> {
        let [run, all] = self.grid.progress();
        let rest = if run < all { " More seeds, or --for, go on to the rest." } else { "" };
        let count = (all > 0)
            .then(|| format!("Counting those after the sweep too, {run} of {all} trials ran.{rest}"));
        let [tried, all] = self.grid.aims();
        let rest =
            if tried < all { ", the likeliest first. More seeds, or --for, go on to the others" } else { "" };
        let aims =
            (tried > 0).then(|| format!("Trials tried {tried} of their {all} injection points{rest}."));
        let masks =
            self.masks.iter().filter(|_| quotes).cloned().reduce(|all, next| format!("{all}; {next}"));
        let masks = masks
            .map(|all| format!("Differences in these were masked as times, tokens or other noise: {all}."));
        count.into_iter().chain(aims).chain(masks).collect()
    }

    /// What was never exercised, and how to opt out. The sentences have no figures: shards compare them.
    pub(crate) fn gaps(&self) -> Vec<String> {
        let mut gaps = Vec::from_iter(
            self.requirements.iter().filter(|(_, is_met)| !**is_met).map(|(gap, _)| gap.clone()),
        );
        if (self.wants_faults || self.has_faults) && !self.took_effect && !self.allows_no_faults {
            let why = match self.has_faults {
                true => "each one missed, as a cut does on a link that nothing uses meanwhile",
                false => {
                    "none was injected. Call `stage.inject_faults(…).await` once the machines are placed"
                }
            };
            gaps.push(format!("no fault took effect in any seed: {why}. {}", opt_out("allow_no_faults")));
        }
        let unmet = self.triggers.iter().filter(|(_, (_, has_fired))| !has_fired && !self.allows_no_faults);
        gaps.extend(unmet.map(|(place, (words, _))| {
            format!("the trigger at {place} fired in no seed: {words}. {}", opt_out("allow_no_faults"))
        }));
        let failed =
            self.histories.iter().filter(|(_, has_success)| !**has_success && !self.allows_no_success);
        gaps.extend(failed.map(|(place, _)| {
            let opt_out = opt_out("allow_no_success");
            format!("no operation succeeded in any seed in the history of {place}. {opt_out}")
        }));
        gaps
    }
}

fn opt_out(name: &str) -> String {
    format!("To opt out, write `#[seedstorm::test({name})]` or call `stage.{name}()`")
}

/// The evidence of a run under way. Clones share it, so it can be read however the run ends.
#[derive(Clone, Default)]
pub(crate) struct Witness {
    evidence: Arc<Mutex<Evidence>>,
    ending: Arc<Mutex<Ending>>,
}

/// What is known of a run outside its thread, which may never come back.
#[derive(Default)]
pub(crate) struct Ending {
    /// The names of the machines, when a stage last placed one.
    pub(crate) machines: Vec<String>,
    /// The diagnosis, if it did not end.
    pub(crate) reason: Option<String>,
    /// Its thread may still be there, spinning or holding locks.
    pub(crate) has_hung: bool,
    /// What its stock programs have read.
    pub(crate) host_files: Vec<PathBuf>,
    /// What they have found when they looked it up.
    pub(crate) host_lookups: Vec<PathBuf>,
    /// Their call sites, if those were asked for.
    pub(crate) visited: Vec<crate::visits::Visited>,
    /// A line for each crash point that it was told to list, or to lose power at.
    pub(crate) crash_points: Vec<String>,
    pub(crate) stalled: crate::nemesis::Stalled,
    /// What it notes of a fault must not quote a request.
    pub(crate) hides_payloads: bool,
    /// `None` if its thread could not tell any more.
    pub(crate) begun: Option<crate::nemesis::Begun>,
    /// When the first of the faults that wait in the whole run has struck.
    pub(crate) struck_ns: Option<u64>,
    /// Its scenario has asked for a control.
    pub(crate) needs_control: bool,
    pub(crate) shortcuts: Taken,
}

impl Witness {
    pub(crate) fn evidence(&self) -> MutexGuard<'_, Evidence> {
        self.evidence.lock()
    }

    pub(crate) fn ending(&self) -> MutexGuard<'_, Ending> {
        self.ending.lock()
    }

    pub(crate) fn take(&self) -> Evidence {
        std::mem::take(&mut self.evidence())
    }
}
