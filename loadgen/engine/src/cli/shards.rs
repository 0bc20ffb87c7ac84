//! One load from several generators, which need to know nothing of each other but when to begin: each sends every n-th
//! arrival, and their reports become one.

use super::output::{Output, read_by_request};
use super::shard_rows::sum_errors;
use crate::latency::{Latencies, add, from_text, latencies, summary};
use anyhow::Context;
use reports::histograms::ExactLatencies;
use reports::model::{
    LatencySummary, LoadConsistency, LoadDetail, LoadReport, LoadSecond, LoadStep, Report, StepBreakdown,
    Validity,
};
use reports::shards::Shard;
use seedstorm_console::eprintln;
use seedstorm_load_generator::internal::{reasons, together};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Between targets that are not the same.
const OTHER: &str = " | ";

/// Merge the reports of several generators into one
#[derive(Clone, Debug, clap::Args)]
pub struct MergeCommand {
    /// The --json report of each generator
    #[arg(value_name = "FILE", required = true)]
    reports: Vec<PathBuf>,

    #[command(flatten)]
    output: Output,
}

impl MergeCommand {
    /// Writes and prints the merged report, and returns the exit code of the whole load.
    ///
    /// # Errors
    /// If a file cannot be read, or the files are not exactly the shards of one load.
    pub fn run(&self) -> anyhow::Result<u8> {
        let (report, breakdowns) = merge_files(&self.reports)?;
        Ok(self.output.show(&report, &breakdowns, false))
    }
}

/// Merges the JSON reports of all shards of a load: writes `report.json`, `index.html` and the other
/// formats into the directory `out`, prints the summary, and returns the exit code of the whole load.
///
/// # Errors
/// If a file cannot be read, the files are not exactly the shards of one load, or `out` cannot be created.
pub fn merge_reports(files: &[PathBuf], out: &Path) -> anyhow::Result<u8> {
    let (report, breakdowns) = merge_files(files)?;
    std::fs::create_dir_all(out).with_context(|| format!("cannot create {}", out.display()))?;
    Ok(Output::in_directory(out).show(&report, &breakdowns, false))
}

fn merge_files(files: &[PathBuf]) -> anyhow::Result<(Report, Vec<StepBreakdown>)> {
    let (mut reports, mut breakdowns) = (Vec::new(), Vec::new());
    for path in files {
        let (report, by_request) = read_by_request(path)?;
        reports.push((path.display().to_string(), report));
        breakdowns.push(by_request);
    }
    let report = merge(reports).map_err(anyhow::Error::msg)?;
    if let Some(targets) = report.load.as_ref().map(|load| &load.target).filter(|all| all.contains(OTHER)) {
        eprintln!(
            "warning: the shards name different targets; merge them only if these are one service: {targets}"
        );
    }
    Ok((report, super::shard_rows::merge(&breakdowns).unwrap_or_default()))
}

/// One report out of those of all shards, each with its name for messages.
///
/// # Errors
/// In words, if they are not all parts of one load.
fn merge(reports: Vec<(String, Report)>) -> Result<Report, String> {
    let mut parts = Vec::new();
    let mut whole = Report::default();
    for (name, report) in reports {
        let load = report.load.clone().filter(|load| load.shard.is_some());
        let load = load.ok_or_else(|| format!("{name} is not the report of a load that ran with --shard"))?;
        if report.interrupted {
            return Err(format!("{name} is from an interrupted run"));
        }
        // What is said of the program and the machine is that of the last.
        whole = Report { elapsed_seconds: report.elapsed_seconds.max(whole.elapsed_seconds), ..report };
        parts.push(load);
    }
    parts.sort_by_key(|part| part.shard.map(|shard| shard.number));
    let shards: Vec<Shard> = parts.iter().filter_map(|part| part.shard).collect();
    let of = shards.len() as u64;
    let is_whole = shards.iter().zip(1..).all(|(shard, number)| (shard.number, shard.of) == (number, of));
    if shards.is_empty() || !is_whole {
        let found: Vec<String> =
            shards.iter().map(|shard| format!("{}/{}", shard.number, shard.of)).collect();
        return Err(format!(
            "all shards of the load are required, each exactly once; found {}",
            found.join(", ")
        ));
    }
    whole.load = Some(merged(&parts)?);
    Ok(whole)
}

