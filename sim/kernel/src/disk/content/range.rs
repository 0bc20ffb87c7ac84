//! A sync of a part of a file, as Linux's `vfs_fsync_range`: the writes to other pages stay as they were.

use super::{Change, Content, Pending};
use crate::disk::pages::{PAGE_BYTES, Written};
use std::ops::Range;

/// All that a file can hold.
pub(in crate::disk) const WHOLE: Range<usize> = 0..usize::MAX;

/// The bytes of the pages that a range touches.
pub(in crate::disk) fn pages_of(range: &Range<u64>) -> Range<usize> {
    let [start, end] = [range.start, range.end].map(|at| usize::try_from(at).unwrap_or(usize::MAX));
    start - start % PAGE_BYTES..end.checked_next_multiple_of(PAGE_BYTES).unwrap_or(usize::MAX)
}

impl Pending {
    /// A new length counts for every range.
    fn touches(&self, range: &Range<usize>) -> bool {
        match &self.change {
            Change::SetLen(_) => true,
            Change::Write(written) => written.offset().max(range.start) < written.end().min(range.end),
        }
    }

    /// What a write has put within `range`.
    fn part(&self, range: &Range<usize>) -> Option<Pending> {
        let Change::Write(written) = &self.change else { return None };
        let (start, end) = (written.offset().max(range.start), written.end().min(range.end));
        let part =
            || Written::new(start, &written.to_vec()[start - written.offset()..end - written.offset()]);
        (start < end).then(|| Pending { change: Change::Write(part()), ..*self })
    }
}

impl Content {
    pub(in crate::disk) fn is_dirty_within(&self, range: &Range<usize>) -> bool {
        self.pending.iter().any(|pending| pending.touches(range))
    }

    pub(in crate::disk) fn allocates_within(&self, range: &Range<usize>) -> bool {
        let allocates = |pending: &Pending| pending.allocates && pending.touches(range);
        self.allocates && (*range == WHOLE || self.pending.iter().any(allocates))
    }

    /// Lets `sync` see only the changes within `range`. It is not called if all of them lie elsewhere.
    pub(in crate::disk) fn syncing<T: Default>(
        &mut self,
        range: &Range<usize>,
        sync: impl FnOnce(&mut Content) -> T,
    ) -> T {
        if *range == WHOLE || self.pending.is_empty() {
            return sync(self);
        } else if !self.is_dirty_within(range) {
            return T::default();
        }
        let (elsewhere, writeback_ns) = (self.take_outside(range), self.writeback_ns);
        let output = sync(self);
        if !elsewhere.is_empty() {
            self.allocates = elsewhere.iter().any(|pending| pending.allocates);
            (self.pending, self.writeback_ns, self.has_changed_since_sync) = (elsewhere, writeback_ns, true);
        }
        output
    }

    /// Takes out what was written outside `range` and is still part of the file.
    fn take_outside(&mut self, range: &Range<usize>) -> Vec<Pending> {
        let (mut outside, mut shortest) = (Vec::new(), usize::MAX);
        // From the newest on: a cut that becomes durable now has ended what was written behind it before.
        for pending in std::mem::take(&mut self.pending).into_iter().rev() {
            match &pending.change {
                Change::SetLen(len) => {
                    shortest = shortest.min(*len);
                    self.pending.push(pending);
                }
                Change::Write(written) if !pending.touches(range) && written.end() <= shortest => {
                    outside.push(pending);
                }
                Change::Write(written) if range.start <= written.offset() && written.end() <= range.end => {
                    self.pending.push(pending);
                }
                Change::Write(_) => {
                    self.pending.extend(pending.part(range));
                    let sides = [range.end..shortest, 0..range.start.min(shortest)];
                    outside.extend(sides.iter().filter_map(|side| pending.part(side)));
                }
            }
        }
        self.pending.reverse();
        outside.reverse();
        outside
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::{Purpose, Rng};

    fn durable(content: &Content, range: Range<usize>) -> Vec<u8> {
        let mut bytes = vec![0; range.len()];
        content.durable.read(range.start, &mut bytes);
        bytes
    }

    #[test]
    fn a_sync_of_one_page_makes_that_page_durable_and_a_later_one_the_rest() {
        const LEN: usize = 6 * PAGE_BYTES;
        for seed in 0..200 {
            let mut rng = Rng::new(seed, Purpose::Disk);
            let mut below = |most: usize| usize::try_from(rng.below(most as u64)).unwrap();
            let mut content = Content::default();
            for round in 1..=20 {
                let (offset, before) = (below(4 * PAGE_BYTES), durable(&content, 0..LEN));
                match below(4) {
                    0 => _ = content.set_len(offset, 0),
                    1 => {
                        let page = pages_of(&(offset as u64..offset as u64 + 1));
                        content.syncing(&page, Content::sync);
                        let (mut live, after) = (vec![0; PAGE_BYTES], durable(&content, 0..LEN));
                        content.live.read(page.start, &mut live);
                        assert!(after[page.clone()] == live, "seed {seed}");
                        // Only a cut changes other pages.
                        let is_kept = |at: usize| page.contains(&at) || [before[at], 0].contains(&after[at]);
                        assert!((0..LEN).all(is_kept), "seed {seed}");
                    }
                    _ => content.write(offset, &vec![round; 1 + below(2 * PAGE_BYTES)], 0),
                }
            }
            content.sync();
            assert!(durable(&content, 0..content.durable.len()) == content.live.to_vec(), "seed {seed}");
        }
    }
}
