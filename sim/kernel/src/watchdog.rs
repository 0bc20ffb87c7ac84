//! Finds a simulation whose thread is blocked or spins. It runs on the thread that waits for the result.

use crate::host::interrupt::Thread;
use crate::host::stack::{Frame, Stack};
use crate::stopwatch::FITTED;
use crate::stuck::{Cause, Diagnosis};
use crate::trace::Here;
use crate::{World, panics};
use parking_lot::Mutex;
use std::any::Any;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Condvar, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::Duration;

/// How often the watchdog looks.
pub(crate) const TICK: Duration = Duration::from_millis(50);
/// How long a turn on a machine may compute, or stand blocked.
const TURN_LIMIT: Duration = Duration::from_secs(4);
/// The scenario's own turns may take so many times as long: it checks histories in them.
const SCENARIO_TIMES: u32 = 3;
/// Tries to catch a stuck thread where it can be halted.
const SAMPLES: usize = 40;
/// A thread that stands in one of these may hold a lock that the whole process needs.
const DELICATE: [&str; 11] = [
    "malloc",
    "calloc",
    "realloc",
    "alloc::alloc::",
    "dealloc",
    "cfree",
    "std::io::stdio",
    "tracing_subscriber",
    "madsim::time",
    "_Unwind_Find",
    "std::env::",
];

/// What a simulation shows of itself to the thread that waits for it.
#[derive(Default)]
pub(crate) struct Pulse {
    /// Counts beginnings and ends of turns.
    beats: AtomicU64,
    in_turn: AtomicBool,
    task: AtomicU32,
    is_machines: AtomicBool,
    outside: AtomicBool,
    thread: Mutex<Option<Thread>>,
    turn_limit: Mutex<Option<Duration>>,
    pub(crate) world: Mutex<Weak<World>>,
    /// Tells the simulation to end after its current turn.
    pub(crate) is_out_of_time: AtomicBool,
    /// For a thread that is about to be halted.
    cause: Mutex<Option<Cause>>,
    pub(crate) diagnosis: Mutex<Option<Diagnosis>>,
    pub(crate) end: End,
    /// Somebody waits for it.
    pub(crate) is_watched: AtomicBool,
    pub(crate) wall_limit: Mutex<Duration>,
    allowance: Mutex<Option<Allowance>>,
    pub(crate) used_ns: AtomicU64,
    pub(crate) granted_ns: AtomicU64,
    /// Where it leaves its result, for whoever adopts a copy.
    pub(crate) result: OnceLock<Arc<dyn Any + Send + Sync>>,
    /// It runs in a forked process.
    pub(crate) is_copy: AtomicBool,
    /// That process is a detour, for which the original waits.
    pub(crate) is_detour: AtomicBool,
}

/// How many times its limit of wall time a run may take, counted from a moment of simulated time.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Allowance {
    times: u32,
    from_ns: u64,
    detours: u32,
}

/// Whether the thread of a simulation is done. The watchdog holds this whenever it is awake, so whoever else holds it
/// can fork. std's lock, unlike parking_lot's, keeps no list of waiters that a copy would inherit.
#[derive(Default)]
pub(crate) struct End(std::sync::Mutex<bool>, Condvar);

impl End {
    pub(crate) fn hold(&self) -> MutexGuard<'_, bool> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn wait<'a>(&self, held: MutexGuard<'a, bool>, most: Duration) -> MutexGuard<'a, bool> {
        self.1.wait_timeout_while(held, most, |is_over| !*is_over).unwrap_or_else(PoisonError::into_inner).0
    }

    pub(crate) fn announce(&self) {
        *self.hold() = true;
        self.1.notify_all();
    }
}

impl Pulse {
    pub(crate) fn allowance(&self) -> Allowance {
        self.allowance.lock().unwrap_or(Allowance { times: 1, from_ns: 0, detours: 0 })
    }

    /// All the time that its present allowance gives it.
    pub(crate) fn allowed(&self) -> Duration {
        let limit = *self.wall_limit.lock();
        let granted_ns = if limit == FITTED { self.granted_ns.load(Relaxed) } else { 0 };
        limit.saturating_mul(self.allowance().times).saturating_add(Duration::from_nanos(granted_ns))
    }

    /// A detour has a limit of its own, so the original's time begins anew.
    pub(crate) fn return_from_a_detour(&self) {
        let allowance = self.allowance();
        *self.allowance.lock() = Some(Allowance { detours: allowance.detours + 1, ..allowance });
        self.runs_on(Thread::current());
    }

    #[inline]
    pub(crate) fn begin_turn(&self, here: Here) {
        // Only the thread that runs writes, so this needs no atomic addition.
        self.beats.store(self.beats.load(Relaxed) + 1, Relaxed);
        self.task.store(here.task, Relaxed);
        self.is_machines.store(here.machine.is_some(), Relaxed);
        self.in_turn.store(true, Relaxed);
    }

