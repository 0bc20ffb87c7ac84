//! Invariants of MetricStream.
//!
//! *Durability*: every metric of an acknowledged batch is stored, and nothing that nobody sent. *Exactly
//! once*: no value twice. *Conservation*: windows sum up to the points, and the statistics lie between what
//! was acknowledged and that plus what nobody knows. *Real-time reads*: a count is not below what was
//! acknowledged before it began, nor above what was sent before it ended.
//!
//! The copies in `metrics.jsonl` hold every point once, see [`exports`]. Limits of posts are checked in `limits`.

use super::export::Export;
use super::queues::Sent;
use super::{Answer, Call, windows_of};
use check::history::{Operation, Outcome};
use check::{Judge, MAX_VIOLATIONS_PER_JUDGE, Violation};
use client::metricstream::Stats;
use std::collections::{BTreeMap, BTreeSet};

/// Times and values by series.
pub type Points = BTreeMap<String, Vec<(u64, u64)>>;

/// What is stored at the end.
#[derive(Clone, Debug, Default)]
pub struct Final {
    /// The cluster's statistics at the end of the run.
    pub stats: Stats,
    /// All points.
    pub points: Points,
    /// The same, read again on pages of other lengths; empty if they were not.
    pub again: Points,
    /// Begin, count and sum of windows by series.
    pub windows: BTreeMap<String, Vec<(u64, u64, f64)>>,
    /// The copies in metrics.jsonl.
    pub exports: Vec<Export>,
    /// When it had been read, and when the run began, in simulated nanoseconds and in milliseconds since the Unix
    /// epoch.
    pub read_ns: u64,
    /// See `read_ns`.
    pub epoch_ms: u64,
    /// How long points are kept, if that is less than a run: whether they are is checked as true time.
    pub kept_ms: Option<u64>,
    /// Where points are forgotten: series and values that were still there later.
    pub left: BTreeSet<(String, u64)>,
    /// When these were looked for, in simulated nanoseconds.
    pub left_ns: u64,
    /// What went out to the broker; `None` if nothing goes there.
    pub published: Option<Vec<Sent>>,
}

type History = [Operation<Call, Answer>];

/// Everything that is wrong.
pub fn judge(history: &History, found: &Final) -> Vec<Violation> {
    let mut violations = stored(history, found);
    violations.extend(pages(found));
    violations.extend(windows(found));
    violations.extend(answers(history, found.kept_ms.is_some()));
    violations.extend(statistics(history, found));
    violations.extend(counts(history, found.kept_ms.is_some()));
    let mut seen: BTreeMap<Judge, usize> = BTreeMap::new();
    violations.retain(|violation| {
        let number = seen.entry(violation.judge).or_default();
        *number += 1;
        *number <= MAX_VIOLATIONS_PER_JUDGE
    });
    violations
}

#[track_caller]
pub(super) fn violation(judge: Judge, evidence: String) -> Violation {
    Violation::new(judge, None, evidence)
}

/// What was acknowledged is stored, once, and nothing that was refused or never sent.
pub(super) fn stored(history: &History, found: &Final) -> Vec<Violation> {
    let mut violations = Vec::new();
    let mut values: BTreeSet<(&str, u64)> = BTreeSet::new();
    for (series, points) in &found.points {
        for (_, value) in points {
            if !values.insert((series, *value)) {
                violations.push(violation(Judge::ExactlyOnce, format!("{series} holds {value} twice")));
            }
        }
    }
    let mut sent = BTreeSet::new();
    for operation in history {
        let (metrics, key) = match &operation.call {
            Call::Batch { metrics, key, .. } => (metrics, key.as_deref().unwrap_or("none")),
            Call::Put { metrics, .. } => (metrics, "none, it is a message"),
            Call::Count { .. } => continue,
        };
        let (mut present, mut absent) = (0, None);
        for (series, value) in metrics {
            sent.insert((series.as_str(), *value));
            match values.contains(&(series.as_str(), *value)) {
                true => present += 1,
                false => absent = Some((series, value)),
            }
        }
        match (&operation.outcome, absent) {
            (Outcome::Ok(_), Some((series, value))) if found.kept_ms.is_none() => {
                let text = format!("{value} of {series} was acknowledged (key: {key}) and is not stored");
                violations.push(violation(Judge::Durability, text));
            }
            (Outcome::Rejected(why), _) if present > 0 => {
                let text = format!(
                    "a batch (key: {key}) was refused ({why}), and {present} of its metrics are stored"
                );
                violations.push(violation(Judge::Durability, text));
            }
            _ => {}
        }
    }
    for (series, value) in values.difference(&sent) {
        violations.push(violation(Judge::Durability, format!("{series} holds {value}, which nobody sent")));
    }
    violations
}

