//! Invariants of Distributed Analytics.
//!
//! A key's average must be that of all its acknowledged values and some of those that nobody knows of: if it is that
//! with a value twice, *exactly once* is broken, otherwise *durability*. The average over all must be that of all
//! keys together: *conservation*. An average read under way, if it says that it lacks nothing, holds what was
//! acknowledged before it began and nothing from after it ended: *real-time reads*. Since some time, that is the newest
//! of it. Workers that are silent are counted all the same, but for one that is being replaced.
//!
//! Leaves out what an average that says it is partial holds.

use super::{Answer, Call};
use check::history::{Operation, Outcome};
use check::{Judge, MAX_VIOLATIONS_PER_JUDGE, Violation, exact_sum};
use platform::partition::group_of;
use replica::GroupId;
use std::collections::{BTreeMap, BTreeSet};

/// What is stored at the end.
#[derive(Clone, Debug, Default)]
pub struct Final {
    /// Average over everything.
    pub all: f64,
    /// Averages by key.
    pub keys: BTreeMap<String, f64>,
}

type History = [Operation<Call, Answer>];

/// Everything that is wrong. `workers` is how many there are, where that is certain.
pub fn judge(history: &History, found: &Final, workers: Option<u64>, partitions: u32) -> Vec<Violation> {
    let by_key = by_key(history);
    let mut violations = stored(&by_key, found);
    violations.extend(reads(history, &by_key, workers.unwrap_or_default(), partitions));
    let mut seen: BTreeMap<Judge, usize> = BTreeMap::new();
    violations.retain(|violation| {
        let number = seen.entry(violation.judge).or_default();
        *number += 1;
        *number <= MAX_VIOLATIONS_PER_JUDGE
    });
    violations
}

/// What is wrong with the rows that are stored, whatever was read on the way.
pub fn judge_rows(history: &History, found: &Final) -> Vec<Violation> {
    let mut violations = stored(&by_key(history), found);
    violations.truncate(MAX_VIOLATIONS_PER_JUDGE);
    violations
}

/// The keys under which something may be stored.
pub fn keys_with_rows(history: &History) -> BTreeSet<String> {
    let is_refused = |write: &Write<'_>| matches!(write.operation.outcome, Outcome::Rejected(_));
    let keys = by_key(history).into_iter().filter(|(_, writes)| !writes.iter().all(is_refused));
    keys.map(|(key, _)| key.to_owned()).collect()
}

fn by_key(history: &History) -> BTreeMap<&str, Vec<Write<'_>>> {
    let mut by_key: BTreeMap<&str, Vec<Write>> = BTreeMap::new();
    for operation in history {
        if let Call::Insert { key, value } = &operation.call {
            by_key.entry(key).or_default().push(Write { value: *value, operation });
        }
    }
    by_key
}

/// An insert.
struct Write<'a> {
    value: f64,
    operation: &'a Operation<Call, Answer>,
}

impl Write<'_> {
    /// True if a log that has both has this one first.
    fn is_before(&self, other: &Write<'_>) -> bool {
        let is_done = matches!(self.operation.outcome, Outcome::Ok(_));
        is_done && self.operation.end_ns.is_some_and(|end| end < other.operation.begin_ns)
    }
}

#[track_caller]
fn violation(judge: Judge, evidence: String) -> Violation {
    Violation::new(judge, None, evidence)
}

/// True if no float is nearer to the exact average of `values` than `found`: worked out backwards, from
/// what is left when `found` is taken off for each of them, so that it shares nothing with what is checked.
fn is_average(values: &[f64], found: f64) -> bool {
    if values.is_empty() || !found.is_finite() {
        return values.is_empty() && found == 0.0;
    }
    let left: Vec<f64> = values.iter().copied().chain(values.iter().map(|_| -found)).collect();
    let left = exact_sum(&left);
    let next = if left > 0.0 { found.next_up() } else { found.next_down() };
    left.abs() <= (next - found).abs() / 2.0 * values.len() as f64
}

/// For people.
fn average(values: &[f64]) -> f64 {
    exact_sum(values) / values.len().max(1) as f64
}

