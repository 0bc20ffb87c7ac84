//! Sorts intercepted system calls by what they would do. One that is not known to be harmless counts as reaching the
//! real machine.
#![allow(unsafe_code, reason = "the arguments of a system call are raw pointers")]
#![allow(non_upper_case_globals, reason = "libc's names of system calls")]

use super::{Answer, Answerer, Clock, Deadline, Futex, Reach, Request};
use libc::*;
use std::cell::Cell;
use std::ffi::CStr;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

/// What std's and glibc's mutexes hold while somebody waits for them.
const CONTENDED: u32 = 2;

thread_local! {
    /// The last word that this thread waited on with another value than [`CONTENDED`], which is therefore no mutex.
    static NO_MUTEX: Cell<usize> = const { Cell::new(0) };
}

/// Words that nobody outside has released while a simulation waited, by a hash of their address. Forgetting one only
/// costs time.
static SIMULATED: [AtomicUsize; 251] = [const { AtomicUsize::new(0) }; 251];

pub(super) struct Call {
    pub(super) number: i64,
    pub(super) arguments: [usize; 6],
}

/// What a path is to a simulated machine.
enum Place {
    /// The program's own code, which backtraces and the dynamic linker read.
    Code,
    /// What describes the real machine. Libraries probe for it, and do without.
    Description,
    Entropy,
    Data,
}

impl Call {
    /// What the call returns; `None` if it must be made where it was, because it returns twice or on another stack.
    ///
    /// # Safety
    /// This thread was about to make the call.
    pub(super) unsafe fn answered_by(&self, answer: Answerer) -> Option<i64> {
        // SAFETY: the pointers among the arguments are as valid as the real call needs them to be.
        unsafe {
            let (request, success) = match self.sorted() {
                Ok(sorted) => sorted,
                Err(result) => return Some(result),
            };
            match answer(request) {
                Answer::Done => Some(success),
                Answer::TimedOut => Some(-i64::from(ETIMEDOUT)),
                // Nobody expects it to return.
                Answer::Refused if self.number == SYS_exit_group => {
                    Some(raw(SYS_exit_group, [101, 0, 0, 0, 0, 0]))
                }
                Answer::Refused => Some(-i64::from(EPERM)),
                Answer::Real if matches!(self.number, SYS_clone | SYS_clone3 | SYS_fork | SYS_vfork) => None,
                Answer::Real => Some(self.perform()),
            }
        }
    }

    unsafe fn perform(&self) -> i64 {
        // SAFETY: as the caller's.
        unsafe { raw(self.number, self.arguments) }
    }

    /// The request and what it returns on success, or the result of a call that needs no decision.
    unsafe fn sorted(&self) -> Result<(Request<'_>, i64), i64> {
        let [first, second, third, ..] = self.arguments;
        let real = |reach| Ok((Request::Real(reach), 0));
        // SAFETY: each pointer is read as the manual page of its call describes it.
        unsafe {
            match self.number {
                SYS_futex => self.futex(),
                SYS_nanosleep => Ok((Request::Sleep(Deadline::After(span(first).unwrap_or_default())), 0)),
                SYS_clock_nanosleep => {
                    let (time, is_absolute) =
                        (span(third).unwrap_or_default(), second as c_int == TIMER_ABSTIME);
                    let clock =
                        if first as clockid_t == CLOCK_REALTIME { Clock::Wall } else { Clock::Monotonic };
                    Ok((
                        Request::Sleep(if is_absolute {
                            Deadline::At(clock, time)
                        } else {
                            Deadline::After(time)
                        }),
                        0,
                    ))
                }
                SYS_getrandom if first == 0 || second == 0 => Err(self.perform()),
                SYS_getrandom => Ok((
                    Request::Random(std::slice::from_raw_parts_mut(first as *mut u8, second)),
                    second as i64,
                )),
                SYS_open => self.looking_at(first, second as c_int & O_ACCMODE == O_RDONLY),
                SYS_openat => self.looking_at(second, third as c_int & O_ACCMODE == O_RDONLY),
                SYS_readlink => self.following(first),
                SYS_readlinkat => self.following(second),
                SYS_stat | SYS_lstat | SYS_access => self.looking_at(first, true),
                SYS_newfstatat | SYS_statx | SYS_faccessat | SYS_faccessat2 => self.looking_at(second, true),
                SYS_read | SYS_readv if first == 0 => real(Reach::Input),
                SYS_clone | SYS_clone3 | SYS_fork | SYS_vfork | SYS_execve | SYS_execveat | SYS_pipe
                | SYS_pipe2 | SYS_wait4 | SYS_waitid | SYS_kill => real(Reach::Processes),
                // std's `Command` reports a failed `exec` through such a pair.
                SYS_socketpair if second as c_int & 0xF == SOCK_SEQPACKET => real(Reach::Processes),
                SYS_epoll_create1 | SYS_epoll_ctl | SYS_epoll_wait | SYS_epoll_pwait | SYS_eventfd2
                | SYS_timerfd_create | SYS_poll | SYS_ppoll | SYS_select | SYS_pselect6
                | SYS_io_uring_setup => real(Reach::Events),
                SYS_exit_group => real(Reach::Exit),
                number if stays_within(number) => Err(self.perform()),
                number if is_about_files(number) => real(Reach::Files),
                number if is_about_sockets(number) => real(Reach::Network),
                number => real(Reach::Other(number)),
            }
        }
    }

