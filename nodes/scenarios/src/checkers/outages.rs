//! The longest time in which no read succeeded, and no write: in a whole run, and per kind of fault.

use crate::scenario::workload::OperationSpan;
use check::sort::SharedSort;
use reports::extremes::Outage;
use seedstorm::nemesis::FaultSpan;
use seedstorm::phases::Course;
use std::collections::{BTreeMap, BTreeSet};

/// By kind of operation; a kind that nobody tried is left out.
pub(crate) fn outages(
    operations: &[OperationSpan],
    course: &Course,
    faults: &[FaultSpan],
) -> BTreeMap<String, Outage> {
    let kinds = [("reads", false), ("writes", true)];
    let found = kinds.into_iter().filter_map(|(kind, write)| {
        let (from_ns, to_ns) =
            longest(operations.iter().filter(|operation| operation.write == write), course)?;
        let under_way = faults.iter().filter(|span| span.from_ns < to_ns && span.to_ns > from_ns);
        let faults: BTreeSet<&str> = under_way.map(|span| span.kind).collect();
        let outage = Outage {
            from_seconds: from_ns as f64 / 1e9,
            to_seconds: to_ns as f64 / 1e9,
            faults: faults.into_iter().map(str::to_owned).collect(),
        };
        Some((kind.to_owned(), outage))
    });
    found.collect()
}

/// By kind of fault, the longest time without a write within one of its spans, in seconds. An outage that outlasts
/// the span counts on as recovery, but only while no other fault is under way.
pub(crate) fn by_fault(
    operations: &[OperationSpan],
    course: &Course,
    faults: &[FaultSpan],
) -> BTreeMap<String, f64> {
    let gaps = gaps(operations.iter().filter(|operation| operation.write), course);
    let fired = || faults.iter().filter(|span| !span.machines.is_empty());
    let mut found: BTreeMap<String, f64> = BTreeMap::new();
    for span in fired() {
        let later = fired().filter(|other| other.to_ns > span.to_ns);
        let until_ns = later.map(|other| other.from_ns.max(span.to_ns)).min().unwrap_or(u64::MAX);
        let overlapping =
            gaps.iter().filter(|(from_ns, to_ns)| *from_ns <= span.to_ns && *to_ns > span.from_ns);
        let lengths = overlapping
            .map(|&(from_ns, to_ns)| to_ns.min(until_ns).saturating_sub(from_ns.max(span.from_ns)));
        if let Some(longest_ns) = lengths.max() {
            let known = found.entry(span.kind.to_owned()).or_default();
            *known = known.max(longest_ns as f64 / 1e9);
        }
    }
    found
}

/// The first of the longest times between two answers, while clients worked.
fn longest<'a>(
    operations: impl Iterator<Item = &'a OperationSpan> + Clone,
    course: &Course,
) -> Option<(u64, u64)> {
    let gaps = gaps(operations, course).into_iter();
    gaps.min_by_key(|(from_ns, to_ns)| std::cmp::Reverse(to_ns - from_ns))
}

/// All times between two successes, while clients worked; none if nothing was tried.
fn gaps<'a>(operations: impl Iterator<Item = &'a OperationSpan> + Clone, course: &Course) -> Vec<(u64, u64)> {
    if operations.clone().next().is_none() {
        return Vec::new();
    }
    let load = course.load_from_ns..=course.load_to_ns;
    let succeeded = operations.filter(|operation| operation.ends_an_outage());
    let mut ends: Vec<u64> =
        succeeded.filter_map(|operation| operation.end_ns).filter(|at_ns| load.contains(at_ns)).collect();
    ends.push(course.load_to_ns);
    ends.shared_sort();
    let begins = [course.load_from_ns].into_iter().chain(ends.iter().copied());
    begins.zip(ends.iter().copied()).filter(|(from_ns, to_ns)| to_ns > from_ns).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::workload::OutcomeKind;
    use seedstorm::nemesis::Reach;

    fn operation(end_s: u64, write: bool, outcome: OutcomeKind) -> OperationSpan {
        let end_ns = end_s * 1_000_000_000;
        OperationSpan { begin_ns: end_ns - 1, end_ns: Some(end_ns), outcome, write, inconclusive: false }
    }

    #[test]
    fn an_outage_is_between_successes_and_names_its_faults() {
        let load = Course { load_from_ns: 1_000_000_000, load_to_ns: 20_000_000_000, ..Course::default() };
        let ok = |end_s| operation(end_s, true, OutcomeKind::Ok);
        let operations = [ok(2), ok(5), operation(9, true, OutcomeKind::Unknown), ok(12), ok(19), ok(40)];
        let span = |kind, from_s: u64, to_s: u64| FaultSpan {
            kind,
            machines: Vec::new(),
            reach: Reach::Far,
            from_ns: from_s * 1_000_000_000,
            to_ns: to_s * 1_000_000_000,
        };
        let faults = [span("pause", 1, 3), span("crash", 4, 6), span("crash", 7, 8)];
        let found = outages(&operations, &load, &faults);
        let expected = Outage { from_seconds: 5.0, to_seconds: 12.0, faults: vec!["crash".to_owned()] };
        assert_eq!(found, [("writes".to_owned(), expected)].into(), "nobody read");
        // Without any success it is the whole time of the load.
        let failed = [operation(9, false, OutcomeKind::Rejected)];
        assert_eq!(outages(&failed, &load, &[])["reads"].seconds(), 19.0);
    }

    #[test]
    fn each_fault_is_charged_with_its_own_span() {
        let load = Course { load_from_ns: 0, load_to_ns: 20_000_000_000, ..Course::default() };
        let operations = [1, 4, 5, 18].map(|end_s| operation(end_s, true, OutcomeKind::Ok));
        let span = |kind, from_s: u64, to_s: u64| FaultSpan {
            kind,
            machines: vec!["worker-1".into()],
            reach: Reach::Far,
            from_ns: from_s * 1_000_000_000,
            to_ns: to_s * 1_000_000_000,
        };
        let missed = FaultSpan { machines: Vec::new(), ..span("wipe", 0, 20) };
        let faults = [span("pause", 2, 3), span("crash", 6, 15), span("clog", 8, 9), missed];
        // The pause is outside the longest outage, and the clog a small part of it.
        let expected = [("pause", 2.0), ("crash", 12.0), ("clog", 1.0)];
        let expected = BTreeMap::from(expected.map(|(kind, seconds)| (kind.to_owned(), seconds)));
        assert_eq!(by_fault(&operations, &load, &faults), expected);
        assert!(by_fault(&[], &load, &faults).is_empty(), "nobody wrote");
    }
}
