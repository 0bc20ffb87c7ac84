//! Which system calls stay within a process, so that nobody can tell whether a start has made them again.

use super::looks::is_in_a_cache;
use crate::calls::absent;
use crate::files::{Description, DeviceFile, EventFd, PipeEnd, Socket};
use crate::fs::Device;
use crate::tasks::Thread;
use kernel::net::Address;
use libc::{AT_FDCWD, O_ACCMODE, O_CREAT, O_RDONLY, O_TRUNC};
use std::os::unix::ffi::OsStrExt;
use syscalls::Sysno::{self, *};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Conduct {
    Private,
    /// It writes to the log, which a reuse does again.
    Prints,
    /// It is private, but the process may never again be in a state that can be kept.
    Doubtful,
    /// It makes a thread.
    Multiplies,
    /// The start ends before it.
    Public,
    /// The same, and nothing more is kept: the whole run of a program is no start.
    Final,
}

/// Whatever their arguments. What they see of the file tree is noted where it is found.
#[rustfmt::skip]
const PRIVATE: [Sysno; 78] = [
    newfstatat, fstat, stat, lstat, statx, access, faccessat, faccessat2, readlink, readlinkat, getdents, getdents64,
    getcwd, chdir, fchdir, statfs, fstatfs, fadvise64, umask,
    brk, munmap, mprotect, mremap, madvise, mincore, membarrier, mlock, munlock,
    dup, pipe, pipe2, eventfd, eventfd2, epoll_create, epoll_create1, epoll_ctl, timer_create,
    rt_sigaction, rt_sigprocmask, sigaltstack, set_tid_address, set_robust_list, arch_prctl, prctl, exit,
    getpid, gettid, getppid, getpgrp, getuid, geteuid, getgid, getegid, getresuid, getresgid, getgroups, capget,
    uname, sysinfo, getrandom, getrlimit, setrlimit, getrusage, times, getcpu, personality, getpriority,
    sched_getaffinity, sched_getparam, sched_getscheduler, sched_get_priority_max, sched_get_priority_min,
    clock_gettime, clock_getres, gettimeofday, time, getsockname, getsockopt,
];

fn private_if(holds: bool) -> Conduct {
    if holds { Conduct::Private } else { Conduct::Public }
}

fn is_stream(description: &Description) -> bool {
    description.file.name().as_os_str() == "pipe:[output]"
}

fn is_null(description: &Description) -> bool {
    description.downcast::<DeviceFile>().is_some_and(|it| it.device == Device::Null)
}

impl Thread {
    pub(super) fn conduct(&self, number: u64, arguments: [u64; 6]) -> Conduct {
        let Some(call) = Sysno::new(number as usize) else { return Conduct::Private };
        let [first, second, third, fourth, fifth, _] = arguments;
        let is_alone = || self.process.threads().len() == 1;
        let is_cached = |path: u64| self.path(path).is_ok_and(|path| is_in_a_cache(&path));
        let opens = |path: u64, flags: u64| {
            flags as i32 & (O_ACCMODE | O_CREAT | O_TRUNC) == O_RDONLY
                || self.path(path).is_ok_and(|path| path == b"/dev/null" || is_in_a_cache(&path))
        };
        match call {
            _ if PRIVATE.contains(&call) => Conduct::Private,
            open => private_if(opens(first, second)),
            openat => private_if(opens(second, third)),
            mkdir | unlink | chmod => private_if(is_cached(first)),
            rename => private_if(is_cached(first) && is_cached(second)),
            mmap => self.conduct_of_mapping(fourth as i32, fifth as i32),
            socket | execve => Conduct::Doubtful,
            prlimit64 => private_if(first == 0),
            clone if first as i32 & libc::CLONE_THREAD != 0 => Conduct::Multiplies,
            // Alone, it would wait for the world outside.
            futex => private_if(match second as i32 & libc::FUTEX_CMD_MASK {
                libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET => !is_alone(),
                command => matches!(command, libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET),
            }),
            sched_yield => private_if(!is_alone()),
            nanosleep | clock_nanosleep | epoll_wait | epoll_pwait => {
                private_if(self.tid() != self.process.pid)
            }
            // Rust's runtime asks whether the standard streams are open.
            poll => private_if(self.tid() != self.process.pid || third as i32 == 0),
            dup2 | dup3 if self.process.file(second as i32).is_err() => Conduct::Private,
            dup2 | dup3 => self.conduct_on(close, second as i32, arguments),
            exit_group => Conduct::Final,
            _ if absent::CALLS.iter().any(|it| it.number == call) => Conduct::Private,
            _ => self.conduct_on(call, first as i32, arguments),
        }
    }

    /// Memory that can change from outside is not kept.
    fn conduct_of_mapping(&self, flags: i32, fd: i32) -> Conduct {
        let can_change = match flags & libc::MAP_ANONYMOUS {
            0 => self.process.file(fd).is_ok_and(|it| it.file.on_disk().is_some()),
            _ => flags & libc::MAP_SHARED != 0,
        };
        private_if(!can_change)
    }

    /// Of a call that may have a descriptor first.
    fn conduct_on(&self, call: Sysno, fd: i32, [_, second, third, ..]: [u64; 6]) -> Conduct {
        let Ok(description) = self.process.file(fd) else {
            return private_if(matches!(call, close | fcntl | ioctl));
        };
        let (is_own, is_stored) = (self.inherited_as(fd).is_none(), description.file.on_disk().is_some());
        let is_socket = description.downcast::<Socket>().is_some();
        let is_bell =
            || description.downcast::<PipeEnd>().is_some() || description.downcast::<EventFd>().is_some();
        let is_cached = || is_stored && is_in_a_cache(description.file.name().as_os_str().as_bytes());
        let address = || self.read_address(second, third).ok().filter(|_| is_own);
        private_if(match call {
            write | writev if is_stream(&description) => return Conduct::Prints,
            write | writev | fchmod => is_null(&description) || is_own && (is_bell() || is_cached()),
            read | readv | pread64 => is_null(&description) || is_own && !is_socket,
            close => is_own || !is_stored,
            lseek => is_own || description.mount().is_none(),
            fcntl => matches!(second as i32, libc::F_DUPFD..=libc::F_SETFL | libc::F_DUPFD_CLOEXEC),
            ioctl => is_own || second as u32 != libc::FIONREAD as u32,
            setsockopt => is_own,
            // Libraries try whether the machine has IPv6, and glibc whether it has nscd.
            bind => matches!(address(), Some(Address::Ip(it)) if it.port() == 0),
            connect => {
                matches!(address(), Some(Address::Path(path)) if self.lacks(path.as_os_str().as_bytes()))
            }
            _ => false,
        })
    }

    fn lacks(&self, path: &[u8]) -> bool {
        self.find(AT_FDCWD, path, true).map_or_else(|stop| stop.is(libc::ENOENT), |found| !found.exists())
    }
}
