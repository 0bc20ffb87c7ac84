//! Shared mappings of large files. On the host they begin without any rights, and each block gets its bytes and its
//! rights when it is first touched. So forks and syncs cost by what a program has used.

use super::regions::{Region, Regions};
use crate::abi::Result;
use crate::host::HostProcess;
use kernel::disk::Mapping;
use libc::{MAP_SHARED, PROT_NONE, SYS_mprotect};
use std::cell::{Cell, RefCell};
use std::ops::{Deref, Range};
use std::rc::Rc;

/// Each may split a mapping of the host, of which Linux lets a process have 65,530.
const MOST_OPENINGS: u32 = 8192;

impl Region {
    pub(super) fn lazy_mapping(&self) -> Option<&Mapping> {
        self.backing.as_ref()?.on_disk.as_ref().filter(|mapping| mapping.is_lazy())
    }

    /// Takes all rights on the host, if it is lazy. A new mapping is in one piece again, also in a branch.
    pub(super) fn close(&self, host: &HostProcess) -> Result<()> {
        let blob = self.lazy_mapping().and(self.backing.as_ref()).and_then(|backing| backing.blob.as_ref());
        let Some(blob) = blob else { return Ok(()) };
        host.map(self.range.start, self.len(), PROT_NONE, MAP_SHARED, Some((&blob.file, self.offset)))
    }

    fn open(&self, host: &HostProcess, wanted: &Range<u64>) -> Result<()> {
        let [start, end] = [wanted.start, wanted.end].map(|at| at.clamp(self.range.start, self.range.end));
        let first = self.offset.max(self.offset_of(start) / Mapping::BLOCK_BYTES * Mapping::BLOCK_BYTES);
        let last =
            self.offset_of(self.range.end).min(self.offset_of(end).next_multiple_of(Mapping::BLOCK_BYTES));
        self.lazy_mapping().into_iter().for_each(|mapping| mapping.fill(first..last));
        host.change(
            SYS_mprotect,
            &[self.range.start + (first - self.offset), last - first, self.protection as u64],
        )
    }
}

/// The regions of a space, which its process knows too. No other space may share them, so it cannot be cloned.
pub(super) struct Watched(Rc<RefCell<Regions>>);

impl Deref for Watched {
    type Target = RefCell<Regions>;

    fn deref(&self) -> &RefCell<Regions> {
        &self.0
    }
}

/// Has a process open these regions where it, or the harness, meets a closed block.
pub(super) fn open_on_demand(host: &HostProcess, regions: Regions) -> Watched {
    let (regions, openings) = (Rc::new(RefCell::new(regions)), Cell::new(0));
    let known = Rc::downgrade(&regions);
    host.opener.get_or_init(|| {
        Box::new(move |host, wanted| {
            let known = known.upgrade();
            let Some(regions) = known.as_ref().and_then(|it| it.try_borrow().ok()) else { return Ok(false) };
            let mut lazy = regions.within(wanted.clone()).filter(|it| it.lazy_mapping().is_some()).peekable();
            if lazy.peek().is_none() {
                return Ok(false);
            }
            openings.set((openings.get() + 1) % MOST_OPENINGS);
            if openings.get() == 0 {
                regions.iter().try_for_each(|region| region.close(host))?;
            }
            lazy.try_for_each(|region| region.open(host, &wanted)).map(|()| true)
        })
    });
    Watched(regions)
}