    #[inline]
    pub(crate) fn end_turn(&self) {
        self.in_turn.store(false, Relaxed);
    }

    pub(crate) fn is_outside(&self, outside: bool) {
        self.outside.store(outside, Relaxed);
    }

    pub(crate) fn runs_on(&self, thread: Thread) {
        self.beats.store(self.beats.load(Relaxed) + 1, Relaxed);
        *self.thread.lock() = Some(thread);
    }
}

impl World {
    /// How long one turn of a machine's task may compute, in processor time, or stand blocked, before the run ends as
    /// stuck: 4 s unless this is called, and three times as long for the scenario's own tasks.
    pub fn set_turn_limit(&self, limit: Duration) {
        *self.pulse.turn_limit.lock() = Some(limit);
    }

    /// Lets the run take so many times its [limit of wall time](crate::Options::wall_limit) from now on, whatever it
    /// has taken so far. No run depends on it.
    pub fn allow_wall_time(&self, times: u32) {
        crate::outside(|| {
            *self.pulse.allowance.lock() = Some(Allowance { times, from_ns: self.now_ns(), detours: 0 })
        });
    }
}

/// What the watchdog has seen of the current turn.
#[derive(Default)]
pub(crate) struct Watchdog {
    beats: u64,
    /// The thread's processor time when the turn was first seen, and at the last look.
    cpu: Option<(Duration, Duration)>,
    /// Counted in looks and not by the clock, since a debugger stops the watchdog too.
    blocked: Duration,
}

impl Watchdog {
    /// Looks once. Gives the limit that the current turn has passed, if it has.
    pub(crate) fn look(&mut self, pulse: &Pulse) -> Option<Duration> {
        let beats = pulse.beats.load(Relaxed);
        if beats != self.beats || !pulse.in_turn.load(Relaxed) || pulse.outside.load(Relaxed) {
            *self = Watchdog { beats, ..Watchdog::default() };
            return None;
        }
        let thread = (*pulse.thread.lock())?;
        let now = thread.cpu_time()?;
        let (first, last) = self.cpu.get_or_insert((now, now));
        self.blocked = if now == std::mem::replace(last, now) { self.blocked + TICK } else { Duration::ZERO };
        let times = if pulse.is_machines.load(Relaxed) { 1 } else { SCENARIO_TIMES };
        let limit = pulse.turn_limit.lock().unwrap_or(TURN_LIMIT).saturating_mul(times);
        if self.blocked >= limit {
            return Some(limit);
        }
        if now.saturating_sub(*first) < limit {
            return None;
        }
        // Our checkers have limits of their own.
        let mut is_checking = false;
        thread.sample(|stack| {
            is_checking = stack.frames().iter().any(|frame| frame.krate() == Some("check"));
            None
        });
        if is_checking {
            self.cpu = None;
        }
        (!is_checking).then_some(limit)
    }

    /// Takes the backtrace of a thread that does not come back, and halts it if that is safe.
    pub(crate) fn halt(&self, pulse: &Pulse) -> Option<Diagnosis> {
        let (thread, world) = ((*pulse.thread.lock())?, pulse.world.lock().upgrade()?);
        let cause = Cause::Thread { task: pulse.task.load(Relaxed), spins: self.blocked <= TICK };
        *pulse.cause.lock() = Some(cause.clone());
        let mut frames = Vec::new();
        let mut decide = |stack: &Stack| {
            frames = stack.frames();
            let is_delicate = |Frame { function, .. }: &Frame| {
                function.trim_start_matches('_').starts_with("mi_")
                    || DELICATE.iter().any(|part| function.contains(part))
            };
            (!frames.iter().any(is_delicate)).then_some(last_act as fn() -> bool)
        };
        let _ = (0..SAMPLES).any(|_| thread.sample(&mut decide) || pulse.cause.lock().is_none());
        let diagnosis = pulse.diagnosis.lock().take().unwrap_or_else(|| Diagnosis::of(&world, &cause));
        // Its tasks cannot be dropped on this thread.
        std::mem::forget(world);
        Some(diagnosis.with_backtrace(&frames))
    }
}

/// On the stuck thread, in a signal handler. False if it stands in the middle of a change to the world.
fn last_act() -> bool {
    let world = crate::CURRENT.try_with(|world| world.try_borrow().ok()?.clone());
    let Some(world) = world.ok().flatten().filter(|world| world.is_at_rest()) else { return false };
    let Some(cause) = world.pulse.cause.try_lock().and_then(|mut cause| cause.take()) else { return false };
    crate::trace::enter(Here::default());
    crate::afterlife::enter(false);
    *world.pulse.diagnosis.lock() = Some(Diagnosis::of(&world, &cause));
    panics::over(true);
    true
}
