//! What a series answers beyond its values, their number and their sum: extremes, mean, quantiles, the time of the last
//! write, and pages.
//!
//! The right answers are worked out from all values of the series, which other checkers hold against the history. The
//! aggregates were read beside them, so that only the pages cost requests.

use super::Found;
use crate::recovery::aftermath::PAUSE;
use check::exact_sum;
use check::oracle::Compared;
use check::sort::SharedSort;
use client::Client;
use client::raftmetrics::{Aggregate, Values};
use rt::time::{self, Instant};
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::time::Duration;

/// For how long an answer is tried for. Whoever gets none compares nothing.
const PATIENCE: Duration = Duration::from_secs(3);
/// Quantiles are told within 1.6 %.
const QUANTILE: f64 = 0.016;
/// A mean is worked out from a sum that is rounded already.
const MEAN: f64 = 1e-12;
/// The time of a series that knows none. No clock of a run goes back so far.
const NEVER: &str = "1970-01-01T00:00:00.000Z";

/// Everything that is answered wrongly of what was found.
pub(super) async fn compare(client: &Client, all: &BTreeMap<String, Found>) -> Vec<Compared> {
    let mut wrong: Vec<Compared> =
        all.values().flat_map(|(series, aggregate)| wrong_numbers(&series.values, aggregate)).collect();
    // Of the longest one most lies on the disk.
    if let Some((name, (series, _))) = all.iter().max_by_key(|(_, (series, _))| series.values.len()) {
        wrong.extend(wrong_pages(client, name, &series.values).await);
    }
    wrong
}

/// What an aggregate says that is not so. It was asked for all digits of the mean.
fn wrong_numbers(values: &[f64], found: &Aggregate) -> Vec<Compared> {
    let mut sorted = values.to_vec();
    sorted.shared_sort_by(f64::total_cmp);
    let (Some(&min), Some(&max)) = (sorted.first(), sorted.last()) else { return Vec::new() };
    // The smallest value that at least so many percent of all do not exceed.
    let quantile = |percent: usize| sorted[(sorted.len() * percent).div_ceil(100) - 1];
    let mean = exact_sum(values) / values.len() as f64;
    let numbers = [
        ("min", found.min, min, 0.0),
        ("max", found.max, max, 0.0),
        ("mean", found.mean.unwrap_or(f64::NAN), mean, MEAN),
        ("p50", found.p50, quantile(50), QUANTILE),
        ("p95", found.p95, quantile(95), QUANTILE),
        ("p99", found.p99, quantile(99), QUANTILE),
    ];
    let numbers = numbers.into_iter().filter(|(_, answer, exact, within)| !is_near(*answer, *exact, *within));
    let mut wrong: Vec<(&str, String, String)> =
        numbers.map(|(field, answer, exact, _)| (field, answer.to_string(), exact.to_string())).collect();
    if found.timestamp == NEVER {
        wrong.push(("timestamp", found.timestamp.clone(), "the time of the last write".into()));
    }
    let path = format!("GET /metrics/{}/aggregate?raw=true", found.metric_name);
    let compared = |(field, answer, expected): (&str, String, String)| Compared {
        question: format!("{path}: {field}"),
        answer,
        expected,
    };
    wrong.into_iter().map(compared).collect()
}

fn is_near(answer: f64, exact: f64, within: f64) -> bool {
    // Sums beyond the largest number are infinite, on both sides.
    answer == exact || (answer - exact).abs() <= exact.abs() * within
}

/// Pages to ask for, as `after` and `limit`: one at the beginning, one within, and the last one.
fn pages(count: usize) -> [(usize, usize); 3] {
    [(0, 2), (count / 2, 3), (count.saturating_sub(1), 10)]
}

/// The values of a page, and its `next_after`.
fn page(values: &[f64], after: usize, limit: usize) -> (Vec<f64>, Option<u64>) {
    let end = (after + limit).min(values.len());
    let next_after = (end < values.len()).then_some(end as u64);
    (values.get(after..end).unwrap_or_default().to_vec(), next_after)
}

async fn wrong_pages(client: &Client, name: &str, values: &[f64]) -> Vec<Compared> {
    let (deadline, mut wrong) = (Instant::now() + PATIENCE, Vec::new());
    for (after, limit) in pages(values.len()) {
        let path = format!("/metrics/{name}?after={after}&limit={limit}");
        let Some(found) = read::<Values>(client, &path, deadline).await else { continue };
        let (answer, expected) = ((found.values, found.next_after), page(values, after, limit));
        if answer != expected {
            let text =
                |(values, next): (Vec<f64>, Option<u64>)| format!("{values:?} and next_after {next:?}");
            let (answer, expected) = (text(answer), text(expected));
            wrong.push(Compared { question: format!("GET {path}"), answer, expected });
        }
    }
    if wrong.is_empty() {
        return wrong;
    }
    // A write of unknown outcome may have arrived since the values were read: then these answers may be right.
    let path = format!("/metrics/{name}/aggregate");
    let now = read::<Aggregate>(client, &path, deadline).await;
    if now.is_some_and(|now| now.count == values.len() as u64) { wrong } else { Vec::new() }
}

/// What is answered; `None` if nothing is before `deadline`.
async fn read<T: DeserializeOwned>(client: &Client, path: &str, deadline: Instant) -> Option<T> {
    loop {
        match client.read(path).await {
            Ok(read) => return read.answer,
            Err(_) if Instant::now() < deadline => time::sleep(PAUSE).await,
            Err(_) => return None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const VALUES: [f64; 4] = [10.0, -4.0, 30.0, 20.0];

    fn aggregate() -> Aggregate {
        Aggregate {
            metric_name: "m".into(),
            count: 4,
            sum: Some(56.0),
            mean: Some(14.0),
            min: -4.0,
            max: 30.0,
            p50: 10.1,
            p95: 30.0,
            p99: 29.9,
            timestamp: "2026-11-21T03:15:16.493Z".into(),
        }
    }

    #[test]
    fn right_numbers_are_not_wrong() {
        assert_eq!(wrong_numbers(&VALUES, &aggregate()), []);
        assert_eq!(wrong_numbers(&[], &aggregate()), [], "there is nothing to compare with");
    }

    #[test]
    fn each_wrong_number_is_named() {
        let wrong =
            Aggregate { min: -5.0, max: 0.0, mean: None, p50: 20.0, timestamp: NEVER.into(), ..aggregate() };
        let found = wrong_numbers(&VALUES, &wrong);
        let fields: Vec<&str> = found.iter().filter_map(|one| one.question.rsplit(' ').next()).collect();
        assert_eq!(fields, ["min", "max", "mean", "p50", "timestamp"]);
        assert_eq!((found[3].answer.as_str(), found[3].expected.as_str()), ("20", "10"));
    }

    #[test]
    fn pages_are_slices_and_name_the_next() {
        assert_eq!(page(&VALUES, 0, 2), (vec![10.0, -4.0], Some(2)));
        assert_eq!(page(&VALUES, 2, 2), (vec![30.0, 20.0], None));
        assert_eq!(page(&VALUES, 3, 10), (vec![20.0], None));
        assert_eq!(page(&VALUES[..1], 0, 3), (vec![10.0], None));
        assert_eq!(pages(300), [(0, 2), (150, 3), (299, 10)]);
    }
}
