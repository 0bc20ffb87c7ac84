//! Mappings and shared memory.

use crate::abi::{Mount, OrErrno, PAGE, Record, Result, SignalInfo, fail, fail_if, page_ceil, page_floor};
use crate::files::{Description, DeviceFile, DiskFile};
use crate::fs::Device;
use crate::host::Blob;
use crate::memory::{Backing, Marks, Region};
use crate::tasks::{Segment, Thread};
use libc::*;
use std::ops::{Range, RangeInclusive};
use std::rc::Rc;

calls! { |thread|
    mmap(hint: Pointer, len: Size, protection: Flags, flags: Flags, fd: Fd, offset: Size) =>
        thread.map(hint, len, protection, flags, fd, offset);
    munmap(address: Pointer, len: Size) => thread.space().unmap(address, len);
    mprotect(address: Pointer, len: Size, protection: Flags) => thread.space().protect(address, len, protection);
    // There are no protection keys.
    pkey_mprotect(address: Pointer, len: Size, protection: Flags, key: Int) =>
        fail_if(key != -1, EINVAL).and_then(|()| thread.space().protect(address, len, protection));
    mremap(address: Pointer, len: Size, new_len: Size, flags: Flags, target: Pointer) => {
        let is_data = thread.space().regions().at(address).is_some_and(Region::is_data);
        fail_if(new_len.saturating_sub(len) > thread.room(is_data, 0..0), ENOMEM)?;
        thread.space().remap(address, len, new_len, flags, target)
    };
    madvise(address: Pointer, len: Size, advice: Int) => thread.space().advise(address, len, advice);
    brk(end: Pointer) => thread.space().set_break(end, thread.system.hardware.memory_bytes, thread.room(true, 0..0));
    msync(address: Pointer, len: Size, flags: Flags) => thread.sync_mappings(address, len, flags).await;
    // A machine has no swap: all pages are resident.
    mincore(address: Pointer, len: Size, states: Pointer) => {
        thread.space().mapped(address, len)?;
        fail_if(len > 1 << 40, EAGAIN)?;
        thread.memory().write(states, &vec![1; len.div_ceil(PAGE) as usize])
    };
    mlock(address: Pointer, len: Size) => thread.lock_memory(thread.pages_around(address, len)?);
    mlock2(address: Pointer, len: Size, flags: Flags) => {
        fail_if(flags as u32 & !MLOCK_ONFAULT != 0, EINVAL)?;
        thread.lock_memory(thread.pages_around(address, len)?)
    };
    munlock(address: Pointer, len: Size) =>
        thread.pages_around(address, len).map(|range| thread.space().set_locked(range, false));
    mlockall(flags: Flags) => {
        fail_if(flags & !MCL_ONFAULT == 0 || flags & !(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) != 0, EINVAL)?;
        thread.lock_memory(if flags & MCL_CURRENT == 0 { 0..0 } else { 0..u64::MAX })?;
        thread.space().locks_new.set(flags & MCL_FUTURE != 0);
        Ok(())
    };
    munlockall() => {
        thread.space().locks_new.set(false);
        thread.space().set_locked(0..u64::MAX, false);
        Ok(())
    };
    // All threads run on one real thread, so every barrier holds already.
    membarrier(command: Flags, flags: Flags) => {
        const COMMANDS: i32 = 0x7f;
        fail_if(flags != 0 || command & !COMMANDS != 0 || command.count_ones() > 1, EINVAL)?;
        Ok(if command == MEMBARRIER_CMD_QUERY { COMMANDS } else { 0 })
    };
    memfd_create(name: Text, flags: Flags) => thread.open_memory(name, flags.cast_unsigned());
    shmget(key: Flags, len: Size, flags: Flags) => thread.get_segment(key, len, flags);
    shmat(id: Int, address: Pointer, flags: Flags) => thread.attach_segment(id, address, flags);
    shmdt(address: Pointer) => {
        let len = thread.space().regions().at(address).filter(|it| is_segment(it, address)).map(Region::len);
        thread.space().unmap(address, len.or_errno(EINVAL)?)
    };
    shmctl(id: Int, command: Int, status: Pointer) => thread.control_segment(id, command, status);
}

