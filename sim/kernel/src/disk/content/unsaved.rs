//! The bytes that a failed sync has left in the page cache as if they were clean.
//!
//! Linux writes whole pages. So the next change of such a page takes them to the disk after all.

use super::{Change, Content, Pending};
use crate::disk::pages::{PAGE_BYTES, Written};
use std::ops::Range;

impl Content {
    /// Notes the writes that a sync is about to fail for.
    pub(super) fn note_unsaved(&mut self) {
        for Pending { change, .. } in &self.pending {
            let Change::Write(written) = change else { continue };
            let mut start = written.offset();
            while start < written.end() {
                let end = written.end().min((start + 1).next_multiple_of(PAGE_BYTES));
                self.unsaved.entry(start / PAGE_BYTES).or_default().push(start..end);
                start = end;
            }
        }
    }

    /// Makes the unsaved bytes of the pages that `changed` touches wait for a sync again.
    pub(super) fn dirty_unsaved(&mut self, changed: Range<usize>, position: u64) {
        if self.unsaved.is_empty() || changed.is_empty() {
            return;
        }
        for page in changed.start / PAGE_BYTES..changed.end.div_ceil(PAGE_BYTES) {
            for Range { start, end } in self.unsaved.remove(&page).unwrap_or_default() {
                let mut bytes = vec![0; end.min(self.live.len()).saturating_sub(start)];
                self.live.pages().read(start, &mut bytes);
                if !bytes.is_empty() {
                    let grows = start + bytes.len() > self.durable.len();
                    self.queue(Written::new(start, &bytes), position, grows);
                }
            }
        }
    }

    /// The file was cut to `len`. Linux clears the rest of its last page, which is a change of that page.
    pub(super) fn cut_unsaved(&mut self, len: usize, position: u64) {
        self.unsaved.split_off(&len.div_ceil(PAGE_BYTES));
        self.dirty_unsaved(len..len.next_multiple_of(PAGE_BYTES), position);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::content::WHOLE;
    use crate::rng::{Purpose, Rng};

    /// A log that ends 100 bytes into its second page, and whose last 1,100 bytes have met a failed sync.
    fn failed(seed: u64, committed: Option<u64>) -> Content {
        let mut log = Content::default();
        log.write(0, &[1; PAGE_BYTES - 1000], 0);
        log.sync();
        log.write(PAGE_BYTES - 1000, &[2; 1100], 0);
        log.fail_to_sync(&WHOLE, committed, &mut Rng::new(seed, Purpose::Disk));
        log
    }

    /// Whether any of 100 seeds has lost something in the first page, and in the second.
    fn losses(committed: Option<u64>, change: impl Fn(&mut Content)) -> [bool; 2] {
        let lost = |seed, page: usize| {
            let mut log = failed(seed, committed);
            change(&mut log);
            log.sync();
            let (mut live, mut durable) = ([0; PAGE_BYTES], [0; PAGE_BYTES]);
            log.live.read(page * PAGE_BYTES, &mut live);
            log.durable.read(page * PAGE_BYTES, &mut durable);
            live != durable
        };
        [0, 1].map(|page| (0..100).any(|seed| lost(seed, page)))
    }

    #[test]
    fn a_change_of_a_page_saves_what_a_failed_sync_has_left_in_it_and_no_other_page() {
        let ext4 = Some(u64::MAX);
        let append = |log: &mut Content| log.write(PAGE_BYTES + 100, &[3; 10], 1);
        let cut = |log: &mut Content| _ = log.set_len(PAGE_BYTES + 50, 1);
        assert_eq!(losses(ext4, |_| ()), [true, true]);
        assert_eq!(losses(ext4, append), [true, false]);
        assert_eq!(losses(ext4, cut), [true, false]);
        assert_eq!(losses(None, append), [true, true], "POSIX promises nothing");
    }
}
