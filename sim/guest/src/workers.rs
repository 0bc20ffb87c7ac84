//! Worker processes share a socket, and whichever is first accepts the next connection. This notes who has, and can give
//! connections to chosen ones, so that two runs are served alike.

use crate::files::Description;
use crate::tasks::{Process, Thread};
use kernel::machine::MachineId;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

/// A race has so many requests.
const MOST_NOTED: usize = 2;

/// A process, by its machine and its id.
pub type Worker = (MachineId, i32);

/// A machine, and the descriptor of a socket that its workers share.
type Door = (MachineId, i32);

#[derive(Default)]
struct Reception {
    /// The first processes that have accepted a connection.
    acceptors: BTreeMap<Door, Vec<i32>>,
    /// The last one that has. Once they are kept, it stays for as long as it lives.
    usual: BTreeMap<Door, i32>,
    keeps_the_usual: bool,
    favoured: Vec<Worker>,
    until_ns: u64,
}

thread_local! {
    static RECEPTION: RefCell<Reception> = RefCell::default();
}

/// Forgets all, which would otherwise outlast its run.
pub fn reset() {
    RECEPTION.take();
}

/// The workers that have accepted the first connection of their socket since the last call, and those of the second.
pub fn take() -> [Vec<Worker>; MOST_NOTED] {
    let acceptors = RECEPTION.with_borrow_mut(|reception| std::mem::take(&mut reception.acceptors));
    std::array::from_fn(|turn| {
        acceptors.iter().filter_map(|((machine, _), ids)| Some((*machine, *ids.get(turn)?))).collect()
    })
}

/// From now on, [`favour`] falls back on the workers that have accepted the last connections.
pub fn keep_the_usual() {
    RECEPTION.with_borrow_mut(|reception| reception.keeps_the_usual = true);
}

/// Until `until_ns`, a process that shares a socket with one of these `workers` leaves its connections to that one.
pub fn favour(workers: Vec<Worker>, until_ns: u64) {
    RECEPTION.with_borrow_mut(|reception| {
        let usual = reception.usual.iter().filter(|_| workers.is_empty() && reception.keeps_the_usual);
        let usual = Vec::from_iter(usual.map(|((machine, _), id)| (*machine, *id)));
        (reception.favoured, reception.until_ns) = ([workers, usual].concat(), until_ns);
    });
}

impl Thread {
    fn shares_with(&self, other: &Process, fd: i32, listener: &Rc<Description>) -> bool {
        other.pid != self.process.pid
            && !other.has_exited.get()
            && other.file(fd).is_ok_and(|file| Rc::ptr_eq(&file, listener))
    }

    pub(crate) fn leaves_connections_to_another(&self, fd: i32, listener: &Rc<Description>) -> bool {
        let is_a_sibling = |(machine, id): &Worker| {
            *machine == self.system.machine
                && self.system.process(*id).is_ok_and(|other| self.shares_with(&other, fd, listener))
        };
        RECEPTION.with_borrow(|reception| {
            reception.favoured.iter().any(is_a_sibling) && self.system.world.now_ns() < reception.until_ns
        })
    }

    pub(crate) fn note_a_connection(&self, fd: i32, listener: &Rc<Description>) {
        let (door, own) = ((self.system.machine, fd), self.process.pid);
        RECEPTION.with_borrow_mut(|reception| {
            let lives =
                |id: &i32| self.system.process(*id).is_ok_and(|other| self.shares_with(&other, fd, listener));
            if !reception.keeps_the_usual || !reception.usual.get(&door).is_some_and(lives) {
                reception.usual.insert(door, own);
            }
            let ids = reception.acceptors.entry(door).or_default();
            if ids.len() < MOST_NOTED
                && !self.system.processes_where(|other| self.shares_with(other, fd, listener)).is_empty()
            {
                ids.push(own);
            }
        });
    }
}
