//! What a caller may choose about a run, and what is refused before anything starts. `plan` holds what follows from it.

use crate::browsing::{USER_AGENT, url_credentials, without_credentials};
use crate::connection::ClientOptions;
use crate::scenario::Scenario;
use crate::schedule::{Pattern, RPS_MAX, Schedule, Shape, ladder};
use crate::{CancelToken, LoadError, ScenarioSource, Slo, Workload};
use http::header::{self, HeaderMap, HeaderValue};
use reports::shards::Shard;
use reqwest::Url;
use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

mod plan;

pub(crate) use plan::Plan;

/// About one request in a quarter of an hour.
const RPS_MIN: f64 = 0.001;
/// Longest measured part of a step.
const STEP_SECONDS_MAX: f64 = 86_400.0;
/// Most users that may be asked for: each costs a goose task and at times a connection.
const USERS_MAX: usize = 50_000;
/// Most generators that share a load. Each goes through the arrivals of all.
const SHARDS_MAX: u64 = 10_000;
/// Longest wait for the other generators.
const WAIT_SECONDS_MAX: f64 = 366.0 * 86_400.0;
/// Series beyond this make the reading afterwards longer than the load.
const SERIES_MAX: usize = 10_000;
/// Headers that follow from the body and the protocol.
const AUTOMATIC_HEADERS: [&str; 3] = ["content-length", "transfer-encoding", "expect"];

/// Every choice about a load run. Start from [`Options::default`]: 50 requests a second for ten seconds.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Options {
    /// Base URLs; several take turns. `user:password@` is sent as Basic authentication, and shown nowhere.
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
    /// Whether [`Workload::Request`] follows redirects. A scenario says so itself.
    pub follow_redirects: bool,
    /// Each request carries a `traceparent`, and the report lists the trace ids of the slowest.
    pub traceparent: bool,
    /// A stream of server-sent events is a success after so many events, and is then closed.
    pub events: Option<NonZeroUsize>,
    /// The value of `${token}` in a scenario, and the bearer token of [`Workload::Metrics`].
    pub token: Option<String>,
    /// Stands in for a missing `token`; unlike that, it is not missed if nothing sends it.
    pub default_token: Option<String>,
    /// A closed loop in place of a rate: so many users, each of which goes on as soon as it has its answer.
    pub concurrency: Option<usize>,
    /// The rate to sustain, in arrivals a second. An arrival is a request, or a whole flow.
    pub rps: f64,
    /// Climb from `first_rps` to `rps`; otherwise only `rps` is driven.
    pub ladder: bool,
    /// The first rate of a climb.
    pub first_rps: f64,
    /// The rates that come before `rps`, ascending, in place of those from `first_rps`.
    pub lower_rates: Option<Vec<f64>>,
    /// Climb on until the highest sustained rate is found.
    pub knee: bool,
    /// Search for it by doubling the rate up to this one; otherwise in tenths, up to four times `rps`.
    pub knee_up_to_rps: Option<f64>,
    /// Find it in fewer steps: to within a tenth, and without repeats.
    pub coarse: bool,
    /// A rate that changes, in place of `rps`.
    pub schedule: Option<Pattern>,
    /// Length of each step's measured part.
    pub step_seconds: f64,
    /// Warm-up before it, which is not measured.
    pub settle_seconds: f64,
    /// So many arrivals in all, in place of `step_seconds` and without a warm-up.
    pub count: Option<u64>,
    /// Seeds the random choices of schedule and scenarios.
    pub seed: u64,
    /// The limits that a step must meet.
    pub slo: Slo,
    /// End the run as soon as a step can no longer meet them.
    pub abort_on_breach: bool,
    /// Give a verdict on a step in which the generator was late; otherwise it is INVALID.
    pub allow_late: bool,
    /// How long a response may take.
    pub request_timeout_seconds: f64,
    /// Arrivals that can be under way at once; by default twice the rate, from 64 to 2,000, and those who think.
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
            follow_redirects: false,
            traceparent: false,
            events: None,
            token: None,
            default_token: None,
            concurrency: None,
            rps: 50.0,
            ladder: false,
            first_rps: 10.0,
            lower_rates: None,
            knee: false,
            knee_up_to_rps: None,
            coarse: false,
            schedule: None,
            step_seconds: 10.0,
            settle_seconds: 1.5,
            count: None,
            seed: 1,
            slo: Slo::default(),
            abort_on_breach: false,
            allow_late: false,
            request_timeout_seconds: 5.0,
            users: None,
            shard: None,
            start_at: None,
            goose_report: None,
            cancel: CancelToken::new(),
        }
    }
}