/// Go and the JVM reserve their heaps, and then map pieces of such lengths into them, which they soon fill. Huge pages
/// save most of the page faults there. Anything else may be sparse, and would only take more memory.
const HEAP_PIECES: RangeInclusive<u64> = 2 << 20..=128 << 20;
const SEGMENT: &str = "/SYSV00000000 (deleted)";

/// True for a System V segment that is attached at `address`.
fn is_segment(region: &Region, address: u64) -> bool {
    region.offset_of(address) == 0 && region.backing.as_ref().is_some_and(|it| it.name.as_os_str() == SEGMENT)
}

/// Linux ignores flags that it does not know, unless it is asked to validate them.
fn check_flags(flags: i32, file: Option<&Description>) -> Result<()> {
    const KNOWN: i32 = MAP_TYPE
        | MAP_FIXED
        | MAP_32BIT
        | MAP_GROWSDOWN
        | MAP_DENYWRITE
        | MAP_EXECUTABLE
        | MAP_LOCKED
        | MAP_NORESERVE
        | MAP_POPULATE
        | MAP_NONBLOCK
        | MAP_STACK;
    fail_if(flags & MAP_HUGETLB != 0, if file.is_some() { EINVAL } else { ENOMEM })?;
    match flags & MAP_TYPE {
        MAP_SHARED_VALIDATE if file.is_some() => fail_if(flags & !KNOWN != 0, EOPNOTSUPP)?,
        MAP_SHARED | MAP_PRIVATE => fail_if(file.is_some() && flags & MAP_SYNC != 0, EOPNOTSUPP)?,
        _ => return fail(EINVAL),
    }
    fail_if(flags & MAP_GROWSDOWN != 0 && (file.is_some() || flags & MAP_SHARED != 0), EINVAL)
}

impl Thread {
    fn shared_zeros(&self, name: &str, len: u64, takes_stores: bool) -> Result<Rc<Backing>> {
        let (blob, ino) = (Some(Blob::shared(page_ceil(len))?), self.system.next_id());
        Ok(Rc::new(Backing { name: name.into(), blob, ino, on_disk: None, is_memory: takes_stores }))
    }

    /// How many bytes its resource limits let it map, if what is in `replaced` goes.
    fn room(&self, is_data: bool, replaced: Range<u64>) -> u64 {
        let space = self.space();
        let left = |resource, counts: fn(&&Region) -> bool| match self.soft_limit(resource) {
            RLIM_INFINITY => u64::MAX,
            limit => {
                let regions = space.regions();
                let freed: u64 =
                    regions.within(replaced.clone()).filter(counts).map(|it| it.overlap(&replaced)).sum();
                limit.saturating_sub(regions.iter().filter(counts).map(Region::len).sum::<u64>() - freed)
            }
        };
        left(RLIMIT_AS, |_| true).min(if is_data { left(RLIMIT_DATA, |it| it.is_data()) } else { u64::MAX })
    }