fn merged(parts: &[LoadReport]) -> Result<LoadReport, String> {
    let rates = |part: &LoadReport| part.steps.iter().map(|step| step.target_rps).collect::<Vec<f64>>();
    let first = &parts[0];
    if parts.iter().any(|part| rates(part) != rates(first)) {
        return Err("the shards did not drive the same rates".to_owned());
    }
    let begins: BTreeSet<&str> = parts.iter().map(|part| part.start_at.as_deref().unwrap_or("?")).collect();
    if begins.len() > 1 {
        let begins: Vec<&str> = begins.into_iter().collect();
        return Err(format!("the shards did not run at the same time, but began at {}", begins.join(", ")));
    }
    // One service may have a name for each machine, so this is left to the reader.
    let targets: BTreeSet<&str> = parts.iter().map(|part| part.target.as_str()).collect();
    let targets = targets.into_iter().collect::<Vec<_>>().join(OTHER);
    let steps = (0..first.steps.len()).map(|place| {
        let steps: Vec<&LoadStep> = parts.iter().map(|part| &part.steps[place]).collect();
        step(&steps).ok_or_else(|| "a shard's report has no histograms".to_owned())
    });
    let longest = parts.iter().map(|part| part.seconds.len()).max().unwrap_or_default();
    let unchecked = (1..).zip(parts).filter_map(|(number, part)| {
        let reason = part.unchecked.as_ref()?;
        Some(format!("shard {number}: {reason}"))
    });
    let second = |place: usize| second(parts.iter().filter_map(|part| part.seconds.get(place)));
    Ok(LoadReport {
        target: format!("{targets}, {} generators", parts.len()),
        start_at: first.start_at.clone(),
        target_rps: first.target_rps,
        slo: first.slo.clone(),
        steps: steps.collect::<Result<_, _>>()?,
        seconds: (0..longest).map(second).collect(),
        detail: parts.iter().map(|part| part.detail.clone()).reduce(LoadDetail::beside).unwrap_or_default(),
        consistency: consistency(parts),
        judged: parts.iter().map(|part| part.judged.clone()).collect(),
        unchecked: reasons(&unchecked.collect::<Vec<String>>()),
        elapsed_seconds: parts.iter().map(|part| part.elapsed_seconds).fold(0.0, f64::max),
        ..LoadReport::default()
    })
}

/// `None` if histograms are missing. It is valid, and sustained, if that is so for every generator.
fn step(parts: &[&LoadStep]) -> Option<LoadStep> {
    let sum = |count: fn(&LoadStep) -> u64| -> u64 { parts.iter().map(|part| count(part)).sum() };
    let latency = |text: fn(&ExactLatencies) -> &str| -> Option<LatencySummary> {
        let mut all: Latencies = latencies();
        for part in parts {
            add(&mut all, &from_text(text(part.exact.as_ref()?))?);
        }
        Some(summary(&all))
    };
    let of_shard = |(number, reason): (usize, &String)| format!("shard {number}: {reason}");
    let invalid = (1..).zip(parts).find_map(|(number, part)| match &part.validity {
        Validity::Invalid(reason) => Some(of_shard((number, reason))),
        Validity::Valid => None,
    });
    let missed = (1..).zip(parts).filter_map(|(number, part)| Some((number, part.missed.as_ref()?)));
    let missed: Vec<String> = missed.map(of_shard).collect();
    Some(LoadStep {
        target_rps: parts[0].target_rps,
        duration_seconds: parts.iter().map(|part| part.duration_seconds).fold(0.0, f64::max),
        offered: sum(|part| part.offered),
        sent: sum(|part| part.sent),
        sent_on_time: sum(|part| part.sent_on_time),
        ok: sum(|part| part.ok),
        errors: sum_errors(parts.iter().flat_map(|part| &part.errors)),
        intended: latency(|exact| &exact.intended)?,
        service: latency(|exact| &exact.service)?,
        queue: latency(|exact| &exact.queue)?,
        first_byte: latency(|exact| &exact.first_byte)?,
        pacer_lag: latency(|exact| &exact.pacer_lag)?,
        exact: None,
        client_cpus: parts.iter().map(|part| part.client_cpus).sum(),
        cluster_cpus: None,
        carried: parts.iter().all(|part| part.carried),
        missed: (invalid.is_none() && !missed.is_empty()).then(|| missed.join("; ")),
        validity: invalid.map_or(Validity::Valid, Validity::Invalid),
    })
}

