//! What a case file knows beside its plan: how its run went, and everything else that the run depends on.
//!
//! A record is TOML in comments that begin with `#:`, at the end of the file, so that every release can load the plan.
//!
//! | module | what it holds |
//! |---|---|
//! | `surroundings` | what a system file takes from the caller's environment |
//! | `files` | the host's files, in a list that stays short |
//! | `compare`, `difference` | a replay beside the recorded run |

mod compare;
mod difference;
mod files;
mod surroundings;
#[cfg(test)]
mod tests;

use super::executable::still_running;
use crate::mutants::MUTANT;
pub use crate::scenario::Inputs;
use crate::scenario::{Outcome, Program};
use crate::{Fault, Plan};
pub use compare::Comparison;
#[doc(hidden)]
pub use difference::{Difference, DifferenceKind};
use files::{Files, Look};
use reports::model::{SeedResult, SeedVerdict};
use reports::record::{Origin, Signature};
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::{env, fs, io};
pub use surroundings::Surroundings;

const MARK: &str = "#:";
const HEADING: &str = "# The recorded run, and what it depends on. A replay says what differs.";
/// Begins a line of an older case: `# Read HASH "PATH"`.
const READ: &str = "# Read ";

/// A run, and its inputs other than the plan. A case that was written by hand has an empty one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    run: Option<Run>,
    /// That of its first violation, or in a campaign's state that of its cause.
    signature: Option<Signature>,
    /// What has drawn the plan, or the one that it was minimized from.
    pub(super) origin: Option<Origin>,
    environment: Option<Surroundings>,
    #[serde(skip_serializing_if = "Files::is_empty")]
    read: Files,
    #[serde(skip_serializing_if = "Files::is_empty")]
    seen: Files,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
struct Run {
    verdict: String,
    /// The checkers that have failed, the first one first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    violated: Vec<String>,
    /// The kind of workload or the invariant that has found the first. Those that always run have none.
    #[serde(skip_serializing_if = "Option::is_none")]
    check: Option<String>,
    /// The faults of the plan that have not struck, counted from 1. The failure needs none of them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    unmet: Vec<usize>,
    hash: String,
    /// A hash of the plan, which anybody may edit.
    plan: String,
    /// The version of Seedstorm, and a hash of the binary that holds it.
    version: String,
    build: String,
    mutant: Option<String>,
    /// A hash of its model, which the code that a stock program generates can see.
    processor: Option<String>,
}

/// The record of a case file has been damaged.
#[derive(Debug, thiserror::Error)]
#[error("its lines that begin with `{MARK}` are no record of a run; mend or delete them: {}", .0.message())]
pub struct RecordError(toml::de::Error);

impl Record {
    /// The one in the text of a case file.
    ///
    /// # Errors
    /// If it has been damaged.
    pub fn in_case(text: &str) -> Result<Self, RecordError> {
        let lines: String = text.lines().filter_map(unmarked).flat_map(|line| [line, "\n"]).collect();
        let mut record: Record = toml::from_str(&lines).map_err(RecordError)?;
        record.read.extend(text.lines().filter_map(|line| {
            let (hash, path) = line.trim().strip_prefix(READ)?.split_once(' ')?;
            Some((serde_json::from_str(path).ok()?, hex(u64::from_str_radix(hash, 16).ok()?)))
        }));
        Ok(record)
    }

    /// That of a run in this process.
    pub fn of_run(program: &Program, outcome: &Outcome, inputs: &Inputs) -> Self {
        let here = program.surroundings.clone().unwrap_or_default();
        Record {
            run: Record::can_hold(&outcome.result).then(|| Run::of(outcome, inputs)),
            signature: outcome.result.record().violations().next().map(|found| found.signature.clone()),
            read: Look::Read.list(&inputs.read, &here),
            seen: Look::Seen.list(&inputs.only_seen(&here), &here),
            ..Record::without_run(program)
        }
    }

    pub(super) fn without_run(program: &Program) -> Self {
        Record { environment: program.surroundings.clone(), ..Record::default() }
    }

    pub(super) fn having_read(mut self, files: &[PathBuf]) -> Self {
        self.read.extend(Look::Read.list(files, &Surroundings::default()));
        self
    }

    /// A run that the harness has ended may have ended at a moment that no seed decides.
    pub(super) fn can_hold(result: &SeedResult) -> bool {
        !result.event_hash.is_empty()
            && (result.verdict != SeedVerdict::HarnessFault || result.is_undecided())
    }

    /// What the system file has taken from the environment; `None` if that was not recorded.
    pub fn surroundings(&self) -> Option<&Surroundings> {
        self.environment.as_ref()
    }

