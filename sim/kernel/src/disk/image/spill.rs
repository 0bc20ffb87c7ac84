//! A disk that moves what is written into a file of the host, so that it can be filled with more than fits in memory.

use super::Image;
use crate::disk::pages::SECTOR_BYTES;
use crate::disk::store::Store;

/// How much is written between two spills.
const SPILL_BYTES: usize = 16 << 20;

#[derive(Clone)]
pub(super) struct Spill {
    store: Store,
    written_bytes: usize,
}

impl Image {
    pub(in crate::disk) fn spill_to(&mut self, store: Option<Store>) {
        self.spill = store.map(|store| Spill { store, written_bytes: 0 });
    }

    /// Counts a write.
    pub(super) fn spill_in_time(&mut self, len: usize) {
        let Some(spill) = &mut self.spill else { return };
        // A short write takes more memory than it has bytes.
        spill.written_bytes += len.max(SECTOR_BYTES);
        if spill.written_bytes >= SPILL_BYTES {
            let store = spill.store.clone();
            let has_room = self.contents().try_for_each(|content| content.spill(&store)).is_ok();
            self.spill_to(has_room.then_some(store));
        }
    }
}
