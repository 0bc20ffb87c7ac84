//! What the judges say of a run. A judge that is not named has not looked.

use super::ViolationReport;
use crate::marks::Topic;
use serde::{Deserialize, Serialize};

/// Violations that are kept of each judge: the first few tell the story.
const MOST_PER_JUDGE: usize = 5;
/// The judges that ask whether a system serves, and look at none of its data.
const OF_SERVICE: [&str; 5] = ["no-stop", "starts-again", "recovery", "outage", "latency"];

/// What the judges say of a run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Judged {
    /// Answered operations in the history that they saw.
    pub operations: u64,
    /// Judges that saw it; and [marks](crate::marks) for warnings and for what was set aside.
    pub judges: Vec<String>,
    /// The first violations of each law.
    pub violations: Vec<ViolationReport>,
}

impl Judged {
    /// Adds what was said of another history.
    pub fn add(&mut self, other: Self) {
        self.operations = self.operations.saturating_add(other.operations);
        for judge in other.judges {
            if !self.judges.contains(&judge) {
                self.judges.push(judge);
            }
        }
        for found in other.violations {
            if self.found_by(&found.judge).len() < MOST_PER_JUDGE {
                self.violations.push(found);
            }
        }
    }

    /// Judges that have a verdict.
    pub(crate) fn names(&self) -> std::collections::BTreeSet<&str> {
        let objecting = self.violations.iter().map(|found| &found.judge);
        self.judges
            .iter()
            .filter(|judge| !crate::marks::is_mark(judge))
            .chain(objecting)
            .map(String::as_str)
            .collect()
    }

    pub(crate) fn has_checked_data(&self) -> bool {
        self.names().iter().any(|judge| !OF_SERVICE.contains(judge))
    }

    /// Notes a step that writes, and that the load has left out without being told to.
    #[doc(hidden)]
    pub fn add_unsent_write(&mut self, step: &str) {
        self.judges.push(Topic::Unsent.key(step));
    }

    pub(crate) fn unsent_writes(&self) -> Vec<&str> {
        self.judges.iter().filter_map(|judge| Topic::Unsent.value(judge)).collect()
    }

    /// The evidence of one judge.
    pub(crate) fn found_by(&self, judge: &str) -> Vec<&str> {
        let found = self.violations.iter().filter(|found| found.judge == judge);
        found.map(|found| found.evidence.as_str()).collect()
    }
}

impl FromIterator<Judged> for Judged {
    fn from_iter<I: IntoIterator<Item = Judged>>(parts: I) -> Self {
        let mut all = Self::default();
        parts.into_iter().for_each(|part| all.add(part));
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loud_judge_is_capped_and_drowns_no_other() {
        let round = |judge: &str| Judged {
            operations: 2,
            judges: vec![judge.to_owned()],
            violations: vec![ViolationReport { judge: judge.to_owned(), ..ViolationReport::default() }],
        };
        let all: Judged = ["a"; 9].into_iter().chain(["b"]).map(round).collect();
        assert_eq!((all.operations, all.judges.len()), (20, 2));
        assert_eq!((all.found_by("a").len(), all.found_by("b").len()), (MOST_PER_JUDGE, 1));
    }
}
