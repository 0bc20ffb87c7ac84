//! What a caller may choose about a run, and what is refused before anything starts.

use crate::connection::{Address, Client, ClientOptions, SCHEMES, Wire};
use crate::scenario::Scenario;
use crate::schedule::{Climb, Pattern, RPS_MAX, Schedule, Shape, ladder};
use crate::{CancelToken, LoadError, ScenarioSource, Slo, Workload};
use http::header::{HOST, HeaderMap, HeaderValue};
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
/// The knee is looked for up to this multiple of the rate that must be sustained.
const KNEE_REACH: f64 = 4.0;
/// Headers that follow from the body and the protocol.
const AUTOMATIC_HEADERS: [&str; 3] = ["content-length", "transfer-encoding", "expect"];

/// Every choice about a load run. Start from [`Options::default`]: 50 requests a second for ten seconds.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// Base URLs; several take turns. Credentials in them are neither sent nor shown: use `headers`.
    pub targets: Vec<String>,
    /// What the report calls the targets; by default their URLs.
    pub name: Option<String>,
    /// Use HTTP/2: negotiated by ALPN for https, with prior knowledge for http.
    pub http2: bool,
    /// Accept any certificate.
    pub insecure: bool,
    /// Certificates, HTTP/2 streams and gRPC descriptors.
    pub client: ClientOptions,
    /// What is sent.
    pub workload: Workload,
    /// Added to a single request, and to every request of a scenario in place of its own headers of the same name.
    pub headers: HeaderMap,
    /// The value of `${token}` in a scenario, and the bearer token of [`Workload::Metrics`].
    pub token: Option<String>,
    /// The rate to sustain, in requests a second.
    pub rps: f64,
    /// Climb from `first_rps` to `rps`; otherwise only `rps` is driven.
    pub ladder: bool,
    /// The first rate of a climb.
    pub first_rps: f64,
    /// Climb on until the highest sustained rate is found.
    pub knee: bool,
    /// Find it in fewer steps: to within a tenth, and without repeats.
    pub coarse: bool,
    /// A rate that changes, in place of `rps`.
    pub schedule: Option<Pattern>,
    /// Length of each step's measured part.
    pub step_seconds: f64,
    /// Warm-up before it, which is not measured.
    pub settle_seconds: f64,
    /// Seeds the random choices of schedule and scenarios.
    pub seed: u64,
    /// The limits that a step must meet.
    pub slo: Slo,
    /// End the run as soon as a step can no longer meet them.
    pub abort_on_breach: bool,
    /// How long a response may take.
    pub request_timeout_seconds: f64,
    /// Requests that can be in flight at once; by default twice the rate, from 64 to 2,000.
    pub users: Option<usize>,
    /// Send only every n-th arrival, as one of n generators.
    pub shard: Option<Shard>,
    /// When the load begins; the same for all shards.
    pub start_at: Option<SystemTime>,
    /// Where goose writes its own report (.html, .md or .json); costs CPU time.
    pub goose_report: Option<PathBuf>,
    /// Ends the run early.
    pub cancel: CancelToken,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            targets: Vec::new(),
            name: None,
            http2: false,
            insecure: false,
            client: ClientOptions::default(),
            workload: Workload::default(),
            headers: HeaderMap::new(),
            token: None,
            rps: 50.0,
            ladder: false,
            first_rps: 10.0,
            knee: false,
            coarse: false,
            schedule: None,
            step_seconds: 10.0,
            settle_seconds: 1.5,
            seed: 1,
            slo: Slo::default(),
            abort_on_breach: false,
            request_timeout_seconds: 5.0,
            users: None,
            shard: None,
            start_at: None,
            goose_report: None,
            cancel: CancelToken::new(),
        }
    }
}

/// Options that were found good, in the form the run wants them.
pub(crate) struct Plan {
    pub(crate) options: Options,
    pub(crate) targets: Vec<Url>,
    client: Client,
    /// The rate that must be sustained; of a pattern, its mean.
    pub(crate) target_rps: f64,
    /// The highest rate that may come.
    pub(crate) peak_rps: f64,
    pub(crate) climb: Climb,
    /// Each with its weight.
    pub(crate) scenarios: Vec<(Arc<Scenario>, u32)>,
    pub(crate) request_timeout: Duration,
    pub(crate) users: usize,
}