impl Options {
    /// Checks everything but the targets, so that a caller can refuse bad options before it starts any.
    ///
    /// # Errors
    /// The first option that is wrong, or what is wrong with a scenario.
    pub fn check(&self) -> Result<(), LoadError> {
        within("--rps", self.rps, RPS_MIN, RPS_MAX, "requests a second")?;
        within("--first-rps", self.first_rps, 1.0, RPS_MAX, "requests a second")?;
        within("--duration", self.step_seconds, 0.1, STEP_SECONDS_MAX, "seconds")?;
        within("--settle", self.settle_seconds, 0.0, STEP_SECONDS_MAX, "seconds")?;
        within("--timeout", self.request_timeout_seconds, 0.01, 600.0, "seconds")?;
        within("--users", self.users.unwrap_or(1) as f64, 1.0, USERS_MAX as f64, "users")?;
        for rate in self.lower_rates.iter().flatten() {
            within("--rps", *rate, RPS_MIN, self.rps, "requests a second")?;
        }
        within("--highest", self.knee_up_to_rps.unwrap_or(RPS_MAX), self.rps, RPS_MAX, "requests a second")?;
        self.check_count()?;
        if let Some(pattern) = &self.schedule {
            let length = self.schedule_at(self.rps).length().as_secs_f64();
            within("--schedule", length, 0.0, STEP_SECONDS_MAX, "seconds")?;
            if let Shape::Spike { at, .. } = &pattern.shape {
                within("--schedule: at", at.as_secs_f64(), 0.0, self.step_seconds, "seconds of --duration")?;
            }
        }
        let wait =
            self.start_at.and_then(|time| time.duration_since(SystemTime::now()).ok()).unwrap_or_default();
        within("--start-at", wait.as_secs() as f64, 0.0, WAIT_SECONDS_MAX, "seconds from now")?;
        if let Some(shard) = self.shard {
            within("--shard", shard.of as f64, 1.0, SHARDS_MAX as f64, "shards")?;
            within("--shard", shard.number as f64, 1.0, shard.of as f64, "shards")?;
            if self.knee {
                return Err(refuse("--shard", "each generator would search for its own highest rate"));
            }
        }
        self.check_concurrency()?;
        self.credentials()?;
        if let Some(name) = AUTOMATIC_HEADERS.iter().find(|name| self.headers.contains_key(**name)) {
            return Err(refuse("--header", format!("`{name}` is set automatically; leave it out")));
        }
        if self.traceparent && self.headers.contains_key("traceparent") {
            return Err(refuse("--traceparent", "each request gets one of its own; leave out the header"));
        }
        if HeaderValue::from_bytes(self.token().as_bytes()).is_err() {
            return Err(refuse("--token", "contains characters that are not allowed in an HTTP header"));
        }
        match &self.workload {
            Workload::Metrics { series } => {
                within("--series", *series as f64, 1.0, SERIES_MAX as f64, "series")?
            }
            Workload::Scenarios(all) if all.is_empty() => {
                return Err(refuse("--scenario", "no scenario given"));
            }
            Workload::Goose(_) | Workload::Driver(_) if self.goose_report.is_some() => {
                return Err(refuse("--goose-report", "not for goose scenarios or a driver; use --page"));
            }
            _ => {}
        }
        self.limits(&self.scenarios()?).map(drop)
    }

    /// Whether the run goes through several rates.
    pub fn climbs(&self) -> bool {
        self.ladder || self.knee || self.lower_rates.as_ref().is_some_and(|rates| !rates.is_empty())
    }

    /// The rates up to `rps`, which is the last.
    pub fn rates(&self) -> Vec<f64> {
        match &self.lower_rates {
            Some(lower) => [&lower[..], &[self.rps]].concat(),
            None if self.ladder || self.knee => ladder(self.first_rps, self.rps),
            None => vec![self.rps],
        }
    }

    fn check_count(&self) -> Result<(), LoadError> {
        let Some(count) = self.count else { return Ok(()) };
        if self.climbs() || self.schedule.is_some() {
            return Err(refuse(
                "--requests",
                "needs one rate, or --concurrency; for several rates use --duration",
            ));
        }
        let rps = if self.concurrency.is_some() { RPS_MAX } else { self.rps };
        within(
            "--requests",
            count as f64,
            1.0,
            (rps * STEP_SECONDS_MAX).floor(),
            "requests, which take a day",
        )
    }