/// However long its pages are, a series has the same points.
fn pages(found: &Final) -> Vec<Violation> {
    let sorted = |points: &[(u64, u64)]| points.iter().copied().collect::<BTreeSet<_>>();
    let is_other = |series: &&String| sorted(&found.again[*series]) != sorted(&found.points[*series]);
    let others = found.again.keys().filter(is_other).map(|series| {
        let (points, again) = (found.points[series].len(), found.again[series].len());
        violation(Judge::Durability, format!("{series} has {points} points, and {again} on short pages"))
    });
    others.collect()
}

/// Everything that is stored, as lines have it.
pub(super) fn stored_values(found: &Final) -> BTreeSet<(&str, u64)> {
    found
        .points
        .iter()
        .flat_map(|(name, points)| points.iter().map(move |(_, value)| (name.as_str(), *value)))
        .collect()
}

/// The values of an export that is not damaged.
fn exported_values(export: &Export) -> Option<BTreeSet<(&str, u64)>> {
    // Values of a run are whole numbers far below 2^53.
    let lines = export.lines.as_ref()?.iter();
    Some(lines.map(|line| (line.name.as_str(), line.value as u64)).collect())
}

/// True if a node's copy holds everything that is stored.
pub fn has_whole_export(found: &Final) -> bool {
    let stored = stored_values(found);
    found.exports.iter().filter_map(exported_values).any(|exported| exported.is_superset(&stored))
}

/// What is wrong with the copies: no line twice, none of what is not stored, and one copy has everything. A
/// copy that cannot be read, or that is not what was written, must lie on one of the `spoiled` machines' disks;
/// it will be written again.
pub fn exports(found: &Final, spoiled: &BTreeSet<String>) -> Vec<Violation> {
    let stored = stored_values(found);
    let mut violations = Vec::new();
    for export in &found.exports {
        let mut points = BTreeSet::new();
        for line in export.lines.iter().flatten() {
            if !points.insert((line.partition, line.number)) {
                let text = format!("{}: metrics.jsonl holds {line:?} twice", export.machine);
                violations.push(violation(Judge::ExactlyOnce, text));
            }
            if !stored.contains(&(line.name.as_str(), line.value as u64)) {
                let text = format!("{}: metrics.jsonl holds {line:?}, which is not stored", export.machine);
                violations.push(violation(Judge::Durability, text));
            }
        }
    }
    let damaged: Vec<_> = found.exports.iter().filter(|export| export.lines.is_none()).collect();
    for Export { machine, .. } in damaged.iter().filter(|export| !spoiled.contains(&export.machine)) {
        let text = format!("{machine}: metrics.jsonl is not what was written, and its disk spoiled nothing");
        violations.push(violation(Judge::Durability, text));
    }
    if damaged.is_empty() && !has_whole_export(found) {
        let count = |export: &Export| (export.machine.clone(), export.lines.as_ref().map(Vec::len));
        let counts: Vec<_> = found.exports.iter().map(count).collect();
        let text = format!("of {} values no metrics.jsonl holds all: {counts:?}", stored.len());
        violations.push(violation(Judge::Durability, text));
    }
    violations.truncate(MAX_VIOLATIONS_PER_JUDGE);
    violations
}

fn windows(found: &Final) -> Vec<Violation> {
    let mut violations = Vec::new();
    for (series, points) in &found.points {
        // Sums of whole numbers far below 2^53 are exact.
        let expected: Vec<(u64, u64, f64)> =
            windows_of(points).into_iter().map(|(start, (count, sum))| (start, count, sum as f64)).collect();
        let windows = found.windows.get(series).cloned().unwrap_or_default();
        if windows != expected {
            let text = format!("{series}: its windows are {windows:?}, its points sum up to {expected:?}");
            violations.push(violation(Judge::Conservation, text));
        }
    }
    violations
}