impl Options {
    /// Checks everything but the targets, so that a caller can refuse bad options before it starts any.
    ///
    /// # Errors
    /// The first option that is wrong, or what is wrong with a scenario.
    pub fn check(&self) -> Result<(), LoadError> {
        within("--rps", self.rps, 1.0, RPS_MAX, "requests a second")?;
        within("--first-rps", self.first_rps, 1.0, RPS_MAX, "requests a second")?;
        within("--duration", self.step_seconds, 0.1, STEP_SECONDS_MAX, "seconds")?;
        within("--settle", self.settle_seconds, 0.0, STEP_SECONDS_MAX, "seconds")?;
        within("--timeout", self.request_timeout_seconds, 0.01, 600.0, "seconds")?;
        within("--users", self.users.unwrap_or(1) as f64, 1.0, USERS_MAX as f64, "users")?;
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
                return Err(refuse("--shard", "each generator would search for its own highest rate"));
            }
        }
        if let Some(name) = AUTOMATIC_HEADERS.iter().find(|name| self.headers.contains_key(**name)) {
            return Err(refuse("--header", format!("`{name}` is set automatically; leave it out")));
        }
        if HeaderValue::from_str(self.token()).is_err() {
            return Err(refuse("--token", "contains characters that are not allowed in an HTTP header"));
        }
        match &self.workload {
            Workload::Metrics { series } => {
                within("--series", *series as f64, 1.0, SERIES_MAX as f64, "series")
            }
            Workload::Scenarios(all) if all.is_empty() => Err(refuse("--scenario", "no scenario given")),
            Workload::Scenarios(_) | Workload::Request(_) => self.scenarios().map(drop),
        }
    }

    pub(crate) fn token(&self) -> &str {
        self.token.as_deref().unwrap_or_default()
    }

    /// A step at this rate, unless there is a pattern.
    fn schedule_at(&self, rate: f64) -> Schedule {
        let [settle, measured] = [self.settle_seconds, self.step_seconds].map(Duration::from_secs_f64);
        match &self.schedule {
            Some(pattern) => Schedule::of(pattern, settle, measured, self.seed),
            None => Schedule::constant(rate, settle, measured),
        }
    }

    fn sources(&self) -> &[ScenarioSource] {
        if let Workload::Scenarios(sources) = &self.workload { sources } else { &[] }
    }

    fn scenarios(&self) -> Result<Vec<(Arc<Scenario>, u32)>, LoadError> {
        let read = |source: &ScenarioSource| {
            let mut scenario = source.read()?;
            scenario.set_headers(&self.headers);
            if self.token.is_none() && scenario.uses_token() {
                return Err(refuse("--token", format!("required, because {source} uses ${{token}}")));
            }
            Ok((Arc::new(scenario), source.weight.get()))
        };
        self.sources().iter().map(read).collect()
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

    /// What the report says about the target, and about what is sent to it.
    pub(crate) fn description(&self) -> String {
        let urls: Vec<String> = self.targets.iter().map(|url| without_credentials(url)).collect();
        let mut parts = vec![self.name.clone().unwrap_or_else(|| urls.join(", "))];
        parts.extend(self.http2.then(|| "HTTP/2".to_owned()));
        parts.extend(self.sources().iter().map(|source| format!("scenario {source}")));
        parts.extend(self.schedule.iter().map(|pattern| format!("schedule {}", pattern.text)));
        parts.join(", ")
    }

    /// Checks everything and makes the plan.
    pub(crate) fn plan(&self) -> Result<Plan, LoadError> {
        self.check()?;
        if self.targets.is_empty() {
            return Err(refuse("--target", "no URL given; for example http://127.0.0.1:8080"));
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
            targets,
            client: Client::new(
                Wire { http2: self.http2, insecure: self.insecure, tls: false },
                &self.client,
            )?,
            request_timeout: Duration::from_secs_f64(self.request_timeout_seconds),
            users: self.users.unwrap_or(((ANSWER_SECONDS * peak_rps) as usize).clamp(USERS.0, USERS.1)),
            options: self.clone(),
        })
    }
}

