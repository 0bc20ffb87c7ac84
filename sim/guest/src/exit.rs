//! How a program has ended.

use crate::abi::signal_name;
use std::fmt;
use std::path::PathBuf;

/// How a program has ended.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Exit {
    /// It exited with this code.
    Code(u8),
    /// This signal killed it.
    Killed(i32),
    /// A signal that dumps core killed it.
    Crashed(Crash),
}

/// What is known of a crash. `Display` shows all of it, on several lines.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Crash {
    /// The signal's number.
    pub signal: i32,
    /// The address that it could not access, for `SIGSEGV` and `SIGBUS`.
    pub address: Option<u64>,
    /// The frames of the thread that got the signal, innermost first.
    pub backtrace: Vec<String>,
    /// The core file on the host, if [`crate::inspect::keep_cores`] has asked for one.
    pub core: Option<PathBuf>,
}

impl Exit {
    /// True for exit code 0.
    pub fn success(&self) -> bool {
        *self == Exit::Code(0)
    }

    /// As a shell reports it: the exit code, or 128 plus the signal.
    pub fn shell_code(&self) -> u8 {
        match self {
            Exit::Code(code) => *code,
            Exit::Killed(signal) | Exit::Crashed(Crash { signal, .. }) => 128 + *signal as u8,
        }
    }

    /// What `Display` shows, without an address and a backtrace.
    #[doc(hidden)]
    pub fn summary(&self) -> String {
        match self {
            Exit::Crashed(crash) => format!("crashed with {}", signal_name(crash.signal)),
            other => other.to_string(),
        }
    }

    /// Neither a success, nor a signal by which programs tell each other to end.
    pub(crate) fn is_abnormal(&self) -> bool {
        match self {
            Exit::Code(code) => *code != 0,
            Exit::Killed(signal) | Exit::Crashed(Crash { signal, .. }) => {
                ![libc::SIGHUP, libc::SIGINT, libc::SIGQUIT, libc::SIGPIPE, libc::SIGTERM].contains(signal)
            }
        }
    }

    /// The `si_code` and `si_status` of its parent's `SIGCHLD`.
    pub(crate) fn for_parent(&self) -> (i32, i32) {
        match self {
            Exit::Code(code) => (libc::CLD_EXITED, (*code).into()),
            Exit::Killed(signal) | Exit::Crashed(Crash { signal, .. }) => (libc::CLD_KILLED, *signal),
        }
    }
}

impl Crash {
    /// Whether it is how `abort` or the trap of a compiler ends a program.
    #[doc(hidden)]
    pub fn is_deliberate(&self) -> bool {
        matches!(self.signal, libc::SIGABRT | libc::SIGILL | libc::SIGTRAP)
    }

    /// Whether the program has sent itself a signal that only a bad access brings, as a handler does at its end.
    #[doc(hidden)]
    pub fn is_raised_again(&self) -> bool {
        matches!(self.signal, libc::SIGSEGV | libc::SIGBUS) && self.address.is_none()
    }
}

impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Exit::Code(code) => write!(f, "exited with code {code}"),
            Exit::Killed(signal) => write!(f, "was killed by {}", signal_name(*signal)),
            Exit::Crashed(crash) => crash.fmt(f),
        }
    }
}

impl fmt::Display for Crash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "crashed with {}", signal_name(self.signal))?;
        self.address.iter().try_for_each(|address| write!(f, " accessing {address:#x}"))?;
        self.backtrace.iter().enumerate().try_for_each(|(depth, frame)| write!(f, "\n  #{depth} {frame}"))?;
        self.core.iter().try_for_each(|core| write!(f, "\n  core file: {}", core.display()))
    }
}
