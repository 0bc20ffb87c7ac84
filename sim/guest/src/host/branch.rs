//! Copies of all guests, for a harness that has forked. No thread has to be made again: a guest has one real thread and
//! no descriptors, and its own threads are registers in the harness.

use super::changing::{ChangingFiles, is_changing};
use super::{HostProcess, affinity, process};
use crate::abi::{PAGE, Result, Stop};
use libc::{MAP_PRIVATE, MAP_SHARED, PROT_EXEC, PROT_READ, PROT_WRITE};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::rc::Rc;
use std::sync::Arc;

/// The guests of this thread's simulation between two turns. They must not run in this process while a fork copies them.
pub struct FrozenGuests {
    guests: Vec<(Rc<HostProcess>, Vec<Mapping>)>,
    files: ChangingFiles,
}

/// Where a guest has mapped a file that changes.
struct Mapping {
    start: u64,
    len: u64,
    protection: i32,
    is_shared: bool,
    inode: u64,
    offset: u64,
    /// The pages of a private mapping that it has stored to, by their addresses. The others show the file.
    own_pages: Vec<(u64, Vec<u8>)>,
}

/// Keeps this thread, and all that it starts or forks, on the core with the fewest simulations. A process whose forks
/// take turns calls it first, or each of them would claim a core while it stands still.
pub fn keep_to_one_core() {
    std::mem::forget(affinity::pin());
}

impl FrozenGuests {
    /// Call it within [`kernel::outside`], and not in the turn of a guest.
    ///
    /// # Errors
    /// If the host does not show how their memory is mapped. They can run on then.
    pub fn new() -> io::Result<Self> {
        let frozen = |guest: Rc<HostProcess>| {
            // Errands name descriptors of this process.
            if let Err(stop) = guest.flush() {
                let error = failure(stop);
                kernel::with_current(|world| world.abandon_run(error.to_string()));
                return Err(error);
            }
            let maps = fs::read_to_string(guest.in_proc("maps"))?;
            let mut mappings: Vec<Mapping> = maps.lines().filter_map(Mapping::of_line).collect();
            for mapping in mappings.iter_mut().filter(|mapping| !mapping.is_shared) {
                mapping.keep_own_pages(&guest)?;
            }
            Ok((guest, mappings))
        };
        let guests = process::all().into_iter().map(frozen).collect::<io::Result<_>>()?;
        Ok(FrozenGuests { guests, files: ChangingFiles::find()? })
    }

    /// The memory that this process and its guests share with no other.
    pub fn own_bytes(&self) -> u64 {
        let reports = self.guests.iter().map(|(guest, _)| guest.in_proc("smaps_rollup"));
        let dirty = |report: String| {
            let text = fs::read_to_string(report).ok()?;
            let line = text.lines().find_map(|line| line.strip_prefix("Private_Dirty:"))?;
            line.split_whitespace().next()?.parse::<u64>().ok()
        };
        let kib: u64 = reports.chain(["/proc/self/smaps_rollup".to_owned()]).filter_map(dirty).sum();
        (kib << 10) + self.files.bytes()
    }

    /// Gives a fork of this process guests of its own. It must lead its process group, which they join.
    ///
    /// # Errors
    /// If the host has no room for them. The fork is of no use then, and must end without dropping them.
    pub fn copy_into_fork(self) -> io::Result<()> {
        let copies = self.files.replace()?;
        let copy = |(guest, mappings): &(Rc<HostProcess>, Vec<Mapping>)| {
            guest.become_copy()?;
            mappings.iter().try_for_each(|mapping| mapping.renew(guest, &copies))?;
            guest.flush()
        };
        self.guests.iter().try_for_each(copy).map_err(failure)
    }
}

fn failure(stop: Stop) -> io::Error {
    match stop {
        Stop::Fault(fault) => io::Error::other(format!("a guest {fault}")),
        Stop::Errno(errno) => io::Error::from_raw_os_error(errno),
        _ => io::Error::other("a guest cannot be copied"),
    }
}

impl Mapping {
    /// A line of `/proc/PID/maps`, if it is about a file that changes.
    fn of_line(line: &str) -> Option<Self> {
        let [range, rights, offset, _, inode, name] =
            *line.split_whitespace().collect::<Vec<_>>().first_chunk()?;
        let hex = |text| u64::from_str_radix(text, 16).ok();
        let (start, end) = range.split_once('-').filter(|_| is_changing(name))?;
        let right = |letter, bit: i32| if rights.contains(letter) { bit } else { 0 };
        Some(Mapping {
            start: hex(start)?,
            len: hex(end)?.checked_sub(hex(start)?)?,
            protection: right('r', PROT_READ) | right('w', PROT_WRITE) | right('x', PROT_EXEC),
            is_shared: rights.contains('s'),
            inode: inode.parse().ok()?,
            offset: hex(offset)?,
            own_pages: Vec::new(),
        })
    }

    fn keep_own_pages(&mut self, guest: &HostProcess) -> io::Result<()> {
        // Bits of an entry in `pagemap`.
        const PRESENT_OR_SWAPPED: u64 = 3 << 62;
        const OF_A_FILE: u64 = 1 << 61;
        let mut entries = vec![0u64; (self.len / PAGE) as usize];
        File::open(guest.in_proc("pagemap"))?
            .read_exact_at(bytemuck::cast_slice_mut(&mut entries), self.start / PAGE * 8)?;
        // Unlike `process_vm_readv`, this reads a page whatever its protection.
        let memory = File::open(guest.in_proc("mem"))?;
        for (address, entry) in (self.start..).step_by(PAGE as usize).zip(entries) {
            if entry & PRESENT_OR_SWAPPED != 0 && entry & OF_A_FILE == 0 {
                let mut page = vec![0; PAGE as usize];
                memory.read_exact_at(&mut page, address)?;
                self.own_pages.push((address, page));
            }
        }
        Ok(())
    }

    /// Has the copy of a guest map the copy of the file.
    fn renew(&self, guest: &HostProcess, copies: &BTreeMap<u64, Arc<File>>) -> Result<()> {
        let lost = || Stop::host("copy shared memory")(io::ErrorKind::NotFound);
        let file = Some((copies.get(&self.inode).ok_or_else(lost)?, self.offset));
        let flags = if self.is_shared { MAP_SHARED } else { MAP_PRIVATE };
        if self.own_pages.is_empty() {
            return guest.map(self.start, self.len, self.protection, flags, file);
        }
        guest.map(self.start, self.len, PROT_READ | PROT_WRITE, flags, file)?;
        guest.flush()?;
        self.own_pages.iter().try_for_each(|(address, page)| guest.memory().write(*address, page))?;
        guest.change(libc::SYS_mprotect, &[self.start, self.len, self.protection as u64])
    }
}
