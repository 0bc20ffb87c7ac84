//! Batches on their way, and what the answer to one that failed promises.
//!
//! A batch is one command for each partition, and is not atomic. A refusal promises that no partition stored any of it,
//! which `checker` holds it to. Otherwise the answer is 504 with three numbers: `accepted` metrics are stored,
//! `not_stored` ones are not, and of `unknown` ones nobody knows.

use super::checker::{Final, stored_values, violation};
use super::{Answer, Call, Clients, Http, PATIENCE, body_of};
use crate::system::tries::{self, Tried, Write};
use check::history::Operation;
use check::{Judge, MAX_VIOLATIONS_PER_JUDGE, Violation};
use client::metricstream::BatchAnswer;
use client::{ApiRequest, CallError};
use platform::partition::group_of;
use rt::sim::rng::Rng;
use rt::time;
use std::collections::BTreeSet;
use std::sync::atomic::Ordering;

/// So many names, which lie in more than one partition if they can: batches are to span partitions.
pub(super) fn names(count: u64, partitions: u32) -> Vec<String> {
    let name = |number: u64| format!("stream-{number}");
    let is_apart = |other: &String| group_of(other, partitions) != group_of(&name(0), partitions);
    let mut names: Vec<String> = (0..count).map(name).collect();
    if !names.iter().any(is_apart)
        && let ([_, .., last], Some(apart)) = (&mut names[..], (count..count + 100).map(name).find(is_apart))
    {
        *last = apart;
    }
    names
}

/// The numbers of a 504.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Parts {
    accepted: usize,
    unknown: usize,
    not_stored: usize,
}

impl Parts {
    /// From the problem's `detail`, which is all that the client library keeps of an unknown outcome.
    fn told_by(detail: &str) -> Option<Self> {
        let (accepted, rest) = detail.split_once(" metrics are stored, of ")?;
        let (unknown, rest) = rest.split_once(" nobody knows, ")?;
        let (not_stored, _) = rest.split_once(" are not stored")?;
        let [accepted, unknown, not_stored] = [accepted, unknown, not_stored].map(|text| text.parse().ok());
        Some(Parts { accepted: accepted?, unknown: unknown?, not_stored: not_stored? })
    }
}

/// True if it says of the batch, or of a part of it, that it is not stored.
fn refuses_some(error: &CallError) -> bool {
    match error {
        CallError::Unknown(detail) => Parts::told_by(detail).is_some_and(|parts| parts.not_stored > 0),
        CallError::Rejected { .. } => tries::is_refusal(error),
    }
}

/// How many metrics of a batch are stored, by what its tries were told.
#[derive(Debug)]
pub(super) struct Promise {
    metrics: Vec<(String, u64)>,
    least: usize,
    most: usize,
}

impl Promise {
    /// `None` if the batch's outcome says it all.
    fn of(metrics: Vec<(String, u64)>, tried: &Tried) -> Option<Self> {
        let told: Vec<Option<Parts>> = tried.doubts.iter().map(|detail| Parts::told_by(detail)).collect();
        let least = told.iter().flatten().map(|parts| parts.accepted).max().filter(|_| !tried.is_answered)?;
        // Each try may have stored other parts, and one without an answer all of them.
        let at_most =
            |told: &Option<Parts>| told.map_or(metrics.len(), |parts| parts.accepted + parts.unknown);
        let most = told.iter().map(at_most).sum();
        Some(Promise { metrics, least, most })
    }
}

/// The promises that were broken.
pub(super) fn judge(promises: &[Promise], found: &Final) -> Vec<Violation> {
    let stored = if promises.is_empty() { BTreeSet::new() } else { stored_values(found) };
    let broken = promises.iter().filter_map(|Promise { metrics, least, most }| {
        let count = metrics.iter().filter(|(name, value)| stored.contains(&(name.as_str(), *value))).count();
        let told = if count > *most {
            format!("at most {most}")
        } else if count < *least && found.kept_ms.is_none() {
            format!("at least {least}")
        } else {
            return None;
        };
        let (name, value) = metrics.first()?;
        let text = format!(
            "of the batch that begins with {value} of {name}, {count} metrics are stored; its answers said {told}"
        );
        Some(violation(Judge::Durability, text))
    });
    broken.take(MAX_VIOLATIONS_PER_JUDGE).collect()
}

/// The history with only the last operation of each batch. Those before it were refused, so that it answers for all
/// that is stored, and for when.
pub(super) fn last_tries(mut history: Vec<Operation<Call, Answer>>) -> Vec<Operation<Call, Answer>> {
    let mut keys = BTreeSet::new();
    history.reverse();
    history.retain(|operation| match &operation.call {
        Call::Batch { key: Some(key), .. } => keys.insert(key.clone()),
        _ => true,
    });
    history.reverse();
    history
}

