//! A replay beside the recorded run: is it the same, and if not, why.

use super::files::Look;
use super::{Difference, DifferenceKind as Kind, Record, Run, Surroundings, verdict};
use crate::scenario::{Inputs, Outcome, Program};
use std::collections::{BTreeMap, BTreeSet};

/// So many files are named, and the others counted.
const MOST_FILES: usize = 3;

/// What a replay is to the recorded run.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Comparison {
    /// Its events and its verdict are the same.
    Same,
    /// They are not.
    Other {
        /// The recorded verdict and hash, in words.
        recorded: String,
        /// The inputs that differ, a phrase each. Without any, the harness has broken its promise.
        reasons: Vec<String>,
    },
}

impl Record {
    /// True if [`Record::compare`] has something to compare with.
    pub fn has_run(&self) -> bool {
        self.run.is_some()
    }

    /// `None` if no run was recorded, or the harness has ended this one.
    pub fn compare(&self, program: &Program, outcome: &Outcome, inputs: &Inputs) -> Option<Comparison> {
        let was = self.run.as_ref().filter(|_| Record::can_hold(&outcome.result))?;
        if (was.hash.as_str(), was.verdict.as_str()) == (&outcome.result.event_hash, verdict(&outcome.result))
        {
            return Some(Comparison::Same);
        }
        let violated =
            if was.violated.is_empty() { String::new() } else { format!(" ({})", was.violated.join(", ")) };
        let reasons = shortened(self.differences(program, outcome, inputs));
        Some(Comparison::Other { recorded: format!("{}{violated}, hash {}", was.verdict, was.hash), reasons })
    }

    /// All inputs in which a run differs from the recorded one.
    #[doc(hidden)]
    pub fn differences(&self, program: &Program, outcome: &Outcome, inputs: &Inputs) -> Vec<Difference> {
        let Some(was) = &self.run else { return Vec::new() };
        let here = program.surroundings.clone().unwrap_or_default();
        let mut reasons = was.differences(&Run::of(outcome, inputs));
        reasons
            .extend(self.other_variables(Some(&here)).into_iter().map(|text| Kind::Environment.saying(text)));
        let [read, other_read] = Look::Read.others(&self.read, &inputs.read, &here);
        let [seen, other_seen] = Look::Seen.others(&self.seen, &inputs.only_seen(&here), &here);
        let mut files = [self.changed_files(&here), read, seen].concat();
        if files.is_empty() && reasons.is_empty() {
            files = [other_read, other_seen].concat();
        }
        reasons.extend(files);
        let secrets =
            self.environment.iter().flat_map(|recorded| recorded.secrets.intersection(&here.secrets));
        reasons.extend(secrets.map(|name| {
            Kind::Secret.saying(format!("perhaps the secret {name}, whose value is never recorded"))
        }));
        reasons
    }

    /// What is known to differ before any run; `None` if nothing is.
    pub fn warning(&self, here: Option<&Surroundings>) -> Option<String> {
        let nowhere = Surroundings::default();
        let variables = self.other_variables(here).into_iter();
        let files = shortened(self.changed_files(here.unwrap_or(&nowhere)));
        let lines: String = variables.chain(files).map(|line| format!("\n  {line}")).collect();
        (!lines.is_empty()).then(|| {
            format!("warning: this case was found with other files or variables, so the run may go another way:{lines}")
        })
    }

    /// The variables and images that are not as they were recorded, a phrase each.
    pub fn other_variables(&self, here: Option<&Surroundings>) -> Vec<String> {
        self.environment.iter().zip(here).flat_map(|(recorded, here)| differences(recorded, here)).collect()
    }

    fn changed_files(&self, here: &Surroundings) -> Vec<Difference> {
        [Look::Read.changes(&self.read, here), Look::Seen.changes(&self.seen, here)].concat()
    }
}

impl Run {
    fn differences(&self, now: &Run) -> Vec<Difference> {
        let bug = |run: &Run| run.mutant.clone().unwrap_or_else(|| "none".to_owned());
        let build = match self.version == now.version {
            true => "the binary that runs it is another build".to_owned(),
            false => format!("Seedstorm was version {}, and is {}", self.version, now.version),
        };
        let has_other_processor =
            self.processor.is_some() && now.processor.is_some() && self.processor != now.processor;
        let all = [
            (self.plan != now.plan, Kind::Plan, "the plan was edited".to_owned()),
            (
                (&self.version, &self.build) != (&now.version, &now.build) || now.build.is_empty(),
                Kind::Build,
                build,
            ),
            (
                self.mutant != now.mutant,
                Kind::Build,
                format!("the known bug was {}, and is {}", bug(self), bug(now)),
            ),
            (has_other_processor, Kind::Processor, "the processor is another model".to_owned()),
        ];
        all.into_iter().filter_map(|(differs, kind, words)| differs.then(|| kind.saying(words))).collect()
    }
}

fn differences(recorded: &Surroundings, here: &Surroundings) -> Vec<String> {
    let (was, now) = (recorded.described(), here.described());
    // One that only one of them has read comes with a changed file.
    let variables = was.iter().filter_map(|(name, was)| {
        let now = now.get(name).filter(|now| *now != was)?;
        Some(format!("the variable {name} was {was}, and is {now}"))
    });
    let names: BTreeSet<&String> = recorded.searched.keys().chain(here.searched.keys()).collect();
    let searched = names.into_iter().filter_map(|name| {
        let [was, now] = [recorded, here].map(|it| it.searched.get(name).cloned().unwrap_or_default());
        (was != now).then(|| format!("of {name}, programs were given {was:?}, and are given {now:?}"))
    });
    let images = recorded.images.iter().filter_map(|(name, was)| {
        let now = here.images.get(name).filter(|now| *now != was)?;
        Some(format!("the image {name} was {was}, and is {now}"))
    });
    variables.chain(searched).chain(images).collect()
}

/// Their phrases. Of the files of each kind, the first few are kept.
fn shortened(differences: Vec<Difference>) -> Vec<String> {
    let mut by_kind = BTreeMap::<Kind, Vec<String>>::new();
    differences.into_iter().for_each(|it| by_kind.entry(it.kind).or_default().push(it.text));
    for (kind, word) in
        [(Kind::Changed, "changed"), (Kind::Missing, "missing"), (Kind::New, "new"), (Kind::Other, "other")]
    {
        let lines = by_kind.entry(kind).or_default();
        if let more @ 2.. = lines.len().saturating_sub(MOST_FILES) {
            lines.truncate(MOST_FILES);
            lines.push(format!("{word}: {more} more files"));
        }
    }
    by_kind.into_values().flatten().collect()
}
