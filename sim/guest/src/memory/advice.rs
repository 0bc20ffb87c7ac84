//! What a program says about memory that it has mapped: advice and locks. And regions that grow by themselves.

use super::regions::{GUARD_BYTES, Marks, Region};
use super::space::{LOWEST, Space};
use crate::abi::{Result, fail, fail_if, page_floor};
use libc::*;
use std::ops::Range;

impl Space {
    pub(crate) fn advise(&self, address: u64, len: u64, advice: i32) -> Result<()> {
        let is_known = matches!(advice, MADV_NORMAL..=MADV_DONTNEED | MADV_FREE..=MADV_DONTNEED_LOCKED);
        fail_if(!is_known || address.checked_add(len).is_none(), EINVAL)?;
        let range = self.mapped(address, len)?;
        let refuses = |region: &Region| {
            let is_anonymous =
                !region.is_shared && region.backing.as_ref().is_none_or(|it| it.blob.is_none());
            match advice {
                MADV_DONTNEED | MADV_REMOVE | MADV_COLD | MADV_PAGEOUT => region.marks.is_locked,
                MADV_FREE => region.marks.is_locked || !is_anonymous,
                MADV_WIPEONFORK => !is_anonymous,
                MADV_POPULATE_READ => region.protection & PROT_READ == 0,
                MADV_POPULATE_WRITE => region.protection & PROT_WRITE == 0,
                _ => false,
            }
        };
        fail_if(len > 0 && self.regions().within(range.clone()).any(refuses), EINVAL)?;
        // The host must not know of these: it would apply them to the copies in a branch too.
        let mark = |change: &dyn Fn(&mut Marks)| {
            self.regions.borrow_mut().change(range, |region| change(&mut region.marks));
            Ok(())
        };
        match advice {
            // Whether freed pages keep their contents would depend on the host's memory pressure.
            MADV_DONTNEED | MADV_DONTNEED_LOCKED | MADV_FREE => {
                self.host.change(SYS_madvise, &[address, len, MADV_DONTNEED as u64])
            }
            MADV_REMOVE => {
                // A block that came later would bring its bytes back.
                self.host.open(address..address + len)?;
                self.host.call(SYS_madvise, &[address, len, advice as u64]).map(drop)
            }
            MADV_WIPEONFORK | MADV_KEEPONFORK => mark(&|marks| marks.is_wiped = advice == MADV_WIPEONFORK),
            MADV_DONTFORK | MADV_DOFORK => mark(&|marks| marks.stays_behind = advice == MADV_DONTFORK),
            // The rest is about speed and core files.
            _ => Ok(()),
        }
    }

    /// A machine has no swap, so a lock shows only in what other calls refuse.
    pub(crate) fn set_locked(&self, range: Range<u64>, is_locked: bool) {
        self.regions.borrow_mut().change(range, |region| region.marks.is_locked = is_locked);
    }

    /// Lets the region above `address` grow down to it, as after a page fault there. Fails if it cannot.
    pub(crate) fn grow_down(&self, address: u64, most_bytes: u64) -> Result<()> {
        let (start, regions) = (page_floor(address), self.regions());
        let is_in_the_way = |below: &Region| below.protection != PROT_NONE && !below.marks.grows_down;
        let Some(region) = regions.above(address).filter(|it| it.marks.grows_down).cloned() else {
            return fail(ENOMEM);
        };
        let is_crowded =
            regions.within(start.saturating_sub(GUARD_BYTES)..start).next().is_some_and(is_in_the_way);
        let has_room = start >= LOWEST && regions.at(address).is_none() && !is_crowded;
        fail_if(!has_room || region.range.end - start > most_bytes, ENOMEM)?;
        drop(regions);
        self.host.map(start, region.range.start - start, region.protection, MAP_PRIVATE, None)?;
        self.regions.borrow_mut().insert(Region { range: start..region.range.end, ..region });
        Ok(())
    }
}
