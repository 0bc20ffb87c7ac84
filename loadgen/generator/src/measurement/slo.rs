//! What users are promised: limits on latency and errors, as `p99<50ms,errors<0.1%,checkout:p95<200ms`. Pure.

use super::latency::Latencies;
use reports::model::{LatencySummary, LimitResult, SloFigure, SloLimit};
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

const ALLOWED: &str = "a percentile, max and errors, for example 'p99<50ms,errors<0.1%,checkout:p95<200ms'";
/// The percentiles that a step's summary holds.
const SUMMARISED: [(f64, SloFigure); 5] = [
    (50.0, SloFigure::P50),
    (90.0, SloFigure::P90),
    (99.0, SloFigure::P99),
    (99.9, SloFigure::P999),
    (100.0, SloFigure::Max),
];

/// Limits that a step has to keep. None by default: then every request must be answered with success, however late.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Slo {
    limits: Vec<Limit>,
}

#[derive(Clone, Debug, PartialEq)]
struct Limit {
    text: String,
    /// `None`: all arrivals.
    request: Option<String>,
    /// `None`: the share of errors.
    percentile: Option<f64>,
    /// Microseconds, or a share from 0 to 1.
    below: f64,
}

/// What came of all arrivals, or of the requests of one name.
pub(crate) struct Measured<'a> {
    pub(crate) offered: u64,
    pub(crate) ok: u64,
    pub(crate) latencies: &'a Latencies,
}

impl fmt::Display for Slo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let implied = (!self.limits_errors()).then_some("no errors");
        let all: Vec<&str> =
            implied.into_iter().chain(self.limits.iter().map(|limit| &*limit.text)).collect();
        f.write_str(&all.join(", "))
    }
}

impl FromStr for Slo {
    type Err = String;

    fn from_str(mut text: &str) -> Result<Self, String> {
        let mut limits = Vec::new();
        loop {
            // A comma before the `<` belongs to the name of a request.
            let end = text.find('<').and_then(|sign| Some(sign + text[sign..].find(',')?));
            limits.push(Limit::parse(text[..end.unwrap_or(text.len())].trim())?);
            let Some(end) = end else { return Ok(Self { limits }) };
            text = &text[end + 1..];
        }
    }
}

impl Limit {
    fn parse(text: &str) -> Result<Self, String> {
        let (left, limit) =
            text.split_once('<').ok_or_else(|| format!("`{text}` is not a limit; {ALLOWED}"))?;
        let (request, figure) = match left.rsplit_once(':').filter(|(request, _)| !request.is_empty()) {
            Some((request, figure)) => (Some(request.trim().to_owned()), figure.trim()),
            None => (None, left.trim()),
        };
        let percentile = match figure {
            "errors" => None,
            "max" => Some(100.0),
            _ => {
                let number = figure.strip_prefix('p').and_then(percent);
                Some(number.ok_or_else(|| format!("unknown limit `{figure}`; allowed are {ALLOWED}"))?)
            }
        };
        let below = if percentile.is_some() {
            let time: Duration = humantime::parse_duration(limit.trim())
                .map_err(|error| format!("`{text}`: {error}; {ALLOWED}"))?;
            time.as_nanos() as f64 / 1e3
        } else {
            let number = limit.trim().strip_suffix('%').and_then(percent);
            number.ok_or_else(|| format!("`{text}`: the error limit must be above 0% and at most 100%"))?
                / 100.0
        };
        Ok(Self { text: text.to_owned(), request, percentile, below })
    }

    fn summarised(&self) -> Option<SloFigure> {
        let Some(percentile) = self.percentile else { return Some(SloFigure::Errors) };
        SUMMARISED.iter().find(|(known, _)| *known == percentile).map(|(_, figure)| *figure)
    }

    fn result(&self, found: Option<f64>) -> LimitResult {
        let mut result = LimitResult::default();
        result.text.clone_from(&self.text);
        result.request.clone_from(&self.request);
        result.is_share = self.percentile.is_none();
        result.below = self.below;
        result.found = found;
        result.held = found.is_some_and(|found| found < self.below);
        result
    }

    fn measure(&self, Measured { offered, ok, latencies }: &Measured<'_>) -> Option<f64> {
        match self.percentile {
            None => (*offered > 0).then(|| offered.saturating_sub(*ok) as f64 / *offered as f64),
            // How quickly something fails says nothing about how long it takes.
            Some(percentile) => (*ok > 0).then(|| latencies.value_at_percentile(percentile) as f64),
        }
    }
}

