//! `loadgen journey`: what MetricStream carries in each of its serving modes, one after the other.

use crate::run::run_on;
use crate::{Bars, CancelToken, LoadError, LoadOptions, Progress, Slo, check_writable};
use anyhow::Context;
use reports::journey::{Stage, text};
use reports::terminal::DUE;
use reports::verdict::{HalfVerdict, correctness};
use seedstorm_console::{eprintln, print, println};
use seedstorm_load::cli::write_file;
use server::Mode;
use server::embedded::EmbeddedOptions;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub(crate) const EXAMPLES: &str = "Examples:
  loadgen journey                            a few minutes
  loadgen journey --duration 10s --page journey.html
  loadgen journey --slo 'p99<20ms'           what each mode sustains under a tighter limit

Exit codes: 0 each mode's highest rate was found; 1 lost or duplicated writes; 2 usage error,
harness error, writes that could not be read back, or interrupted; 3 a mode did not sustain the
first rate.";

/// The modes in the order in which servers grew up.
const MODES: [(Mode, &str, &str); 4] = [
    (Mode::Sequential, "sequential", "one request after the other"),
    (Mode::Threads, "threads", "a pool of threads"),
    (Mode::Async, "async", "an async runtime"),
    (Mode::Cluster, "cluster", "several nodes, 3 replicas"),
];

/// Batches of metrics.
const SCENARIO: &str = include_str!("../../scenarios/ingest.toml");

/// Requests that can be under way at once. A server that was offered too much works them off while the next step
/// settles, which a slow one could not do with more.
const USERS: usize = 512;

/// What the command line says.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct JourneyArguments {
    /// Rate to climb to, in requests a second; the search goes on up to four times as much
    #[arg(long, value_name = "RATE", default_value_t = 10_000.0)]
    rps: f64,

    /// The first rate
    #[arg(long, value_name = "RATE", default_value_t = 50.0)]
    first_rps: f64,

    /// Length of each step's measured part
    #[arg(long, value_name = "TIME", default_value = "2s", value_parser = humantime::parse_duration)]
    duration: Duration,

    /// Warm-up before it; not measured
    #[arg(long, value_name = "TIME", default_value = "1500ms", value_parser = humantime::parse_duration)]
    settle: Duration,

    /// Limits that a rate must meet
    #[arg(long, value_name = "LIMITS", default_value = "p99<100ms")]
    slo: Slo,

    /// Most requests in flight at once
    #[arg(long, value_name = "COUNT", default_value_t = USERS)]
    users: usize,

    /// Worker nodes of the cluster
    #[arg(long, value_name = "COUNT", default_value_t = 3)]
    workers: usize,

    /// Write the results as JSON
    #[arg(long, value_name = "FILE")]
    json: Option<PathBuf>,

    /// Write them as an HTML page
    #[arg(long, value_name = "FILE")]
    page: Option<PathBuf>,
}

/// Searches for the highest rate of each mode, draws them, and returns the exit code.
pub(crate) fn journey(arguments: &JourneyArguments, cancel: &CancelToken) -> anyhow::Result<u8> {
    let files = [&arguments.json, &arguments.page];
    files.into_iter().flatten().try_for_each(|path| check_writable(path))?;
    println!("{DUE}");
    let folder = tempfile::tempdir().context("cannot create a directory for the scenario")?;
    let scenario = write_scenario(folder.path())?;
    let mut stages = Vec::new();
    for (mode, name, what) in MODES {
        if cancel.is_cancelled() {
            break;
        }
        eprintln!("{name}: {what}");
        let options = LoadOptions {
            rps: arguments.rps,
            first_rps: arguments.first_rps,
            knee: true,
            coarse: true,
            step_seconds: arguments.duration.as_secs_f64(),
            settle_seconds: arguments.settle.as_secs_f64(),
            slo: arguments.slo.clone(),
            users: Some(arguments.users),
            workers: arguments.workers,
            cancel: cancel.clone(),
            ..options(&scenario)
        };
        stages.push(drive((mode, name, what), options, &Bars::new())?);
    }
    if let Some(path) = &arguments.json {
        write_file(path, &serde_json::to_vec_pretty(&stages)?)?;
    }
    if let Some(path) = &arguments.page {
        write_file(path, reports::html::journey::page("MetricStream's serving modes", &stages).as_bytes())?;
    }
    print!("\nHighest rate with {}:\n\n{}", arguments.slo, text(&stages));
    println!("\nRead back:");
    for stage in &stages {
        if let Some(found) = correctness(&stage.load) {
            println!("{:<11}{}", stage.name, found.sentence);
        }
    }
    Ok(exit_code(&stages, cancel.is_cancelled()))
}

