//! Where the entries of each group lie: one small row of redb, however long the logs are. Touches no disk.

use super::Taken;
use super::segments::SegmentId;
use crate::GroupId;
use raft::eraftpb::Entry;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// What an entry takes in a record beside its content, as a rule.
const AROUND: usize = 16;
/// A segment is sparse if less than one in so many of its bytes is needed. So the log takes no more than this many times
/// what it holds, and of this many bytes that are written less than one is a copy.
const SPARSE: u64 = 4;
/// Bytes that one transaction copies, and then one segment's more.
const COPY_BYTES: u64 = 1 << 20;

/// Records of one segment, by their numbers, both included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Span {
    pub(super) segment: SegmentId,
    pub(super) from: u64,
    pub(super) to: u64,
}

impl Span {
    pub(super) fn of(segment: SegmentId, record: u64) -> Self {
        Span { segment, from: record, to: record }
    }

    pub(super) fn contains(self, record: u64) -> bool {
        (self.from..=self.to).contains(&record)
    }
}

/// Entries of a group that follow each other, in the log and in the records of a span: either one attached record, or
/// rounds. No entry is in those twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Run {
    pub(super) span: Span,
    pub(super) first: u64,
    pub(super) last: u64,
    /// An estimate, once some have gone.
    bytes: u64,
    /// The next round may be added to it.
    #[serde(skip)]
    is_open: bool,
}

impl Run {
    /// `None` without entries.
    pub(super) fn of(span: Span, entries: &[Entry]) -> Option<Self> {
        let bytes = entries.iter().map(|entry| (AROUND + entry.data.len()) as u64).sum();
        Some(Run { span, first: entries.first()?.index, last: entries.last()?.index, bytes, is_open: false })
    }

    pub(super) fn open(self) -> Self {
        Run { is_open: true, ..self }
    }

    pub(super) fn len(&self) -> u64 {
        (self.last + 1).saturating_sub(self.first)
    }

    /// Keeps the entries from `first` to `last`; false if none is left.
    fn keep(&mut self, first: u64, last: u64) -> bool {
        let before = self.len().max(1);
        (self.first, self.last) = (self.first.max(first), self.last.min(last));
        self.bytes = self.bytes.saturating_mul(self.len()) / before;
        self.len() > 0
    }

    /// Takes up the run behind it, if they are one.
    fn join(&mut self, next: &Run) -> bool {
        let goes_on = self.is_open && next.is_open && self.span.segment == next.span.segment;
        let is_one = self.last + 1 == next.first && (goes_on || self.span == next.span);
        if is_one {
            (self.last, self.span.to, self.bytes) = (next.last, next.span.to, self.bytes + next.bytes);
        }
        is_one
    }
}

/// What a transaction knows of the log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Index {
    /// Seeds the sums of records.
    pub(super) seed: u64,
    /// The last record whose round is in here.
    pub(super) checkpoint: u64,
    /// How many segments there are at least.
    pub(crate) segments: usize,
    groups: BTreeMap<GroupId, Vec<Run>>,
}

impl Index {
    pub(super) fn new(seed: u64) -> Self {
        Index { seed, checkpoint: 0, segments: 0, groups: BTreeMap::new() }
    }

    /// Moves the checkpoint behind what was `taken`.
    pub(crate) fn take_up(&mut self, taken: &Taken) {
        for added in &taken.added {
            if let Some(run) = added.run {
                self.add(added.state.group, run);
            }
        }
        self.checkpoint = self.checkpoint.max(taken.number);
    }

    /// `entries`, which lie in an attached record, replace everything from the first one's index on.
    pub(crate) fn append(&mut self, group: GroupId, span: Span, entries: &[Entry]) {
        if let Some(run) = Run::of(span, entries) {
            self.add(group, run);
        }
    }