/// True if metrics of this call may have been too old when they came: they tell their time themselves, and it
/// is soon forgotten.
fn may_be_late(call: &Call, forgotten: bool) -> bool {
    forgotten && matches!(call, Call::Batch { timestamp: Some(_), .. })
}

/// A batch is answered with what became of each of its metrics.
fn answers(history: &History, forgotten: bool) -> Vec<Violation> {
    let mut violations = Vec::new();
    for operation in history {
        let (Call::Batch { metrics, wrong, .. }, Outcome::Ok(Answer::Batch { accepted, rejected })) =
            (&operation.call, &operation.outcome)
        else {
            continue;
        };
        let good = metrics.len() as u64;
        let right = accepted + rejected == good + wrong && rejected >= wrong;
        if !right || (*accepted < good && !may_be_late(&operation.call, forgotten)) {
            let text = format!(
                "of a batch of {good} good metrics and {wrong} wrong ones {accepted} were accepted and {rejected} \
                 rejected"
            );
            violations.push(violation(Judge::Conservation, text));
        }
    }
    violations
}

/// How many of them are stored, or were before they were forgotten. Nothing else is counted.
fn kept(metrics: &[(String, u64)], stored: &BTreeSet<(&str, u64)>, found: &Final) -> u64 {
    let is_kept = |(series, value): &&(String, u64)| {
        found.kept_ms.is_some() || stored.contains(&(series.as_str(), *value))
    };
    metrics.iter().filter(is_kept).count() as u64
}

fn statistics(history: &History, found: &Final) -> Vec<Violation> {
    let (stored, mut sure, mut most) = (stored_values(found), [0; 3], [0; 3]);
    for operation in history {
        let (Call::Batch { metrics, wrong, .. } | Call::Put { metrics, wrong }) = &operation.call else {
            continue;
        };
        // A message may be nothing but a mistake.
        let (good, any) = (metrics.len() as u64, u64::from(!metrics.is_empty()));
        let late = if may_be_late(&operation.call, found.kept_ms.is_some()) { good } else { 0 };
        let (is_sure, counted) = match &operation.outcome {
            Outcome::Ok(Answer::Batch { accepted, rejected }) => (true, [*accepted, any, *rejected]),
            Outcome::Ok(_) => (true, [good, any, *wrong]),
            Outcome::Unknown(_) => {
                let good = kept(metrics, &stored, found);
                (false, [good, u64::from(good > 0), wrong + late])
            }
            // Nothing was accepted; but one partition may have counted what is wrong, or came too late, while another one
            // refused its part.
            Outcome::Rejected(_) => (false, [0, 0, wrong + late]),
        };
        for (count, (sure, most)) in counted.into_iter().zip(sure.iter_mut().zip(most.iter_mut())) {
            *sure += if is_sure { count } else { 0 };
            *most += count;
        }
    }
    let stats = &found.stats;
    let found = [stats.metrics_received, stats.batches_processed, stats.validation_errors];
    let names = ["metrics_received", "batches_processed", "validation_errors"];
    let mut violations = Vec::new();
    for (place, name) in names.into_iter().enumerate() {
        if !(sure[place]..=most[place]).contains(&found[place]) {
            let text = format!("{name} is {}, not within {}..={}", found[place], sure[place], most[place]);
            violations.push(violation(Judge::Conservation, text));
        }
    }
    violations
}

/// Where points are forgotten within a run, a count may be too low.
fn counts(history: &History, forgotten: bool) -> Vec<Violation> {
    let mut violations = Vec::new();
    for read in history {
        let (Call::Count { series }, Outcome::Ok(Answer::Count(found)), Some(end)) =
            (&read.call, &read.outcome, read.end_ns)
        else {
            continue;
        };
        let (mut least, mut most) = (0, 0);
        for write in history {
            let (Call::Batch { metrics, .. } | Call::Put { metrics, .. }) = &write.call else { continue };
            let own = metrics.iter().filter(|metric| metric.0 == *series).count() as u64;
            // A message is in the stream when it is acknowledged, and in the cluster soon after.
            let done = matches!((&write.call, &write.outcome), (Call::Batch { .. }, Outcome::Ok(_)));
            if done && !forgotten && write.end_ns.is_some_and(|end| end < read.begin_ns) {
                least += own;
            }
            if write.begin_ns < end && !matches!(write.outcome, Outcome::Rejected(_)) {
                most += own;
            }
        }
        if !(least..=most).contains(found) {
            let text = format!("{series} was counted as {found}, not within {least}..={most}");
            violations.push(Violation { at_ns: Some(end), ..violation(Judge::RealTimeReads, text) });
        }
    }
    violations
}

