//! The detection score as summaries and trends show it: how many known bugs are found, and what changed. How soon
//! each is found is left to [`crate::mutants`].

use crate::format::list;
use crate::model::{DetectionScore, Report};
use crate::mutants::MutantReport;

impl From<&MutantReport> for DetectionScore {
    fn from(report: &MutantReport) -> Self {
        let bugs = report.mutants.iter().map(|mutant| (mutant.name.clone(), mutant.is_found())).collect();
        DetectionScore { commit: report.build.commit.clone(), bugs }
    }
}

impl Report {
    /// The same report with this score beside its seeds.
    pub fn with_score(mut self, score: Option<DetectionScore>) -> Self {
        if let Some(simulation) = &mut self.simulation {
            simulation.score = score;
        }
        self
    }
}

impl DetectionScore {
    pub(crate) fn found(&self) -> usize {
        self.bugs.values().filter(|found| **found).count()
    }

    /// `3 of 4 (at 4f0c2d9)`.
    pub(crate) fn text(&self) -> String {
        format!("{} of {} (at {})", self.found(), self.bugs.len(), self.commit)
    }

    /// A phrase for each kind of change, with the names of its bugs.
    pub(crate) fn changes(&self, before: &DetectionScore) -> Vec<String> {
        let (mut lost, mut gained, mut missed) = (Vec::new(), Vec::new(), Vec::new());
        for (name, found) in &self.bugs {
            match (before.bugs.get(name).copied(), *found) {
                (Some(true), false) => lost.push(name),
                (Some(false) | None, true) => gained.push(name),
                (None, false) => missed.push(name),
                _ => {}
            }
        }
        let absent: Vec<&String> = before.bugs.keys().filter(|name| !self.bugs.contains_key(*name)).collect();
        let kinds = [
            ("no longer found", lost),
            ("newly found", gained),
            ("added and not found", missed),
            ("not run this time", absent),
        ];
        let changed = kinds.into_iter().filter(|(_, names)| !names.is_empty());
        changed.map(|(what, names)| format!("{what}: {}", list(&names, 10))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::trend::Trend;

    fn scored(commit: &str, bugs: &[(&str, bool)]) -> Report {
        let mut report = crate::sample::report();
        report.build.commit = commit.into();
        let bugs = bugs.iter().map(|&(name, found)| (name.to_owned(), found)).collect();
        report.with_score(Some(DetectionScore { commit: commit.into(), bugs }))
    }

    #[test]
    fn summary_and_trend_show_the_score_and_what_changed() {
        let before = scored("one", &[("a", true), ("b", false), ("c", true), ("d", true)]);
        let now = scored("two", &[("a", false), ("b", true), ("c", true), ("e", false)]);
        let mut trend = Trend::default();
        // A commit without a score does not hide the change.
        for report in [&before, &crate::sample::report(), &now] {
            trend.add(report);
        }
        for text in [crate::markdown::summary(&now, Some(&before)), crate::html::trend::page(&trend)] {
            for part in [
                "3 of 4 (at one)",
                "2 of 4 (at two)",
                "no longer found: a",
                "newly found: b",
                "added and not found: e",
                "not run this time: d",
            ] {
                assert!(text.contains(part), "{part}\n{text}");
            }
        }
    }
}
