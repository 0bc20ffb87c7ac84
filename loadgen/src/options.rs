//! What a caller may choose about a run, and what is refused before anything starts.

use crate::connection::Wire;
use crate::scenario::{Scenario, ScenarioSource};
use crate::schedule::{Climb, Pattern, RPS_MAX, Schedule, Shape, ladder, parse};
use crate::{CancelToken, LoadError, Slo};
use clap::ArgAction;
use reports::shards::Shard;
use reqwest::Url;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

/// Longest measured part of a step.
const STEP_SECONDS_MAX: f64 = 86_400.0;
/// Most users that may be asked for: each costs a goose task and at times a connection.
const USERS_MAX: usize = 50_000;
/// Seconds of arrivals for which there are users by default: by Little's law, how long answers may take.
/// An idle user is never woken, and has no connection.
const ANSWER_SECONDS: f64 = 2.0;
/// The fewest and the most users by default.
const USERS: (usize, usize) = (64, 2_000);
/// Series beyond this make the reading afterwards longer than the load.
const SERIES_MAX: usize = 10_000;
/// The knee is looked for up to this multiple of the rate that has to hold.
const KNEE_REACH: f64 = 4.0;

/// Every choice about a load run, as the command line has it too.
#[derive(Clone, Debug, clap::Args)]
pub struct LoadOptions {
    /// Base address of a node, http or https; several take turns. Without it: a cluster in this process
    #[arg(long = "target", value_name = "URL", num_args = 1..)]
    pub targets: Vec<String>,

    /// Speak HTTP/2: to https:// by ALPN, to http:// from the first byte on
    #[arg(long, requires = "targets")]
    pub http2: bool,

    /// Accept any certificate of the target
    #[arg(long, requires = "targets")]
    pub insecure: bool,

    /// Rate that has to hold, in requests a second
    #[arg(long, value_name = "RATE", default_value_t = 10_000.0)]
    pub rps: f64,

    /// Length of each step's measured part, for example `10s` or `1m`; for `path`, 5s by default
    #[arg(long = "duration", value_name = "TIME", default_value = "10s", value_parser = seconds)]
    #[arg(default_value_if("walk", "path", "5s"))]
    pub step_seconds: f64,

    /// Window before it whose figures do not count
    #[arg(long = "settle", value_name = "TIME", default_value = "1500ms", value_parser = seconds)]
    pub settle_seconds: f64,

    /// Climb from the first rate to the one that has to hold; otherwise only that is driven
    #[arg(long = "once", action = ArgAction::SetFalse, help = "Drive only the target rate, without climbing to it")]
    pub ladder: bool,

    /// First rung of the ladder, in requests a second
    #[arg(long, value_name = "RATE", default_value_t = 200.0, conflicts_with = "ladder")]
    pub first_rps: f64,

    /// Climb on until the cluster's knee is found
    #[arg(skip)]
    pub knee: bool,

    /// Find it in fewer steps: to within a tenth, and without repeats
    #[arg(skip)]
    pub coarse: bool,

    /// A rate that changes, as SHAPE:RATES; see the examples
    #[arg(long, value_name = "SCHEDULE", value_parser = parse, conflicts_with_all = ["rps", "ladder", "first_rps"])]
    pub schedule: Option<Pattern>,

    /// Requests to send, instead of metrics to RaftMetrics; repeat it to mix files: `FILE=WEIGHT`
    #[arg(long = "scenario", value_name = "FILE")]
    pub scenarios: Vec<ScenarioSource>,

    /// Decides what is random in schedule and scenario
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    pub seed: u64,

    /// What a step has to keep
    #[arg(skip)]
    pub slo: Slo,

    /// End the run as soon as a step can no longer keep its limits
    #[arg(long, conflicts_with_all = ["walk", "shard", "fault", "plan"])]
    pub abort_on_breach: bool,

    /// How long an answer may take
    #[arg(long = "timeout", value_name = "TIME", default_value = "5s", value_parser = seconds)]
    pub request_timeout_seconds: f64,

    /// Sent as `Authorization: Bearer <TOKEN>`
    #[arg(long, env = "LOADGEN_TOKEN", default_value = "local-dev-token-123", hide_env_values = true)]
    pub token: String,

