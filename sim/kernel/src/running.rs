//! A simulation under way, and how it ends. Leaves out how it is built: that is [`super::Simulation`].

use super::SimulationError;
use super::stopwatch::Stopwatch;
use super::stuck::Diagnosis;
use super::watchdog::{Pulse, TICK, Watchdog};
use parking_lot::Mutex;
use std::sync::atomic::Ordering;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

/// Looks of the watchdog in which a simulation that is out of time may end by itself.
const GRACE_TICKS: u32 = 10;

/// Where a simulation leaves its result, before it takes its world apart.
pub(crate) type Outcome<T> = Mutex<Option<Result<T, SimulationError>>>;

/// A simulation under way on a thread of its own, see [`super::Simulation::start`]. It goes on if this is
/// dropped.
pub struct Running<T> {
    result: Arc<Outcome<T>>,
    pulse: Arc<Pulse>,
    limit: Duration,
    stopwatch: Stopwatch,
}

impl<T> std::panic::UnwindSafe for Running<T> {}
impl<T> std::panic::RefUnwindSafe for Running<T> {}

/// A simulation that gave no result.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{error}")]
pub struct Failure {
    /// What ended it.
    pub error: SimulationError,
    /// What it was doing, if it was stuck or out of time.
    pub diagnosis: Option<Box<Diagnosis>>,
}

impl<T> Running<T> {
    pub(super) fn new(result: Arc<Outcome<T>>, pulse: Arc<Pulse>, limit: Duration) -> Self {
        *pulse.wall_limit.lock() = limit;
        Running { result, pulse, limit, stopwatch: Stopwatch::start(limit) }
    }

    /// Waits for its end.
    ///
    /// # Errors
    /// [`SimulationError`] if anything inside panics, or everything waits for ever.
    pub fn wait(self) -> Result<T, SimulationError> {
        self.wait_diagnosed().map_err(|failure| failure.error)
    }

    /// The same, and says what a stuck simulation was doing.
    ///
    /// # Errors
    /// [`Failure`] if anything inside panics, or it does not end.
    pub fn wait_diagnosed(mut self) -> Result<T, Failure> {
        let failure =
            |error, diagnosis: Option<Diagnosis>| Failure { error, diagnosis: diagnosis.map(Box::new) };
        let (mut watchdog, mut is_over) = (Watchdog::default(), self.pulse.end.hold());
        self.pulse.is_watched.store(true, Ordering::Relaxed);
        let (mut allowance, mut used, mut passed) = (self.pulse.allowance(), Duration::ZERO, None);
        while passed.is_none() && !*is_over {
            is_over = self.pulse.end.wait(is_over, TICK.min(self.pulse.allowed().saturating_sub(used)));
            let lap = self.stopwatch.lap();
            self.pulse.used_ns.fetch_add(lap.as_nanos() as u64, Ordering::Relaxed);
            used += lap;
            if allowance != self.pulse.allowance() {
                (allowance, used) = (self.pulse.allowance(), Duration::ZERO);
            }
            let is_late = used >= self.pulse.allowed();
            passed = watchdog.look(&self.pulse).or(is_late.then_some(self.limit)).filter(|_| !*is_over);
        }
        // What the destructors of killed processes do afterwards changes nothing.
        let result = self.result.lock().take();
        let has_ended = *is_over || passed == Some(self.limit) && self.ends_when_told(is_over, &mut watchdog);
        let earlier = self.pulse.diagnosis.lock().take();
        let halted = if has_ended { None } else { watchdog.halt(&self.pulse) };
        match (result, passed) {
            (Some(result), _) => result.map_err(|error| failure(error, earlier)),
            (None, Some(limit)) => Err(failure(SimulationError::Hung(limit), earlier.or(halted))),
            // It says how it ended, whatever happens in it.
            (None, None) => Err(failure(SimulationError::NoThread("it ended at once".into()), None)),
        }
    }

    /// Tells it that it is out of time, and gives it a moment to end by itself.
    fn ends_when_told(&self, mut is_over: MutexGuard<'_, bool>, watchdog: &mut Watchdog) -> bool {
        self.pulse.is_out_of_time.store(true, Ordering::Relaxed);
        for _ in 0..GRACE_TICKS {
            if watchdog.look(&self.pulse).is_none() {
                is_over = self.pulse.end.wait(is_over, TICK);
            }
        }
        *is_over
    }
}

/// How many simulations this machine can run at a time.
pub fn processors() -> usize {
    std::thread::available_parallelism().map_or(1, std::num::NonZero::get)
}