    fn map(&self, hint: u64, len: u64, protection: i32, flags: i32, fd: i32, offset: u64) -> Result {
        fail_if(!offset.is_multiple_of(PAGE), EINVAL)?;
        let file = (flags & MAP_ANONYMOUS == 0).then(|| self.opened(fd)).transpose()?;
        let (range, is_shared) = (self.space().place(hint, len, flags)?, flags & MAP_SHARED != 0);
        check_flags(flags, file.as_deref())?;
        if let Some(file) = &file {
            fail_if(offset >> 62 != 0, EOVERFLOW)?;
            let stores = is_shared && protection & PROT_WRITE != 0;
            fail_if(!file.is_readable() || stores && !file.is_writable(), EACCES)?;
            fail_if(protection & PROT_EXEC != 0 && file.mount().is_some_and(|it| !it.is_executable), EPERM)?;
        }
        let is_zeros =
            |file: &Description| file.downcast::<DeviceFile>().is_some_and(|it| it.device == Device::Zero);
        let takes_stores = file.as_ref().is_none_or(|file| file.is_writable());
        let (backing, offset) = match file.filter(|file| !is_zeros(file)) {
            Some(description) => {
                // The harness reads code from the file behind it, and a private mapping cannot be made anew.
                let lazy =
                    description.downcast::<DiskFile>().filter(|_| is_shared && protection & PROT_EXEC == 0);
                (
                    Some(Rc::new(lazy.map_or_else(|| description.file.backing(), DiskFile::lazy_backing)?)),
                    offset,
                )
            }
            None => {
                // Linux's heuristic overcommit refuses only what can never fit.
                let is_counted = protection & PROT_WRITE != 0 && flags & MAP_NORESERVE == 0;
                fail_if(is_counted && len > self.system.hardware.memory_bytes, ENOMEM)?;
                (
                    is_shared
                        .then(|| self.shared_zeros("/dev/zero (deleted)", len, takes_stores))
                        .transpose()?,
                    0,
                )
            }
        };
        let (grows_down, is_locked) = (flags & MAP_GROWSDOWN != 0, flags & MAP_LOCKED != 0);
        let marks = Marks { grows_down, is_locked, ..Marks::default() };
        let region = Region { range, protection: protection & 7, is_shared, backing, offset, marks };
        if is_locked || self.space().locks_new.get() {
            self.check_locked(region.len(), &region.range, EAGAIN)?;
        }
        fail_if(region.len() > self.room(region.is_data(), region.range.clone()), ENOMEM)?;
        let is_heap = flags & (MAP_FIXED | MAP_NORESERVE | MAP_STACK | MAP_GROWSDOWN) == MAP_FIXED
            && region.backing.is_none()
            && protection & PROT_WRITE != 0
            && HEAP_PIECES.contains(&len);
        let start = self.space().map(region)?;
        if is_heap {
            self.space().host.prefer_huge_pages(start, len)?;
        }
        Ok(start)
    }

    /// True if a region has grown to the address of a fault.
    pub(super) fn has_grown_for(&self, fault: &SignalInfo) -> bool {
        fault.number == SIGSEGV && self.space().grow_down(fault.source, self.soft_limit(RLIMIT_STACK)).is_ok()
    }

    fn pages_around(&self, address: u64, len: u64) -> Result<Range<u64>> {
        fail_if(address.checked_add(len).is_none(), EINVAL)?;
        self.space().mapped(page_floor(address), len + address % PAGE)
    }

    /// Holds `more` locked bytes in `range`, and those elsewhere, against `RLIMIT_MEMLOCK`.
    fn check_locked(&self, more: u64, range: &Range<u64>, errno: i32) -> Result<()> {
        let (limit, space) = (self.soft_limit(RLIMIT_MEMLOCK), self.space());
        if limit == RLIM_INFINITY || self.process.owner()[0] == 0 {
            return Ok(());
        }
        fail_if(limit == 0, EPERM)?;
        let locked_in = |range: Range<u64>| -> u64 {
            let regions = space.regions();
            regions.within(range.clone()).filter(|it| it.marks.is_locked).map(|it| it.overlap(&range)).sum()
        };
        fail_if(locked_in(0..range.start) + more + locked_in(range.end..u64::MAX) > limit, errno)
    }

    fn lock_memory(&self, range: Range<u64>) -> Result<()> {
        let more = self.space().regions().within(range.clone()).map(|region| region.overlap(&range)).sum();
        self.check_locked(more, &range, ENOMEM).map(|()| self.space().set_locked(range, true))
    }

    async fn sync_mappings(&self, address: u64, len: u64, flags: i32) -> Result<()> {
        fail_if(![0, MS_ASYNC, MS_SYNC].contains(&(flags & !MS_INVALIDATE)), EINVAL)?;
        let range = self.space().mapped(address, len)?;
        let is_locked = self.space().regions().within(range.clone()).any(|region| region.marks.is_locked);
        fail_if(flags & MS_INVALIDATE != 0 && is_locked, EBUSY)?;
        let ranges = self.space().written_ranges(range);
        for (backing, bytes) in
            ranges.into_iter().rev().filter(|(_, bytes)| flags & MS_SYNC != 0 && !bytes.is_empty())
        {
            // Linux syncs nothing through a mapping that could never be written to.
            if let Some(mapping) =
                backing.on_disk.as_ref().filter(|it| it.file().flags() & O_ACCMODE == O_RDWR)
            {
                self.sync_file(mapping.file(), |file| file.sync_range(bytes)).await?;
            }
        }
        Ok(())
    }

