//! After the load: is every acknowledged write stored?
//!
//! Each series is read back and its count and sum compared with what was acknowledged. A write without a response
//! may be stored or not, so it widens what is allowed; one that was refused for good does not. Of a scenario,
//! the numbers that it names are read before and after the load, and what they grew by is compared.

use crate::connection::{Answer, Connections, Target};
use crate::generator::{Executor, Requests};
use crate::measurement::{Recorder, SeriesTally, VALUES};
use crate::options::Plan;
use crate::scenario::Counter;
use reports::model::{Judged, LoadConsistency, ViolationReport};
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// How long a reading is tried: the target may still be busy with what it was sent.
const PATIENCE: Duration = Duration::from_secs(5);
/// Series that cannot be read until the others are left out.
const MOST_UNREAD: usize = 3;
const BETWEEN_TRIES: Duration = Duration::from_millis(300);
const UNCONFIRMED: &str = "no write was acknowledged, and some are not stored; if the responses are redirected \
    or have an `error`, say with `contains` or `json` what a success looks like";

/// What came of the comparison.
#[derive(Default)]
pub(crate) struct Checked {
    /// `None` when nothing was written, or when it is not known.
    pub(crate) found: Option<LoadConsistency>,
    /// Why it is not known.
    pub(crate) unchecked: Option<String>,
    pub(crate) judged: Judged,
}

impl Checked {
    /// With what the caller's own checkers found.
    pub(crate) fn and(self, (mut judged, unread): (Judged, Option<String>)) -> Self {
        judged.add(self.judged);
        Self { found: self.found, unchecked: self.unchecked.or(unread), judged }
    }
}

/// Reads every series that was written to.
pub(crate) fn check(plan: &Plan, executor: &Executor, requests: &Requests, recorder: &Recorder) -> Checked {
    executor.block_on(async {
        let mut connections = Connections::new(plan.request_timeout);
        let (mut all, mut unread) =
            (LoadConsistency { held: true, ..LoadConsistency::default() }, Vec::new());
        let mut judged = Judged::default();
        for (series, (name, tally)) in requests.names().iter().zip(&recorder.series).enumerate() {
            let written = Written::of(tally);
            if written.acknowledged + written.unknown == 0 {
                continue;
            }
            // Whoever does not answer for one is not waited for again and again.
            let patience = if unread.is_empty() { PATIENCE } else { Duration::ZERO };
            match read(&mut connections, requests.read(series), patience).await {
                Ok((stored, sum)) => {
                    add(&mut all, &written, stored);
                    judged.violations.extend(written.violation(name, stored, sum));
                    all.held &= judged.violations.is_empty();
                }
                Err(reason) => unread.push(format!("{name}: {reason}")),
            }
            if unread.len() >= MOST_UNREAD {
                break;
            }
        }
        // Without an acknowledged write there is none to be lost: that nobody answers is said by the steps.
        let acknowledged = |tally: &SeriesTally| Written::of(tally).acknowledged > 0;
        let Checked { found, unchecked, .. } = summed(all, &unread);
        Checked { found, unchecked: unchecked.filter(|_| recorder.series.iter().any(acknowledged)), judged }
    })
}

/// A number of a scenario, and what it was before the load or why nobody knows.
pub(crate) type Before<'a> = (Counter<'a>, Result<u64, String>);

/// Reads a scenario's numbers again.
pub(crate) fn verify(
    plan: &Plan,
    executor: &Executor,
    counters: Vec<Before<'_>>,
    recorder: &Recorder,
) -> Checked {
    let mut all = LoadConsistency { held: true, ..LoadConsistency::default() };
    let (mut judged, mut unread) = (Judged::default(), Vec::new());
    for (counter, before) in counters {
        let (name, mut written) = (counter.name(), Written { acknowledged: 0, unknown: 0, sum: 0.0 });
        let mut has_unconfirmed = false;
        for (request, adds) in counter.writes() {
            has_unconfirmed |= recorder.series[request].has_unconfirmed.load(Ordering::Relaxed);
            let Written { acknowledged, unknown, .. } = Written::of(&recorder.series[request]);
            written.acknowledged += acknowledged * adds;
            written.unknown += unknown * adds;
        }
        let read =
            |before: u64| executor.block_on(counter.read(plan.request_timeout)).map(|after| (before, after));
        let is_blind = has_unconfirmed && written.acknowledged == 0;
        match before.and_then(read) {
            // The load has seen successes, of which any number may be lost.
            Ok((before, after))
                if is_blind && (before..before.saturating_add(written.unknown)).contains(&after) =>
            {
                unread.push(format!("{name}: {UNCONFIRMED}"));
            }
            Ok((before, after)) => {
                add(&mut all, &written, after.saturating_sub(before));
                judged.violations.extend(written.wrong_growth(&name, before, after));
                all.held &= judged.violations.is_empty();
            }
            // Without an acknowledged write there is none to be lost.
            Err(_) if written.acknowledged == 0 && !is_blind => {}
            Err(reason) => unread.push(format!("{name}: {reason}")),
        }
    }
    Checked { judged, ..summed(all, &unread) }
}

fn add(all: &mut LoadConsistency, Written { acknowledged, unknown, .. }: &Written, stored: u64) {
    all.acknowledged += acknowledged;
    all.unknown += unknown;
    all.stored += stored;
    all.held &= (*acknowledged..=acknowledged + unknown).contains(&stored);
}

/// One series that has lost writes is enough; that none has is known only if all were read.
fn summed(all: LoadConsistency, unread: &[String]) -> Checked {
    let is_known = !all.held || (unread.is_empty() && all.acknowledged + all.unknown > 0);
    Checked { found: is_known.then_some(all), unchecked: reasons(unread), ..Checked::default() }
}