fn percent(text: &str) -> Option<f64> {
    text.trim().parse().ok().filter(|percent| *percent > 0.0 && *percent <= 100.0)
}

/// By how much a limit was broken, if it was.
pub(crate) fn breach(result: &LimitResult) -> Option<String> {
    let text = &result.text;
    let figure =
        text.rsplit_once('<').and_then(|(left, _)| left.rsplit(':').next()).unwrap_or_default().trim();
    (!result.held).then(|| match result.found {
        None if result.is_share => format!("nothing to measure (limit `{text}`)"),
        None => format!("nothing to measure without a success (limit `{text}`)"),
        Some(share) if result.is_share => format!("{:.3} % errors (limit `{text}`)", share * 100.0),
        Some(us) => format!("intended {figure} is {:.1} ms (limit `{text}`)", us / 1e3),
    })
}

impl Slo {
    /// Does it say how many errors there may be?
    pub fn limits_errors(&self) -> bool {
        self.of_all().any(|limit| limit.percentile.is_none())
    }

    /// Each limit on all arrivals that was broken, and by how much. Latencies are those from the due time. A percentile
    /// that the summary does not hold is bounded by the next point of its curve.
    pub fn breaches(&self, offered: u64, ok: u64, intended: &LatencySummary) -> Vec<String> {
        let found = |limit: &Limit| match limit.summarised() {
            Some(figure) => figure.of(offered, ok, intended),
            None => {
                let above = intended.curve.iter().find(|point| Some(point.0) >= limit.percentile);
                above.map_or(intended.max_us, |point| point.1) as f64
            }
        };
        let measured = |limit: &Limit| (ok > 0 || limit.percentile.is_none()).then(|| found(limit));
        self.of_all().filter_map(|limit| breach(&limit.result(measured(limit)))).collect()
    }

