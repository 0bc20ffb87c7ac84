//! The further time that a correct system may need after a long fault, or with a clock that was set back. To need it is
//! suspicious, so that is a warning.

use super::{Driver, Host};
use std::time::Duration;

/// Nobody should wait longer than this between two tries. TCP and gRPC wait for up to two minutes.
const LONGEST_BACKOFF_S: u64 = 300;

#[derive(Clone, Copy, Default)]
pub(crate) struct Leeway {
    /// From when on the clients were slowed down.
    pub(crate) slowed_ns: Option<u64>,
    /// How long the fault has lasted that they were slowed down for.
    pub(crate) outage: Duration,
    /// Work that was due at a time of day comes so much later.
    pub(crate) clock_lag: Duration,
}

impl Leeway {
    /// Whoever doubles the pause between two tries comes back after as long again.
    pub(super) fn backoff(self) -> Duration {
        Duration::from_secs(self.outage.as_secs().min(LONGEST_BACKOFF_S))
    }
}

impl<H: Host> Driver<'_, H> {
    /// The parts of a time in which the clients were not slowed down.
    pub(super) fn at_full_pace(&self, from_ns: u64, to_ns: u64) -> Vec<(u64, u64)> {
        let Some(slowed_ns) = self.host.leeway().slowed_ns else { return vec![(from_ns, to_ns)] };
        let notes = &mut *self.notes();
        notes
            .record
            .omissions
            .insert("no bound was checked while a long fault slowed the clients down".into());
        let later = (notes.healed_ns > slowed_ns).then_some((notes.healed_ns, to_ns));
        [(from_ns, slowed_ns.min(to_ns))].into_iter().chain(later).collect()
    }

    /// When the system serves again.
    pub(super) fn warn_of_a_long_backoff(&self) {
        let (outage, recovery, healed_ns) =
            (self.host.leeway().outage, self.system.faults.recovery, self.notes().healed_ns);
        let took = Duration::from_nanos(self.host.now_ns().saturating_sub(healed_ns));
        let polled = self.system.loads.iter().map(|load| self.notes().of(load).polled).max();
        if !outage.is_zero() && took > recovery + polled.unwrap_or_default() {
            let (outage, took) = (outage.as_secs(), took.as_secs());
            let text = format!(
                "after a fault of {outage} s, the system took {took} s to serve again, and `recovery` is {recovery:?}. \
                 The pauses between its tries may grow too long"
            );
            self.warn(self.found("slow-recovery", text));
        }
    }

    /// When the final reads have all writes, which has taken so long.
    pub(super) fn warn_of_late_work(&self, took: Duration) {
        let lag = self.host.leeway().clock_lag;
        if lag.min(took) > self.system.faults.recovery {
            let text = format!(
                "after the clocks were set back by {} s, writes took up to {} s to show. Some work may wait for the wall \
                 clock",
                lag.as_secs(),
                took.as_secs()
            );
            self.warn(self.found("slow-recovery", text));
        }
    }
}