/// Why something is not known; `None` if there is no reason.
pub fn reasons(all: &[String]) -> Option<String> {
    (!all.is_empty()).then(|| all.join("; "))
}

/// What was found after two loads that wrote to different series.
pub fn together(one: LoadConsistency, other: LoadConsistency) -> LoadConsistency {
    LoadConsistency {
        acknowledged: one.acknowledged + other.acknowledged,
        unknown: one.unknown + other.unknown,
        stored: one.stored + other.stored,
        held: one.held && other.held,
    }
}

/// What the writes to one series came to.
struct Written {
    acknowledged: u64,
    unknown: u64,
    /// Of the acknowledged values.
    sum: f64,
}

impl Written {
    fn of(tally: &SeriesTally) -> Self {
        let counts = tally.acknowledged.each_ref().map(|count| count.load(Ordering::Relaxed));
        let acknowledged: u64 = counts.iter().sum();
        let sum = counts.iter().zip(VALUES).map(|(count, value)| *count as f64 * value).sum();
        let without_effect = tally.without_effect.load(Ordering::Relaxed);
        // What was under way at the end has no answer either.
        let unknown = tally.sent.load(Ordering::Relaxed).saturating_sub(acknowledged + without_effect);
        Self { acknowledged, unknown, sum }
    }

    /// What is wrong with a series of this count and sum. Each unknown write that is stored may have any of the values.
    fn violation(&self, name: &str, stored: u64, sum: f64) -> Option<ViolationReport> {
        let Self { acknowledged, unknown, sum: expected } = *self;
        let [least, .., most] = VALUES;
        let extra =
            stored.checked_sub(acknowledged).filter(|extra| *extra <= unknown).map(|extra| extra as f64);
        if extra.is_some_and(|extra| (extra * least..=extra * most).contains(&(sum - expected))) {
            return None;
        }
        let evidence = format!(
            "{name:?} holds {stored} values that sum to {sum}, but {acknowledged} that sum to {expected} \
             were acknowledged, and {unknown} are unknown"
        );
        Some(not_conserved(evidence))
    }

    /// What is wrong with a number that these writes took from `before` to `after`.
    fn wrong_growth(&self, name: &str, before: u64, after: u64) -> Option<ViolationReport> {
        let Self { acknowledged, unknown, .. } = *self;
        if after
            .checked_sub(before)
            .is_some_and(|grown| (acknowledged..=acknowledged + unknown).contains(&grown))
        {
            return None;
        }
        Some(not_conserved(format!(
            "{name} went from {before} to {after}, but acknowledged writes add {acknowledged}, \
             and unknown ones up to {unknown}"
        )))
    }
}

fn not_conserved(evidence: String) -> ViolationReport {
    ViolationReport {
        judge: ::check::Judge::Conservation.to_string(),
        evidence,
        ..ViolationReport::default()
    }
}

/// Reads count and sum. A series that the target does not know holds nothing.
async fn read(
    connections: &mut Connections,
    (target, request): (&Target, &[u8]),
    patience: Duration,
) -> Result<(u64, f64), String> {
    #[derive(serde::Deserialize)]
    struct Aggregate {
        count: u64,
        sum: f64,
    }
    let give_up = Instant::now() + patience;
    loop {
        let reason = match connections.ask(target, request, Instant::now()).await {
            Ok(Answer { status: 404, .. }) => return Ok((0, 0.0)),
            Ok(Answer { status: 200, body, .. }) => {
                let aggregate: Aggregate = serde_json::from_slice(&body)
                    .map_err(|error| format!("no count and sum in the response: {error}"))?;
                return Ok((aggregate.count, aggregate.sum));
            }
            Ok(Answer { status, .. }) => format!("status {status}"),
            Err(failure) => failure.to_string(),
        };
        if Instant::now() >= give_up {
            return Err(reason);
        }
        tokio::time::sleep(BETWEEN_TRIES).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_not_answered_is_unknown() {
        let tally = SeriesTally { sent: 10.into(), without_effect: 1.into(), ..SeriesTally::default() };
        for (counter, count) in tally.acknowledged.iter().zip([3, 0, 2, 1]) {
            counter.store(count, Ordering::Relaxed);
        }
        let written = Written::of(&tally);
        assert_eq!((written.acknowledged, written.unknown), (6, 3));
        let fits = |stored, sum| written.violation("a", stored, sum).is_none();
        assert!(fits(6, 76.75) && fits(7, 89.25) && fits(7, 96.75));
        assert!(!fits(6, 76.5) && !fits(7, 97.0) && !fits(10, 128.0));
    }

    #[test]
    fn what_was_not_read_does_not_hold() {
        let sum = |stored: &[u64], unread: &[&str]| {
            let mut all = LoadConsistency { held: true, ..LoadConsistency::default() };
            stored.iter().for_each(|stored| {
                add(&mut all, &Written { acknowledged: 5, unknown: 1, sum: 0.0 }, *stored)
            });
            let unread: Vec<String> = unread.iter().map(|reason| (*reason).to_owned()).collect();
            let Checked { found, unchecked, .. } = summed(all, &unread);
            (found.map(|found| found.held), unchecked)
        };
        assert_eq!(sum(&[5, 6], &[]), (Some(true), None));
        assert_eq!(sum(&[5], &["a: status 500"]), (None, Some("a: status 500".to_owned())));
        assert_eq!(sum(&[5, 4], &["a", "b"]), (Some(false), Some("a; b".to_owned())), "lost is lost");
        assert_eq!(sum(&[], &[]), (None, None), "nothing was written");
    }
}
