//! What the programs of a machine hold. The seed decides all of it. `origins` tells where they have made it.

mod origins;

pub use origins::{origin, trace};

use crate::abi::SignalInfo;
use crate::files::{Description, Socket};
use crate::memory::Region;
use crate::tasks::{Process, System};
use crate::threads::system_of;
use kernel::World;
use kernel::machine::MachineId;
use kernel::net::SocketState;
use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;

const TEMPORARY: [&str; 3] = ["/tmp", "/var/tmp", "/dev/shm"];
/// The longest guard below the stack of a thread.
const GUARD_BYTES: u64 = 64 << 10;
/// Allocators align their arenas at least so. What is left of a full one looks like a guard below the next.
const ARENA_ALIGNMENT: u64 = 4 << 20;

/// Something that a program can use up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Resource {
    /// Without those of sockets.
    Descriptors,
    Connections,
    /// Those of all processes.
    Threads,
    Zombies,
    TemporaryFiles,
    /// Bytes that are mapped for writing, without stacks.
    Memory,
}

impl Resource {
    /// In the plural.
    pub fn name(self) -> &'static str {
        match self {
            Resource::Descriptors => "descriptors",
            Resource::Connections => "connections",
            Resource::Threads => "threads",
            Resource::Zombies => "zombies",
            Resource::TemporaryFiles => "temporary files",
            Resource::Memory => "memory",
        }
    }
}

/// How much of it there is.
#[derive(Clone, Copy, Debug, Default)]
pub struct Stock {
    pub amount: u64,
    /// How much more the tightest limit allows.
    pub room: Option<u64>,
}

fn living(system: &System) -> Vec<Rc<Process>> {
    system.processes_where(|it| !it.has_exited.get() && !it.is_spared())
}

fn descriptions(process: &Process) -> Vec<Rc<Description>> {
    process.state().descriptors.iter().map(|(_, slot)| slot.description.clone()).collect()
}

/// It was accepted, and its peer has not closed it.
fn serves_a_peer(socket: &Socket) -> bool {
    socket.is_sought.get() && socket.inner.listed().is_some_and(|it| it.state == SocketState::Established)
}

fn resource_of(description: &Description) -> Resource {
    if description.downcast::<Socket>().is_some() { Resource::Connections } else { Resource::Descriptors }
}

fn data_bytes(process: &Process) -> u64 {
    let Some(space) = process.threads().first().map(|thread| thread.space()) else { return 0 };
    let regions = space.regions();
    let is_stack = |it: &Region| {
        let below = regions.at(it.range.start.saturating_sub(1));
        below.is_some_and(|guard| guard.protection == libc::PROT_NONE && guard.len() <= GUARD_BYTES)
            && !it.range.start.is_multiple_of(ARENA_ALIGNMENT)
    };
    regions.iter().filter(|it| it.is_data() && !is_stack(it)).map(Region::len).sum()
}

fn temporary_files(process: &Process) -> Option<u64> {
    let thread = process.threads().first()?.clone();
    let count =
        |path: &str| thread.tree().list(Path::new(path)).map_or(0, |entries| entries.len() as u64 - 2);
    Some(TEMPORARY.into_iter().map(count).sum())
}

/// Nothing for a machine without programs. It reads the disk, so it is for a run whose future nobody needs.
pub fn take(world: &World, machine: MachineId) -> BTreeMap<Resource, Stock> {
    let Some(system) = system_of(world, machine) else { return BTreeMap::new() };
    let (processes, mut open, mut room) = (living(&system), [0; 2], None::<u64>);
    for process in &processes {
        let all = descriptions(process);
        // A connection that it has accepted is its peer's to close first.
        let own = all.iter().filter(|it| !it.downcast::<Socket>().is_some_and(serves_a_peer));
        own.for_each(|it| open[usize::from(resource_of(it) == Resource::Connections)] += 1);
        let left = process.descriptor_limit().saturating_sub(all.len() as u64);
        room = Some(room.map_or(left, |room| room.min(left)));
    }
    let zombies = system.processes_where(|it| it.has_exited.get() && !it.is_spared()).len() as u64;
    let threads = system.threads.borrow().values().filter(|it| !it.process.is_spared()).count() as u64;
    let tasks = threads.max(processes.len() as u64 + zombies);
    let tasks_left = Some((system.hardware.most_tasks as u64).saturating_sub(tasks));
    let memory = processes.iter().map(|it| data_bytes(it)).sum();
    let files = kernel::outside(|| processes.first().and_then(|it| temporary_files(it))).unwrap_or(0);
    let all = [
        (Resource::Descriptors, open[0], room),
        (Resource::Connections, open[1], room),
        (Resource::Threads, threads, tasks_left),
        (Resource::Zombies, zombies, tasks_left),
        (Resource::TemporaryFiles, files, None),
        (Resource::Memory, memory, system.hardware.memory_bytes.checked_sub(memory)),
    ];
    all.into_iter().map(|(resource, amount, room)| (resource, Stock { amount, room })).collect()
}

/// If time passes at this very moment, the timeouts of processes with children end a little later than the others. A
/// supervisor such as gunicorn's would otherwise miss the heartbeats of all that time, and kill its workers.
pub fn wake_children_first(world: &World, machine: MachineId) {
    system_of(world, machine).inspect(|system| system.leap_ns.set(Some(world.now_ns())));
}

/// How many run.
pub fn processes(world: &World, machine: MachineId) -> usize {
    system_of(world, machine).map_or(0, |system| living(&system).len())
}

/// Of all of them.
pub fn threads(world: &World, machine: MachineId) -> usize {
    system_of(world, machine).map_or(0, |system| system.threads.borrow().len())
}

/// False, and nobody is killed, if the process with the most memory has no parent.
pub fn kill_the_largest_child(world: &World, machine: MachineId) -> bool {
    let largest = |system: Rc<System>| living(&system).into_iter().max_by_key(|it| data_bytes(it));
    let child = system_of(world, machine).and_then(largest).filter(|it| !it.has_no_parent());
    let Some(pid) = child.map(|it| it.pid) else { return false };
    let kill = move || {
        let process = kernel::with_current(|world| system_of(world, machine))??.process(pid).ok()?;
        process.signal(SignalInfo::of_kernel(libc::SIGKILL), None);
        Some(())
    };
    // A process ends in a task of its own machine.
    drop(world.spawn_on(machine, async move { kernel::outside(kill) }));
    true
}
