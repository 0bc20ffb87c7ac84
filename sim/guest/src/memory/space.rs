//! An address space, and the calls that change it. These are the only ones that reach the host's kernel.

use super::breakpoints::Breakpoints;
use super::elf::patch_sites;
use super::lazy::{Watched, open_on_demand};
use super::regions::{Backing, Region, Regions};
use crate::abi::{OrErrno, PAGE, Result, fail, fail_if, page_ceil, page_floor};
use crate::cpu::TRAP_OPCODE;
use crate::host::{HostProcess, STUB_BASE};
use libc::*;
use std::cell::{Cell, Ref, RefCell};
use std::ops::Range;
use std::rc::Rc;

/// Linux's `mmap_min_addr`.
pub(super) const LOWEST: u64 = 0x1_0000;
/// Mappings without an address grow down from here.
const MAPPINGS_TOP: u64 = 0x6e00_0000_0000;
const HUGE_PAGE: u64 = 2 << 20;

pub(crate) struct Space {
    /// Unique on its machine, and no inode's number.
    pub(crate) id: u64,
    pub(crate) host: Rc<HostProcess>,
    pub(super) regions: Watched,
    pub(super) breakpoints: RefCell<Breakpoints>,
    /// `MCL_FUTURE`.
    pub(crate) locks_new: Cell<bool>,
    /// From the start of the heap to the program break.
    heap: Cell<(u64, u64)>,
    patches_code: bool,
}

/// The pages of a range that a guest names, if it may have them.
fn pages(address: u64, len: u64) -> Result<Range<u64>> {
    fail_if(!address.is_multiple_of(PAGE), EINVAL)?;
    let end = address.checked_add(page_ceil(len)).filter(|end| *end <= STUB_BASE);
    Ok(address..end.or_errno(ENOMEM)?)
}

/// Tells the disk that stores may reach the file behind a shared region.
fn allow_stores(backing: &Backing) -> Result<()> {
    fail_if(!backing.is_memory, EACCES)?;
    Ok(backing.on_disk.iter().try_for_each(|mapping| mapping.make_writable())?)
}

impl Space {
    pub(crate) fn new(id: u64, patches_code: bool) -> Result<Self> {
        let host = HostProcess::start()?;
        Ok(Space {
            id,
            regions: open_on_demand(&host, Regions::default()),
            host,
            breakpoints: RefCell::default(),
            locks_new: Cell::new(false),
            heap: Cell::default(),
            patches_code,
        })
    }

    pub(crate) fn fork(&self, id: u64) -> Result<Self> {
        let child = self.copy(id)?;
        let (host, mut regions) = (&child.host, child.regions.borrow_mut());
        for region in self.regions().iter() {
            let pages = [region.range.start, region.len()];
            if region.marks.stays_behind {
                regions.remove(region.range.clone());
                host.change(SYS_munmap, &pages)?;
                continue;
            }
            if region.marks.is_wiped {
                host.change(SYS_madvise, &[pages[0], pages[1], MADV_DONTNEED as u64])?;
            }
            if region.marks.is_locked {
                regions.change(region.range.clone(), |region| region.marks.is_locked = false);
            }
        }
        host.flush()?;
        drop(regions);
        child.locks_new.set(false);
        Ok(child)
    }

    /// The same memory in another real process, whatever the program has said about forks.
    pub(crate) fn copy(&self, id: u64) -> Result<Self> {
        let (host, breakpoints) = (self.host.fork()?, self.breakpoints.clone());
        let (heap, locks_new) = (self.heap.clone(), self.locks_new.clone());
        let regions = open_on_demand(&host, self.regions().clone());
        Ok(Space { id, host, regions, breakpoints, heap, locks_new, ..*self })
    }

