//! Stops: a simulation stands still while somebody looks at it.
//!
//! It stops between two turns of its tasks, after the one in which something happened that was waited for. Then no task
//! is in the middle of anything, and the run goes on as if nobody had looked.

use crate::World;
use std::cell::{Cell, RefCell};

/// How far a simulation runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Until {
    /// Until there were so many events.
    Event(u64),
    /// Until something happens at this moment, in simulated nanoseconds, or later.
    Time(u64),
    /// Until something happens on the machine of this number; 0 for the world itself.
    Machine(u16),
    /// To its end.
    End,
}

/// Looks at the world, and says how far it runs next.
type Look = Box<dyn FnMut() -> Until>;

type Glance = Box<dyn FnOnce(&World)>;

thread_local! {
    static GLANCE_NS: Cell<Option<u64>> = const { Cell::new(None) };
    static GLANCE: Cell<Option<Glance>> = const { Cell::new(None) };
    static UNTIL: Cell<Until> = const { Cell::new(Until::End) };
    static IS_DUE: Cell<bool> = const { Cell::new(false) };
    static LOOK: RefCell<Option<Look>> = const { RefCell::new(None) };
}

/// This module's part of what moves between the threads of a simulation.
#[derive(Default)]
pub(crate) struct Carried(Option<Until>, bool);

impl Carried {
    /// Swaps it with this thread's.
    pub(crate) fn trade(&mut self) {
        *self = Carried(Some(UNTIL.replace(self.0.unwrap_or(Until::End))), IS_DUE.replace(self.1));
    }
}

/// Stops this thread's simulation at `until`, and wherever `look` says next.
///
/// ```
/// use rt::sim::stops::{Until, stop_at};
/// use rt::sim::{Options, Simulation, current};
/// use std::time::Duration;
///
/// /// Something happens every second.
/// async fn clock() {
///     for tick in 1..=9 {
///         rt::time::sleep(Duration::from_secs(1)).await;
///         current().unwrap().record(1, "tick", tick, 0);
///     }
/// }
///
/// let (sender, stops) = std::sync::mpsc::channel();
/// let ended = Simulation::run(7, Options::default(), |world| async move {
///     let mut next = [Until::Event(5), Until::End].into_iter();
///     stop_at(Until::Time(2_500_000_000), move || {
///         sender.send(current().unwrap().trace().count()).unwrap();
///         next.next().unwrap()
///     });
///     world.add_machine("clock", [10, 0, 0, 1].into(), clock);
///     rt::time::sleep(Duration::from_secs(10)).await;
/// });
/// assert_eq!(ended, Ok(()));
/// assert_eq!(stops.try_iter().collect::<Vec<_>>(), [3, 5]);
/// ```
pub fn stop_at(until: Until, look: impl FnMut() -> Until + 'static) {
    UNTIL.set(until);
    LOOK.set(Some(Box::new(look)));
}

/// Calls `look` with the world as it is at a simulated time: before the first turn after that, or at the end of the
/// run.
pub fn look_at(at_ns: u64, look: impl FnOnce(&World) + 'static) {
    GLANCE_NS.set(Some(at_ns));
    GLANCE.set(Some(Box::new(look)));
}

/// Whoever looks at a run does not mean its detours.
pub(crate) fn forget_all() {
    UNTIL.set(Until::End);
    IS_DUE.set(false);
    GLANCE_NS.set(None);
}

/// A turn begins, or the run is over.
#[inline]
pub(crate) fn glance(is_over: bool) {
    let Some((at_ns, world)) = GLANCE_NS.get().and_then(|at_ns| Some((at_ns, crate::current()?))) else {
        return;
    };
    if is_over || world.now_ns() > at_ns {
        GLANCE_NS.set(None);
        GLANCE.take().into_iter().for_each(|look| crate::outside(|| look(&world)));
    }
}

/// Event `number` has happened.
pub(crate) fn happened(number: u64, at_ns: u64, machine: u16) {
    let is_due = match UNTIL.get() {
        Until::End => return,
        Until::Event(wanted) => number >= wanted,
        Until::Time(wanted_ns) => at_ns >= wanted_ns,
        Until::Machine(wanted) => machine == wanted,
    };
    if is_due {
        IS_DUE.set(true);
    }
}

/// A task's turn is over.
pub(crate) fn between_turns() {
    if !IS_DUE.get() {
        return;
    }
    IS_DUE.set(false);
    if let Some(mut look) = LOOK.take() {
        // A debugger reads its commands, and may end the process.
        UNTIL.set(crate::outside(&mut look));
        LOOK.set(Some(look));
    }
}
