//! The time that counts against the limit of a run: wall time, or CPU time for the limit [`FITTED`].
#![allow(clippy::disallowed_methods, reason = "the limit is one of the host's time")]

use crate::World;
use crate::host::interrupt::process_cpu_time;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

/// The limit of a run for which nobody has chosen one: a minute of CPU time, and what [`World::grant_time`] adds. Limits
/// are plain durations in types that cannot change, so its odd nanosecond tells it from a minute that was chosen.
pub const FITTED: Duration = Duration::new(60, 1);
/// So that a run that waits for the host for ever ends too, wall time counts with this part of itself at least.
pub(crate) const SLOWEST: u32 = 10;
/// A longer time between two looks means that the process was stopped.
const LONGEST_LAP: Duration = Duration::from_secs(1);

static PROGRAMS_NS: AtomicU64 = AtomicU64::new(0);

/// A stock program, which is a process of its own, has used so much CPU time.
pub fn count_program_time(time: Duration) {
    PROGRAMS_NS.fetch_add(time.as_nanos() as u64, Relaxed);
}

/// Of the whole process, since set-ups and blocking tasks have threads of their own.
fn cpu_time() -> Option<Duration> {
    Some(process_cpu_time()? + Duration::from_nanos(PROGRAMS_NS.load(Relaxed)))
}

pub(crate) struct Stopwatch {
    wall: Instant,
    /// `None` where wall time counts.
    cpu: Option<Duration>,
}

impl Stopwatch {
    pub(crate) fn start(limit: Duration) -> Self {
        Stopwatch { wall: Instant::now(), cpu: (limit == FITTED).then(cpu_time).flatten() }
    }

    /// What counts of the time since the last lap.
    pub(crate) fn lap(&mut self) -> Duration {
        let (now, cpu) = (Instant::now(), self.cpu.and_then(|_| cpu_time()));
        let wall = now - std::mem::replace(&mut self.wall, now);
        let cpu = cpu.zip(std::mem::replace(&mut self.cpu, cpu));
        cpu.map_or(wall, |(now, before)| counted(wall, now.saturating_sub(before)))
    }
}

/// More CPU time than wall time is that of other runs in this process.
fn counted(wall: Duration, cpu: Duration) -> Duration {
    cpu.clamp(wall.min(LONGEST_LAP) / SLOWEST, wall)
}

impl World {
    /// The time that has counted against this run, and against those that it was forked from. No run depends on it.
    #[doc(hidden)]
    pub fn time_used(&self) -> Duration {
        Duration::from_nanos(self.pulse.used_ns.load(Relaxed))
    }

    /// If its limit is [`FITTED`], the run gets so much beyond [each allowance](World::allow_wall_time), in place of
    /// what was granted before.
    #[doc(hidden)]
    pub fn grant_time(&self, time: Duration) {
        self.pulse.granted_ns.store(u64::try_from(time.as_nanos()).unwrap_or(u64::MAX), Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_busy_or_stopped_host_costs_a_run_little_of_its_time() {
        let ms = Duration::from_millis;
        assert_eq!(counted(ms(50), ms(10)), ms(10));
        assert_eq!(counted(ms(3_600_000), ms(10)), ms(100));
        assert_eq!(counted(ms(50), ms(0)), ms(5), "a run that is blocked must end");
        assert_eq!(counted(ms(50), ms(400)), ms(50));
    }
}
