//! The points of a restored cluster, held against what was sent before, during and after its backup.
//!
//! Where points expire within a run, any of them may be missing.

use super::checker::{self, Final, Points};
use super::{Answer, Call, Clients, Http, points_of};
use crate::recovery::aftermath::{PAUSE, RECOVERY};
use crate::system::cut::as_backed_up;
use check::history::{Operation, Outcome};
use check::{MAX_VIOLATIONS_PER_JUDGE, Violation};
use rt::time::{self, Instant};
use std::collections::BTreeSet;

impl Clients {
    /// The points of the clients' series; `None` if they cannot be read in time.
    pub(super) async fn points(&self, http: &Http) -> Option<Points> {
        let (deadline, mut all) = (Instant::now() + RECOVERY, Points::new());
        for name in &self.series {
            let points = loop {
                match points_of(http, name, 0).await {
                    Ok(points) => break points,
                    Err(_) if Instant::now() >= deadline => return None,
                    Err(_) => time::sleep(PAUSE).await,
                }
            };
            all.insert(name.clone(), points);
        }
        Some(all)
    }
}

/// What is wrong with the points of a backup that was taken between those two moments.
pub(super) fn judge(
    history: Vec<Operation<Call, Answer>>,
    (began_ns, ended_ns): (u64, u64),
    mut found: Final,
) -> Vec<Violation> {
    let (mut history, mut newest) = (as_backed_up(history, began_ns, ended_ns), 0);
    for Operation { call, outcome, .. } in &mut history {
        if matches!((&*call, &*outcome), (Call::Put { .. }, Outcome::Ok(_))) {
            *outcome = Outcome::Unknown("only the broker has acknowledged it".into());
        }
        if let Call::Batch { metrics, .. } | Call::Put { metrics, .. } = call {
            newest = metrics.iter().map(|(_, value)| *value).fold(newest, u64::max);
        }
    }
    if found.kept_ms.is_some() {
        // Points that keep series alive come last, and are not in the history.
        found.points.values_mut().for_each(|points| points.retain(|(_, value)| *value <= newest));
    }
    let mut violations = checker::stored(&history, &found);
    violations.truncate(MAX_VIOLATIONS_PER_JUDGE);
    violations
}

/// A write of unknown outcome may reach the first cluster, and so its metrics.jsonl, after the backup was taken.
pub(super) fn leave_out_late_writes(history: &[Operation<Call, Answer>], found: &mut Final) {
    let stored = checker::stored_values(found);
    let mut late = BTreeSet::new();
    for Operation { call, outcome, .. } in history {
        if let (Call::Batch { metrics, .. }, Outcome::Unknown(_)) = (call, outcome) {
            let missing = metrics.iter().filter(|(name, value)| !stored.contains(&(name.as_str(), *value)));
            late.extend(missing.map(|(_, value)| *value));
        }
    }
    for lines in found.exports.iter_mut().filter_map(|export| export.lines.as_mut()) {
        // Values are unique whole numbers far below 2^53.
        lines.retain(|line| !late.contains(&(line.value as u64)));
    }
}

#[cfg(test)]
mod tests {
    use super::super::export::{Export, Line};
    use super::*;
    use check::Judge;

    /// Before the backup 1 is acknowledged, 2 refused and 3 put; 4 and 5 are sent during it, and 6 afterwards.
    fn judges(values: &[u64], kept_ms: Option<u64>) -> Vec<Judge> {
        let metrics = |values: &[u64]| values.iter().map(|value| ("s".to_owned(), *value)).collect();
        let batch = |values| Call::Batch { metrics: metrics(values), wrong: 0, key: None, timestamp: None };
        let done = || Outcome::Ok(Answer::Batch { accepted: 1, rejected: 0 });
        let calls = [
            (batch(&[1]), done()),
            (batch(&[2]), Outcome::Rejected(String::new())),
            (Call::Put { metrics: metrics(&[3]), wrong: 0 }, done()),
            (batch(&[4, 5]), done()),
            (batch(&[6]), done()),
        ];
        let history = (0..).zip(calls).map(|(id, (call, outcome))| Operation {
            client: 1,
            id,
            begin_ns: id * 10,
            end_ns: Some(id * 10 + 5),
            call,
            outcome,
        });
        let points = [("s".to_owned(), values.iter().map(|value| (5, *value)).collect())].into();
        let found = Final { points, kept_ms, ..Final::default() };
        judge(history.collect(), (28, 38), found).into_iter().map(|violation| violation.judge).collect()
    }

    #[test]
    fn messages_and_parts_of_what_was_under_way_may_be_there_or_not() {
        for values in [&[1][..], &[1, 3], &[1, 5], &[1, 3, 4, 5]] {
            assert_eq!(judges(values, None), [], "{values:?}");
        }
    }

    #[test]
    fn each_law_has_its_breach() {
        assert_eq!(judges(&[], None), [Judge::Durability], "lost");
        assert_eq!(judges(&[1, 2], None), [Judge::Durability], "refused");
        assert_eq!(judges(&[1, 6], None), [Judge::Durability], "sent afterwards");
        assert_eq!(judges(&[1, 9], None), [Judge::Durability], "never sent");
        assert_eq!(judges(&[1, 1], None), [Judge::ExactlyOnce]);
    }

    #[test]
    fn the_first_cluster_may_export_what_came_after_the_backup_if_its_outcome_was_unknown() {
        let write = |id: u64, outcome| {
            let call = Call::Batch { metrics: vec![("s".into(), id)], wrong: 0, key: None, timestamp: None };
            Operation { client: 1, id, begin_ns: 0, end_ns: Some(1), call, outcome }
        };
        let unknown = || Outcome::Unknown(String::new());
        let history = [write(1, unknown()), write(2, unknown()), write(3, Outcome::Rejected(String::new()))];
        let line = |number: u32| Line {
            name: "s".into(),
            value: number.into(),
            partition: 0,
            number: number.into(),
        };
        let exports = vec![Export { machine: "m".into(), lines: Some((1..=3).map(line).collect()) }];
        let mut found =
            Final { points: [("s".to_owned(), vec![(5, 1)])].into(), exports, ..Final::default() };
        leave_out_late_writes(&history, &mut found);
        let left = Vec::from_iter(found.exports[0].lines.iter().flatten().map(|line| line.number));
        assert_eq!(left, [1, 3]);
    }

    #[test]
    fn points_may_expire_and_others_keep_their_series_alive() {
        assert_eq!(judges(&[9], Some(10_000)), []);
        assert_eq!(judges(&[6], Some(10_000)), [Judge::Durability]);
    }
}
