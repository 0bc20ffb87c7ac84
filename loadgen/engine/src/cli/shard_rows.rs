//! The rows of requests and limits of several generators, as one. Pure.

use crate::latency::{add, from_text, latencies, summary};
use reports::model::{
    ByteCount, ErrorCount, LatencySummary, LimitResult, RequestFigures, StepBreakdown, Transfer,
};
use std::collections::BTreeMap;

/// By step, of the steps of each shard. `None` if a shard's report has no rows.
pub(super) fn merge(shards: &[Vec<StepBreakdown>]) -> Option<Vec<StepBreakdown>> {
    let steps = shards.iter().map(Vec::len).max()?;
    let step = |place: usize| step(&shards.iter().map(|steps| steps.get(place)).collect::<Option<Vec<_>>>()?);
    (0..steps).map(step).collect()
}

fn step(parts: &[&StepBreakdown]) -> Option<StepBreakdown> {
    let mut all = StepBreakdown::default();
    all.offered_seconds = parts.iter().filter_map(|part| part.offered_seconds).reduce(f64::max);
    all.generator_late = parts.iter().find_map(|part| part.generator_late.clone());
    all.transfer = parts.iter().filter_map(|part| part.transfer).reduce(together);
    for seconds in parts.iter().map(|part| &part.bytes_by_second) {
        all.bytes_by_second.resize(all.bytes_by_second.len().max(seconds.len()), ByteCount::default());
        for (sum, one) in all.bytes_by_second.iter_mut().zip(seconds) {
            sum.sent_bytes += one.sent_bytes;
            sum.received_bytes += one.received_bytes;
        }
    }
    all.slowest = parts.iter().flat_map(|part| part.slowest.clone()).collect();
    all.slowest.sort_by_key(|it| std::cmp::Reverse(it.latency_us));
    all.slowest.truncate(reports::record::usage::SlowTrace::MOST);
    let rows = || parts.iter().flat_map(|part| &part.requests);
    for row in rows() {
        if all.requests.iter().all(|known| known.name != row.name) {
            all.requests.push(request(&rows().filter(|other| other.name == row.name).collect::<Vec<_>>())?);
        }
    }
    // Each generator had to keep the limits, so the worst decides.
    let badness = |limit: &LimitResult| limit.found.unwrap_or(f64::INFINITY);
    for limit in parts.iter().flat_map(|part| &part.limits) {
        match all.limits.iter_mut().find(|known| known.text == limit.text) {
            Some(known) if badness(limit) > badness(known) => known.clone_from(limit),
            Some(_) => {}
            None => all.limits.push(limit.clone()),
        }
    }
    Some(all)
}

fn together(mut all: Transfer, one: Transfer) -> Transfer {
    all.sent_bytes += one.sent_bytes;
    all.received_bytes += one.received_bytes;
    all.sent_bytes_per_second += one.sent_bytes_per_second;
    all.received_bytes_per_second += one.received_bytes_per_second;
    all
}

fn request(parts: &[&RequestFigures]) -> Option<RequestFigures> {
    let (mut all, mut intended) = (RequestFigures::default(), latencies());
    for part in parts {
        all.name.clone_from(&part.name);
        all.sent += part.sent;
        all.ok += part.ok;
        all.reasons.extend(part.reasons.clone());
        add(&mut intended, &from_text(part.exact.as_ref()?)?);
    }
    all.errors = sum_errors(parts.iter().flat_map(|part| &part.errors));
    all.intended = summary(&intended);
    let worst = |of: fn(&RequestFigures) -> &Option<LatencySummary>| {
        let own = || parts.iter().filter_map(|it| of(it).as_ref());
        own()
            .max_by_key(|it| it.p99_us)
            .map(|it| LatencySummary { count: own().map(|it| it.count).sum(), ..it.clone() })
    };
    (all.first_event, all.event_gap) = (worst(|it| &it.first_event), worst(|it| &it.event_gap));
    Some(all)
}

/// One count for each class.
pub(super) fn sum_errors<'a>(all: impl Iterator<Item = &'a ErrorCount>) -> Vec<ErrorCount> {
    let mut sums: BTreeMap<&str, ErrorCount> = BTreeMap::new();
    for error in all {
        sums.entry(&error.class).or_insert_with(|| ErrorCount { count: 0, ..error.clone() }).count +=
            error.count;
    }
    sums.into_values().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shard(exact: &str, found: f64) -> Vec<StepBreakdown> {
        let step = serde_json::json!({
            "requests": [{ "name": "pay", "sent": 3, "ok": 2, "errors": [{ "class": "timeout", "count": 1 }], "exact": exact }],
            "limits": [{ "text": "pay:max<1ms", "below": 1000.0, "found": found, "held": found < 1000.0 }],
        });
        vec![serde_json::from_value(step).expect("a breakdown")]
    }

    #[test]
    fn rows_add_up_and_the_worst_limit_stands() {
        let all = merge(&[shard("100:3", 100.0), shard("200:1 2000:2", 2000.0)]).expect("rows").remove(0);
        let [row] = &all.requests[..] else { panic!("one row: {all:?}") };
        assert_eq!((row.sent, row.ok, row.errors[0].count), (6, 4, 2));
        assert_eq!((row.intended.p50_us, row.intended.max_us), (100, 2_000));
        assert_eq!((all.limits.len(), all.limits[0].found, all.limits[0].held), (1, Some(2000.0), false));
        assert!(merge(&[shard("100:3", 100.0), Vec::new()]).is_none());
    }
}
