//! Where programs make what they hold. Naming a place is slow, so it is done for a few of them, once one is suspected.

use super::{Resource, TEMPORARY, descriptions, living, resource_of, system_of};
use crate::files::{Description, Socket};
use crate::tasks::Thread;
use crate::threads::Places;
use kernel::World;
use kernel::machine::MachineId;
use std::cell::RefCell;
use std::collections::BTreeMap;
use syscalls::Sysno::{self, *};

const MOST_PLACES: usize = 200;
const MAKE_DESCRIPTORS: [Sysno; 16] = [
    open,
    openat,
    creat,
    socket,
    socketpair,
    accept,
    accept4,
    pipe,
    pipe2,
    eventfd,
    eventfd2,
    epoll_create,
    epoll_create1,
    timerfd_create,
    memfd_create,
    pidfd_open,
];

thread_local! {
    static TRACE: RefCell<Option<Trace>> = const { RefCell::new(None) };
}

struct Trace {
    machine: MachineId,
    resource: Resource,
    /// Of the descriptions that were there before.
    last_id: u64,
    places: Places,
    /// Each with the id of what was made.
    made: Vec<(u64, Option<String>)>,
}

/// From now on, notes where a machine makes a resource.
pub fn trace(world: &World, machine: MachineId, resource: Resource) {
    let last_id = system_of(world, machine).map_or(0, |system| system.last_id());
    TRACE.set(Some(Trace { machine, resource, last_id, places: Places::default(), made: Vec::new() }));
}

/// Ends the trace. Gives what the commonest of the things that are left is, and the function that has made it.
pub fn origin(world: &World) -> (Option<String>, Option<String>) {
    let Some(Trace { machine, resource, last_id, made, .. }) = TRACE.take() else { return (None, None) };
    let Some(system) = system_of(world, machine) else { return (None, None) };
    let of_description = |it: &Description| {
        let (_, place) = made.iter().find(|(id, _)| *id >= it.id).filter(|_| it.id > last_id)?;
        (resource_of(it) == resource).then(|| (name(world, it), place.clone()))
    };
    let is_left = |id: u64| match resource {
        Resource::Threads => system.thread(id as i32).is_ok(),
        Resource::Zombies => system.process(id as i32).is_ok_and(|it| it.has_exited.get()),
        _ => true,
    };
    let left: Vec<_> = match resource {
        Resource::Descriptors | Resource::Connections => living(&system)
            .iter()
            .flat_map(|it| descriptions(it))
            .filter_map(|it| of_description(&it))
            .collect(),
        _ => made.iter().filter(|(id, _)| is_left(*id)).map(|(_, place)| (None, place.clone())).collect(),
    };
    let (names, places): (Vec<_>, Vec<_>) = left.into_iter().unzip();
    (commonest(names), commonest(places))
}

fn commonest(all: Vec<Option<String>>) -> Option<String> {
    let mut counts = BTreeMap::<_, usize>::new();
    all.into_iter().for_each(|it| *counts.entry(it).or_default() += 1);
    counts.into_iter().max_by_key(|(_, count)| *count)?.0
}

/// A path, or the machine at the other end.
fn name(world: &World, description: &Description) -> Option<String> {
    let Some(own) = description.downcast::<Socket>() else {
        return Some(description.file.name().display().to_string()).filter(|name| name.starts_with('/'));
    };
    let peer = own.inner.peer_address().ok()?.ip().ip().to_canonical();
    world.hosts().into_iter().find(|(_, ip)| *ip == peer).map(|(name, _)| format!("to {name}"))
}

impl Thread {
    /// After a system call.
    pub(crate) fn note_origin(&self, number: u64, arguments: [u64; 6], result: i64) {
        TRACE.with_borrow_mut(|trace| {
            let trace = trace.as_mut().filter(|it| it.machine == self.system.machine && result >= 0)?;
            let call = Sysno::new(number as usize).filter(|_| trace.made.len() < MOST_PLACES)?;
            let is_temporary = || {
                let file = self.process.file(result as i32);
                file.is_ok_and(|it| TEMPORARY.iter().any(|top| it.file.name().starts_with(top)))
            };
            let is_heap =
                arguments[3] as i32 & (libc::MAP_ANONYMOUS | libc::MAP_STACK) == libc::MAP_ANONYMOUS;
            let id = match trace.resource {
                Resource::Descriptors | Resource::Connections => {
                    MAKE_DESCRIPTORS.contains(&call).then(|| self.system.last_id())
                }
                Resource::Threads | Resource::Zombies => {
                    [clone, fork, vfork].contains(&call).then_some(result.cast_unsigned())
                }
                Resource::TemporaryFiles => {
                    ([open, openat, creat].contains(&call) && is_temporary()).then_some(0)
                }
                Resource::Memory => (call == brk || call == mmap && is_heap).then_some(0),
            }?;
            let place = trace.places.of(self);
            trace.made.push((id, place));
            Some(())
        });
    }
}
