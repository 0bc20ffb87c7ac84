//! What is kept of a thread's latest system calls, to see whether it gets anywhere.

use crate::abi::SECOND_NS;
use syscalls::{Errno, Sysno};

/// A loop that is not proved endless may count towards its end. After so many calls in vain, each takes
/// a nanosecond longer than the last.
pub(crate) const PATIENCE: u64 = 500_000;

/// A system call that was answered.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Answered {
    pub(crate) number: Sysno,
    pub(crate) arguments: [u64; 6],
    pub(crate) has_descriptor: bool,
    pub(crate) result: i64,
}

/// A thread's calls since it last waited or got something done.
#[derive(Default)]
pub(crate) struct Rut {
    pub(crate) calls: Vec<Answered>,
    /// Those in vain since the last new one; when they began, and the first of them.
    pub(crate) count: u64,
    pub(crate) first: Option<(u64, Answered)>,
    /// The registers and the hash of the memory to come back to, and the comparisons that are left.
    pub(crate) state: Option<([u64; 18], u64, u32)>,
    pub(crate) is_endless: bool,
    pub(crate) owed_ns: u64,
}

impl Answered {
    /// `None` if it gets something done; false if it only goes with the calls around it.
    pub(crate) fn is_in_vain(&self) -> Option<bool> {
        use Sysno::*;
        match self.number {
            _ if (-4095..0).contains(&self.result) => Some(true),
            poll | ppoll | select | pselect6 | epoll_wait | epoll_pwait | epoll_pwait2 => Some(true),
            read | readv | pread64 | recvfrom | recvmsg | wait4 if self.result == 0 => Some(true),
            write | writev if matches!(self.arguments[0] as i32, 1 | 2) => Some(true),
            getpid | gettid | futex | rt_sigprocmask | clock_gettime | gettimeofday | epoll_ctl | ioctl
            | fcntl | stat | fstat | newfstatat | statx | lseek | getsockopt => Some(false),
            _ => None,
        }
    }

    /// Without data, which may be secret.
    fn show(&self) -> String {
        let first = Some(self.arguments[0] as i32).filter(|fd| self.has_descriptor && *fd >= 0);
        let error = i32::try_from(-self.result).ok().and_then(|errno| Errno::new(errno).name());
        let [first, error] = [first.map(|fd| format!("{fd}, ")), error.map(|name| format!(" = {name}"))];
        format!("{}({}…){}", self.number.name(), first.unwrap_or_default(), error.unwrap_or_default())
    }
}

impl Rut {
    /// `it has repeated write(2, …) since 2.300 s`, if its thread is slowed down.
    pub(crate) fn describe(&self) -> Option<String> {
        let (since_ns, call) = self.first.filter(|_| self.is_endless || self.count > PATIENCE)?;
        Some(format!("it has repeated {} since {:.3} s", call.show(), since_ns as f64 / SECOND_NS as f64))
    }

    pub(crate) fn begin_anew(&mut self) {
        (self.count, self.first, self.state, self.is_endless, self.owed_ns) = (0, None, None, false, 0);
    }
}