    /// The checker that has failed first, if the record knows of one.
    pub fn violated(&self) -> Option<&str> {
        self.run.as_ref()?.violated.first().map(String::as_str)
    }

    pub(super) fn check(&self) -> Option<&str> {
        self.run.as_ref()?.check.as_deref()
    }

    /// What tells its failure from others.
    #[doc(hidden)]
    pub fn signature(&self) -> Option<&Signature> {
        self.signature.as_ref()
    }

    /// The same with the signature of its cause.
    #[doc(hidden)]
    #[must_use]
    pub fn signed(self, signature: Signature) -> Self {
        Record { signature: Some(signature), ..self }
    }

    /// False if the plan has been edited since.
    pub(super) fn is_of(&self, plan: &Plan) -> bool {
        self.run.as_ref().is_some_and(|run| run.plan == digest([plan.to_toml().as_str()]))
    }

    /// Whether the recorded run has gone without the fault at this place of `plan`.
    pub(super) fn has_missed(&self, plan: &Plan, place: usize) -> bool {
        self.is_of(plan) && self.run.as_ref().is_some_and(|run| run.unmet.contains(&(place + 1)))
    }

    /// Puts it into a case file, in place of the one that is there.
    ///
    /// # Errors
    /// If the file cannot be read or written.
    pub fn write_into(&self, case: &Path) -> io::Result<()> {
        let text = fs::read_to_string(case)?;
        let kept = text.lines().filter(|line| *line != HEADING && unmarked(line).is_none());
        let kept: String = kept.flat_map(|line| [line, "\n"]).collect();
        fs::write(case, format!("{}\n{}", kept.trim_end(), self.comments()))
    }

    pub(super) fn comments(&self) -> String {
        // Plain data with string keys always has a TOML form.
        let text = toml::to_string(self).unwrap_or_default();
        let lines =
            text.lines().map(|line| [MARK, if line.is_empty() { "" } else { " " }, line, "\n"].concat());
        if text.is_empty() { text } else { format!("\n{HEADING}\n{}", String::from_iter(lines)) }
    }
}

impl Run {
    fn of(Outcome { plan, result, .. }: &Outcome, inputs: &Inputs) -> Self {
        static BUILD: OnceLock<String> = OnceLock::new();
        let build = || env::current_exe().and_then(|binary| guest::fingerprint(still_running(&binary)));
        let mut violated: Vec<String> = Vec::new();
        for checker in result.violations.iter().map(|found| &found.judge) {
            violated.extend((!violated.contains(checker)).then(|| checker.clone()));
        }
        Run {
            verdict: verdict(result).to_owned(),
            violated,
            check: result.record().violations().next().and_then(|found| found.clues.check.clone()),
            unmet: (1..=plan.faults.len())
                .filter(|it| !has_met(result, it - 1, &plan.faults[it - 1]))
                .collect(),
            hash: result.event_hash.clone(),
            plan: digest([plan.to_toml().as_str()]),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            build: BUILD.get_or_init(|| build().map(hex).unwrap_or_default()).clone(),
            mutant: env::var(MUTANT).ok(),
            processor: processor().filter(|_| !inputs.read.is_empty()),
        }
    }
}

/// Whether the fault at this place of its plan has struck. A scenario that builds its own results may only count kinds.
pub(super) fn has_met(result: &SeedResult, place: usize, fault: &Fault) -> bool {
    let is_counted = || result.faults.iter().any(|count| count.kind == fault.kind.name() && count.fired > 0);
    result.record().faults.get(place).map_or_else(is_counted, |planned| planned.met_ns.is_some())
}

/// When each fault of its plan has struck.
pub(super) fn met_ns(result: &SeedResult) -> Vec<Option<u64>> {
    result.record().faults.iter().map(|planned| planned.met_ns).collect()
}

fn verdict(result: &SeedResult) -> &'static str {
    match result.verdict {
        SeedVerdict::Held => "PASS",
        SeedVerdict::Violated => "FAIL",
        SeedVerdict::HarnessFault => "INCONCLUSIVE",
    }
}

fn processor() -> Option<String> {
    let text = fs::read_to_string("/proc/cpuinfo").ok()?;
    Some(digest(text.lines().filter(|line| line.starts_with("model")).take(2)))
}

fn unmarked(line: &str) -> Option<&str> {
    let rest = line.strip_prefix(MARK)?;
    rest.strip_prefix(' ').or(rest.is_empty().then_some(rest))
}

fn hex(hash: u64) -> String {
    format!("{hash:016x}")
}

fn digest<'a>(texts: impl IntoIterator<Item = &'a str>) -> String {
    hex(guest::fingerprint_of_bytes(Vec::from_iter(texts).join("\0").as_bytes()))
}