/// The values of `sure` and some of `maybe` that have that average.
fn explained(sure: &[f64], maybe: &[f64], found: f64) -> Option<Vec<f64>> {
    (0u32..1 << maybe.len().min(16)).find_map(|choice| {
        let chosen = maybe.iter().enumerate().filter(|(place, _)| choice >> place & 1 == 1);
        let values: Vec<f64> = sure.iter().chain(chosen.map(|(_, value)| value)).copied().collect();
        is_average(&values, found).then_some(values)
    })
}

/// By partition and begin of a span: from when on, in nanoseconds of the run, whatever is inserted lies in that span.
/// Some row was in it by then, and a partition's time never goes back.
fn reached(history: &History, partitions: u32) -> BTreeMap<(GroupId, u64), u64> {
    let mut reached = BTreeMap::new();
    for read in history {
        let (Call::Average { key, from_ms: Some(from_ms) }, Some(end)) = (&read.call, read.end_ns) else {
            continue;
        };
        if matches!(&read.outcome, Outcome::Ok(Answer::Average { average, .. }) if *average != 0.0) {
            let known = reached.entry((group_of(key, partitions), *from_ms)).or_insert(end);
            *known = end.min(*known);
        }
    }
    reached
}

/// True if rows since some time have that average, whenever that was: a partition's time never goes back, so that
/// whatever is in such a span has all later rows beside it. None may be missing that was inserted after `reached_ns`.
fn is_of_newest(sure: &[&Write<'_>], maybe: &[&Write<'_>], found: f64, reached_ns: u64) -> bool {
    let all: Vec<&Write<'_>> = sure.iter().chain(maybe).copied().collect();
    (0u32..1 << all.len().min(16)).any(|choice| {
        let is_held = |place: usize| choice >> place & 1 == 1;
        let held: Vec<&Write<'_>> =
            (0..).zip(&all).filter(|(place, _)| is_held(*place)).map(|(_, write)| *write).collect();
        let mut missing = (0..).zip(sure).filter(|(place, _)| !is_held(*place)).map(|(_, write)| write);
        let values: Vec<f64> = held.iter().map(|write| write.value).collect();
        let must_be_held = |later: &&Write<'_>| {
            later.operation.begin_ns > reached_ns || held.iter().any(|write| write.is_before(later))
        };
        is_average(&values, found) && !missing.any(must_be_held)
    })
}

fn stored(by_key: &BTreeMap<&str, Vec<Write<'_>>>, found: &Final) -> Vec<Violation> {
    let (mut violations, mut all) = (Vec::new(), Vec::new());
    for (key, writes) in by_key {
        let of = |wanted: fn(&Outcome<Answer>) -> bool| -> Vec<f64> {
            let writes = writes.iter().filter(|write| wanted(&write.operation.outcome));
            writes.map(|write| write.value).collect()
        };
        let sure = of(|outcome| matches!(outcome, Outcome::Ok(_)));
        let maybe = of(|outcome| matches!(outcome, Outcome::Unknown(_)));
        let average = found.keys.get(*key).copied().unwrap_or_default();
        if let Some(values) = explained(&sure, &maybe, average) {
            all.extend(values);
            continue;
        }
        let text = format!("{key} has the average {average}; acknowledged {sure:?}, unknown {maybe:?}");
        let sent = [&sure[..], &maybe[..]].concat();
        let doubled =
            sent.iter().any(|value| explained(&[&sure[..], &[*value]].concat(), &maybe, average).is_some());
        violations.push(violation(if doubled { Judge::ExactlyOnce } else { Judge::Durability }, text));
    }
    if violations.is_empty() && !is_average(&all, found.all) {
        let text = format!("all have the average {}, their keys make {}", found.all, average(&all));
        violations.push(violation(Judge::Conservation, text));
    }
    violations
}