    fn check_concurrency(&self) -> Result<(), LoadError> {
        let Some(users) = self.concurrency else { return Ok(()) };
        let of_rates = [
            ("a ladder", self.climbs()),
            ("--schedule", self.schedule.is_some()),
            ("--shard", self.shard.is_some()),
            ("--abort-on-breach", self.abort_on_breach),
            ("--users", self.users.is_some()),
        ];
        if let Some((other, _)) = of_rates.iter().find(|(_, is_given)| *is_given) {
            return Err(refuse(
                "--concurrency",
                format!("a closed loop has no rate, so it cannot go with {other}"),
            ));
        }
        within("--concurrency", users as f64, 1.0, USERS_MAX as f64, "users")
    }

    /// Those of `slo` and of the scenarios.
    fn limits(&self, scenarios: &[(Arc<Scenario>, u32)]) -> Result<Slo, LoadError> {
        let mut slo = self.slo.clone();
        scenarios.iter().for_each(|(scenario, _)| slo.extend(&scenario.slo, None));
        let names: BTreeSet<String> = match &self.workload {
            Workload::Request(request) => [request.name()].into(),
            Workload::Metrics { .. } => [Workload::METRICS_REQUEST.to_owned()].into(),
            Workload::Scenarios(_) => {
                scenarios.iter().flat_map(|(one, _)| one.request_names()).map(str::to_owned).collect()
            }
            // Their requests have names only once they are sent.
            Workload::Goose(_) | Workload::Driver(_) => return Ok(slo),
        };
        if let Some(unknown) = slo.requests().find(|name| !names.contains(*name)) {
            let nearest = names.iter().min_by_key(|name| strsim::levenshtein(name, unknown));
            let hint = nearest.map(|name| format!("; did you mean `{name}`?")).unwrap_or_default();
            return Err(refuse("--slo", format!("no request is called `{unknown}`{hint}")));
        }
        Ok(slo)
    }

    /// The value of `authorization` for the credentials in the targets' URLs.
    #[doc(hidden)]
    pub fn credentials(&self) -> Result<Option<String>, LoadError> {
        let of_target = |text: &String| Url::parse(text).ok().as_ref().and_then(url_credentials);
        let mut all: BTreeSet<Option<String>> = self.targets.iter().map(of_target).collect();
        if all.len() > 1 && !matches!(self.workload, Workload::Metrics { .. }) {
            return Err(refuse("--target", "all URLs must have the same user and password, or none"));
        }
        Ok(all.pop_last().flatten())
    }

    /// What a request sends unless it has such a header of its own.
    pub(crate) fn default_headers(&self) -> Result<HeaderMap, LoadError> {
        let mut headers = HeaderMap::new();
        headers.insert(header::USER_AGENT, HeaderValue::from_static(USER_AGENT));
        let credentials = self.credentials()?.and_then(|text| HeaderValue::from_bytes(text.as_bytes()).ok());
        headers.extend(credentials.map(|value| (header::AUTHORIZATION, value)));
        Ok(headers)
    }

    pub(crate) fn token(&self) -> &str {
        self.token.as_deref().or(self.default_token.as_deref()).unwrap_or_default()
    }

    /// A step at this rate, unless there is a pattern.
    fn schedule_at(&self, rate: f64) -> Schedule {
        if let Some(count) = self.count {
            let seconds = if self.concurrency.is_some() { STEP_SECONDS_MAX } else { count as f64 / rate };
            return Schedule::constant(rate, Duration::ZERO, Duration::from_secs_f64(seconds)).at_most(count);
        }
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
            scenario.set_headers(&self.headers, &self.default_headers()?);
            if self.token.is_none() && self.default_token.is_none() && scenario.uses_token() {
                return Err(refuse("--token", format!("required, because {source} uses ${{token}}")));
            }
            if let unset @ [_, ..] = &scenario.unset_variables()[..] {
                let unset = unset.join(", ");
                return Err(LoadError::Scenario(format!("{source} needs the environment to set {unset}")));
            }
            Ok((Arc::new(scenario), source.weight.get()))
        };
        self.sources().iter().map(read).collect()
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