    fn add(&mut self, group: GroupId, run: Run) {
        let runs = self.groups.entry(group).or_default();
        if runs.last().is_some_and(|last| last.last >= run.first) {
            runs.retain_mut(|earlier| earlier.keep(0, run.first.saturating_sub(1)));
            // What is replaced lies between its records and the new one.
            runs.iter_mut().for_each(|earlier| earlier.is_open = false);
        }
        if !runs.last_mut().is_some_and(|last| last.join(&run)) {
            runs.push(run);
        }
    }

    /// A group's entries up to `index` are not needed any more.
    pub(crate) fn compact(&mut self, group: GroupId, index: u64) {
        if let Some(runs) = self.groups.get_mut(&group) {
            runs.retain_mut(|run| run.keep(index.saturating_add(1), u64::MAX));
        }
    }

    /// None of them is.
    pub(crate) fn clear(&mut self, group: GroupId) {
        self.groups.remove(&group);
    }

    /// All that was needed of these segments was copied to one attached record.
    pub(crate) fn moved(&mut self, segments: &[SegmentId], to: Span) {
        for runs in self.groups.values_mut() {
            for run in runs.iter_mut().filter(|run| segments.contains(&run.span.segment)) {
                (run.span, run.is_open) = (to, false);
            }
            runs.dedup_by(|next, run| next.span == to && run.join(next));
        }
    }

    /// All runs, those of a group in the order of its log.
    pub(super) fn runs(&self) -> impl Iterator<Item = (GroupId, &Run)> {
        self.groups.iter().flat_map(|(group, runs)| runs.iter().map(|run| (*group, run)))
    }

    /// Bytes that are needed, of each segment of which any are.
    pub(super) fn live_bytes(&self) -> BTreeMap<SegmentId, u64> {
        let mut live = BTreeMap::new();
        for (_, run) in self.runs() {
            *live.entry(run.span.segment).or_default() += run.bytes;
        }
        live
    }

    /// Those to copy now, of segments with so many bytes; the emptiest first.
    ///
    /// Unless `is_scarce`, only while all of them together are sparse: groups compact their logs one after the other, so
    /// under load every segment is sparse for a moment before it is free without any copy.
    pub(super) fn sparse(
        &self,
        segments: impl Iterator<Item = (SegmentId, u64)>,
        is_scarce: bool,
    ) -> Vec<SegmentId> {
        let live = self.live_bytes();
        let mut held: Vec<_> =
            segments.filter_map(|(id, bytes)| Some((*live.get(&id)?, id, bytes))).collect();
        held.sort_unstable();
        let (mut needed, mut taken) = held.iter().fold((0, 0), |sum, one| (sum.0 + one.0, sum.1 + one.2));
        let (mut sparse, mut copied) = (Vec::new(), 0);
        for (live, id, bytes) in held {
            if live * SPARSE < bytes && copied < COPY_BYTES && (is_scarce || needed * SPARSE < taken) {
                sparse.push(id);
                (copied, needed, taken) = (copied + live, needed - live, taken - bytes);
            }
        }
        sparse
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SEGMENT: u64 = 10_000;

    /// Those that are copied, of segments of which so many bytes are needed.
    fn copied(needed: &[usize], is_scarce: bool) -> Vec<SegmentId> {
        let mut index = Index::new(0);
        for (id, bytes) in needed.iter().enumerate() {
            let entry = Entry { index: 1, data: vec![0; bytes - AROUND].into(), ..Entry::default() };
            index.append(id as GroupId, Span::of(id, 1), &[entry]);
        }
        index.sparse((0..needed.len()).map(|id| (id, SEGMENT)), is_scarce)
    }

    #[test]
    fn no_more_is_copied_than_bounds_the_log() {
        assert_eq!(copied(&[2_000, 9_000, 100], false), [0; 0]);
        assert_eq!(copied(&[2_000, 6_000, 100, 200], false), [2]);
        assert_eq!(copied(&[2_000, 100], false), [1, 0]);
    }

    #[test]
    fn a_disk_that_is_nearly_full_gets_back_all_that_is_sparse() {
        assert_eq!(copied(&[2_000, 9_000, 100], true), [2, 0]);
    }
}
