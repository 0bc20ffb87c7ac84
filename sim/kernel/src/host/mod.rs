//! What a simulation needs from the real machine to keep simulated code away from it. Mechanisms only: what is allowed
//! and how it is answered is decided in [`crate::bypass`].
//!
//! | module | what it does |
//! |---|---|
//! | `dispatch` | turns a thread's system calls into calls of a function |
//! | `calls` | sorts those calls by what they would do |
//! | `counter` | traps `rdtsc` while only guests run |
//! | `detour` | redirects functions that cannot be defined a second time |
//! | `fork` | copies this process |
//! | `interrupt` | samples and halts another thread |
//! | `unwind` | survives a panic within a panic |
//! | `stack` | backtraces that can be taken in a signal handler |
//!
//! All but `fork` and `stack` need x86-64 Linux with glibc. Elsewhere `portable` stands in, and nothing is intercepted.

#[cfg(intercepts)]
mod calls;
#[cfg(intercepts)]
pub(crate) mod counter;
#[cfg(intercepts)]
pub(crate) mod detour;
#[cfg(intercepts)]
pub(crate) mod dispatch;
#[cfg(target_os = "linux")]
pub(crate) mod fork;
#[cfg(intercepts)]
pub(crate) mod interrupt;
#[cfg(any(not(intercepts), clippy))]
#[cfg_attr(intercepts, allow(dead_code, reason = "here it is only linted"))]
mod portable;
pub(crate) mod stack;
#[cfg(intercepts)]
pub(crate) mod unwind;

#[cfg(not(intercepts))]
pub(crate) use portable::{counter, detour, dispatch, interrupt, unwind};
use std::time::Duration;

/// Which of a machine's two clocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Clock {
    Monotonic,
    Wall,
}

/// When a wait ends at the latest.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Deadline {
    After(Duration),
    At(Clock, Duration),
}

/// A word in memory that a thread waits on, and the value that it has while the thread must wait.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Futex {
    pub(crate) address: usize,
    pub(crate) value: u32,
}

impl Futex {
    /// True once the thread may go on. Only while that thread still waits: it keeps the word alive.
    #[allow(unsafe_code, reason = "the address comes from a system call")]
    pub(crate) fn has_changed(self) -> bool {
        // SAFETY: a futex is an aligned word that is accessed atomically, and its waiter borrows it.
        let word = unsafe { std::sync::atomic::AtomicU32::from_ptr(self.address as *mut u32) };
        word.load(std::sync::atomic::Ordering::Relaxed) != self.value
    }
}

/// A system call that reaches past the process, or that takes time.
pub(crate) enum Request<'a> {
    Wait(Futex, Option<Deadline>),
    Wake,
    Sleep(Deadline),
    Random(&'a mut [u8]),
    /// Asks about the real machine, and does without an answer.
    Probe,
    /// Reads the real file at this path, or looks it up.
    Read(&'a [u8]),
    /// What would act on the real machine.
    Real(Reach),
}

/// What a system call would do on the real machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reach {
    Files,
    Network,
    /// Waits for real descriptors, as a runtime does.
    Events,
    Entropy,
    Input,
    Threads,
    Processes,
    Exit,
    /// A call by its number.
    Other(i64),
}

/// What becomes of a [`Request`].
pub(crate) enum Answer {
    /// It was simulated.
    Done,
    /// It was simulated, and its deadline came first.
    TimedOut,
    /// It fails with `EPERM`.
    Refused,
    /// The real machine carries it out.
    Real,
}

/// Decides on each [`Request`].
pub(crate) type Answerer = fn(Request<'_>) -> Answer;

/// What stands in for the functions that `detour` redirects. Each gives `None` or `false`, or returns, to let the real
/// one run.
pub(crate) struct Substitutes {
    /// The time since the clock's zero.
    pub(crate) clock: fn(Clock) -> Option<Duration>,
    /// True if no thread may be started.
    pub(crate) refuses_thread: fn() -> bool,
    pub(crate) process_id: fn() -> Option<u32>,
    /// May unwind.
    pub(crate) exit: fn(),
}