impl Plan {
    /// Where requests go. A `host` header changes what they say, not where they go.
    pub(crate) fn addresses(&self) -> Result<Vec<Address>, LoadError> {
        let addresses = self.targets.iter().map(|url| self.client.address(url));
        let mut addresses = addresses.collect::<Result<Vec<_>, _>>()?;
        if let Some(host) = self.options.headers.get(HOST) {
            for address in &mut addresses {
                address.host = String::from_utf8_lossy(host.as_bytes()).into_owned();
            }
        }
        Ok(addresses)
    }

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

/// A URL that is safe to show. Text that does not parse loses everything up to its last `@`.
pub(crate) fn without_credentials(text: &str) -> String {
    match Url::parse(text).ok().filter(Url::has_host) {
        Some(url) if url.username().is_empty() && url.password().is_none() => text.to_owned(),
        Some(mut url) => {
            // Both fail only for a URL that cannot hold credentials.
            let _cleared = (url.set_username(""), url.set_password(None));
            url.into()
        }
        None => text.rsplit_once('@').map_or_else(|| text.to_owned(), |(_, rest)| format!("…@{rest}")),
    }
}

/// An address that requests can go to, ending in a slash so that paths can be joined to it.
fn parse_target(text: &str) -> Result<Url, LoadError> {
    let (text, example) = (without_credentials(text), "for example http://127.0.0.1:8080");
    let url = Url::parse(&text).ok().filter(|url| SCHEMES.contains(&url.scheme()));
    let Some(mut url) = url.filter(|url| url.host().is_some()) else {
        return Err(refuse("--target", format!("`{text}` is not an http:// or https:// URL; {example}")));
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

    fn refusal(change: impl FnOnce(&mut Options)) -> String {
        let mut options = Options { targets: vec!["http://127.0.0.1:8080".to_owned()], ..Options::default() };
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
        assert!(refusal(|o| o.workload = Workload::Metrics { series: 0 }).starts_with("--series: 0 "));
        let shard = |number| Some(Shard { number, of: 2, seeds: None });
        assert_eq!(refusal(|o| o.shard = shard(2)), "accepted");
        assert!(refusal(|o| o.shard = shard(0)).starts_with("--shard: 0 "));
        assert!(refusal(|o| (o.shard, o.knee) = (shard(1), true)).starts_with("--shard: each"));
        assert!(refusal(|o| o.token = Some("a\nb".to_owned())).starts_with("--token: "));
        assert!(refusal(|o| o.targets.clear()).starts_with("--target: no URL"));
        assert!(refusal(|o| o.targets[0] = "127.0.0.1:8080".to_owned()).contains("127.0.0.1:8080"));
        assert!(refusal(|o| o.targets[0] = "ftp://node".to_owned()).contains("not an http:// or https://"));
        assert!(refusal(|o| o.targets[0] = "http://node/?a=b".to_owned()).contains("must end"));
    }

    #[test]
    fn a_password_is_never_shown() {
        for url in [
            "http://ann:hunter2@node/?a",
            "ftp://ann:hunter2@node",
            "ann:hunter2@node",
            "http://a:hunter2/@b",
        ] {
            let refusal = refusal(|o| o.targets[0] = url.to_owned());
            assert!(refusal.starts_with("--target: ") && !refusal.contains("hunter2"), "{refusal}");
        }
        let options =
            Options { targets: vec!["http://ann:hunter2@node/v1".to_owned()], ..Options::default() };
        assert_eq!(options.description(), "http://node/v1");
        assert_eq!(options.plan().expect("good options").targets[0].as_str(), "http://node/v1/");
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
            Options { targets, rps, ladder: false, ..Options::default() }.plan().expect("good options").users
        };
        assert_eq!([1.0, 500.0, 10_000.0].map(users), [64, 1_000, 2_000]);
    }
}