/// Of latencies, a second has no histogram any more: the highest figure of a generator bounds that of all.
fn second<'a>(parts: impl Iterator<Item = &'a LoadSecond>) -> LoadSecond {
    parts.fold(LoadSecond::default(), |all, one| LoadSecond {
        at_seconds: one.at_seconds,
        warm_up: all.warm_up || one.warm_up,
        offered: all.offered + one.offered,
        sent: all.sent + one.sent,
        ok: all.ok + one.ok,
        failed: all.failed + one.failed,
        intended_p50_us: all.intended_p50_us.max(one.intended_p50_us),
        intended_p99_us: all.intended_p99_us.max(one.intended_p99_us),
        service_p50_us: all.service_p50_us.max(one.service_p50_us),
        service_p99_us: all.service_p99_us.max(one.service_p99_us),
    })
}

/// Each generator wrote to metrics of its own. `None` if one of them could not check them, unless another found a loss.
fn consistency(parts: &[LoadReport]) -> Option<LoadConsistency> {
    let found = || parts.iter().filter_map(|part| part.consistency.as_ref());
    if found().count() < parts.len() {
        return found().find(|found| !found.held).cloned();
    }
    found().cloned().reduce(together)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::parse_shard;
    use crate::latency::{record, to_text};
    use std::time::Duration;

    /// The report of a shard that saw these latencies.
    fn part(shard: &str, ms: &[u64], change: impl FnOnce(&mut LoadStep)) -> (String, Report) {
        let mut seen = latencies();
        ms.iter().for_each(|ms| record(&mut seen, Duration::from_millis(*ms)));
        let text = to_text(&seen);
        let exact = ExactLatencies {
            intended: text.clone(),
            service: text.clone(),
            queue: text.clone(),
            first_byte: text.clone(),
            pacer_lag: text,
        };
        let count = ms.len() as u64;
        let exact = Some(exact);
        let mut step = LoadStep {
            target_rps: 200.0,
            offered: count,
            ok: count,
            carried: true,
            exact,
            ..LoadStep::default()
        };
        change(&mut step);
        let second = LoadSecond { ok: count, intended_p99_us: ms[0], ..LoadSecond::default() };
        let load = LoadReport {
            steps: vec![step],
            seconds: vec![second],
            shard: Some(parse_shard(shard).expect("a shard")),
            ..LoadReport::default()
        };
        (shard.to_owned(), Report { load: Some(load), ..Report::default() })
    }

    #[test]
    fn percentiles_are_those_of_all_latencies() {
        // Neither the mean nor the highest of the parts' medians, which are 2 and 90 ms.
        let parts = vec![part("2/2", &[80, 90, 100], |_| ()), part("1/2", &[1, 1, 2, 2, 3, 3, 70], |_| ())];
        let load = merge(parts).expect("both shards").load.expect("a load");
        let (step, mut all) = (&load.steps[0], latencies());
        for ms in [80, 90, 100, 1, 1, 2, 2, 3, 3, 70] {
            record(&mut all, Duration::from_millis(ms));
        }
        assert_eq!(step.intended, summary(&all));
        assert_eq!(step.first_byte, summary(&all));
        assert_eq!((step.offered, step.ok, step.carried), (10, 10, true));
        assert_eq!((load.seconds[0].ok, load.seconds[0].intended_p99_us, load.shard), (10, 80, None));
    }

    #[test]
    fn what_one_generator_missed_all_have_missed() {
        let missed = |step: &mut LoadStep| (step.carried, step.missed) = (false, Some("too slow".to_owned()));
        let late = |step: &mut LoadStep| {
            step.carried = false;
            step.validity = Validity::Invalid("late".to_owned());
        };
        let merged = |second: (String, Report)| {
            let report = merge(vec![part("1/2", &[1], |_| ()), second]).expect("both shards");
            report.load.expect("a load").steps.remove(0)
        };
        let step = merged(part("2/2", &[1], missed));
        assert_eq!((step.carried, step.missed.as_deref()), (false, Some("shard 2: too slow")));
        let step = merged(part("2/2", &[1], late));
        assert_eq!((step.carried, step.validity), (false, Validity::Invalid("shard 2: late".to_owned())));
    }

    #[test]
    fn the_successes_of_all_took_as_long_as_those_of_the_last() {
        let took = |shard, seconds: f64| part(shard, &[1], |step| step.duration_seconds = seconds);
        let report = merge(vec![took("1/2", 10.0), took("2/2", 15.0)]).expect("both shards");
        assert_eq!(report.load.expect("a load").steps[0].duration_seconds, 15.0);
    }

    #[test]
    fn targets_that_differ_are_all_named() {
        let sent_to = |shard, target: &str| {
            let (name, mut report) = part(shard, &[1], |_| ());
            report.load.as_mut().expect("a load").target = target.to_owned();
            (name, report)
        };
        let target = |other| {
            let report = merge(vec![sent_to("1/2", "http://a"), sent_to("2/2", other)]).expect("both shards");
            report.load.expect("a load").target
        };
        assert_eq!(target("http://a"), "http://a, 2 generators");
        assert_eq!(target("http://b"), "http://a | http://b, 2 generators");
    }

    #[test]
    fn what_does_not_belong_together_is_refused() {
        let one = |shard| part(shard, &[1], |_| ());
        let refusal = |parts| merge(parts).expect_err("they are not all");
        assert!(refusal(vec![one("1/2")]).ends_with("found 1/2"));
        assert!(refusal(vec![one("1/2"), one("1/2")]).ends_with("found 1/2, 1/2"));
        assert!(refusal(vec![one("1/2"), one("2/3")]).ends_with("found 1/2, 2/3"));
        assert!(refusal(Vec::new()).contains("all shards"));
        let other = part("2/2", &[1], |step| step.target_rps = 300.0);
        assert!(refusal(vec![one("1/2"), other]).contains("the same rates"));
        let begun = |shard, time: &str| {
            let (name, mut report) = one(shard);
            report.load.as_mut().expect("a load").start_at = Some(time.to_owned());
            (name, report)
        };
        let parts = vec![begun("1/2", "2027-01-31T12:00:00Z"), begun("2/2", "2027-01-31T13:00:00Z")];
        assert!(refusal(parts).ends_with("began at 2027-01-31T12:00:00Z, 2027-01-31T13:00:00Z"));
        let bare = part("2/2", &[1], |step| step.exact = None);
        assert!(refusal(vec![one("1/2"), bare]).contains("no histograms"));
        let whole = ("a.json".to_owned(), Report::default());
        assert!(refusal(vec![whole]).starts_with("a.json is not"));
        assert!(parse_shard("0/2").is_err() && parse_shard("3/2").is_err() && parse_shard("2").is_err());
    }
}
