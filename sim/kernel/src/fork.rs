//! Forks a running simulation. The original stands still, and each copy goes on from that moment.
//!
//! A copy has only the simulation's thread. So a world whose blocking tasks have threads cannot be forked, and somebody
//! new has to wait for the result: see [`Orphan`]. Stock programs are processes of their own, which the crate `guest`
//! copies.

use crate::World;
use crate::host::{dispatch, interrupt};
use crate::running::{Outcome, Running};
use crate::watchdog::Pulse;
use std::io;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

#[cfg(target_os = "linux")]
#[doc(hidden)]
pub use crate::host::fork::Detour;
#[cfg(target_os = "linux")]
pub use crate::host::fork::{Side, adopt_orphans, copy_process, end_all_copies, end_copy, reap};

/// A world cannot be forked, because parts of it run on other threads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("its blocking tasks run on real threads")]
pub struct HasThreads;

/// A simulation that stands still. Nobody watches it, so its wall time does not run out.
pub struct Frozen<'a> {
    world: &'a World,
    _watchdog: MutexGuard<'a, bool>,
}

/// The simulation of a copy, for which nobody waits yet.
pub struct Orphan(Arc<Pulse>);

impl World {
    /// Whether this is a copy for which the original waits.
    #[doc(hidden)]
    pub fn is_on_a_detour(&self) -> bool {
        self.pulse.is_detour.load(Relaxed)
    }

    /// Stops the thread that waits for this world, which there must be, except on a detour. Call it, and use the result, within [`crate::outside`].
    ///
    /// # Errors
    /// [`HasThreads`].
    pub fn freeze(&self) -> Result<Frozen<'_>, HasThreads> {
        if self.threads.has_started_any() {
            return Err(HasThreads);
        }
        let mut held = self.pulse.end.hold();
        // Until it watches, that thread may be anywhere, and hold any lock. A detour has no such thread.
        while !self.pulse.is_watched.load(Relaxed) && !self.is_on_a_detour() {
            held = self.pulse.end.wait(held, Duration::from_millis(1));
        }
        Ok(Frozen { world: self, _watchdog: held })
    }
}

impl Frozen<'_> {
    /// Lets the world go on, in a process that `copy_process` has just made.
    ///
    /// # Errors
    /// If its system calls cannot be intercepted again.
    pub fn go_on_in_copy(self) -> io::Result<Orphan> {
        let pulse = self.world.pulse.clone();
        if self.world.intercepts {
            dispatch::renew()?;
        }
        pulse.runs_on(interrupt::Thread::current());
        pulse.is_watched.store(false, Relaxed);
        pulse.is_copy.store(true, Relaxed);
        Ok(Orphan(pulse))
    }

    /// Forks, and waits for what the copy has to tell. The original then goes on as if there had been none.
    ///
    /// # Errors
    /// If there can be no copy, or that exceeds the run's limit of wall time.
    #[cfg(target_os = "linux")]
    #[doc(hidden)]
    pub fn detour(self) -> io::Result<Detour> {
        let pulse = self.world.pulse.clone();
        // Nobody counts the CPU time of the copy.
        let slowness =
            if *pulse.wall_limit.lock() == crate::stopwatch::FITTED { crate::stopwatch::SLOWEST } else { 1 };
        let detour = crate::host::fork::detour(pulse.allowed().saturating_mul(slowness));
        if let Ok(Detour::Copy(_)) = detour {
            pulse.is_detour.store(true, Relaxed);
            crate::stops::forget_all();
            self.go_on_in_copy().unwrap_or_else(|_| end_copy());
        } else {
            pulse.return_from_a_detour();
        }
        detour
    }
}

impl Orphan {
    /// Takes the place of the original's [`Running`], on a new thread. `None` if the result is no `T`.
    pub fn adopt<T: Send + 'static>(self, wall_limit: Duration) -> Option<Running<T>> {
        let result = self.0.result.get()?.clone().downcast::<Outcome<T>>().ok()?;
        Some(Running::new(result, self.0, wall_limit))
    }
}
