//! Whether a run keeps the starts of its programs, and reuses them.
//!
//! A *start* is what a program does from its `execve` until it first touches anything outside itself. An interpreter
//! spends most of a restart there. Kept starts belong to their run, so that is the same with snapshots and without.

use std::cell::Cell;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    Off,
    /// Starts run as they always do, and are kept.
    Keep,
    /// One that is kept runs anew, and takes the turns and the time that its reuse would.
    Fresh,
    Reuse,
}

thread_local! {
    static MODE: Cell<Mode> = const { Cell::new(Mode::Off) };
    static HAS_KEPT: Cell<bool> = const { Cell::new(false) };
    static HAS_REUSED: Cell<bool> = const { Cell::new(false) };
}

/// Keeps the starts of this thread's simulation from now on.
pub fn keep() {
    MODE.set(Mode::Keep);
}

/// From now on, a start that is kept takes no turns and a fixed time, whether it is reused or not. So a run in which
/// programs do not care about their clocks, ids and random numbers takes the same course either way.
pub fn take_over(reuses: bool) {
    if mode() != Mode::Off {
        MODE.set(if reuses { Mode::Reuse } else { Mode::Fresh });
    }
}

/// False if the run is the one that it would have been without reuse.
pub fn were_reused() -> bool {
    HAS_REUSED.get()
}

/// Before a detour, of which the run will not hear what it has reused. Gives what its copy calls first.
pub fn announce_a_detour() -> impl FnOnce() {
    let reuses = mode() == Mode::Reuse;
    HAS_REUSED.set(were_reused() || reuses && HAS_KEPT.get());
    move || {
        if reuses {
            take_over(HAS_KEPT.get());
        }
    }
}

pub(crate) fn mode() -> Mode {
    MODE.get()
}

pub(crate) fn note_kept() {
    HAS_KEPT.set(true);
}

pub(crate) fn note_reuse() {
    HAS_REUSED.set(true);
}