    unsafe fn looking_at(&self, path: usize, only_reads: bool) -> Result<(Request<'_>, i64), i64> {
        // SAFETY: a path ends with a zero. std probes for `statx` with a null one.
        let path = if path == 0 { c"" } else { unsafe { CStr::from_ptr(path as *const c_char) } }.to_bytes();
        match place_of(path) {
            // SAFETY: as the caller's.
            Place::Code if only_reads || path == b"/dev/null" => Err(unsafe { self.perform() }),
            Place::Description => Ok((Request::Probe, -i64::from(ENOENT))),
            Place::Entropy => Ok((Request::Real(Reach::Entropy), 0)),
            Place::Data if only_reads => Ok((Request::Read(path), 0)),
            Place::Code | Place::Data => Ok((Request::Real(Reach::Files), 0)),
        }
    }

    /// Printing a backtrace resolves the paths of libraries, directory by directory. That reads no file, so on a machine
    /// nothing is a link.
    unsafe fn following(&self, path: usize) -> Result<(Request<'_>, i64), i64> {
        // SAFETY: as the caller's.
        match unsafe { self.looking_at(path, true) }? {
            (Request::Read(_), _) => Ok((Request::Probe, -i64::from(EINVAL))),
            other => Ok(other),
        }
    }

    unsafe fn futex(&self) -> Result<(Request<'_>, i64), i64> {
        let [address, operation, value, timeout, ..] = self.arguments;
        let (futex, operation) = (Futex { address, value: value as u32 }, operation as c_int);
        let clock = if operation & FUTEX_CLOCK_REALTIME == 0 { Clock::Monotonic } else { Clock::Wall };
        // SAFETY: the timeout of a wait is null or a `timespec`.
        let deadline = unsafe {
            match operation & FUTEX_CMD_MASK {
                FUTEX_WAIT => span(timeout).map(Deadline::After),
                FUTEX_WAIT_BITSET => span(timeout).map(|time| Deadline::At(clock, time)),
                FUTEX_WAKE | FUTEX_WAKE_BITSET => return Ok((Request::Wake, 0)),
                _ => return Err(self.perform()),
            }
        };
        if deadline.is_none() && was_held_elsewhere(futex, operation & FUTEX_CMD_MASK == FUTEX_WAIT) {
            return Err(0);
        }
        Ok((Request::Wait(futex, deadline), 0))
    }
}

/// Waits for a moment of real time where the word may be shared with a thread outside this simulation, since such a wait
/// must not show in the history: the allocator's locks, standard output, a static that another test initializes. True
/// if it was released.
fn was_held_elsewhere(futex: Futex, is_glibcs: bool) -> bool {
    let known = &SIMULATED[futex.address / 4 % SIMULATED.len()];
    if known.load(Relaxed) == futex.address {
        return false;
    }
    if futex.value != CONTENDED {
        NO_MUTEX.set(futex.address);
    }
    let is_mutex = futex.value == CONTENDED && NO_MUTEX.get() != futex.address;
    // SAFETY: `dladdr` only looks the address up, and the wait is the thread's own with a timeout.
    unsafe {
        let mut object = std::mem::zeroed();
        let is_static = dladdr(futex.address as *const c_void, &raw mut object) != 0;
        let patience = match (is_static || is_mutex && is_glibcs, is_mutex) {
            (true, _) => timespec { tv_sec: 2, tv_nsec: 0 },
            (false, true) => timespec { tv_sec: 0, tv_nsec: 50_000_000 },
            (false, false) => return false,
        };
        let operation = (FUTEX_WAIT | FUTEX_PRIVATE_FLAG) as usize;
        let arguments = [futex.address, operation, futex.value as usize, (&raw const patience).addr(), 0, 0];
        let is_released = raw(SYS_futex, arguments) != -i64::from(ETIMEDOUT);
        if !is_released {
            known.store(futex.address, Relaxed);
        }
        is_released
    }
}

