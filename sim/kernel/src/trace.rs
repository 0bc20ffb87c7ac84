//! The trace: every event that crosses the façade, and one hash over all of them.
//!
//! Two runs of one seed are the same run if their traces are. The hash always runs, and also covers which task took
//! its turn when; the events themselves are kept on request.

use super::machine::MachineId;
use super::stops;
use crate::profile::{Turn, turn};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::future::Future;
use std::panic::Location;
use std::pin::Pin;

thread_local! {
    static HERE: Cell<Here> = const { Cell::new(SUPERVISOR) };
}

/// Which task runs, and as part of which life of which machine. A task keeps it to its end, its
/// destructors included: they run when its machine may live again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Here {
    pub(crate) task: u32,
    /// `None`: the supervisor's.
    pub(crate) machine: Option<MachineId>,
    pub(crate) incarnation: u32,
    /// 0 for the machine's own, see [`crate::process`].
    pub(crate) process: u32,
}

impl Here {
    /// What is asked for now is this machine's.
    pub(crate) fn turn(&self) -> Turn {
        turn(self.machine.map_or(0, MachineId::number), self.incarnation)
    }
}

const SUPERVISOR: Here = Here { task: 0, machine: None, incarnation: 0, process: 0 };

/// Where the current task runs; the supervisor's place outside a task.
pub(crate) fn here() -> Here {
    HERE.get()
}

/// Says whose code runs from now on, and gives whose ran.
#[inline]
pub(crate) fn enter(here: Here) -> Here {
    HERE.replace(here)
}

/// Something that happened at the façade.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Event {
    /// Simulated nanoseconds since the start.
    pub at_ns: u64,
    /// Number of the machine, 0 for the world itself.
    pub node: u16,
    /// Number of the task within the run, 0 for the supervisor.
    pub task: u32,
    /// What happened.
    pub kind: &'static str,
    /// To what: connection, file, group, …
    pub subject: u64,
    /// More: a length, a content hash, …
    pub detail: u64,
}

impl fmt::Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.at_ns as f64 / 1e9;
        let Event { node, task, kind, subject, detail, .. } = self;
        write!(f, "{seconds:.9} node={node} task={task} {kind} {subject} {detail:016x}")
    }
}

/// Where in the source a task was spawned; the supervisor was nowhere.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Origin(Option<&'static Location<'static>>);

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(location) => write!(f, "{}:{}", location.file(), location.line()),
            None => f.write_str("supervisor"),
        }
    }
}

/// All events of a run, as a hash and, on request, one by one.
pub struct Trace {
    hash: u64,
    count: u64,
    turns: u64,
    kept: Option<Vec<Event>>,
    counts: BTreeMap<&'static str, u64>,
    tasks: Vec<&'static Location<'static>>,
}

impl Trace {
    pub(crate) fn new(keep: bool) -> Self {
        Trace {
            hash: 0,
            count: 0,
            turns: 0,
            kept: keep.then(Vec::new),
            counts: BTreeMap::new(),
            tasks: vec![Location::caller()],
        }
    }

    pub(crate) fn record(&mut self, at_ns: u64, node: u16, kind: &'static str, subject: u64, detail: u64) {
        let event = Event { at_ns, node, task: HERE.get().task, kind, subject, detail };
        let kind_hash = kind.bytes().fold(0u64, |hash, byte| hash.rotate_left(5) ^ u64::from(byte));
        let place = u64::from(node) << 32 | u64::from(event.task);
        [at_ns, place, kind_hash, subject, detail].into_iter().for_each(|word| self.mix(word));
        self.count += 1;
        stops::happened(self.count, at_ns, node);
        crate::edges::tick(at_ns);
        if let Some(kept) = &mut self.kept {
            *self.counts.entry(kind).or_default() += 1;
            kept.push(event);
        }
    }

    fn mix(&mut self, word: u64) {
        self.hash = (self.hash.rotate_left(23) ^ word).wrapping_mul(0x9E37_79B9_7F4A_7C15);
    }

    /// Adds to the hash what happens too often to be an event, such as the system calls of a stock program.
    pub fn witness(&mut self, words: [u64; 3]) {
        words.into_iter().for_each(|word| self.mix(word));
    }

    /// Numbers a task that is being spawned.
    pub(crate) fn add_task(&mut self, origin: &'static Location<'static>) -> u32 {
        self.tasks.push(origin);
        u32::try_from(self.tasks.len() - 1).unwrap_or(u32::MAX)
    }

    /// A task's turn has ended. Gives how many turns and events there were.
    #[inline]
    pub(crate) fn turned(&mut self, task: u32, at_ns: u64) -> (u64, u64) {
        self.mix(at_ns ^ u64::from(task).rotate_right(16));
        self.turns += 1;
        (self.turns, self.count)
    }

    /// Hash over all events and turns.
    pub fn hash(&self) -> u64 {
        self.hash ^ self.hash >> 31
    }

    /// Number of events.
    pub fn count(&self) -> u64 {
        self.count
    }

    /// The events, if they were kept.
    pub fn events(&self) -> &[Event] {
        self.kept.as_deref().unwrap_or_default()
    }

    /// Events by kind, if they were kept.
    pub fn counts(&self) -> &BTreeMap<&'static str, u64> {
        &self.counts
    }

    /// Where in the source task number `task` was spawned.
    pub fn task_origin(&self, task: u32) -> Origin {
        Origin(self.tasks.get(task as usize).copied().filter(|_| task > 0))
    }
}

/// A task's future without its type. The executor's code for a task is long: it is compiled once for each type of
/// output and not for each task.
pub type Erased<T> = Pin<Box<dyn Future<Output = T> + Send>>;
