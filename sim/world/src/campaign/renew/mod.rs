//! Searches for the failure of an older case again.
//!
//! Any change of a program or of the harness shifts the timing of a run and renames its call sites, and a narrow case
//! then passes although its bug is still there. Its faults are still the best guess, so plans near it are tried.
//!
//! | module | what it holds |
//! |---|---|
//! | `search` | the order of the runs, and what they have shown |
//! | `aims` | the faults at the call sites that the programs have now |
//! | `vary` | the faults with other seeds, times and occurrences |

mod aims;
mod search;
mod vary;

use super::record::Record;
use super::{SweepOptions, failure_files};
use crate::Plan;
use reports::model::SeedResult;
pub(super) use search::{Fate, Search, is_harmless};
use std::collections::BTreeMap;
use std::io;
use std::path::Path;

/// What a search has come to.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Renewal {
    /// The first plan that fails, and its result.
    pub found: Option<(Plan, SeedResult)>,
    /// Plans that were run.
    pub tries: u64,
    /// The results of those that did not pass either, by what they say.
    pub others: BTreeMap<String, u64>,
    /// By each other checker that was violated, the first plan that did so, and its result.
    pub other_cases: BTreeMap<String, (Plan, SeedResult)>,
    /// The record of what was found, and its plan with all that the run has written into it.
    recorded: Option<(Record, Plan)>,
}

impl Renewal {
    /// Writes what was found as a complete case, without another run.
    ///
    /// # Errors
    /// If the file cannot be written, or nothing was found.
    pub fn write_case(&self, file: &Path, options: &SweepOptions) -> io::Result<()> {
        let ((_, result), (record, plan)) =
            self.found.as_ref().zip(self.recorded.as_ref()).ok_or(io::ErrorKind::NotFound)?;
        failure_files::write_case(file, plan, result, &options.scenario.program, &options.build)?;
        record.write_into(file)
    }
}

/// Runs `plan`, and then plans near it, until one violates `checker`, or any if none is named. `options` says how many
/// at most, and for how long. Calls `tried` after each.
pub fn renew(options: &SweepOptions, plan: &Plan, checker: Option<&str>, tried: impl Fn()) -> Renewal {
    let mut search = Search::new(options, plan, checker, &tried);
    search.run_the_case();
    search.run_nearby();
    search.renewal
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Stage;
    use crate::campaign::fixture::{idle, options, staged};
    use std::time::Duration;

    /// Fails if its machine is down at one moment.
    async fn narrow(stage: Stage) -> Result<(), &'static str> {
        idle(&stage, &["a"]);
        let look = async {
            rt::time::sleep(Duration::from_millis(1200)).await;
            stage.world().is_running(stage.machines()["a"])
        };
        let (is_up, _) = tokio::join!(look, stage.inject_faults(Duration::from_secs(5)));
        is_up.then_some(()).ok_or("nobody was there")
    }

    #[test]
    fn a_fault_that_has_come_to_miss_is_varied_until_it_hits() {
        let fault = "[[fault]]\nat_ms = 1000\nfor_ms = 100\nkind = 'crash'\nnodes = ['a']";
        let plan =
            Plan::from_toml(&format!("scenario = 'narrow'\nseed = 1\nduration_ms = 5000\n{fault}")).unwrap();
        let search = |jobs, checker| {
            let options = SweepOptions { jobs, seeds: 100, ..options(staged("narrow", narrow)) };
            renew(&options, &plan, checker, || ())
        };
        let (found, _) = search(1, None).found.unwrap();
        let crate::Fault { at_ms, for_ms, ref kind } = found.faults[0];
        assert!(*kind == plan.faults[0].kind && (at_ms..=at_ms + for_ms).contains(&1200), "{found:?}");
        assert_eq!(search(3, None).found.unwrap().0, found);

        let other = search(1, Some("lost-write"));
        assert!(other.found.is_none() && other.tries == 100, "{other:?}");
        assert_eq!(Vec::from_iter(other.others.keys()), ["violated invariant"]);
    }
}
