//! The starts that a run keeps. Each is a real process, so their number is bounded.

use super::frozen::Frozen;
use crate::starts::{self, Mode};
use crate::tasks::start::{Launch, Past};
use kernel::machine::MachineId;
use std::cell::RefCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// On one machine.
const MOST_PROGRAMS: usize = 6;
/// Of one program. They differ in how far they have come, or in what they have seen.
const MOST_STARTS: usize = 3;

pub(super) struct Start {
    /// Of its process, the parent, the group and the session.
    pub(super) ids: [i32; 4],
    pub(super) wall_ns: u64,
    pub(super) launch: Launch,
    pub(super) past: Past,
    pub(super) frozen: Frozen,
}

struct Program {
    key: u64,
    /// The one that was used last is last.
    starts: Vec<Rc<Start>>,
    doubts: BTreeSet<Vec<u8>>,
}

thread_local! {
    /// Likewise in the order of their use.
    static SHELF: RefCell<BTreeMap<MachineId, Vec<Program>>> = const { RefCell::new(BTreeMap::new()) };
}

/// Counts as a use.
fn with_program<T>(machine: MachineId, key: u64, act: impl FnOnce(&mut Program) -> T) -> Option<T> {
    SHELF.with_borrow_mut(|shelf| {
        let programs = shelf.get_mut(&machine)?;
        let place = programs.iter().position(|it| it.key == key)?;
        programs[place..].rotate_left(1);
        programs.last_mut().map(act)
    })
}

/// Those that have come furthest first, and the latest among them.
pub(super) fn starts(machine: MachineId, key: u64) -> Vec<Rc<Start>> {
    let mut all = with_program(machine, key, |it| it.starts.clone()).unwrap_or_default();
    all.reverse();
    all.sort_by_key(|start| Reverse(start.past.calls));
    all
}

pub(super) fn touch(machine: MachineId, key: u64, start: &Rc<Start>) {
    with_program(machine, key, |it| it.starts.sort_by_key(|other| Rc::ptr_eq(other, start)));
}

pub(super) fn add(machine: MachineId, key: u64, start: Rc<Start>) {
    SHELF.with_borrow_mut(|shelf| {
        let programs = shelf.entry(machine).or_default();
        if programs.iter().all(|it| it.key != key) {
            programs.push(Program { key, starts: Vec::new(), doubts: BTreeSet::new() });
            programs.drain(..programs.len().saturating_sub(MOST_PROGRAMS));
        }
    });
    with_program(machine, key, |Program { starts, .. }| {
        starts.push(start);
        starts.drain(..starts.len().saturating_sub(MOST_STARTS));
    });
}

pub(super) fn doubt(machine: MachineId, key: u64, path: Vec<u8>) {
    with_program(machine, key, |it| it.doubts.insert(path));
}

pub(super) fn doubts(machine: MachineId, key: u64) -> BTreeSet<Vec<u8>> {
    with_program(machine, key, |it| it.doubts.clone()).unwrap_or_default()
}

/// The process id that a command had when a start of it, or of one of its descendants, was last kept.
pub(crate) fn launch_pid(machine: MachineId, launch_key: u64) -> Option<i32> {
    let is_its = |launch: &Launch| launch.key == launch_key && starts::mode() == Mode::Reuse;
    SHELF.with_borrow(|shelf| {
        let mut launches = shelf.get(&machine)?.iter().flat_map(|it| &it.starts).map(|start| start.launch);
        launches.rfind(is_its).map(|launch| launch.pid)
    })
}