fn place_of(path: &[u8]) -> Place {
    // Beside Linux's own: where chrono looks for the time zone, and aws-lc for snapshots of a virtual machine.
    const DESCRIPTIONS: [&[u8]; 10] = [
        b"/proc/",
        b"/sys/",
        b"/etc/localtime",
        b"/etc/timezone",
        b"/etc/config/system",
        b"/etc/zoneinfo",
        b"/share/zoneinfo",
        b"/usr/share/zoneinfo",
        b"/usr/share/lib/zoneinfo",
        b"/dev/sysgenid",
    ];
    const CODE: [&[u8]; 5] =
        [b"/proc/self/exe", b"/proc/self/maps", b"/usr/lib/debug", b"/etc/ld.so.", b"/dev/null"];
    let begins = |prefixes: &[&[u8]]| prefixes.iter().any(|prefix| path.starts_with(prefix));
    let is_object = [&b".so"[..], b".dwp", b".dwo", b".debug"].iter().any(|suffix| path.ends_with(suffix))
        || path.windows(4).any(|part| part == b".so.");
    // An empty path means a descriptor that is open already.
    if path.is_empty() || begins(&CODE) || is_object {
        Place::Code
    } else if begins(&DESCRIPTIONS) {
        Place::Description
    } else if path == b"/dev/urandom" || path == b"/dev/random" {
        Place::Entropy
    } else if is_the_program(path) {
        Place::Code
    } else {
        Place::Data
    }
}

/// Allocates nothing: the caller may be the allocator.
fn is_the_program(path: &[u8]) -> bool {
    let mut own = [0u8; PATH_MAX as usize];
    // SAFETY: the buffer is as long as the call is told.
    let length = unsafe { readlink(c"/proc/self/exe".as_ptr(), own.as_mut_ptr().cast(), own.len()) };
    usize::try_from(length).is_ok_and(|length| own[..length] == *path)
}

/// Memory, signals, what the process knows of itself, and descriptors that it was given: logs, standard output.
#[rustfmt::skip]
fn stays_within(number: i64) -> bool {
    matches!(
        number,
        SYS_brk | SYS_mmap | SYS_munmap | SYS_mremap | SYS_mprotect | SYS_madvise | SYS_mlock | SYS_munlock | SYS_mbind
            | SYS_membarrier | SYS_rseq | SYS_rt_sigaction | SYS_rt_sigprocmask | SYS_sigaltstack | SYS_tgkill
            | SYS_restart_syscall | SYS_getpid | SYS_getppid | SYS_gettid | SYS_getuid | SYS_geteuid | SYS_getgid
            | SYS_getegid | SYS_getcpu | SYS_getcwd | SYS_getrusage | SYS_getrlimit | SYS_prlimit64 | SYS_prctl
            | SYS_arch_prctl | SYS_uname | SYS_sysinfo | SYS_times | SYS_clock_getres
            | SYS_sched_yield | SYS_sched_getaffinity | SYS_read | SYS_readv | SYS_pread64 | SYS_write | SYS_writev
            | SYS_close | SYS_fstat | SYS_lseek | SYS_fcntl | SYS_ioctl | SYS_getdents64
    )
}

#[rustfmt::skip]
fn is_about_files(number: i64) -> bool {
    matches!(
        number,
        SYS_creat | SYS_openat2 | SYS_mkdir | SYS_mkdirat | SYS_rmdir | SYS_unlink | SYS_unlinkat | SYS_rename
            | SYS_renameat | SYS_renameat2 | SYS_link | SYS_linkat | SYS_symlink | SYS_symlinkat | SYS_chmod
            | SYS_fchmod | SYS_fchmodat | SYS_chown | SYS_fchown | SYS_fchownat | SYS_chdir | SYS_truncate
            | SYS_ftruncate | SYS_fallocate | SYS_fsync | SYS_fdatasync | SYS_sync | SYS_flock | SYS_pwrite64
            | SYS_pwritev | SYS_statfs | SYS_fstatfs | SYS_utimensat | SYS_copy_file_range
    )
}

#[rustfmt::skip]
fn is_about_sockets(number: i64) -> bool {
    matches!(
        number,
        SYS_socket | SYS_socketpair | SYS_connect | SYS_bind | SYS_listen | SYS_accept | SYS_accept4 | SYS_sendto
            | SYS_sendmsg | SYS_recvfrom | SYS_recvmsg | SYS_shutdown
    )
}

/// Reads a `timespec`, unless the pointer is null.
unsafe fn span(pointer: usize) -> Option<Duration> {
    // SAFETY: as the caller's.
    let time = unsafe { (pointer as *const timespec).as_ref() }?;
    Some(Duration::new(
        u64::try_from(time.tv_sec).unwrap_or(0),
        u32::try_from(time.tv_nsec).unwrap_or(0) % 1_000_000_000,
    ))
}

/// Makes a system call. An error is its negated number, as Linux returns it.
unsafe fn raw(number: i64, [a, b, c, d, e, f]: [usize; 6]) -> i64 {
    // SAFETY: as the caller's.
    match unsafe { syscall(number, a, b, c, d, e, f) } {
        -1 => -i64::from(std::io::Error::last_os_error().raw_os_error().unwrap_or(EINVAL)),
        result => result,
    }
}
