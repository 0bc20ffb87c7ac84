//! What the threads of a machine's programs wait for, and their stacks.
//!
//! | module | what it holds |
//! |---|---|
//! | `waits`, `sockets` | the system call in which a thread waits, in words |
//! | `native` | its frames of machine code |
//! | `places` | the innermost function of its program's own |
//! | `runtimes` | Go, the JVM and CPython, and how each is made to print its own stacks |
//! | `caller`, `php` | the stack of the one thread that a tap has heard |
//!
//! [`look`] only reads. [`ask`] ends programs, so it is for a run whose future nobody needs.

#[doc(hidden)]
pub mod caller;
mod native;
mod php;
mod places;
mod runtimes;
mod sockets;
mod waits;

pub(crate) use places::Places;
pub use runtimes::{Dump, Runtime, ask};

use crate::tasks::System;
use kernel::World;
use kernel::machine::MachineId;
use native::Stacks;
use std::rc::Rc;

/// Of one machine, and of one process.
const MOST_PROCESSES: usize = 64;
const MOST_THREADS: usize = 1024;

/// A process at one moment.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Process {
    /// Where it runs.
    pub machine: MachineId,
    /// Its process id there.
    pub pid: i32,
    /// `etcd (pid 100)`.
    pub title: String,
    /// The one that can print its stacks, if it has one.
    pub runtime: Option<Runtime>,
    /// In the order of their ids.
    pub threads: Vec<Thread>,
    /// The sockets in its epolls, each with the data that it was added with.
    pub watched: Vec<(u64, Wait)>,
}

/// A thread at one moment.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Thread {
    /// On its machine.
    pub id: u32,
    /// As `ps` shows it.
    pub name: String,
    /// Its thread pointer, which is its `pthread_t`.
    pub pointer: u64,
    /// What it waits for.
    pub wait: Wait,
    /// The innermost one first.
    pub frames: Vec<String>,
    /// The innermost of those that is the program's own.
    pub own_frame: Option<usize>,
}

/// What a thread waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Wait {
    /// What it says about a hang.
    pub kind: WaitKind,
    /// `a reply from supplier:80`.
    pub words: String,
    /// How long it has lasted; 0 if that is not known.
    pub for_ns: u64,
}

/// The most telling first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum WaitKind {
    /// For another program or for the disk, or not at all: it runs.
    Reply,
    /// For a mutex or a file's lock.
    Lock,
    /// It may be anything.
    Other,
    /// For a futex of which nothing else is known.
    Futex,
    /// For work, or for time to pass.
    Idle,
}

impl Wait {
    fn new(kind: WaitKind, words: impl Into<String>) -> Wait {
        Wait { kind, words: words.into(), for_ns: 0 }
    }
}

pub(crate) fn system_of(world: &World, machine: MachineId) -> Option<Rc<System>> {
    System::find(machine, world.deaths(machine))
}

/// A sentence about a thread of the machine that repeats the same system calls in vain, and is slowed down for that.
pub fn spin(world: &World, machine: MachineId) -> Option<String> {
    let system = system_of(world, machine)?;
    let threads = system.threads.borrow();
    threads
        .values()
        .find_map(|it| Some(format!("{} spins: {}", it.process.title(), it.rut.borrow().describe()?)))
}

/// How often the programs of a machine have sent something to another, since it was last stopped.
pub fn sends(world: &World, machine: MachineId) -> u64 {
    system_of(world, machine).map_or(0, |system| system.sends.get())
}

/// The processes of a machine. Call it on the simulation's thread, and not in the turn of a guest.
pub fn look(world: &World, machine: MachineId) -> Vec<Process> {
    let Some(system) = system_of(world, machine) else { return Vec::new() };
    let (peers, mut stacks) = (sockets::Peers::of(&system), Stacks::default());
    let see = |process: &Rc<crate::tasks::Process>| {
        let threads = process.threads();
        let runtime = Runtime::of(&threads.first()?.space());
        let see = |thread: &Rc<crate::tasks::Thread>| {
            let (frames, own_frame) = stacks.of(thread, runtime.is_some());
            let (id, pointer) = (thread.tid().cast_unsigned(), thread.registers.borrow().fs_base);
            Thread { id, name: thread.name(), pointer, wait: waits::of(thread, &peers), frames, own_frame }
        };
        let threads = threads.iter().take(MOST_THREADS).map(see).collect();
        let (pid, title, watched) = (process.pid, process.title(), peers.watched_by(process));
        Some(Process { machine, pid, title, runtime, threads, watched })
    };
    kernel::outside(|| system.processes_where(|_| true).iter().filter_map(see).take(MOST_PROCESSES).collect())
}
