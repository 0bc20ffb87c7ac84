//! A machine's clocks as its guests read them, deadlines, and interval timers.

use crate::abi::{Result, fail};
use crate::host::Clocks;
use crate::waiters::Waiters;
use kernel::World;
use kernel::task::AbortHandle;
use kernel::timer::Sleep;
use libc::*;
use std::cell::Cell;
use std::future::poll_fn;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;

/// How soon a wait for a time of day notices that the wall clock has jumped ahead.
const WALL_CHECK_NS: u64 = 250_000_000;
/// A deadline further away than ten years never comes.
const NEVER_NS: u64 = 10 * 365 * 86_400 * 1_000_000_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ClockId {
    Monotonic,
    Wall,
}

impl ClockId {
    pub(crate) fn of(id: i32) -> Result<Self> {
        match id {
            CLOCK_REALTIME | CLOCK_REALTIME_COARSE | CLOCK_TAI => Ok(ClockId::Wall),
            CLOCK_MONOTONIC | CLOCK_MONOTONIC_COARSE | CLOCK_MONOTONIC_RAW | CLOCK_BOOTTIME => {
                Ok(ClockId::Monotonic)
            }
            _ => fail(EINVAL),
        }
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Deadline(pub(crate) ClockId, pub(crate) u64);

pub(crate) struct Clock {
    world: Arc<World>,
    /// The latest monotonic time that a guest has seen. The vDSO knows nothing of drift, and may run ahead.
    shown_ns: Cell<u64>,
}

impl Clock {
    pub(crate) fn new(world: Arc<World>) -> Rc<Self> {
        Rc::new(Clock { world, shown_ns: Cell::new(0) })
    }

    /// For the vDSO of a thread that is about to run.
    pub(crate) fn lend(&self) -> Clocks {
        let [monotonic_ns, wall_ns] = self.world.peek_clocks_ns();
        let ahead_ns = self.shown_ns.get().saturating_sub(monotonic_ns);
        Clocks {
            monotonic_ns: monotonic_ns + ahead_ns,
            wall_ns: wall_ns.saturating_add(ahead_ns),
            ..Clocks::default()
        }
    }

    pub(crate) fn take_back(&self, clocks: &Clocks) {
        self.shown_ns.set(clocks.monotonic_ns.saturating_add(clocks.spent_ns()));
        if clocks.reads > 0 || clocks.wall_reads > 0 {
            self.world.note_clock_read();
        }
        if clocks.wall_reads > 0 {
            // A fault of the wall clock has taken effect once that is read.
            self.world.wall();
        }
    }

    pub(crate) fn now_ns(&self, id: ClockId) -> u64 {
        let clocks = Clocks { wall_reads: (id == ClockId::Wall).into(), ..self.lend() };
        self.take_back(&clocks);
        match id {
            ClockId::Monotonic => clocks.monotonic_ns,
            ClockId::Wall => clocks.wall_ns,
        }
    }

    pub(crate) fn after(&self, span_ns: u64) -> Deadline {
        Deadline(ClockId::Monotonic, self.now_ns(ClockId::Monotonic).saturating_add(span_ns))
    }

    pub(crate) fn left_ns(&self, Deadline(id, at_ns): Deadline) -> u64 {
        at_ns.saturating_sub(self.now_ns(id))
    }

    /// The same, where no program has read the clock.
    pub(crate) fn peek_left_ns(&self, Deadline(id, at_ns): Deadline) -> u64 {
        let Clocks { monotonic_ns, wall_ns, .. } = self.lend();
        at_ns.saturating_sub(if id == ClockId::Wall { wall_ns } else { monotonic_ns })
    }

    /// Without a deadline it waits for ever.
    pub(crate) async fn reach(&self, deadline: Option<Deadline>) {
        loop {
            let span_ns = match deadline.map(|deadline| (deadline.0, self.left_ns(deadline))) {
                Some((_, 0)) => return,
                None | Some((_, NEVER_NS..)) => std::future::pending().await,
                Some((ClockId::Wall, left_ns)) => left_ns.min(WALL_CHECK_NS.max(left_ns / 64)),
                Some((ClockId::Monotonic, left_ns)) => left_ns,
            };
            Sleep::until_uptime(&self.world, self.after(span_ns).1).await;
        }
    }

    pub(crate) async fn sleep(&self, span_ns: u64) {
        self.reach(Some(self.after(span_ns))).await;
    }
}

/// The CPU time of a thread or a process: what its calls have cost, and how long it has spun.
#[derive(Default)]
pub(crate) struct CpuClock {
    used_ns: Cell<u64>,
    /// The earliest time that somebody waits for.
    alarm_ns: Cell<Option<u64>>,
    waiters: Waiters,
}

impl CpuClock {
    pub(crate) fn get(&self) -> u64 {
        self.used_ns.get()
    }

    pub(crate) fn advance(&self, ns: u64) {
        self.used_ns.update(|used| used.saturating_add(ns));
        if self.alarm_ns.get().is_some_and(|at_ns| at_ns <= self.get()) {
            self.alarm_ns.set(None);
            self.waiters.wake();
        }
    }

    /// Whether it shows `at_ns`. If not, `waker` is woken when it does, or before.
    pub(crate) fn has_reached(&self, at_ns: u64, waker: &std::task::Waker) -> bool {
        if self.get() < at_ns {
            self.alarm_ns.update(|known| Some(known.map_or(at_ns, |known| known.min(at_ns))));
            self.waiters.add(waker);
        }
        self.get() >= at_ns
    }
}

/// What a timer or a sleep goes by.
pub(crate) enum Source {
    Machine(ClockId),
    Cpu(Rc<CpuClock>),
}

/// An interval timer. It stops when it is dropped.
pub(crate) struct Timer {
    state: Rc<Ticking>,
    task: Cell<Option<AbortHandle>>,
}

struct Ticking {
    clock: Rc<Clock>,
    source: Source,
    /// On a CPU clock, only its time counts.
    next: Cell<Option<Deadline>>,
    interval_ns: Cell<u64>,
    /// Gets the number of expirations.
    expire: Box<dyn Fn(u64)>,
}

impl Timer {
    pub(crate) fn new(clock: &Rc<Clock>, source: Source, expire: impl Fn(u64) + 'static) -> Self {
        let (next, interval_ns, task) = Default::default();
        let state = Ticking { clock: clock.clone(), source, next, interval_ns, expire: Box::new(expire) };
        Timer { state: Rc::new(state), task }
    }

    /// `None` for one that goes by CPU time.
    pub(crate) fn clock(&self) -> Option<ClockId> {
        if let Source::Machine(id) = self.state.source { Some(id) } else { None }
    }

    pub(crate) fn is_on_wall_clock(&self) -> bool {
        self.clock() == Some(ClockId::Wall)
    }

    /// Its interval and the time left, in the order of an `itimerspec`.
    pub(crate) fn get_ns(&self) -> [u64; 2] {
        let left_ns = |Deadline(id, at_ns)| at_ns.saturating_sub(self.state.now_ns(id)).max(1000);
        [self.state.interval_ns.get(), self.state.next.get().map_or(0, left_ns)]
    }

    /// A value of zero disarms it. Gives the old setting.
    pub(crate) fn set_ns(&self, [interval_ns, value_ns]: [u64; 2], is_absolute: bool) -> [u64; 2] {
        let (old, state) = (self.get_ns(), self.state.clone());
        let id = if is_absolute && self.is_on_wall_clock() { ClockId::Wall } else { ClockId::Monotonic };
        let first = Deadline(id, value_ns.saturating_add(if is_absolute { 0 } else { state.now_ns(id) }));
        state.next.set((value_ns > 0).then_some(first));
        state.interval_ns.set(interval_ns);
        let task = (value_ns > 0).then(|| kernel::task::spawn_described(state.run(), || None));
        self.task.replace(task).iter().for_each(AbortHandle::abort);
        old
    }
}

impl Ticking {
    fn now_ns(&self, id: ClockId) -> u64 {
        if let Source::Cpu(cpu) = &self.source { cpu.get() } else { self.clock.now_ns(id) }
    }

    async fn run(self: Rc<Self>) {
        while let Some(Deadline(id, at_ns)) = self.next.get() {
            match &self.source {
                Source::Machine(_) => self.clock.reach(self.next.get()).await,
                Source::Cpu(cpu) => {
                    poll_fn(
                        |cx| if cpu.has_reached(at_ns, cx.waker()) { Poll::Ready(()) } else { Poll::Pending },
                    )
                    .await;
                }
            }
            let interval_ns = self.interval_ns.get();
            let missed = self.now_ns(id).saturating_sub(at_ns).checked_div(interval_ns);
            self.next
                .set(missed.map(|missed| {
                    Deadline(id, at_ns.saturating_add(interval_ns.saturating_mul(missed + 1)))
                }));
            (self.expire)(missed.unwrap_or(0) + 1);
        }
    }
}

impl Drop for Timer {
    fn drop(&mut self) {
        self.task.take().iter().for_each(AbortHandle::abort);
    }
}