    /// Requests that can be under way at once; by default twice the rate, 64 to 2000
    #[arg(long, value_name = "COUNT")]
    pub users: Option<usize>,

    /// Metrics that the writes spread over
    #[arg(long, value_name = "COUNT", default_value_t = 64)]
    pub series: usize,

    /// Run a few clients beside the load, and judge their history
    #[arg(long = "no-sampling", action = ArgAction::SetFalse)]
    #[arg(help = "No sampling clients beside the load: no history is judged")]
    pub sampling: bool,

    /// Worker nodes of the cluster that it starts
    #[arg(long, value_name = "COUNT", default_value_t = 3, conflicts_with = "targets")]
    pub workers: usize,

    /// Folder for that cluster's data; by default a temporary one
    #[arg(long, value_name = "FOLDER", conflicts_with = "targets")]
    pub data: Option<PathBuf>,

    /// Send to all nodes of that cluster, not only to the control node
    #[arg(long, conflicts_with = "targets")]
    pub spread: bool,

    /// Send only every n-th arrival, as one of n generators: 1/3, 2/3, 3/3
    #[arg(long, value_name = "PART", value_parser = parse_shard, requires_all = ["start_at", "targets"])]
    #[arg(conflicts_with_all = ["walk", "fault", "plan", "repeat", "baseline"])]
    pub shard: Option<Shard>,

    /// When the load begins, the same for all of them, in UTC: 2027-01-31T12:00:00Z
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_rfc3339_weak, requires = "shard")]
    pub start_at: Option<SystemTime>,

    /// Write goose's report (.html, .md or .json); costs processor time
    #[arg(long, value_name = "FILE")]
    pub goose_report: Option<PathBuf>,

    /// Ends the run early
    #[arg(skip)]
    pub cancel: CancelToken,
}

/// Reads a time such as `1m`.
fn seconds(text: &str) -> Result<f64, humantime::DurationError> {
    humantime::parse_duration(text).map(|time| time.as_secs_f64())
}

/// Reads `2/3`.
pub(crate) fn parse_shard(text: &str) -> Result<Shard, String> {
    let parts = text
        .split_once('/')
        .and_then(|(one, all)| Some((one.parse::<u64>().ok()?, all.parse::<u64>().ok()?)));
    parts
        .filter(|(number, of)| (1..=*of).contains(number))
        .map(|(number, of)| Shard { number, of, seeds: None })
        .ok_or_else(|| "which of how many, for example 1/2 and 2/2".to_owned())
}

impl Default for LoadOptions {
    fn default() -> Self {
        Self {
            targets: Vec::new(),
            http2: false,
            insecure: false,
            token: "local-dev-token-123".to_owned(),
            rps: 10_000.0,
            step_seconds: 10.0,
            settle_seconds: 1.5,
            users: None,
            first_rps: 200.0,
            series: 64,
            sampling: true,
            ladder: true,
            knee: false,
            coarse: false,
            schedule: None,
            scenarios: Vec::new(),
            seed: 1,
            slo: Slo::default(),
            abort_on_breach: false,
            request_timeout_seconds: 5.0,
            goose_report: None,
            shard: None,
            start_at: None,
            cancel: CancelToken::new(),
            workers: 3,
            data: None,
            spread: false,
        }
    }
}

/// Options that were found good, in the form the run wants them.
pub(crate) struct Plan {
    pub(crate) options: LoadOptions,
    pub(crate) targets: Vec<Url>,
    pub(crate) wire: Wire,
    /// The rate that has to hold; of a pattern, its mean.
    pub(crate) target_rps: f64,
    /// The highest rate that may come.
    pub(crate) peak_rps: f64,
    pub(crate) climb: Climb,
    /// Each with its weight.
    pub(crate) scenarios: Vec<(Arc<Scenario>, u32)>,
    /// What is sent, and when, where it is not as usual.
    pub(crate) remark: String,
    pub(crate) request_timeout: Duration,
    pub(crate) users: usize,
}