fn reads(
    history: &History,
    by_key: &BTreeMap<&str, Vec<Write<'_>>>,
    workers: u64,
    partitions: u32,
) -> Vec<Violation> {
    let (mut violations, reached) = (Vec::new(), reached(history, partitions));
    for read in history {
        let (Call::Average { key, from_ms }, Some(end)) = (&read.call, read.end_ns) else { continue };
        let Outcome::Ok(Answer::Average { average, is_partial, nodes }) = &read.outcome else { continue };
        let wrong = |text| Violation { at_ns: Some(end), ..violation(Judge::RealTimeReads, text) };
        if nodes.0 > nodes.1 {
            violations.push(wrong(format!("{} nodes of {} answered", nodes.0, nodes.1)));
        }
        if u64::from(nodes.1) + 1 < workers {
            violations.push(wrong(format!("{} nodes were counted, and there are {workers}", nodes.1)));
        }
        if *is_partial {
            continue;
        }
        let (mut sure, mut maybe) = (Vec::new(), Vec::new());
        for write in by_key.get(key.as_str()).into_iter().flatten() {
            let Operation { outcome, begin_ns, end_ns, .. } = write.operation;
            let done = matches!(outcome, Outcome::Ok(_));
            if done && end_ns.is_some_and(|end| end < read.begin_ns) {
                sure.push(write);
            } else if *begin_ns < end && !matches!(outcome, Outcome::Rejected(_)) {
                maybe.push(write);
            }
        }
        let values = |of: &[&Write<'_>]| of.iter().map(|write| write.value).collect::<Vec<f64>>();
        let (known, unknown) = (values(&sure), values(&maybe));
        let is_explained = match from_ms {
            None => explained(&known, &unknown, *average).is_some(),
            Some(from_ms) => {
                let reached_ns = reached.get(&(group_of(key, partitions), *from_ms)).copied();
                is_of_newest(&sure, &maybe, *average, reached_ns.unwrap_or(u64::MAX))
            }
        };
        if !is_explained {
            let since = from_ms.map_or_else(String::new, |from_ms| format!(" since {from_ms}"));
            let text =
                format!("{key} was averaged{since} as {average}; surely {known:?}, perhaps {unknown:?}");
            violations.push(wrong(text));
        }
    }
    violations
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::system::cut::as_backed_up;

    fn insert(id: u64, value: f64, outcome: Outcome<Answer>) -> Operation<Call, Answer> {
        let call = Call::Insert { key: "k".into(), value };
        Operation { client: 0, id, begin_ns: id * 10, end_ns: Some(id * 10 + 5), call, outcome }
    }

    fn read(average: f64, is_partial: bool, nodes: (u32, u32)) -> Operation<Call, Answer> {
        let outcome = Outcome::Ok(Answer::Average { average, is_partial, nodes });
        let call = Call::Average { key: "k".into(), from_ms: None };
        Operation { client: 0, id: 9, begin_ns: 90, end_ns: Some(95), call, outcome }
    }

    fn judges(history: &History, key: f64, all: f64) -> Vec<Judge> {
        let found = Final { all, keys: [("k".to_owned(), key)].into() };
        judge(history, &found, Some(4), 1).into_iter().map(|violation| violation.judge).collect()
    }

    fn done() -> Outcome<Answer> {
        Outcome::Ok(Answer::Inserted)
    }

    #[test]
    fn each_law_has_its_breach() {
        let history = [
            insert(0, 1.0, done()),
            insert(1, 4.0, done()),
            insert(2, 11.0, Outcome::Unknown(String::new())),
            insert(3, 100.0, Outcome::Rejected(String::new())),
        ];
        assert_eq!(judges(&history, 2.5, 2.5), []);
        assert_eq!(judges(&history, 16.0 / 3.0, 16.0 / 3.0), []);
        assert_eq!(judges(&history, 2.5, 3.0), [Judge::Conservation]);
        assert_eq!(judges(&history, 1.0, 1.0), [Judge::Durability], "4 is lost");
        assert_eq!(judges(&history, 3.0, 3.0), [Judge::ExactlyOnce], "4 is there twice");
        assert_eq!(judges(&history, 35.0, 35.0), [Judge::Durability], "100 was refused");
    }

    #[test]
    fn a_refused_try_has_no_effect_before_its_retry() {
        let with = |average| {
            let refused = insert(0, 4.0, Outcome::Rejected(String::new()));
            judges(&[refused, read(average, false, (3, 3)), insert(10, 4.0, done())], 4.0, 4.0)
        };
        assert_eq!(with(0.0), []);
        assert_eq!(with(4.0), [Judge::RealTimeReads]);
    }

    #[test]
    fn a_backup_holds_what_came_before_it_and_nothing_from_after() {
        let elsewhere = Call::Insert { key: "later".into(), value: 9.0 };
        let history = vec![
            insert(0, 1.0, done()),
            insert(1, 100.0, Outcome::Rejected(String::new())),
            insert(2, 4.0, done()),
            insert(3, 11.0, done()),
            Operation { call: elsewhere, ..insert(4, 9.0, done()) },
        ];
        let history = as_backed_up(history, 18, 28);
        assert_eq!(keys_with_rows(&history), ["k".to_owned()].into());
        let judges = |key, all| {
            let found = Final { all, keys: [("k".to_owned(), key)].into() };
            judge_rows(&history, &found).into_iter().map(|violation| violation.judge).collect::<Vec<_>>()
        };
        assert_eq!((judges(1.0, 1.0), judges(2.5, 2.5)), (vec![], vec![]));
        for (average, why) in
            [(4.0, "lost"), (50.5, "refused"), (6.0, "sent afterwards"), (7.0, "never sent")]
        {
            assert_eq!(judges(average, average), [Judge::Durability], "{why}");
        }
        assert_eq!(judges(1.0, 5.0), [Judge::Conservation], "a key from after it");
    }

    #[test]
    fn averages_are_the_nearest_floats() {
        let values = [1.0, 0.1, 0.3];
        assert!(is_average(&values, 0.4666666666666667));
        for wrong in [0.4666666666666667f64.next_up(), 0.4666666666666666, 0.0, f64::NAN] {
            assert!(!is_average(&values, wrong), "{wrong}");
        }
        assert!(is_average(&[], 0.0) && is_average(&[-2.0, -3.0], -2.5) && !is_average(&[], 1.0));
    }

    #[test]
    fn reads_hold_what_was_there() {
        let with = |read| judges(&[insert(0, 1.0, done()), insert(1, 4.0, done()), read], 2.5, 2.5);
        assert_eq!(with(read(2.5, false, (2, 3))), []);
        assert_eq!(with(read(1.0, false, (3, 3))), [Judge::RealTimeReads]);
        assert_eq!(with(read(1.0, true, (3, 3))), []);
        assert_eq!(with(read(2.5, false, (4, 3))), [Judge::RealTimeReads]);
        assert_eq!(with(read(2.5, false, (2, 2))), [Judge::RealTimeReads], "two are silent, and not counted");
    }

    #[test]
    fn reads_since_some_time_hold_the_newest() {
        let since = |average, second| {
            let call = Call::Average { key: "k".into(), from_ms: Some(7) };
            let read = Operation { call, ..read(average, false, (3, 3)) };
            judges(&[insert(0, 1.0, done()), insert(1, 4.0, second), read], 2.5, 2.5)
        };
        for right in [2.5, 4.0, 0.0] {
            assert_eq!(since(right, done()), [], "{right}");
        }
        assert_eq!(
            since(1.0, done()),
            [Judge::RealTimeReads],
            "the older one is there, and the newer one is not"
        );
        assert_eq!(since(1.0, Outcome::Unknown(String::new())), [], "nobody knows of the newer one");
        assert_eq!(since(3.0, done()), [Judge::RealTimeReads]);
    }

    #[test]
    fn a_span_that_was_reached_holds_all_that_follows() {
        let since = |id: u64, average| {
            let call = Call::Average { key: "k".into(), from_ms: Some(7) };
            Operation {
                id,
                begin_ns: id * 10,
                end_ns: Some(id * 10 + 5),
                call,
                ..read(average, false, (3, 3))
            }
        };
        let with = |last| {
            let history = [insert(0, 1.0, done()), since(1, 1.0), insert(2, 4.0, done()), since(3, last)];
            judges(&history, 2.5, 2.5)
        };
        assert_eq!(with(2.5), []);
        assert_eq!(with(0.0), [Judge::RealTimeReads], "the newer one cannot lie before the span");
    }
}