fn exit_code(stages: &[Stage], is_cancelled: bool) -> u8 {
    let any = |verdict: HalfVerdict| {
        stages.iter().filter_map(|stage| correctness(&stage.load)).any(|found| found.verdict == verdict)
    };
    let is_carried = |stage: &Stage| stage.load.steps.iter().any(|step| step.carried);
    if any(HalfVerdict::Violated) {
        1
    } else if is_cancelled || any(HalfVerdict::HarnessFault) {
        2
    } else if stages.iter().all(is_carried) {
        0
    } else {
        3
    }
}

fn write_scenario(folder: &Path) -> anyhow::Result<PathBuf> {
    let path = folder.join("metricstream.toml");
    write_file(&path, SCENARIO.as_bytes())?;
    Ok(path)
}

/// What is the same for all modes.
fn options(scenario: &Path) -> LoadOptions {
    LoadOptions {
        scenarios: vec![scenario.to_owned().into()],
        // Their connections would hold up a server that serves one at a time.
        sampling: false,
        users: Some(USERS),
        // Clients of a cluster talk to all of its nodes.
        spread: true,
        ..LoadOptions::default()
    }
}

fn drive(
    (mode, name, what): (Mode, &str, &str),
    options: LoadOptions,
    progress: &dyn Progress,
) -> Result<Stage, LoadError> {
    let is_alone = mode.is_alone();
    let settings = EmbeddedOptions {
        mode,
        workers: if is_alone { 1 } else { options.workers as u64 },
        equals: is_alone,
        ..EmbeddedOptions::default()
    };
    let load = run_on(options, settings, format!("MetricStream, mode {name}"), progress)?.load;
    Ok(Stage { name: name.to_owned(), what: what.to_owned(), load })
}

#[cfg(test)]
mod tests {
    use super::*;
    use reports::model::{LoadConsistency, LoadReport};

    #[test]
    #[cfg(feature = "second-tier")]
    fn a_node_alone_answers_the_scenario_in_every_mode() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let scenario = write_scenario(folder.path()).expect("it can be written");
        for served in MODES.into_iter().filter(|(mode, ..)| mode.is_alone()) {
            let options = LoadOptions {
                rps: 20.0,
                ladder: false,
                step_seconds: 1.0,
                request_timeout_seconds: 30.0,
                ..options(&scenario)
            };
            let stage = drive(served, options, &crate::Silent).expect("the node starts");
            let step = &stage.load.steps[0];
            assert_eq!((step.offered, step.ok), (20, 20), "{}: {:?}", stage.name, step.errors);
        }
    }

    #[test]
    fn a_lost_write_fails_the_journey() {
        let code = |load| exit_code(&[Stage { load, ..Stage::default() }], false);
        let lost = LoadConsistency { acknowledged: 2, unknown: 0, stored: 1, held: false };
        assert_eq!(code(LoadReport { consistency: Some(lost), ..LoadReport::default() }), 1);
        assert_eq!(code(LoadReport { unchecked: Some("timeout".to_owned()), ..LoadReport::default() }), 2);
        assert_eq!(code(LoadReport::default()), 3);
    }
}