#[cfg(test)]
mod tests {
    use super::super::export::Line;
    use super::*;

    fn batch(id: u64, values: &[u64], wrong: u64, outcome: Outcome<Answer>) -> Operation<Call, Answer> {
        let metrics = values.iter().map(|value| ("s".to_owned(), *value)).collect();
        let call = Call::Batch { metrics, wrong, key: None, timestamp: None };
        Operation { client: 0, id, begin_ns: id * 10, end_ns: Some(id * 10 + 5), call, outcome }
    }

    fn done(accepted: u64, rejected: u64) -> Outcome<Answer> {
        Outcome::Ok(Answer::Batch { accepted, rejected })
    }

    fn found(values: &[u64], batches: u64, wrong: u64) -> Final {
        let points: Vec<(u64, u64)> = values.iter().map(|value| (5, *value)).collect();
        let windows = windows_of(&points).into_iter().map(|(start, (count, sum))| (start, count, sum as f64));
        let stats = Stats {
            metrics_received: values.len() as u64,
            batches_processed: batches,
            validation_errors: wrong,
            rate_limited_requests: 0,
        };
        let windows = [("s".to_owned(), windows.collect())].into();
        Final { stats, points: [("s".to_owned(), points)].into(), windows, ..Final::default() }
    }

    fn judges(history: &History, found: &Final) -> Vec<Judge> {
        judge(history, found).into_iter().map(|violation| violation.judge).collect()
    }

    #[test]
    fn what_is_allowed_passes() {
        let unknown = || Outcome::Unknown(String::new());
        let history = [batch(0, &[1, 2], 1, done(2, 1)), batch(1, &[3, 4], 0, unknown())];
        assert_eq!(judges(&history, &found(&[1, 2], 1, 1)), []);
        assert_eq!(judges(&history, &found(&[1, 2, 3, 4], 2, 1)), []);
        // Of a batch of unknown outcome a part may be stored.
        assert_eq!(judges(&history, &found(&[1, 2, 4], 2, 1)), []);
        // None of it is: then it does not count either.
        assert_eq!(judges(&history, &found(&[1, 2], 2, 1)), [Judge::Conservation]);
    }

    #[test]
    fn of_a_refused_batch_only_the_mistakes_may_count() {
        let history = [batch(0, &[1, 2], 3, Outcome::Rejected("too many writes are waiting".into()))];
        assert_eq!(judges(&history, &found(&[], 0, 0)), []);
        assert_eq!(judges(&history, &found(&[], 0, 3)), []);
        assert_eq!(judges(&history, &found(&[], 0, 4)), [Judge::Conservation]);
        assert_eq!(judges(&history, &found(&[], 1, 3)), [Judge::Conservation]);
    }

