//! What is noted of a process during its [start](crate::starts).

use kernel::rng::Rng;
use std::collections::{BTreeMap, BTreeSet};

/// How a process takes its turns.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Pace {
    #[default]
    Usual,
    /// It has executed a program, and not run since.
    New,
    /// Nothing else runs, and no time passes.
    Swift,
    /// It has been swift, and waits for that at its next call.
    Owing,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Aspect {
    /// What `stat` tells.
    Entry,
    Contents,
    Names,
}

#[derive(Clone, Copy)]
pub(crate) struct Look {
    /// How many came before it.
    pub(crate) number: usize,
    pub(crate) hash: u64,
    /// That of the mount, if only the read-only layer had a say. The look then holds while the disk has nothing there.
    pub(crate) untouched_on: Option<[u32; 2]>,
}

/// All that a start has had from outside its process and given to it, but for clocks and random numbers.
#[derive(Clone, Default)]
pub(crate) struct Past {
    /// By canonical paths.
    pub(crate) looks: BTreeMap<Vec<u8>, BTreeMap<Aspect, Look>>,
    pub(crate) hashed_bytes: u64,
    /// Each write with the descriptor that its stream had at the `execve`.
    pub(crate) printed: Vec<(i32, Vec<u8>)>,
    pub(crate) printed_bytes: u64,
    /// The clock and the `sigevent` of each POSIX timer. None is armed.
    pub(crate) timers: Vec<(i32, Option<[i32; 5]>)>,
    pub(crate) calls: u64,
}

pub(crate) struct Recording {
    /// Equal for starts of the same program in the same surroundings.
    pub(crate) key: u64,
    pub(crate) began_ns: u64,
    /// By the id of each description that it has inherited, one of its descriptors.
    pub(crate) inherited: BTreeMap<u64, i32>,
    /// Paths that have changed between two starts. One is kept before the first look at each.
    pub(crate) doubts: BTreeSet<Vec<u8>>,
    /// [`Past::calls`] when it was last kept.
    pub(crate) kept_calls: u64,
    /// While it is swift. The world's own numbers then stay as they are with reuse.
    pub(crate) rng: Option<Rng>,
    pub(crate) past: Past,
}

/// The command that the harness has run for a process or for its ancestor.
#[derive(Clone, Copy, Default)]
pub(crate) struct Launch {
    /// Stands for all that the machine has from the command, its read-only layer above all.
    pub(crate) key: u64,
    pub(crate) pid: i32,
    /// Its starts, and those of its children, are neither kept nor reused.
    pub(crate) is_afresh: bool,
}
