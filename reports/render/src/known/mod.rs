//! What all forms say of `[[known]]` entries, and of a campaign beside its verdict.

use crate::coverage::quoted;
use crate::format::{capital, count, list, plural};
use crate::marks::{Age, Topic};
use crate::model::{Judged, SeedResult, SeedVerdict, SimulationReport};
use crate::record::Damage;
use std::collections::{BTreeMap, BTreeSet};

/// What stands above an entry to paste.
pub(crate) const PASTE: &str = "To set it aside, add this to the system file";

/// And above the command that keeps a case.
pub(crate) const KEEP: &str = "To keep it as a regression test, for `--cases`";

/// A sentence about a campaign that does not change its verdict.
pub(crate) struct Remark {
    pub text: String,
    /// Somebody should do something about it.
    pub is_warning: bool,
    /// And not about how the campaign has run.
    pub is_about_the_system: bool,
}

/// Clauses that differ only in the step that they begin with become one.
fn folded(clauses: BTreeMap<&str, u64>) -> Vec<(String, u64)> {
    let mut all = Vec::<(&str, Vec<String>, u64)>::new();
    for (clause, runs) in clauses {
        let named = clause.strip_prefix('`').and_then(|it| it.split_once("` "));
        let (step, rest) = named.map_or((None, clause), |(step, rest)| (Some(step.to_owned()), rest));
        match all.iter_mut().find(|it| it.0 == rest && step.is_some() && !it.1.is_empty()) {
            Some((_, steps, most)) => (steps.extend(step), *most = runs.max(*most)).0,
            None => all.push((rest, Vec::from_iter(step), runs)),
        }
    }
    let clause = |rest: &str, steps: &[String]| match steps.len() {
        0 => rest.to_owned(),
        1 => format!("{} {rest}", quoted(steps, 1)),
        _ => format!("each of {} {rest}", quoted(steps, usize::MAX)),
    };
    all.into_iter().map(|(rest, steps, runs)| (clause(rest, &steps), runs)).collect()
}

impl SeedResult {
    /// It has findings, and all of them are set aside.
    pub fn is_set_aside(&self) -> bool {
        self.verdict == SeedVerdict::Held && self.marks(Topic::SetAside).next().is_some()
    }
}

impl SimulationReport {
    /// By value, the runs that have a mark of this topic, folded ones too.
    pub(crate) fn runs_with(
        &self,
        topic: Topic,
        counts: impl Fn(&SeedResult) -> bool,
    ) -> BTreeMap<&str, u64> {
        let folded = self.folded.iter().flat_map(|folded| &folded.reached);
        let folded = folded.filter_map(|(key, (_, seeds))| Some((topic.value(key)?, *seeds)));
        let whole = self.seeds.iter().filter(|seed| counts(seed)).flat_map(|seed| seed.marks(topic));
        let mut runs = BTreeMap::new();
        for (value, seeds) in folded.chain(whole.map(|value| (value, 1))) {
            *runs.entry(value).or_default() += seeds;
        }
        runs
    }

    /// Of the runs that did not fail, those that have a mark of this topic. A run has one of it at most.
    pub(crate) fn held_with(&self, topic: Topic) -> u64 {
        self.runs_with(topic, |seed| seed.verdict == SeedVerdict::Held).values().sum()
    }

    /// The names of the file's entries, with their reasons.
    pub(crate) fn known_entries(&self) -> impl Iterator<Item = (&str, &str)> {
        self.expected.marks(Topic::Known).filter_map(|entry| entry.split_once('\n'))
    }

    /// `runs: 3 began at the first start, 20 on a warmed-up system, 5 after earlier faults`.
    pub(crate) fn ages_text(&self) -> Option<String> {
        let runs = self.runs_with(Topic::Age, |_| true);
        let [first, grown, survivor] = Age::ALL.map(|age| count(runs.get(age.word()).copied().unwrap_or(0)));
        (!runs.is_empty()).then(|| {
            format!("runs: {first} began at the first start, {grown} on a warmed-up system, {survivor} after earlier faults")
        })
    }

    /// `9 runs (such as seed 3), of which 2 failed for another reason`.
    fn runs_text(&self, entry: &str, runs: u64) -> String {
        let seeds = self.seeds.iter().filter(|seed| seed.marks(Topic::SetAside).any(|name| name == entry));
        let example = seeds.clone().min_by_key(|seed| !seed.is_set_aside());
        let failed = seeds.filter(|seed| seed.verdict == SeedVerdict::Violated).count() as u64;
        let (mut text, such_as) = (plural(runs, "run"), if runs > 1 { "such as " } else { "" });
        text.extend(example.map(|seed| format!(" ({such_as}seed {})", seed.seed)));
        text.extend((failed > 0).then(|| format!(", of which {} failed for another reason", count(failed))));
        text
    }

