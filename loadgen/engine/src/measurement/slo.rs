//! What users are promised: limits on latency and errors, as `p99<50ms,errors<0.1%`. Pure.

use reports::model::{LatencySummary, SloFigure, SloLimit};
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

const ALLOWED: &str = "p50, p90, p99, p99.9, max and errors, for example 'p99<50ms,errors<0.1%'";

/// Limits that a step has to keep. None by default: then every request must be answered with success, however late.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Slo {
    pub(crate) limits: Vec<SloLimit>,
}

impl fmt::Display for Slo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.limits_errors() {
            f.write_str("no errors")?;
        }
        for (place, limit) in self.limits.iter().enumerate() {
            let comma = if place > 0 || !self.limits_errors() { ", " } else { "" };
            write!(f, "{comma}{}", limit.text)?;
        }
        Ok(())
    }
}

impl FromStr for Slo {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        text.split(',').map(|part| limit(part.trim())).collect::<Result<_, _>>().map(|limits| Self { limits })
    }
}

fn limit(text: &str) -> Result<SloLimit, String> {
    let (name, limit) = text.split_once('<').ok_or_else(|| format!("`{text}` is not a limit; {ALLOWED}"))?;
    let limit = limit.trim();
    let time = || humantime::parse_duration(limit).map_err(|error| format!("`{text}`: {error}; {ALLOWED}"));
    let time_us = || time().map(|time: Duration| time.as_nanos() as f64 / 1e3);
    let (figure, below) = match name.trim() {
        "p50" => (SloFigure::P50, time_us()?),
        "p90" => (SloFigure::P90, time_us()?),
        "p99" => (SloFigure::P99, time_us()?),
        "p99.9" => (SloFigure::P999, time_us()?),
        "max" => (SloFigure::Max, time_us()?),
        "errors" => {
            let percent: Option<f64> = limit.strip_suffix('%').and_then(|number| number.trim().parse().ok());
            let percent = percent.filter(|percent| *percent > 0.0 && *percent <= 100.0);
            (
                SloFigure::Errors,
                percent
                    .ok_or_else(|| format!("`{text}`: the error limit must be above 0% and at most 100%"))?
                    / 100.0,
            )
        }
        name => return Err(format!("unknown limit `{name}`; allowed are {ALLOWED}")),
    };
    Ok(SloLimit { text: text.to_owned(), figure, below })
}

impl Slo {
    /// Does it say how many errors there may be?
    pub fn limits_errors(&self) -> bool {
        self.limits.iter().any(|limit| limit.figure == SloFigure::Errors)
    }

    /// Each limit that was broken, and by how much. Latencies are those from the due time.
    pub fn breaches(&self, offered: u64, ok: u64, intended: &LatencySummary) -> Vec<String> {
        let breach = |limit: &SloLimit| {
            let found = limit.figure.of(offered, ok, intended);
            (found >= limit.below).then(|| match quantile(limit.figure) {
                Some((name, _)) => {
                    format!("intended {name} is {:.1} ms (limit `{}`)", found / 1e3, limit.text)
                }
                None => format!("{:.3} % errors (limit `{}`)", found * 100.0, limit.text),
            })
        };
        self.limits.iter().filter_map(breach).collect()
    }

    /// Will a step of `planned` arrivals breach, however well the rest of it goes? `slow` counts the successes so far
    /// that took at least so many microseconds.
    pub(crate) fn is_budget_spent(&self, planned: u64, failed: u64, slow: impl Fn(u64) -> u64) -> bool {
        let is_spent = |limit: &SloLimit| match quantile(limit.figure) {
            Some((_, per_mille)) => slow(limit.below.ceil() as u64) * 1_000 > planned * per_mille,
            None => failed as f64 / planned.max(1) as f64 >= limit.below,
        };
        (failed > 0 && !self.limits_errors()) || self.limits.iter().any(is_spent)
    }
}

/// The name of a latency figure, and how many of a thousand requests may be slower.
fn quantile(figure: SloFigure) -> Option<(&'static str, u64)> {
    match figure {
        SloFigure::P50 => Some(("p50", 500)),
        SloFigure::P90 => Some(("p90", 100)),
        SloFigure::P99 => Some(("p99", 10)),
        SloFigure::P999 => Some(("p99.9", 1)),
        SloFigure::Max => Some(("max", 0)),
        SloFigure::Errors => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
        assert!(!slo.limits_errors() && slo.breaches(1, 0, &latency(1)).is_empty());
    }

    #[test]
    fn nonsense_is_answered_with_what_is_allowed() {
        for text in ["", "p99", "p99>50ms", "p98<50ms", "p99<50", "errors<5", "errors<0%", "p99<50ms,"] {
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