impl Clients {
    pub(super) async fn batch(&self, client: u32, http: &Http, rng: &mut Rng) {
        let size = if rng.chance(0.1) { rng.between(200, 900) } else { rng.between(1, 12) };
        let mut metrics = Vec::new();
        for _ in 0..size {
            let Some(series) = rng.pick(&self.series).cloned() else { return };
            metrics.push((series, self.next_value.fetch_add(1, Ordering::Relaxed)));
        }
        let wrong = if rng.chance(0.2) { rng.between(1, 3) } else { 0 };
        let keyed = rng.chance(0.6);
        let key = keyed.then(|| format!("batch-{}", metrics.first().map_or(0, |metric| metric.1)));
        // Some tell the time themselves, so that windows get late points, and blocks hold old and new ones.
        let back_ms = self.kept_ms.map_or(100_000, |kept_ms| kept_ms / 2);
        let timestamp = rng.chance(0.3).then(|| time::wall_ms() - rng.between(0, back_ms));
        let body = body_of(&metrics, wrong, timestamp, self.timed);
        let request = &ApiRequest::post("/metrics", body, key.as_deref());
        let write = Write {
            recorder: &self.recorder,
            client,
            call: Call::Batch { metrics: metrics.clone(), wrong, key: key.clone(), timestamp },
            key: request.key,
            patience: PATIENCE * 2,
            gives_up_at: tries::sometimes(rng, refuses_some),
        };
        let once = || async move {
            let BatchAnswer { accepted, rejected, .. } = http.post_once(request).await?;
            Ok(Answer::Batch { accepted, rejected })
        };
        if let Some(promise) = Promise::of(metrics, &write.send(once).await) {
            let is_binding = promise.most < promise.metrics.len();
            rt::sometimes!(is_binding, "metricstream: a part of a batch was said not to be stored");
            self.promises.lock().push(promise);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use check::history::Outcome;

    const PARTLY: &str =
        "1 metrics are stored, of 1 nobody knows, 2 are not stored (no leader); send the same";

    /// Broken promises about a batch of four metrics, of which so many are stored.
    fn broken(doubts: &[&str], stored: u64, kept_ms: Option<u64>) -> usize {
        let tried = Tried { is_answered: false, doubts: doubts.iter().map(|&text| text.into()).collect() };
        let promise = Promise::of((0..4).map(|value| ("s".to_owned(), value)).collect(), &tried);
        let points = [("s".to_owned(), (0..stored).map(|value| (5, value)).collect())].into();
        judge(promise.as_slice(), &Final { points, kept_ms, ..Final::default() }).len()
    }

    #[test]
    fn what_nobody_knows_of_may_be_stored_or_not() {
        assert_eq!((broken(&[PARTLY], 1, None), broken(&[PARTLY], 2, None)), (0, 0));
        assert_eq!((broken(&["timed out"], 0, None), broken(&["timed out", PARTLY], 4, None)), (0, 0));
        assert_eq!(broken(&[PARTLY, PARTLY], 4, None), 0, "each try may have stored other parts");
    }

    #[test]
    fn what_was_accepted_is_stored_until_it_expires() {
        assert_eq!(broken(&[PARTLY], 0, None), 1);
        assert_eq!(broken(&[PARTLY], 0, Some(10_000)), 0);
    }

    #[test]
    fn what_was_said_not_to_be_stored_is_not() {
        assert_eq!(broken(&[PARTLY], 3, None), 1);
        assert!(refuses_some(&CallError::Unknown(PARTLY.into())));
        assert!(!refuses_some(&CallError::Unknown("timed out".into())));
    }

    #[test]
    fn a_retry_stands_for_the_refusals_before_it() {
        let refused = |(id, key): (u64, Option<&str>)| {
            let call =
                Call::Batch { metrics: Vec::new(), wrong: 0, key: key.map(Into::into), timestamp: None };
            let outcome = Outcome::Rejected(String::new());
            Operation { client: 1, id, begin_ns: id, end_ns: Some(id), call, outcome }
        };
        let history = (0..).zip([Some("a"), None, Some("b"), Some("a"), None]).map(refused).collect();
        assert_eq!(last_tries(history).iter().map(|one| one.id).collect::<Vec<_>>(), [1, 2, 3, 4]);
    }

    #[test]
    fn names_span_partitions() {
        for (count, partitions) in (2..6).flat_map(|count| (2..9).map(move |partitions| (count, partitions)))
        {
            let names = names(count, partitions);
            let groups: BTreeSet<_> = names.iter().map(|name| group_of(name, partitions)).collect();
            assert!(groups.len() > 1 && names.len() as u64 == count, "{names:?} in {partitions}");
        }
        assert_eq!((names(1, 3), names(2, 1).len()), (vec!["stream-0".to_owned()], 2));
    }
}
