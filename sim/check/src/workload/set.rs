//! A set that only grows (Jepsen's `set` and `set-full`).
//!
//! An element is *known* once its add is acknowledged. A read that begins later and lacks it is *stale*. If that is a
//! final read, the element is *lost*, unless another final read has it: then the replicas *differ*.

use super::pages::{has_a_hole_at, has_newer, is_full, page_size};
use super::{Check, Consistency, Datum, Groups, Malformed, Model, Op, by_value, some_of};
use crate::sort::SharedSort;
use std::collections::{BTreeMap, BTreeSet};

/// An element that is known.
struct Known<'h> {
    element: &'h Datum,
    /// What made it so.
    by: &'h Op,
    /// The indices of the reads that have it.
    seen: &'h [usize],
    /// That of the first read that should have it.
    due: usize,
}

impl Known<'_> {
    fn is_in(&self, read: usize) -> bool {
        self.seen.binary_search(&read).is_ok()
    }

    fn is_missing_from(&self, read: usize) -> bool {
        read >= self.due && !self.is_in(read)
    }

    /// The first read from which on nobody has seen it.
    fn gone_from(&self) -> usize {
        self.due.max(self.seen.last().map_or(0, |last| last + 1))
    }
}

impl Check<'_> {
    pub(super) fn set(&mut self, history: &[&Op]) -> Result<(), Malformed> {
        let adds = by_value(history, "add");
        let reads: Vec<&Op> = history.iter().copied().filter(|op| op.is("read") && op.is_ok()).collect();
        let mut sightings: BTreeMap<&Datum, Vec<usize>> = BTreeMap::new();
        for (index, read) in reads.iter().enumerate() {
            let mut elements: Vec<&Datum> = read.list()?.iter().collect();
            elements.shared_sort();
            for copies in elements.chunk_by(|one, next| one == next) {
                self.check_origin(&adds, copies[0], copies.len(), read);
                sightings.entry(copies[0]).or_default().push(index);
            }
        }
        let mut known = Vec::new();
        for (element, tries) in &adds {
            let seen = sightings.get(element).map_or(&[][..], Vec::as_slice);
            let readers = seen.iter().filter(|_| self.reads_make_known()).map(|index| &reads[*index]);
            if let Some(by) = readers.chain(tries).filter(|op| op.is_ok()).min_by_key(|op| op.done()) {
                let due = reads.partition_point(|read| read.begin_ns <= by.done());
                known.push(Known { element, by, seen, due });
            }
        }
        let last_add = history.iter().rfind(|op| op.is("add")).map(|add| add.begin_ns);
        let has_pages = self.discount_pages(&mut known, &reads, &adds);
        let finals = self.check_presence(&known, &reads, last_add);

        let acknowledged = adds.values().flatten().filter(|add| add.is_ok()).map(|add| add.done()).min();
        if reads.last().is_none_or(|read| Some(read.begin_ns) <= acknowledged && sightings.is_empty()) {
            self.found.undecided.push("the set was never read after an add".to_owned());
        } else if self.checker.model == Model::Set && !self.checker.is_unfinished {
            let is_unread = |it: &&Known<'_>| !finals.iter().any(|read| *read >= it.due || it.is_in(*read));
            let unread: Vec<&Datum> = known.iter().filter(is_unread).map(|it| it.element).collect();
            if !unread.is_empty() {
                let elements = some_of(unread.into_iter());
                self.found.undecided.push(format!("no final read succeeded after the adds of {elements}"));
            }
        }
        if self.checker.consistency == Consistency::Linearizable && !has_pages {
            self.decide_exactly(history, BTreeSet::new(), |set: &mut BTreeSet<Datum>, op| {
                if op.is("add") {
                    set.insert(op.call.value.clone());
                    return true;
                }
                op.list().is_ok_and(|seen| BTreeSet::from_iter(seen).into_iter().eq(&*set))
            });
        }
        Ok(())
    }

    /// Forgets the elements that may only be on another page. True if there are any.
    fn discount_pages(&mut self, known: &mut Vec<Known<'_>>, reads: &[&Op], adds: &Groups<'_>) -> bool {
        let Some(size) = self.checker.may_be_paged.then(|| page_size(reads, adds)).flatten() else {
            return false;
        };
        let is_strict = self.checker.consistency == Consistency::Linearizable;
        let (full, short): (Vec<_>, Vec<_>) = (0..reads.len()).partition(|read| is_full(reads[*read], size));
        let count = known.len();
        known.retain(|it| {
            // A read with room for it lacks it for good, and not because it is yet to arrive.
            let shows_a_loss = |read: &usize| {
                *read >= it.gone_from()
                    && (is_strict || !it.seen.is_empty() || has_newer(reads[*read], it.by, adds))
            };
            let is_a_hole =
                |read: &usize| it.is_missing_from(*read) && has_a_hole_at(reads[*read], it.element, adds);
            !full.iter().any(|read| it.is_missing_from(*read))
                || short.iter().any(shows_a_loss)
                || full.last().is_some_and(is_a_hole)
        });
        if known.len() < count {
            // The list may yet grow beyond that.
            self.found.is_behind = true;
            self.found.undecided.push(format!(
                "no read returned more than {size} of the elements, so the list may have pages, and what it lacks need \
                 not be lost. Let `read` ask for all of them, as with `?limit=100000`"
            ));
        }
        known.len() < count
    }

    fn reads_make_known(&self) -> bool {
        self.checker.consistency == Consistency::Linearizable || self.checker.model == Model::SetFull
    }

    /// Gives the final reads.
    fn check_presence(&mut self, known: &[Known<'_>], reads: &[&Op], last_add: Option<u64>) -> Vec<usize> {
        let is_strict = self.checker.consistency == Consistency::Linearizable;
        let ending = self.ending(reads, last_add);
        let lacks = |read| known.iter().filter(|it| !it.is_in(read)).count() as i128;
        let is_only_stale = self.note_progress(reads, &ending, lacks) && is_strict;
        let (mut lost, mut disputed, mut stale) = (Vec::new(), Vec::new(), Vec::new());
        for it in known {
            let without = ending.finals.iter().copied().find(|read| it.is_missing_from(*read));
            // A verdict that is certain may still get its name from later reads.
            self.found.is_behind |= without.is_some();
            let with = ending.finals.iter().copied().find(|read| it.is_in(*read));
            match (without.filter(|_| !is_only_stale), with) {
                (Some(without), Some(with)) => disputed.push((it, [without, with])),
                (Some(without), None) => lost.push((it, without)),
                _ if is_strict => {
                    stale.extend((it.due..reads.len()).find(|read| !it.is_in(*read)).map(|read| (it, read)));
                }
                _ => {}
            }
        }
        let noun = if self.reads_make_known() { "known elements" } else { "acknowledged writes" };
        let share = |state: &str, elements: Vec<&Datum>| {
            format!("{} of {} {noun} {state}: {}", elements.len(), known.len(), some_of(elements.into_iter()))
        };
        if let Some(&(first, without)) = lost.first() {
            let share = share("lost", lost.iter().map(|it| it.0.element).collect());
            // That read is near the cause, but only a linearizable set was wrong to lack it then.
            let gone_from = first.gone_from().min(without);
            let shown_by = if is_strict { gone_from } else { without };
            let lacking_since = (gone_from < shown_by).then(|| reads[gone_from].begin_ns);
            let since = lacking_since.map(|at| format!(" Reads have lacked it since {}.", (self.moment)(at)));
            let (since, place) = (since.unwrap_or_default(), self.found.anomalies.len());
            self.report("lost-write", [first.by, reads[shown_by]], |[by, read]| {
                format!("{share}. The first was confirmed by {by}, and {read} lacks it.{since}")
            });
            if let Some(anomaly) = self.found.anomalies.get_mut(place) {
                anomaly.lacking_since = lacking_since;
            }
        }
        if let Some(&(first, [without, with])) = disputed.first() {
            let share = share("on some machines only", disputed.iter().map(|it| it.0.element).collect());
            self.report("replicas-differ", [first.by, reads[with], reads[without]], |[by, with, without]| {
                format!("{share}. The first was confirmed by {by}; {with} has it, and {without} lacks it.")
            });
        }
        if let Some(&(first, read)) = stale.first() {
            let share = share("missing for a while", stale.iter().map(|it| it.0.element).collect());
            self.report("stale-read", [first.by, reads[read]], |[by, read]| {
                format!("{share}. The first was confirmed by {by}, and {read} lacks it.")
            });
        }
        ending.finals
    }
}
