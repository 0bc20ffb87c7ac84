//! How long a well-behaved client waits at nodes that are under attack.
//!
//! Leaves out requests between attacks, which would hide the others.

use check::sort::SharedSort;
use check::{Judge, Violation};
use seedstorm::plan::WorldKnobs;
use std::fmt;
use std::time::Duration;

/// The 99th percentile has to be below this.
const BOUND: Duration = Duration::from_millis(100);
/// Fewer requests have no 99th percentile.
const LEAST_REQUESTS: usize = 100;
/// On slower links, connecting and asking take most of the bound by themselves.
const SLOWEST_LINK_US: u64 = 10_000;
/// The latency of a request that was not served.
pub(crate) const UNSERVED: Duration = Duration::MAX;

/// What a well-behaved client saw at nodes under attack, in simulated time.
#[derive(Clone, Copy, Debug)]
pub struct Latency {
    /// Its requests.
    pub requests: usize,
    /// Those that were not served.
    pub unserved: usize,
    /// The 99th percentile of all of them; [`Duration::MAX`] if that request was not served.
    pub p99: Duration,
    /// Why it is not held against the bound, if it is not.
    pub unjudged: Option<&'static str>,
}

impl Latency {
    /// `None` without any request.
    pub(crate) fn of(mut times: Vec<Duration>, world: &WorldKnobs) -> Option<Self> {
        times.shared_sort();
        let requests = times.len();
        let p99 = times[(requests * 99).div_ceil(100).checked_sub(1)?];
        let reasons = [
            (world.buggify, "buggify loses answers"),
            (world.latency_us_max > SLOWEST_LINK_US, "links are slow"),
            (requests < LEAST_REQUESTS, "too few requests"),
        ];
        let unjudged = reasons.into_iter().find_map(|(applies, reason)| applies.then_some(reason));
        let unserved = times.iter().filter(|time| **time == UNSERVED).count();
        Some(Latency { requests, unserved, p99, unjudged })
    }

    pub(crate) fn judge(self) -> Option<Violation> {
        (self.unjudged.is_none() && self.p99 >= BOUND).then(|| {
            Violation::new(
                Judge::Availability,
                None,
                format!("a well-behaved client waited too long at nodes under attack: {self}"),
            )
        })
    }
}

impl fmt::Display for Latency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} requests, {} not served, p99 ", self.requests, self.unserved)?;
        if self.p99 == UNSERVED {
            f.write_str("unbounded")?;
        } else {
            write!(f, "{:.1} ms", self.p99.as_secs_f64() * 1e3)?;
        }
        match self.unjudged {
            Some(reason) => write!(f, " (not checked: {reason})"),
            None => write!(f, " (bound {} ms)", BOUND.as_millis()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(quick: usize, others: &[Duration], world: &WorldKnobs) -> Latency {
        Latency::of([others.to_vec(), vec![BOUND / 2; quick]].concat(), world).unwrap()
    }

    #[test]
    fn one_request_in_a_hundred_may_be_slow_or_unserved() {
        let world = WorldKnobs::default();
        for bad in [BOUND, UNSERVED] {
            assert!(of(99, &[bad], &world).judge().is_none());
            assert!(of(98, &[bad, bad], &world).judge().is_some());
        }
    }

    #[test]
    fn what_cannot_be_judged_is_said() {
        let usual = WorldKnobs::default;
        assert!(Latency::of(Vec::new(), &usual()).is_none());
        let slow = WorldKnobs { latency_us_max: 20_000, ..usual() };
        for (quick, world) in [(5, usual()), (98, slow), (98, WorldKnobs { buggify: true, ..usual() })] {
            let latency = of(quick, &[BOUND, BOUND], &world);
            assert!(latency.judge().is_none() && latency.to_string().contains("not checked"), "{latency}");
        }
    }
}
