//! A child process on a host.

use nix::sys::signal::{Signal, kill, killpg};
use nix::sys::wait::{Id, WaitPidFlag, WaitStatus, waitid};
use nix::unistd::Pid;
use std::fmt;
use std::process::Child;

/// How a process has ended. Reads as the end of a sentence about it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::real) enum Exit {
    Code(i32),
    Signal(Signal),
}

impl Exit {
    pub(in crate::real) fn code(self) -> Option<i32> {
        if let Exit::Code(code) = self { Some(code) } else { None }
    }
}

impl fmt::Display for Exit {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Exit::Code(code) => write!(out, "exited with {code}"),
            Exit::Signal(signal) => write!(out, "was killed by {signal}"),
        }
    }
}

/// Dropping it kills its process group. It is reaped only then, so until then its id cannot be another's.
pub(in crate::real) struct Running(Option<Child>);

impl Running {
    pub(super) fn new(child: Child) -> Self {
        Running(Some(child))
    }

    fn pid(&self) -> Option<Pid> {
        self.0.as_ref().map(|child| Pid::from_raw(child.id().cast_signed()))
    }

    /// `None` while it runs.
    pub(in crate::real) fn exit(&self) -> Option<Exit> {
        let peek = WaitPidFlag::WEXITED | WaitPidFlag::WNOHANG | WaitPidFlag::WNOWAIT;
        match waitid(Id::Pid(self.pid()?), peek).ok()? {
            WaitStatus::Exited(_, code) => Some(Exit::Code(code)),
            WaitStatus::Signaled(_, signal, _) => Some(Exit::Signal(signal)),
            _ => None,
        }
    }

    pub(in crate::real) fn signal(&self, signal: Signal) {
        // It fails only if there is nobody left to signal.
        let _ = self.pid().map(|pid| kill(pid, signal));
    }

    /// Reaps one that has ended, and lets what it has started run on.
    pub(in crate::real) fn release(mut self) {
        let _ = self.0.take().map(|mut child| child.wait());
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.pid().map(|pid| killpg(pid, Signal::SIGKILL));
        // It may have left its group.
        let _ = self.0.take().map(|mut child| child.kill().and_then(|()| child.wait()));
    }
}
