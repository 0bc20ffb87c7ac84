//! The same load several times, and an earlier report to compare it with.

use super::output::read_by_request;
use crate::{CancelToken, LoadError};
use anyhow::Context;
use reports::comparison::{check, compare};
use reports::model::{LoadFault, LoadReport, LoadResults, LoadSecond, StepBreakdown};
use seedstorm_load_generator::internal::{reasons, together};
use std::path::Path;

/// Drives a load so many times, and joins the reports: the steps of each run follow those of the one before.
pub(crate) fn repeat(
    times: usize,
    cancel: &CancelToken,
    drive: impl Fn() -> Result<LoadResults, LoadError>,
) -> Result<LoadResults, LoadError> {
    let mut all = drive()?;
    for _ in 1..times {
        if cancel.is_cancelled() || all.load.aborted {
            break;
        }
        let LoadResults { load, breakdowns, .. } = drive()?;
        join(&mut all.load, load);
        all.breakdowns.extend(breakdowns);
    }
    Ok(all)
}

fn join(all: &mut LoadReport, one: LoadReport) {
    let from = all.seconds.last().map_or(0.0, |last| last.at_seconds + 1.0);
    let later = |second: LoadSecond| LoadSecond { at_seconds: from + second.at_seconds, ..second };
    all.seconds.extend(one.seconds.into_iter().map(later));
    let later = |fault: LoadFault| LoadFault {
        from_seconds: from + fault.from_seconds,
        to_seconds: from + fault.to_seconds,
        ..fault
    };
    all.faults.extend(one.faults.into_iter().map(later));
    all.detail.append(one.detail, from as u64);
    all.aborted |= one.aborted;
    all.repeats_from.push(all.steps.len());
    all.steps.extend(one.steps);
    if !all.knees.is_empty() {
        all.knees = reports::knee::knees(all);
    }
    all.consistency = match (all.consistency.take(), one.consistency) {
        (Some(left), Some(right)) => Some(together(left, right)),
        (left, right) => left.or(right),
    };
    let unchecked: Vec<String> = all.unchecked.take().into_iter().chain(one.unchecked).collect();
    all.unchecked = reasons(&unchecked);
    all.judged.add(one.judged);
    all.elapsed_seconds += one.elapsed_seconds;
}

/// An earlier report.
pub(crate) struct Baseline {
    name: String,
    load: LoadReport,
    concurrency: Option<u64>,
}

fn concurrency(breakdowns: &[StepBreakdown]) -> Option<u64> {
    breakdowns.first()?.concurrency
}

impl Baseline {
    /// Reads it, and refuses one that so many runs cannot be compared with: that should cost nothing.
    pub(crate) fn read(path: &Path, runs: usize) -> anyhow::Result<Self> {
        let name = path.display().to_string();
        let (report, breakdowns) = read_by_request(path)?;
        let load = report.load.with_context(|| format!("{name} has no load results"))?;
        check(runs, &load).map_err(|reason| anyhow::anyhow!("--baseline {name}: {reason}"))?;
        Ok(Self { name, load, concurrency: concurrency(&breakdowns) })
    }

    /// Says in the report how it compares.
    pub(crate) fn compare(&self, load: &mut LoadReport, breakdowns: &[StepBreakdown]) -> anyhow::Result<()> {
        if let Some((then, now)) = self.concurrency.zip(concurrency(breakdowns)) {
            anyhow::ensure!(
                then == now,
                "--baseline {}: it had {then} users, and this run has {now}; give both the same",
                self.name
            );
        }
        let found = compare(load, &self.load, &self.name);
        load.comparison =
            Some(found.map_err(|reason| anyhow::anyhow!("--baseline {}: {reason}", self.name))?);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use reports::model::{LoadConsistency, LoadStep};
    use std::cell::Cell;

    /// A run of one step, whose writes are all stored but for `lost`.
    fn run(lost: u64) -> LoadReport {
        let second = |at| LoadSecond { at_seconds: at, ..LoadSecond::default() };
        let held = lost == 0;
        LoadReport {
            steps: vec![LoadStep { target_rps: 200.0, ..LoadStep::default() }],
            seconds: vec![second(0.0), second(1.0)],
            consistency: Some(LoadConsistency { acknowledged: 10, unknown: 2, stored: 10 - lost, held }),
            elapsed_seconds: 2.5,
            ..LoadReport::default()
        }
    }

    #[test]
    fn repeated_runs_are_one_report_and_hide_no_loss() {
        let number = Cell::new(0);
        let drive = || {
            number.set(number.get() + 1);
            let faults = vec![LoadFault { from_seconds: 0.5, to_seconds: 1.0, ..LoadFault::default() }];
            let mut results = LoadResults::from(LoadReport { faults, ..run(u64::from(number.get() == 2)) });
            results.breakdowns.push(StepBreakdown::default());
            results.breakdowns[0].concurrency = Some(number.get());
            Ok(results)
        };
        let LoadResults { load: all, breakdowns, .. } =
            repeat(3, &CancelToken::new(), drive).expect("no run fails");
        assert_eq!(breakdowns.iter().filter_map(|one| one.concurrency).collect::<Vec<_>>(), [1, 2, 3]);
        let faults: Vec<_> = all.faults.iter().map(|fault| (fault.from_seconds, fault.to_seconds)).collect();
        assert_eq!(faults, [(0.5, 1.0), (2.5, 3.0), (4.5, 5.0)]);
        assert_eq!((all.steps.len(), all.elapsed_seconds), (3, 7.5));
        assert_eq!(all.repeats_from, [1, 2]);
        let at: Vec<f64> = all.seconds.iter().map(|second| second.at_seconds).collect();
        assert_eq!(at, [0.0, 1.0, 2.0, 3.0, 4.0, 5.0]);
        // Unknown writes of other runs make up for what is lost, but not for its verdict.
        let found = all.consistency.expect("every run was checked");
        assert_eq!((found.acknowledged, found.unknown, found.stored, found.held), (30, 6, 29, false));
    }

    #[test]
    fn a_run_that_nobody_could_check_is_told() {
        let mut all = run(0);
        join(&mut all, LoadReport { consistency: None, unchecked: Some("status 500".to_owned()), ..run(0) });
        join(&mut all, run(0));
        assert_eq!(all.unchecked.as_deref(), Some("status 500"));
    }

    #[test]
    fn a_cancelled_run_is_not_repeated() {
        let cancel = CancelToken::new();
        let drive = || {
            cancel.cancel();
            Ok(run(0).into())
        };
        assert_eq!(repeat(3, &cancel, drive).expect("no run fails").load.steps.len(), 1);
    }

    #[test]
    fn an_aborted_run_is_not_repeated() {
        let drive = || Ok(LoadReport { aborted: true, ..run(0) }.into());
        assert_eq!(repeat(3, &CancelToken::new(), drive).expect("no run fails").load.steps.len(), 1);
    }
}