impl LoadOptions {
    /// Checks everything but the targets, which an embedded cluster brings.
    pub(crate) fn check(&self) -> Result<(), LoadError> {
        within("--rps", self.rps, 1.0, RPS_MAX, "requests a second")?;
        within("--first-rps", self.first_rps, 1.0, RPS_MAX, "requests a second")?;
        within("--duration", self.step_seconds, 0.1, STEP_SECONDS_MAX, "seconds")?;
        within("--settle", self.settle_seconds, 0.0, STEP_SECONDS_MAX, "seconds")?;
        within("--timeout", self.request_timeout_seconds, 0.01, 600.0, "seconds")?;
        within("--users", self.users.unwrap_or(1) as f64, 1.0, USERS_MAX as f64, "users")?;
        within("--series", self.series as f64, 1.0, SERIES_MAX as f64, "series")?;
        within("--workers", self.workers as f64, 1.0, 64.0, "workers")?;
        if let Some(pattern) = &self.schedule {
            let length = self.schedule_at(self.rps).length().as_secs_f64();
            within("--schedule", length, 0.0, STEP_SECONDS_MAX, "seconds")?;
            if let Shape::Spike { at, .. } = &pattern.shape {
                within("--schedule: at", at.as_secs_f64(), 0.0, self.step_seconds, "seconds of --duration")?;
            }
        }
        if let Some(shard) = self.shard {
            within("--shard", shard.number as f64, 1.0, shard.of as f64, "shards")?;
            if self.knee {
                return Err(refuse("--shard", "each generator would search for a highest rate of its own"));
            }
        }
        self.scenarios()?;
        if reqwest::header::HeaderValue::from_str(&self.token).is_err() {
            return Err(refuse("--token", "has characters that no HTTP header may carry"));
        }
        Ok(())
    }

    /// A step at this rate, unless there is a pattern.
    fn schedule_at(&self, rate: f64) -> Schedule {
        let [settle, measured] = [self.settle_seconds, self.step_seconds].map(Duration::from_secs_f64);
        match &self.schedule {
            Some(pattern) => Schedule::of(pattern, settle, measured, self.seed),
            None => Schedule::constant(rate, settle, measured),
        }
    }

    fn scenarios(&self) -> Result<Vec<(Arc<Scenario>, u32)>, LoadError> {
        self.scenarios.iter().map(|source| Ok((Arc::new(source.read()?), source.weight.get()))).collect()
    }

    /// The rates to drive.
    fn climb(&self) -> Climb {
        match &self.schedule {
            Some(_) => Climb::ladder(vec![self.schedule_at(self.rps).mean()]),
            None if self.knee => {
                let climb =
                    Climb::beyond(ladder(self.first_rps, self.rps), (KNEE_REACH * self.rps).min(RPS_MAX));
                if self.coarse { climb.coarse() } else { climb }
            }
            None if self.ladder => Climb::ladder(ladder(self.first_rps, self.rps)),
            None => Climb::ladder(vec![self.rps]),
        }
    }

    /// What the report says besides the target.
    fn remark(&self) -> String {
        let protocol = self.http2.then(|| ", HTTP/2".to_owned()).into_iter();
        let scenario = self.scenarios.iter().map(|source| format!(", scenario {source}"));
        protocol
            .chain(scenario)
            .chain(self.schedule.iter().map(|pattern| format!(", schedule {}", pattern.text)))
            .collect()
    }

    /// Checks everything and makes the plan.
    pub(crate) fn plan(&self) -> Result<Plan, LoadError> {
        self.check()?;
        if self.targets.is_empty() {
            return Err(refuse("--target", "no address given; for example http://127.0.0.1:8080"));
        }
        let targets = self.targets.iter().map(|text| parse_target(text)).collect::<Result<_, _>>()?;
        let climb = self.climb();
        let pattern = self.schedule.as_ref();
        let peak_rps = pattern.map_or(climb.peak(), |pattern| pattern.shape.peak());
        Ok(Plan {
            target_rps: pattern.map_or(self.rps, |_| climb.peak()),
            peak_rps,
            climb,
            scenarios: self.scenarios()?,
            remark: self.remark(),
            targets,
            wire: Wire { http2: self.http2, insecure: self.insecure, tls: false },
            request_timeout: Duration::from_secs_f64(self.request_timeout_seconds),
            users: self.users.unwrap_or(((ANSWER_SECONDS * peak_rps) as usize).clamp(USERS.0, USERS.1)),
            options: self.clone(),
        })
    }
}