    pub(crate) fn regions(&self) -> Ref<'_, Regions> {
        self.regions.borrow()
    }

    /// The pages of a range, all of which must be mapped.
    pub(crate) fn mapped(&self, address: u64, len: u64) -> Result<Range<u64>> {
        Some(pages(address, len)?)
            .filter(|range| range.is_empty() || self.regions().covers(range.clone()))
            .or_errno(ENOMEM)
    }

    /// Where `mmap` puts `len` bytes.
    pub(crate) fn place(&self, hint: u64, len: u64, flags: i32) -> Result<Range<u64>> {
        fail_if(len == 0, EINVAL)?;
        let regions = self.regions();
        if flags & (MAP_FIXED | MAP_FIXED_NOREPLACE) != 0 {
            let range = pages(hint, len)?;
            fail_if(hint < LOWEST, EPERM)?;
            fail_if(flags & MAP_FIXED_NOREPLACE != 0 && !regions.is_free(range.clone()), EEXIST)?;
            return Ok(range);
        }
        match pages(page_floor(hint), len) {
            Ok(range) if hint >= LOWEST && regions.is_free(range.clone()) => Ok(range),
            _ => {
                let bounds = if flags & MAP_32BIT == 0 { LOWEST..MAPPINGS_TOP } else { 1 << 30..1 << 31 };
                let alignment = if len.is_multiple_of(HUGE_PAGE) { HUGE_PAGE } else { PAGE };
                pages(regions.find_room(bounds, page_ceil(len), alignment).or_errno(ENOMEM)?, len)
            }
        }
    }

    /// Maps a region where [`Space::place`] has put it.
    pub(crate) fn map(&self, mut region: Region) -> Result {
        region.marks.is_locked |= self.locks_new.get();
        let blob = region.backing.as_ref().and_then(|backing| backing.blob.as_ref());
        let (start, len, protection) = (region.range.start, region.len(), region.protection);
        let shared = region.backing.as_ref().filter(|_| region.is_shared);
        shared.filter(|_| protection & PROT_WRITE != 0).map(|backing| allow_stores(backing)).transpose()?;
        // A file of the host is mapped privately whatever the guest asks for, so nothing can ever write to it.
        let flags = if shared.is_some_and(|backing| backing.is_memory) { MAP_SHARED } else { MAP_PRIVATE };
        let code = blob.filter(|_| self.patches_code && protection & PROT_EXEC != 0 && flags == MAP_PRIVATE);
        let mut sites = code.map(patch_sites).transpose()?.unwrap_or_default();
        sites.retain(|site| (region.offset..region.offset + len).contains(site));
        let at_first = if sites.is_empty() { protection } else { PROT_READ | PROT_WRITE };
        self.note_mapping(&region);
        self.host.map(
            start,
            len,
            at_first,
            flags,
            blob.map(|blob| (&blob.file, blob.offset + region.offset)),
        )?;
        for site in &sites {
            self.host.poke(start + (site - region.offset), TRAP_OPCODE)?;
        }
        if at_first != protection {
            self.host.change(SYS_mprotect, &[start, len, protection as u64])?;
        }
        region.close(&self.host)?;
        self.regions.borrow_mut().insert(region);
        Ok(start)
    }

    pub(crate) fn unmap(&self, address: u64, len: u64) -> Result<()> {
        let range = pages(address, len).ok().filter(|_| len > 0).or_errno(EINVAL)?;
        self.note_change(range.clone(), PROT_NONE);
        self.host.change(SYS_munmap, &[address, len])?;
        self.regions.borrow_mut().remove(range);
        Ok(())
    }

    pub(crate) fn protect(&self, address: u64, len: u64, protection: i32) -> Result<()> {
        const PROT_SEM: i32 = 8;
        fail_if(protection & !(PROT_READ | PROT_WRITE | PROT_EXEC | PROT_SEM | PROT_GROWSDOWN) != 0, EINVAL)?;
        let mut range = self.mapped(address, len)?;
        self.lift(range.clone())?;
        self.note_change(range.clone(), protection);
        let mut regions = self.regions.borrow_mut();
        if range.is_empty() {
            return Ok(());
        } else if protection & PROT_GROWSDOWN != 0 {
            range.start = regions.at(address).filter(|it| it.marks.grows_down).or_errno(EINVAL)?.range.start;
        }
        let protection = protection & (PROT_READ | PROT_WRITE | PROT_EXEC);
        let opened =
            regions.within(range.clone()).filter(|region| region.is_shared && protection & PROT_WRITE != 0);
        opened.filter_map(|region| region.backing.as_deref()).try_for_each(allow_stores)?;
        self.host.change(SYS_mprotect, &[range.start, range.end - range.start, protection as u64])?;
        regions.change(range.clone(), |region| region.protection = protection);
        regions.within(range).try_for_each(|region| region.close(&self.host))
    }

    /// `MREMAP_DONTUNMAP` is refused, as by Linux before 5.7.
    pub(crate) fn remap(&self, address: u64, len: u64, new_len: u64, flags: i32, target: u64) -> Result {
        fail_if(
            ![0, MREMAP_MAYMOVE, MREMAP_MAYMOVE | MREMAP_FIXED].contains(&flags) || new_len == 0,
            EINVAL,
        )?;
        let old = pages(address, len)?;
        let region = self.regions().at(address).cloned().or_errno(EFAULT)?;
        if flags & MREMAP_FIXED == 0 && page_ceil(new_len) <= old.end - address {
            let end = address + page_ceil(new_len);
            return if end < old.end {
                self.unmap(end, old.end - end).map(|()| address)
            } else {
                Ok(address)
            };
        }
        let fits = |new: &Range<u64>| new.end > old.end && self.regions().is_free(old.end..new.end);
        let new = match pages(address, new_len).ok().filter(fits) {
            _ if flags & MREMAP_FIXED != 0 => self.place(target, new_len, MAP_FIXED)?,
            Some(in_place) => in_place,
            None if flags & MREMAP_MAYMOVE != 0 => self.place(0, new_len, 0)?,
            None => return fail(ENOMEM),
        };
        fail_if(flags & MREMAP_FIXED != 0 && new.start < old.end && old.start < new.end, EINVAL)?;
        let flags = if new.start == address { 0 } else { MREMAP_MAYMOVE | MREMAP_FIXED };
        self.lift(old.clone())?;
        self.note_change(new.clone(), region.protection);
        let moved = Region { range: new.clone(), offset: region.offset_of(address), ..region.clone() };
        if region.lazy_mapping().is_some() {
            // The host has it in pieces, which it would not move together.
            fail_if(old.end > region.range.end, EFAULT)?;
            (len > 0).then(|| self.host.change(SYS_munmap, &[address, len])).transpose()?;
            moved.close(&self.host)?;
        } else {
            self.host.call(SYS_mremap, &[address, len, new_len, flags as u64, new.start])?;
        }
        let mut regions = self.regions.borrow_mut();
        regions.remove(old);
        regions.insert(moved);
        Ok(new.start)
    }

    /// Writes to memory that may just have been mapped.
    pub(super) fn fill(&self, address: u64, bytes: &[u8]) -> Result<()> {
        self.host.flush().and_then(|()| self.host.memory().write(address, bytes))
    }

    pub(super) fn begin_heap(&self, start: u64) {
        self.heap.set((start, start));
    }

    /// `brk(2)`, which answers a failure with the old break. The heap may grow by `room` bytes.
    pub(crate) fn set_break(&self, wanted: u64, limit_bytes: u64, room: u64) -> Result {
        let (start, old) = self.heap.get();
        let (end, new_end) = (page_ceil(old), page_ceil(wanted));
        if wanted < start
            || wanted - start > limit_bytes
            || new_end > end && (new_end - end > room || !self.regions().is_free(end..new_end))
        {
            return Ok(old);
        }
        if new_end > end {
            self.map(Region {
                range: end..new_end,
                protection: PROT_READ | PROT_WRITE,
                ..Region::default()
            })?;
        } else if new_end < end {
            self.unmap(new_end, end - new_end)?;
        }
        self.heap.set((start, wanted));
        Ok(wanted)
    }

    /// The files of the simulated disk that stores within `range` reach, each with the bytes that are mapped there.
    pub(crate) fn written_ranges(&self, range: Range<u64>) -> Vec<(Rc<Backing>, Range<u64>)> {
        let bytes_of = |region: &Region| {
            let backing = region.backing.clone().filter(|it| region.is_shared && it.on_disk.is_some())?;
            let start = region.offset_of(region.range.start.max(range.start));
            Some((backing, start..start + region.overlap(&range)))
        };
        self.regions().within(range.clone()).filter_map(bytes_of).collect()
    }

    /// The same without the bytes.
    pub(crate) fn written_files(&self, range: Range<u64>) -> Vec<Rc<Backing>> {
        self.written_ranges(range).into_iter().map(|(backing, _)| backing).collect()
    }
}
