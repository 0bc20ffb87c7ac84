//! Which known cases are to be bisected, and what came of it. Building and replaying is the caller's.

use crate::format::list;
use crate::trend::{CaseState, KnownCase, Trend};
use serde::{Deserialize, Serialize};

/// The result of looking for the commit from which on a case fails. Commits are a short hash and a subject.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Bisection {
    /// The first bad commit is among these: one, unless commits had to be skipped.
    FirstBad(Vec<String>),
    /// It fails at the beginning of the range, too.
    AlreadyBad(String),
    /// It holds in a clean checkout of the end of the range.
    NotReproduced(String),
    /// This end of the range does not build, cannot run the case, or fails by another judge.
    Untestable(String),
}

impl Bisection {
    /// The result in a line.
    pub fn text(&self) -> String {
        match self {
            Bisection::FirstBad(commits) => match commits.as_slice() {
                [commit] => format!("first bad commit: {commit}"),
                _ => {
                    format!("commits were skipped; the first bad commit is one of {}", list(commits, 10))
                }
            },
            Bisection::AlreadyBad(commit) => format!("already fails at {commit}"),
            Bisection::NotReproduced(commit) => format!("passes in a clean checkout of {commit}"),
            Bisection::Untestable(commit) => {
                format!(
                    "unknown: {commit} does not build, cannot replay the case, or fails a different checker"
                )
            }
        }
    }
}

impl Trend {
    /// Places of the cases to bisect, each with the commit of the campaign before it began to fail. One case stands for
    /// all that began to fail with the same judge at the same commit: each step is a build.
    pub fn to_bisect(&self) -> Vec<(usize, String)> {
        let mut groups: Vec<_> =
            self.cases.iter().filter(|case| case.bisection.is_some()).filter_map(group).collect();
        let mut found = Vec::new();
        for (place, case) in self.cases.iter().enumerate() {
            let Some(own) = group(case).filter(|own| !groups.contains(own)) else { continue };
            groups.push(own);
            let commits = self.campaigns.iter().rev().map(|campaign| &campaign.build.commit);
            let before =
                commits.skip_while(|commit| **commit != case.since).find(|commit| **commit != case.since);
            found.extend(before.map(|commit| (place, commit.clone())));
        }
        found
    }
}

/// Since when a case fails, and how; `None` if it violates nothing.
fn group(case: &KnownCase) -> Option<(&str, String)> {
    let kind = crate::trend::kind_of_failure(&case.reason);
    (case.state == CaseState::Fails && kind != "harness fault").then_some((case.since.as_str(), kind))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_regression_is_bisected_once_and_shown() {
        let (mut trend, mut report) = (Trend::default(), crate::sample::report());
        let seeds = &mut report.simulation.as_mut().unwrap().seeds;
        seeds[60].violations[0].judge = "durability".into();
        // Each adds two cases of one judge, and a harness fault. Nothing came before the first.
        for commit in ["one", "two"] {
            report.build.commit = commit.into();
            trend.add(&report);
        }
        assert_eq!(trend.to_bisect(), [(3, "one".to_owned())]);
        trend.cases[3].bisection = Some(Bisection::FirstBad(vec!["4f0c2d9 (sync later)".into()]));
        assert!(trend.to_bisect().is_empty());
        assert!(crate::html::trend::page(&trend).contains("first bad commit: 4f0c2d9 (sync later)"));
        trend.cases[3].became(CaseState::Fixed, "three");
        trend.cases[3].became(CaseState::Fails, "four");
        assert_eq!(trend.cases[3].bisection, None, "that was another regression");
    }
}