impl Plan {
    /// The schedule of a step at this rate.
    pub(crate) fn schedule(&self, rate: f64) -> Schedule {
        let schedule = self.options.schedule_at(rate);
        match self.options.shard {
            Some(shard) => schedule.striped((shard.number - 1) as usize, shard.of as usize),
            None => schedule,
        }
    }
}

fn refuse(option: &'static str, reason: impl Into<String>) -> LoadError {
    LoadError::Option { option, reason: reason.into() }
}

fn within(option: &'static str, value: f64, min: f64, max: f64, unit: &str) -> Result<(), LoadError> {
    if value.is_finite() && (min..=max).contains(&value) {
        return Ok(());
    }
    Err(refuse(option, format!("{value} is not within {min} to {max} {unit}")))
}

/// An address that requests can go to, ending in a slash so that paths can be joined to it.
fn parse_target(text: &str) -> Result<Url, LoadError> {
    let example = "for example http://127.0.0.1:8080";
    let url = Url::parse(text).ok().filter(|url| ["http", "https"].contains(&url.scheme()));
    let Some(mut url) = url.filter(|url| url.host().is_some()) else {
        return Err(refuse("--target", format!("`{text}` is no http:// or https:// address; {example}")));
    };
    if url.query().is_some() || url.fragment().is_some() {
        return Err(refuse("--target", format!("`{text}` must end with its path; {example}")));
    }
    if !url.path().ends_with('/') {
        url.set_path(&format!("{}/", url.path()));
    }
    Ok(url)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(change: impl FnOnce(&mut LoadOptions)) -> String {
        let mut options =
            LoadOptions { targets: vec!["http://127.0.0.1:8080".to_owned()], ..LoadOptions::default() };
        change(&mut options);
        match options.plan() {
            Ok(_) => "accepted".to_owned(),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn bad_choices_are_refused_by_name() {
        assert_eq!(refusal(|_| ()), "accepted");
        assert_eq!(refusal(|o| o.rps = 0.5), "--rps: 0.5 is not within 1 to 1000000 requests a second");
        assert!(refusal(|o| o.rps = f64::NAN).starts_with("--rps: NaN"));
        assert!(refusal(|o| o.step_seconds = 0.0).starts_with("--duration: 0 "));
        assert!(refusal(|o| o.settle_seconds = -1.0).starts_with("--settle: -1 "));
        assert!(refusal(|o| o.users = Some(0)).starts_with("--users: 0 "));
        assert!(refusal(|o| o.series = 0).starts_with("--series: 0 "));
        let shard = |number| Some(Shard { number, of: 2, seeds: None });
        assert_eq!(refusal(|o| o.shard = shard(2)), "accepted");
        assert!(refusal(|o| o.shard = shard(0)).starts_with("--shard: 0 "));
        assert!(refusal(|o| (o.shard, o.knee) = (shard(1), true)).starts_with("--shard: each"));
        assert!(refusal(|o| o.workers = 0).starts_with("--workers: 0 "));
        assert!(refusal(|o| o.token = "a\nb".to_owned()).starts_with("--token: "));
        assert!(refusal(|o| o.targets.clear()).starts_with("--target: no address"));
        assert!(refusal(|o| o.targets[0] = "127.0.0.1:8080".to_owned()).contains("127.0.0.1:8080"));
        assert!(refusal(|o| o.targets[0] = "ftp://node".to_owned()).contains("no http:// or https://"));
        assert!(refusal(|o| o.targets[0] = "http://node/?a=b".to_owned()).contains("must end"));
    }

    #[test]
    fn a_target_keeps_its_path() {
        let url = parse_target("http://node:8080/gateway").expect("a good address");
        assert_eq!(url.join("metrics").expect("a good path").as_str(), "http://node:8080/gateway/metrics");
    }

    #[test]
    fn there_are_users_for_answers_of_two_seconds() {
        let users = |rps| {
            let targets = vec!["http://127.0.0.1:8080".to_owned()];
            LoadOptions { targets, rps, ladder: false, ..LoadOptions::default() }
                .plan()
                .expect("good options")
                .users
        };
        assert_eq!([1.0, 500.0, 10_000.0].map(users), [64, 1_000, 2_000]);
    }
}