    /// How each limit fared. `request` gives what came of the requests of a name.
    pub(crate) fn results<'a>(
        &self,
        all: &Measured<'_>,
        request: impl Fn(&str) -> Option<Measured<'a>>,
    ) -> Vec<LimitResult> {
        let found = |limit: &Limit| match &limit.request {
            Some(name) => limit.measure(&request(name)?),
            None => limit.measure(all),
        };
        self.limits.iter().map(|limit| limit.result(found(limit))).collect()
    }

    /// The limits that [`reports::model::LoadReport`] has a form for.
    pub(crate) fn overall(&self) -> Vec<SloLimit> {
        let convert = |limit: &Limit| {
            Some(SloLimit { text: limit.text.clone(), figure: limit.summarised()?, below: limit.below })
        };
        self.of_all().filter_map(convert).collect()
    }

    /// Adds limits. With a name, those that name no request are about that one.
    pub(crate) fn extend(&mut self, more: &Self, request: Option<&str>) {
        for mut limit in more.limits.iter().cloned() {
            if let (None, Some(name)) = (&limit.request, request) {
                limit.text = format!("{name}:{}", limit.text);
                limit.request = Some(name.to_owned());
            }
            if !self.limits.contains(&limit) {
                self.limits.push(limit);
            }
        }
    }

    /// The requests that limits name.
    pub(crate) fn requests(&self) -> impl Iterator<Item = &str> {
        self.limits.iter().filter_map(|limit| limit.request.as_deref())
    }

    pub(crate) fn limits_errors_of(&self, request: &str) -> bool {
        self.limits
            .iter()
            .any(|limit| limit.percentile.is_none() && limit.request.as_deref() == Some(request))
    }

    /// Will a step of `planned` arrivals breach, however well the rest of it goes? `slow` counts the arrivals so far
    /// that took at least so many microseconds. How often a single request will be sent is not known beforehand.
    pub(crate) fn is_budget_spent(&self, planned: u64, failed: u64, slow: impl Fn(u64) -> u64) -> bool {
        let is_spent = |limit: &Limit| match limit.percentile {
            Some(percentile) => {
                // The margin keeps 100 - 99.9 from rounding a request away.
                let allowed = planned as f64 * (100.0 - percentile) / 100.0 + 1e-6;
                slow(limit.below.ceil() as u64) as f64 > allowed
            }
            None => failed as f64 / planned.max(1) as f64 >= limit.below,
        };
        let allows_errors = self.limits.iter().any(|limit| limit.percentile.is_none());
        (failed > 0 && !allows_errors) || self.of_all().any(is_spent)
    }

    fn of_all(&self) -> impl Iterator<Item = &Limit> {
        self.limits.iter().filter(|limit| limit.request.is_none())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::measurement::latency::{latencies, record, summary};

    #[test]
    fn a_limit_is_broken_once_it_is_reached() {
        let slo: Slo = "p99<50ms, errors < 0.1%".parse().expect("two limits");
        let latency = |p99_us| LatencySummary { p99_us, max_us: 900_000, ..LatencySummary::default() };
        assert!(slo.limits_errors());
        assert_eq!(slo.to_string(), "p99<50ms, errors < 0.1%");
        assert_eq!(slo.breaches(10_000, 9_991, &latency(49_999)), Vec::<String>::new());
        assert_eq!(
            slo.breaches(10_000, 9_990, &latency(61_240)),
            ["intended p99 is 61.2 ms (limit `p99<50ms`)", "0.100 % errors (limit `errors < 0.1%`)"]
        );
        let slo: Slo = "max<1s".parse().expect("a limit");
        assert_eq!(slo.to_string(), "no errors, max<1s");
        assert!(!slo.limits_errors() && slo.breaches(2, 1, &latency(1)).is_empty());
    }

    #[test]
    fn a_latency_limit_needs_a_success() {
        let (slo, mut seen) = ("p95<2s,pay:p95<2s".parse::<Slo>().expect("limits"), latencies());
        record(&mut seen, Duration::from_millis(1));
        for (ok, found) in [(0, None), (1, Some(1_000.0))] {
            let measured = || Measured { offered: 9, ok, latencies: &seen };
            let results = slo.results(&measured(), |_| Some(measured()));
            assert_eq!(Vec::from_iter(results.iter().map(|it| (it.found, it.held))), [(found, ok > 0); 2]);
            assert_eq!(slo.breaches(9, ok, &summary(&seen)).is_empty(), ok > 0);
        }
    }

    #[test]
    fn a_limit_may_name_any_percentile_and_any_request() {
        let slo: Slo = "p95<96ms, GET /a?b=1,2:p97.5<50ms,pay:errors<1%,gone:max<1s".parse().expect("limits");
        let mut seen = latencies();
        (1..=100).for_each(|ms| record(&mut seen, Duration::from_millis(ms)));
        let measured = || Measured { offered: 100, ok: 98, latencies: &seen };
        let results = slo.results(&measured(), |name| (name != "gone").then(measured));
        assert_eq!(
            results.iter().filter_map(breach).collect::<Vec<_>>(),
            [
                "intended p97.5 is 98.0 ms (limit `GET /a?b=1,2:p97.5<50ms`)",
                "2.000 % errors (limit `pay:errors<1%`)",
                "nothing to measure without a success (limit `gone:max<1s`)"
            ]
        );
        assert!(!slo.limits_errors() && slo.limits_errors_of("pay") && slo.overall().is_empty());
        assert_eq!(slo.breaches(100, 100, &summary(&seen)), Vec::<String>::new());
    }

    #[test]
    fn nonsense_is_answered_with_what_is_allowed() {
        for text in [
            "",
            "p99",
            "p99>50ms",
            "p0<50ms",
            "p101<1s",
            "pNaN<1s",
            ":p50<1s",
            "p99<50",
            "errors<5",
            "errors<0%",
            "p99<50ms,",
        ] {
            let error = text.parse::<Slo>().expect_err(text);
            assert!(
                error.contains("for example") || error.contains("above 0% and at most 100%"),
                "{text}: {error}"
            );
        }
    }

    #[test]
    fn a_budget_is_spent_when_the_step_cannot_recover() {
        let slo: Slo = "p99<50ms,errors<1%".parse().expect("two limits");
        let is_spent =
            |failed, slow: u64| slo.is_budget_spent(1_000, failed, |us| if us == 50_000 { slow } else { 0 });
        assert_eq!([is_spent(9, 10), is_spent(10, 0), is_spent(0, 11)], [false, true, true]);
        assert_eq!([0, 1].map(|failed| Slo::default().is_budget_spent(1_000, failed, |_| 0)), [false, true]);
    }
}
