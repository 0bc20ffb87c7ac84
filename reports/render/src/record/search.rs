//! How a campaign has searched: what each technique has had, and what is left to try.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fmt;

/// The techniques that have drawn the plan of a seed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Origin {
    /// The one whose turn it was.
    pub technique: String,
    /// One whose faults come beside those, or after them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub companion: Option<String>,
}

impl Origin {
    /// One technique alone.
    pub fn of(technique: &str) -> Self {
        Origin { technique: technique.to_owned(), companion: None }
    }

    /// ``Drawn by the technique `outages`, together with `restarts`.``
    pub fn sentence(&self) -> String {
        format!("Drawn by the technique {self}.")
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`", self.technique)?;
        self.companion.iter().try_for_each(|name| write!(f, ", together with `{name}`"))
    }
}

/// What one technique has had in a campaign.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct TechniqueTotal {
    /// As a system file has it.
    pub name: String,
    /// What it does, in a sentence.
    pub about: String,
    /// Seeds of its own.
    pub runs: u64,
    /// Seeds of other techniques that it has joined.
    pub runs_as_companion: u64,
    /// For how long its own seeds have occupied a worker, which has one core.
    pub seconds: f64,
}

/// Empty for a scenario that has no techniques.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SearchRecord {
    /// All that apply to the system, even those without a run.
    pub techniques: Vec<TechniqueTotal>,
    /// The kinds of faults that they can draw for it.
    pub kinds: BTreeSet<String>,
    /// Call sites that no fault has hit, each after the name of its group. A long list is cut off.
    pub untried_sites: BTreeSet<String>,
    /// What the next campaign goes on from.
    #[serde(skip_serializing_if = "Swept::is_empty")]
    pub swept: Swept,
}

/// How far the first trials of flows have come, in this campaign and in those that it went on from. It has only
/// fingerprints, as text since JSON has no numbers of that size.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Swept {
    /// Of what each step does.
    traces: BTreeSet<String>,
    /// Of the trials that have passed with those traces.
    passed: BTreeSet<String>,
    /// Of the trials that were deferred, set aside or not possible. Each campaign tries them again.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    #[serde(alias = "without_overlap")]
    without_a_verdict: BTreeSet<String>,
}

impl Swept {
    /// Whether the campaign has had no such trials.
    pub fn is_empty(&self) -> bool {
        self.traces.is_empty()
    }

    /// Whether a step has done just this.
    pub fn has_trace(&self, trace: u64) -> bool {
        self.traces.contains(&format!("{trace:x}"))
    }

    /// Notes what a step does.
    pub fn add_trace(&mut self, trace: u64) {
        self.traces.insert(format!("{trace:x}"));
    }

    /// Whether a trial has passed when it last ran.
    pub fn has_passed(&self, trial: u64) -> bool {
        self.passed.contains(&format!("{trial:x}"))
    }

    /// Whether a trial has passed, or has run without a verdict of its own.
    pub fn is_done(&self, trial: u64) -> bool {
        self.has_passed(trial) || self.without_a_verdict.contains(&format!("{trial:x}"))
    }

    /// Notes a trial that was deferred, set aside or not possible.
    pub fn set_without_a_verdict(&mut self, trial: u64) {
        self.set_passed(trial, false);
        self.without_a_verdict.insert(format!("{trial:x}"));
    }

    /// Notes how a trial has ended.
    pub fn set_passed(&mut self, trial: u64, has_passed: bool) {
        let trial = format!("{trial:x}");
        if has_passed {
            self.passed.insert(trial);
        } else {
            self.passed.remove(&trial);
        }
    }
}

impl SearchRecord {
    pub(super) fn is_empty(&self) -> bool {
        self.techniques.is_empty()
    }

    /// The entry of a technique, which is added if need be.
    pub fn total(&mut self, name: &str) -> &mut TechniqueTotal {
        let place = self.techniques.iter().position(|it| it.name == name).unwrap_or_else(|| {
            self.techniques.push(TechniqueTotal { name: name.to_owned(), ..TechniqueTotal::default() });
            self.techniques.len() - 1
        });
        &mut self.techniques[place]
    }

    /// Counts a seed that has come to its end.
    pub fn count(&mut self, origin: &Origin) {
        self.total(&origin.technique).runs += 1;
        origin.companion.iter().for_each(|name| self.total(name).runs_as_companion += 1);
    }

    /// Takes in that of another shard.
    pub(super) fn merge(&mut self, other: SearchRecord) {
        if self.is_empty() {
            return *self = other;
        }
        for TechniqueTotal { name, runs, runs_as_companion, seconds, .. } in other.techniques {
            let total = self.total(&name);
            total.runs += runs;
            total.runs_as_companion += runs_as_companion;
            total.seconds += seconds;
        }
        self.kinds.extend(other.kinds);
        self.swept.traces.extend(other.swept.traces);
        self.swept.passed.extend(other.swept.passed);
        self.swept.without_a_verdict.extend(other.swept.without_a_verdict);
        self.untried_sites.retain(|site| other.untried_sites.contains(site));
    }

    /// The names of the techniques that no seed has had.
    pub(crate) fn untried(&self) -> Vec<&str> {
        self.techniques.iter().filter(|it| it.runs + it.runs_as_companion == 0).map(|it| &*it.name).collect()
    }
}