    /// What each entry has set aside, what that has left unchecked, and the campaign's notes.
    pub(crate) fn remarks(&self) -> Vec<Remark> {
        let runs = self.runs_with(Topic::SetAside, |_| true);
        let entry = |(name, reason): (&str, &str)| {
            let text = match runs.get(name) {
                Some(runs) => {
                    format!("Set aside as known in {}: {name}. Reason: {reason}", self.runs_text(name, *runs))
                }
                None if self.shard.is_some() => format!("A known entry matched no run of this shard: {name}"),
                None if self.ran() < self.seeds_requested => {
                    format!("A known entry matched none of the seeds that ran: {name}")
                }
                None => format!(
                    "A known entry matched no run; remove it if its bug is fixed: {name}. Reason: {reason}"
                ),
            };
            Remark {
                text,
                is_warning: !runs.contains_key(name) && self.shard.is_none(),
                is_about_the_system: true,
            }
        };
        let cut_short = self.runs_with(Topic::CutShort, |seed| seed.verdict == SeedVerdict::Held);
        let cut_short = cut_short
            .into_iter()
            .map(|(why, runs)| format!("What went wrong earlier cut {} short: {why}.", plural(runs, "run")));
        let record = self.record();
        let trials = BTreeSet::from_iter(record.grid.cells.iter().flat_map(|it| &it.seeds));
        let of_trials = self.runs_with(Topic::Omission, |seed| trials.contains(&seed.seed));
        let counted = |topic, words: &'static str, are_of_trials: bool| {
            let mut clauses = self.runs_with(topic, |_| true);
            clauses.retain(|it, _| of_trials.contains_key(it) == are_of_trials);
            // All trials of a flow share most omissions, so their counts say nothing.
            folded(clauses).into_iter().map(move |(what, runs)| match what.trim_end_matches('.') {
                what if are_of_trials => format!("{}.", capital(what)),
                what => format!("{words} {}: {what}.", plural(runs, "run")),
            })
        };
        let others = cut_short.chain(counted(Topic::Excused, "Not counted in", false));
        let others = others.chain(counted(Topic::Omission, "In", true));
        let search = &record.search;
        let untried = Some(search.untried()).filter(|names| !names.is_empty() && self.shard.is_none());
        let untried = untried.map(|names| format!("Techniques not tried yet: {}.", list(&names, 4)));
        let of_the_campaign =
            counted(Topic::Omission, "In", false).chain(self.expected.notes().map(str::to_owned));
        let of_the_campaign = of_the_campaign.chain(untried).map(|it| (it, false));
        let others = others.map(|it| (it, true)).chain(of_the_campaign);
        // One that has only accepted warnings is named among what was not counted.
        let covered = self.runs_with(Topic::Covered, |_| true);
        let is_used = |name: &str| covered.keys().any(|it| it.lines().next() == Some(name));
        let entries = self.known_entries().filter(|(name, _)| runs.contains_key(name) || !is_used(name));
        let entries = entries.map(entry).chain(self.wide_entries());
        entries
            .chain(others.map(|(text, is_about_the_system)| Remark {
                text,
                is_warning: false,
                is_about_the_system,
            }))
            .collect()
    }

    /// An entry that has set aside several signatures may hide a second bug.
    fn wide_entries(&self) -> impl Iterator<Item = Remark> {
        let mut covered = BTreeMap::<_, Vec<_>>::new();
        for (entry, signature) in
            self.runs_with(Topic::Covered, |_| true).into_keys().filter_map(|it| it.split_once('\n'))
        {
            covered.entry(entry).or_default().push(signature);
        }
        covered.into_iter().filter(|(entry, all)| all.len() > 1 && !entry.contains(Damage::LABEL)).map(
            |(entry, all)| Remark {
                text: format!(
                    "The known entry {entry} covers what may be {} bugs: {}.",
                    all.len(),
                    list(&all, 5)
                ),
                is_warning: true,
                is_about_the_system: true,
            },
        )
    }
}

impl Judged {
    /// Notes that a `[[known]]` entry has set a finding aside. It stands among the judges as a mark.
    pub fn add_set_aside(&mut self, entry: &str, reason: &str) {
        self.judges.push(Topic::SetAside.key(&format!("{entry} ({reason})")));
    }

    /// `Set aside as known: …`, if anything was.
    pub(crate) fn set_aside_text(&self) -> Option<String> {
        let entries = Vec::from_iter(self.judges.iter().filter_map(|judge| Topic::SetAside.value(judge)));
        (!entries.is_empty()).then(|| format!("Set aside as known: {}.", entries.join("; ")))
    }
}

#[cfg(test)]
mod tests;