    /// Seals are refused when they are added.
    fn open_memory(&self, name: u64, flags: u32) -> Result<i32> {
        const LONGEST_NAME: usize = 249;
        fail_if(flags & !(MFD_CLOEXEC | MFD_ALLOW_SEALING) != 0, EINVAL)?;
        let name = self.memory().string(name, LONGEST_NAME + 1)?;
        fail_if(name.len() > LONGEST_NAME, EINVAL)?;
        let opened_as = format!("/memfd:{}", name.escape_ascii()).into();
        let file = DiskFile { file: self.tree().create_anonymous()?, opened_as, mount: Mount::MEMORY };
        self.process.open(file, if flags & MFD_CLOEXEC == 0 { O_RDWR } else { O_RDWR | O_CLOEXEC })
    }

    fn get_segment(&self, key: i32, len: u64, flags: i32) -> Result<i32> {
        let mut segments = self.system.segments.borrow_mut();
        if let Some((id, segment)) =
            segments.iter().find(|(_, segment)| key != IPC_PRIVATE && segment.key == key)
        {
            fail_if(flags & IPC_CREAT != 0 && flags & IPC_EXCL != 0, EEXIST)?;
            return fail_if(len > segment.len, EINVAL).map(|()| *id);
        }
        fail_if(key != IPC_PRIVATE && flags & IPC_CREAT == 0, ENOENT)?;
        fail_if(len == 0, EINVAL)?;
        fail_if(len > self.system.hardware.memory_bytes || flags & SHM_HUGETLB != 0, ENOMEM)?;
        let id = self.system.next_id() as i32;
        segments.insert(
            id,
            Segment { key, len, mode: flags as u32 & 0o777, backing: self.shared_zeros(SEGMENT, len, true)? },
        );
        Ok(id)
    }

    fn attach_segment(&self, id: i32, address: u64, flags: i32) -> Result {
        let segments = self.system.segments.borrow();
        let Segment { len, backing, .. } = segments.get(&id).or_errno(EINVAL)?;
        let address = if flags & SHM_RND == 0 { address } else { page_floor(address) };
        let placement = match (address, flags & SHM_REMAP) {
            (0, 0) => 0,
            (_, 0) => MAP_FIXED_NOREPLACE,
            _ => MAP_FIXED,
        };
        let range = self.space().place(address, *len, placement).or(fail(EINVAL))?;
        let protection = if flags & SHM_RDONLY == 0 { PROT_READ | PROT_WRITE } else { PROT_READ };
        let protection = if flags & SHM_EXEC == 0 { protection } else { protection | PROT_EXEC };
        let backing = Some(backing.clone());
        self.space().map(Region { range, protection, is_shared: true, backing, ..Region::default() })
    }

    fn control_segment(&self, id: i32, command: i32, status: u64) -> Result<()> {
        let mut segments = self.system.segments.borrow_mut();
        let Segment { key, len, mode, backing } = segments.get_mut(&id).or_errno(EINVAL)?;
        match command {
            IPC_RMID => segments.remove(&id).map(drop).or_errno(EINVAL),
            IPC_STAT => {
                // PostgreSQL asks whether processes of an earlier server are still attached.
                let attached = Rc::strong_count(backing) as u64 - 1;
                let permissions =
                    Record::of(*key).and([self.process.owner(); 2]).and(*mode).up_to(size_of::<ipc_perm>());
                self.memory().put_record(status, permissions.and([*len, 0, 0, 0, 0, attached, 0, 0]))
            }
            IPC_SET => {
                let [_key, uid, gid, _, _, new_mode] = self.memory().get::<[u32; 6]>(status)?;
                fail_if([uid, gid] != self.process.owner(), EPERM).map(|()| *mode = new_mode & 0o777)
            }
            SHM_LOCK | SHM_UNLOCK => Ok(()),
            _ => fail(EINVAL),
        }
    }
}