    #[test]
    fn each_law_has_its_breach() {
        let history = [batch(0, &[1, 2], 1, done(2, 1))];
        assert_eq!(judges(&history, &found(&[1], 1, 1))[0], Judge::Durability);
        assert_eq!(judges(&history, &found(&[1, 2, 2], 1, 1))[0], Judge::ExactlyOnce);
        assert_eq!(judges(&history, &found(&[1, 2, 9], 1, 1))[0], Judge::Durability);
        assert_eq!(judges(&history, &found(&[1, 2], 2, 1)), [Judge::Conservation]);
        assert_eq!(judges(&history, &found(&[1, 2], 1, 2)), [Judge::Conservation]);
        let points = [("s".to_owned(), vec![(5, 2)])].into();
        let skipped = Final { again: points, ..found(&[1, 2], 1, 1) };
        assert_eq!(judges(&history, &skipped), [Judge::Durability], "a short page skipped 1");
        let mut doubled = found(&[1, 2], 1, 1);
        doubled.windows.values_mut().flatten().for_each(|window| window.1 += 1);
        assert_eq!(judges(&history, &doubled), [Judge::Conservation]);
        let refused = [batch(0, &[1], 0, Outcome::Rejected(String::new()))];
        assert_eq!(judges(&refused, &found(&[1], 0, 0))[0], Judge::Durability);
        let count = |n| Operation {
            client: 0,
            id: 9,
            begin_ns: 90,
            end_ns: Some(95),
            call: Call::Count { series: "s".into() },
            outcome: Outcome::Ok(Answer::Count(n)),
        };
        for (n, expected) in [(1, vec![Judge::RealTimeReads]), (2, vec![]), (3, vec![Judge::RealTimeReads])] {
            let history = [batch(0, &[1, 2], 1, done(2, 1)), count(n)];
            assert_eq!(judges(&history, &found(&[1, 2], 1, 1)), expected);
        }
    }

    #[test]
    fn where_points_are_forgotten_late_ones_may_be_refused_and_windows_hold_what_is_left() {
        let late = |timestamp, outcome| {
            let mut late = batch(0, &[1, 2], 1, outcome);
            let Call::Batch { timestamp: own, .. } = &mut late.call else { unreachable!("it is a batch") };
            *own = timestamp;
            late
        };
        let soon = |values, wrong| Final { kept_ms: Some(10_000), ..found(values, 1, wrong) };
        assert_eq!(judges(&[late(Some(5), done(1, 2))], &soon(&[2], 2)), []);
        assert_eq!(judges(&[late(None, done(1, 2))], &soon(&[2], 2)), [Judge::Conservation]);
        assert_eq!(judges(&[late(Some(5), done(1, 2))], &found(&[1, 2], 1, 2))[0], Judge::Conservation);
        assert_eq!(judges(&[late(Some(5), done(1, 1))], &soon(&[1], 1)), [Judge::Conservation]);
        let mut short = soon(&[1, 2], 1);
        short.windows.values_mut().flatten().for_each(|window| window.1 -= 1);
        assert_eq!(judges(&[late(Some(5), done(2, 1))], &short), [Judge::Conservation]);
    }

    #[test]
    fn copies_hold_what_is_stored() {
        let copy = |lines: Option<&[(u64, u64)]>| Export {
            machine: "control".into(),
            lines: lines.map(|lines| {
                let line = |(number, value): &(u64, u64)| Line {
                    name: "s".into(),
                    value: *value as f64,
                    partition: 1,
                    number: *number,
                };
                lines.iter().map(line).collect()
            }),
        };
        let judges_where = |spoiled: &BTreeSet<String>, copies: &[Option<&[(u64, u64)]>]| {
            let found =
                Final { exports: copies.iter().map(|lines| copy(*lines)).collect(), ..found(&[7, 8], 1, 0) };
            exports(&found, spoiled).into_iter().map(|violation| violation.judge).collect::<Vec<_>>()
        };
        let judges = |copies: &[Option<&[(u64, u64)]>]| judges_where(&BTreeSet::new(), copies);
        let whole: Option<&[(u64, u64)]> = Some(&[(0, 7), (1, 8)]);
        assert_eq!(judges(&[whole]), []);
        assert_eq!(judges(&[Some(&[(0, 7)]), whole]), [], "an earlier writer stopped somewhere");
        assert_eq!(judges(&[Some(&[(0, 7)])]), [Judge::Durability]);
        assert_eq!(judges(&[]), [Judge::Durability]);
        let spoiled = BTreeSet::from(["control".to_owned()]);
        assert_eq!(judges_where(&spoiled, &[None]), [], "its disk did it, and it will be written again");
        assert_eq!(judges(&[None]), [Judge::Durability], "nobody but the node can have done it");
        assert_eq!(judges(&[Some(&[(0, 7), (1, 8), (1, 8)])]), [Judge::ExactlyOnce]);
        assert_eq!(judges(&[Some(&[(0, 7), (1, 8), (2, 9)])]), [Judge::Durability]);
    }
}
