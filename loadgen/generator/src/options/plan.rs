//! Options that were found good, in the form that a run wants them.

use super::{Options, USERS_MAX, refuse};
use crate::browsing::{Router, without_credentials};
use crate::connection::{Address, Client, SCHEMES, Wire};
use crate::measurement::Extent;
use crate::scenario::Scenario;
use crate::schedule::{Climb, RPS_MAX, Schedule};
use crate::{LoadError, Slo, Workload};
use http::header::HOST;
use reqwest::Url;
use std::sync::Arc;
use std::time::Duration;

/// Seconds of arrivals for which there are users by default: by Little's law, how long answers may take.
/// An idle user is never woken, and has no connection.
const ANSWER_SECONDS: f64 = 2.0;
/// The fewest and the most users by default.
const USERS: (usize, usize) = (64, 2_000);
/// The knee is looked for up to this multiple of the rate that must be sustained.
const KNEE_REACH: f64 = 4.0;

/// Everything that is decided before a run starts.
pub(crate) struct Plan {
    pub(crate) options: Options,
    pub(crate) targets: Vec<Url>,
    pub(crate) client: Arc<Client>,
    /// The rate that must be sustained; of a pattern, its mean; of a closed loop, 0.
    pub(crate) target_rps: f64,
    /// The highest rate that may come.
    pub(crate) peak_rps: f64,
    pub(crate) climb: Climb,
    /// Each with its weight.
    pub(crate) scenarios: Vec<(Arc<Scenario>, u32)>,
    /// With those of the scenarios.
    pub(crate) slo: Slo,
    pub(crate) extent: Extent,
    pub(crate) request_timeout: Duration,
    pub(crate) users: usize,
}

impl Options {
    /// Checks everything and makes the plan.
    pub(crate) fn plan(&self) -> Result<Plan, LoadError> {
        self.check()?;
        if self.targets.is_empty() && !matches!(self.workload, Workload::Driver(_)) {
            return Err(refuse("--target", "no URL given; for example http://127.0.0.1:8080"));
        }
        let targets = self.targets.iter().map(|text| parse_target(text)).collect::<Result<_, _>>()?;
        let (climb, scenarios) = (self.climb(), self.scenarios()?);
        let pattern = self.schedule.as_ref();
        let peak_rps = pattern.map_or(climb.peak(), |pattern| pattern.shape.peak());
        let extent =
            scenarios.iter().map(|(scenario, _)| scenario.extent()).fold(Extent::ONE_REQUEST, Extent::max);
        let thinking = (extent.think.as_secs_f64() * peak_rps).ceil() as usize;
        let waiting = ((ANSWER_SECONDS * peak_rps) as usize).clamp(USERS.0, USERS.1);
        let wire = Wire { http2: self.http2, insecure: self.insecure, tls: false };
        Ok(Plan {
            target_rps: if self.concurrency.is_some() {
                0.0
            } else {
                pattern.map_or(self.rps, |_| climb.peak())
            },
            peak_rps,
            climb,
            slo: self.limits(&scenarios)?,
            scenarios,
            extent,
            targets,
            client: Arc::new(Client::new(wire, &self.client)?),
            request_timeout: Duration::from_secs_f64(self.request_timeout_seconds),
            users: self.concurrency.or(self.users).unwrap_or(waiting.saturating_add(thinking).min(USERS_MAX)),
            options: self.clone(),
        })
    }

    /// The rates to drive.
    fn climb(&self) -> Climb {
        match &self.schedule {
            Some(_) => Climb::ladder(vec![self.schedule_at(self.rps).mean()]),
            None if self.knee => {
                let climb = match self.knee_up_to_rps {
                    Some(limit) => Climb::beyond(self.rates(), limit).doubling(),
                    None => Climb::beyond(self.rates(), (KNEE_REACH * self.rps).min(RPS_MAX)),
                };
                if self.coarse { climb.coarse() } else { climb }
            }
            None => Climb::ladder(self.rates()),
        }
    }
}

impl Plan {
    /// How many send the load. A driver's target counts as one on this host.
    pub(crate) fn threads(&self) -> usize {
        let is_here = |host: &str| {
            let address = host.trim_matches(['[', ']']).parse::<std::net::IpAddr>();
            address.map_or(host.rsplit('.').next() == Some("localhost"), |it| {
                it.is_loopback() || it.is_unspecified()
            })
        };
        let mut hosts = self.targets.iter().filter_map(|target| target.host_str());
        crate::os::sending_threads(
            matches!(self.options.workload, crate::Workload::Driver(_)) || hosts.any(is_here),
        )
    }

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

    /// The way to them, and to any other URL.
    pub(crate) fn router(&self) -> Result<Router, LoadError> {
        Ok(Router::new(self.client.clone(), self.addresses()?))
    }

    /// Whether there is a token that nothing sends.
    pub(crate) fn is_token_unused(&self) -> bool {
        let is_sent = matches!(self.options.workload, Workload::Metrics { .. })
            || self.scenarios.iter().any(|(scenario, _)| scenario.uses_token());
        self.options.token.is_some() && !is_sent
    }

    /// Whether the step takes as long as the target needs for a number of arrivals.
    pub(crate) fn ends_by_count(&self) -> bool {
        self.options.count.is_some() && self.options.concurrency.is_some()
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
    use reports::shards::Shard;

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
        assert_eq!(refusal(|o| o.rps = 0.0), "--rps: 0 is not within 0.001 to 1000000 requests a second");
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
        assert!(refusal(|o| o.concurrency = Some(0)).starts_with("--concurrency: 0 "));
        assert!(refusal(|o| (o.concurrency, o.ladder) = (Some(2), true)).ends_with("with a ladder"));
        let limit = "GET:p95<1s".parse().expect("a limit");
        assert_eq!(refusal(|o| o.slo = limit), "--slo: no request is called `GET`; did you mean `GET /`?");
        assert!(refusal(|o| o.targets.push("http://ann:pw@node".to_owned())).contains("the same user"));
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
