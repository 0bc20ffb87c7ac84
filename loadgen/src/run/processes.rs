//! The same load against a cluster of processes, while faults happen.

use super::drive;
use super::embedded::Data;
use super::polling::Observed;
use crate::faults::{Fault, Nemesis, NodeSettings, PARTITIONS};
use crate::schedule::Shape;
use crate::{LoadError, LoadOptions, Progress};
use reports::model::{LoadReport, LoadResults};
use seedstorm_load::time_elections;
use std::path::PathBuf;
use std::time::Duration;

/// Load after the end of the last fault, which shows how the cluster comes back.
const RECOVERY: Duration = Duration::from_secs(5);

/// Starts a cluster of processes, drives it while `faults` happen, stops it. Blocks like [`run`](crate::run()).
///
/// `program` is the program `node`; without it, the one that is running has to be `loadgen`, which can be a node as
/// well. Only the target rate is driven, until some seconds after the last fault at least. `options.targets` are those
/// of the cluster, whatever was set.
///
/// # Errors
/// [`LoadError`]; also if a node does not come back, or if nobody can tell whether writes were lost.
pub fn run_with_faults(
    options: LoadOptions,
    faults: Vec<Fault>,
    program: Option<PathBuf>,
    progress: &dyn Progress,
) -> Result<LoadReport, LoadError> {
    with_faults_by_request(options, faults, program, progress).map(|results| results.load)
}

/// The same, with the figures of each request.
pub(crate) fn with_faults_by_request(
    mut options: LoadOptions,
    faults: Vec<Fault>,
    program: Option<PathBuf>,
    progress: &dyn Progress,
) -> Result<LoadResults, LoadError> {
    let over = faults.iter().map(Fault::end).max().unwrap_or_default().saturating_add(RECOVERY);
    options.step_seconds = options.step_seconds.max(over.as_secs_f64());
    options.ladder = false;
    options.knee = false;
    // Before anything is started: a wrong option should cost nothing.
    options.check()?;
    if let Some(Shape::Recorded(times)) = options.schedule.as_ref().map(|pattern| &pattern.shape)
        && let Some(end) = times.last().filter(|end| **end < over)
    {
        let reason = format!("the recording ends after {end:?}; the faults need load for {over:?}");
        return Err(LoadError::Option { option: "--schedule", reason });
    }
    let data = Data::new(options.data.as_deref())?;
    let settings = NodeSettings {
        program,
        workers: options.workers,
        folder: data.path().to_owned(),
        token: options.token.clone(),
        has_links: faults.iter().any(|fault| fault.kind.is_of_links()),
        has_shim: faults.iter().any(|fault| fault.kind.needs_shim()),
    };
    let names = settings.names();
    for fault in &faults {
        let refuse = |reason| LoadError::Option { option: "--fault", reason };
        fault.check(&names, PARTITIONS).map_err(refuse)?;
    }
    let spans = faults.iter().map(|fault| fault.at..fault.end().saturating_add(RECOVERY)).collect();
    let mut nemesis = Nemesis::start(&settings, faults)?;
    let nodes = names.into_iter().zip(nemesis.api_urls()).collect();
    let observed = Observed {
        nodes,
        token: options.token.clone(),
        are_processes: true,
        faults: spans,
        ..Observed::default()
    };
    options.targets = nemesis.api_urls();
    if !options.spread {
        options.targets.truncate(1);
    }
    let target =
        format!("cluster of processes: 1 control + {} workers, {PARTITIONS} partitions", options.workers);
    let report = drive(&options, |load| load.name = Some(target), progress, &observed, Some(&mut nemesis));
    drop(nemesis);
    // Only now: the nodes write to it until they end.
    drop(data);
    let mut report = report?;
    time_elections(&mut report.load.faults, &report.load.detail.leaderships);
    Ok(report)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Silent;
    use crate::schedule::Pattern;

    #[test]
    fn a_fault_beyond_all_time_is_refused() {
        let fault = Fault { at: Duration::MAX, .."at 1s crash worker-1".parse().expect("a fault") };
        let error =
            run_with_faults(LoadOptions::default(), vec![fault], None, &Silent).expect_err("too late");
        assert!(error.to_string().starts_with("--duration: "), "{error}");
    }

    #[test]
    fn a_recording_that_ends_before_a_fault_does_is_refused() {
        let times = [Duration::ZERO, Duration::from_secs(11)];
        let pattern =
            Pattern { text: "replay:a".to_owned(), shape: Shape::Recorded(times.into()), poisson: false };
        let options = LoadOptions { schedule: Some(pattern), ..LoadOptions::default() };
        let fault = "at 10s crash worker-1 for 2s".parse().expect("a fault");
        let error = run_with_faults(options, vec![fault], None, &Silent).expect_err("too short");
        let expected = "--schedule: the recording ends after 11s; the faults need load for 17s";
        assert_eq!(error.to_string(), expected);
    }
}
