//! Watches: each answers with a stretch of the one order in which unique values were written, without a gap.
//!
//! A write may be answered with `[value revision]`. Then revisions must grow as well.

use super::{Check, Datum, Groups, Malformed, Op, brief, by_value};
use crate::sort::SharedSort;
use std::collections::BTreeMap;

/// By value: its neighbour on one side, and the watch that showed it.
type Neighbours<'h> = BTreeMap<&'h Datum, (&'h Datum, &'h Op)>;

impl Check<'_> {
    pub(super) fn watch(&mut self, history: &[&Op]) -> Result<(), Malformed> {
        let writes = by_value(history, "write");
        if let Some(twice) =
            writes.values().find_map(|tries| tries.iter().filter(|op| !op.has_failed()).nth(1))
        {
            return Err(twice.bad_value("each :write needs a value of its own"));
        }
        let acknowledged: Vec<&Op> =
            history.iter().copied().filter(|op| op.is("write") && op.is_ok()).collect();
        // From each of them on, the one that was acknowledged first.
        let mut soonest = acknowledged.clone();
        for index in (1..soonest.len()).rev() {
            soonest[index - 1] = std::cmp::min_by_key(soonest[index - 1], soonest[index], |op| op.done());
        }
        let first_after =
            |moment: u64| soonest.get(acknowledged.partition_point(|op| op.begin_ns <= moment)).copied();
        let (mut next, mut previous) = (Neighbours::new(), Neighbours::new());
        for watch in history.iter().filter(|op| op.is("watch")) {
            self.check_stretch(watch, &writes, first_after)?;
            for pair in watch.list()?.windows(2) {
                self.check_neighbours(&mut next, "after", [&pair[0], &pair[1]], watch);
                self.check_neighbours(&mut previous, "before", [&pair[1], &pair[0]], watch);
            }
        }
        self.check_revisions(&acknowledged);
        if history.iter().filter(|op| op.is("watch")).all(|watch| watch.list() == Ok(&[])) {
            self.found.undecided.push("no watch delivered anything".to_owned());
        }
        Ok(())
    }

    fn check_stretch<'h>(
        &mut self,
        watch: &Op,
        writes: &Groups<'h>,
        first_after: impl Fn(u64) -> Option<&'h Op>,
    ) -> Result<(), Malformed> {
        let mut times: BTreeMap<&Datum, usize> = BTreeMap::new();
        let (mut last, mut latest): (Option<&Op>, Option<&Op>) = (None, None);
        for value in watch.list()? {
            self.check_origin(
                writes,
                value,
                *times.entry(value).and_modify(|times| *times += 1).or_insert(1),
                watch,
            );
            let Some(&write) = writes.get(value).into_iter().flatten().find(|op| !op.has_failed()) else {
                continue;
            };
            if let Some(later) = latest.filter(|later| write.done() < later.begin_ns) {
                self.report("watch-order", [write, later, watch], |[earlier, later, watch]| {
                    format!("{watch} delivered {later} before {earlier}.")
                });
            }
            let between =
                last.and_then(|last| first_after(last.done())).filter(|it| it.done() < write.begin_ns);
            if let Some((last, skipped)) = last.zip(between) {
                let [from, to] = [last, write].map(|op| brief(&op.call.value));
                self.report("watch-gap", [skipped, watch], |[skipped, watch]| {
                    format!("{watch} went from {from} straight to {to}, but {skipped} came between them.")
                });
            }
            (last, latest) = (Some(write), latest.filter(|it| it.begin_ns > write.begin_ns).or(Some(write)));
        }
        Ok(())
    }

    fn check_neighbours<'h>(
        &mut self,
        known: &mut Neighbours<'h>,
        side: &str,
        pair: [&'h Datum; 2],
        watch: &'h Op,
    ) {
        let (expected, other) = *known.entry(pair[0]).or_insert((pair[1], watch));
        if expected != pair[1] {
            let [value, one, another] = [pair[0], expected, pair[1]].map(brief);
            self.report("watch-diverged", [other, watch], |[other, watch]| {
                format!("right {side} {value}, {other} delivered {one}, and {watch} delivered {another}.")
            });
        }
    }

    fn check_revisions(&mut self, writes: &[&Op]) {
        let revision =
            |op: &Op| op.answer()?.pair().filter(|(value, _)| **value == op.call.value)?.1.integer();
        let mut numbered: Vec<(i64, &Op)> =
            writes.iter().filter_map(|op| Some((revision(op)?, *op))).collect();
        numbered.shared_sort_by_key(|(revision, op)| (*revision, std::cmp::Reverse(op.begin_ns)));
        let Some(mut latest) = numbered.first().copied() else { return };
        for (revision, write) in numbered {
            if write.done() < latest.1.begin_ns {
                self.report("revision-fell", [write, latest.1], |[earlier, later]| {
                    format!("{earlier} got revision {revision}, and then {later} got {}.", latest.0)
                });
            }
            latest = std::cmp::max_by_key(latest, (revision, write), |(_, op)| op.begin_ns);
        }
    }
}
