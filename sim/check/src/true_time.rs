//! True time: as long as a majority of clocks are correct, no stamp is far from the true time, and nothing is
//! forgotten before its time.
//!
//! Law: what was written between two moments carries a stamp from between them, give or take
//! [`TrueTime::bound_ms`]; it is there until it is as old as [`TrueTime::kept_ms`] says, and not for much
//! longer. The clocks of some machines were wrong at times; as soon as those of a majority are, all bets are
//! off, from then to the end: what a majority says is what a cluster goes by. Source: the promise about wrong
//! clocks in `nodes/docs/operate/trouble.md`; lease-free designs in general (nothing may depend on
//! one clock).
//!
//! Does not check times that clients give themselves, but for when they are forgotten; nor how far a clock
//! was off: one that was touched counts as wrong.

use crate::sort::SharedSort;
use crate::violation::{Findings, Judge, Violation, time};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// What was promised, and what the clocks were like.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrueTime {
    /// Milliseconds since the Unix epoch when the run began.
    pub epoch_ms: u64,
    /// Machines with a clock that counts.
    pub machines: usize,
    /// Clocks that were wrong.
    pub wrong: Vec<WrongClock>,
    /// How far a stamp may be from the true time.
    pub bound_ms: u64,
    /// How long things are kept; `None` for longer than the run.
    pub kept_ms: Option<u64>,
    /// For how much longer they may still be seen while nothing is wrong.
    pub lag_ms: u64,
}

/// A clock that was wrong for a while.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrongClock {
    /// Name of the machine that it belongs to.
    pub machine: String,
    /// Since when, in nanoseconds of simulated time.
    pub from_ns: u64,
    /// Until when.
    pub to_ns: u64,
}

/// Something that was written, and what was found of it in the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Written {
    /// What, for people.
    pub what: String,
    /// Not before this, in nanoseconds of simulated time.
    pub from_ns: u64,
    /// Not after this; `None` if nobody knows, nor whether it was written.
    pub to_ns: Option<u64>,
    /// The time that its writer gave it, in milliseconds since the Unix epoch.
    pub own_ms: Option<u64>,
    /// The time that it carries; `None` if it was not there.
    pub found_ms: Option<u64>,
    /// When it was looked for, in nanoseconds of simulated time.
    pub read_ns: u64,
    /// When it was still there later, after nothing had been wrong for a while.
    pub left_ns: Option<u64>,
}

impl TrueTime {
    fn at_ms(&self, ns: u64) -> u64 {
        self.epoch_ms + ns / 1_000_000
    }

    /// The first moment at which the clocks of no majority were right.
    pub fn trusted_until_ns(&self) -> u64 {
        let mut begins: Vec<u64> = self.wrong.iter().map(|wrong| wrong.from_ns).collect();
        begins.shared_sort();
        let is_lost = |at: &u64| {
            let wrong = self.wrong.iter().filter(|wrong| wrong.from_ns <= *at && *at < wrong.to_ns);
            let machines: BTreeSet<&str> = wrong.map(|wrong| wrong.machine.as_str()).collect();
            machines.len() * 2 >= self.machines
        };
        begins.into_iter().find(is_lost).unwrap_or(u64::MAX)
    }
}

/// Judges what was written, in any order.
pub fn judge_true_time(promise: &TrueTime, written: &[Written]) -> Vec<Violation> {
    let mut findings = Findings::new(Judge::TrueTime);
    let until_ns = promise.trusted_until_ns();
    for one in written {
        if one.own_ms.is_none() && one.to_ns.unwrap_or(one.read_ns) < until_ns {
            stamp(promise, one, &mut findings);
        }
        if one.found_ms.is_none() && one.to_ns.is_some() && one.read_ns < until_ns {
            // The oldest that it can be.
            let at_ms = one.own_ms.unwrap_or_else(|| promise.at_ms(one.from_ns));
            let age_ms = promise.at_ms(one.read_ns).saturating_sub(at_ms);
            if promise.kept_ms.is_none_or(|kept_ms| age_ms + promise.bound_ms < kept_ms) {
                findings.add(Some(one.read_ns), || {
                    let (what, from) = (&one.what, time(one.from_ns));
                    format!("{what}, written at {from} or later, expired when it was only {age_ms} ms old")
                });
            }
        }
        if let Some(left_ns) = one.left_ns.filter(|left_ns| *left_ns < until_ns) {
            left(promise, one, left_ns, &mut findings);
        }
    }
    findings.into_vec()
}

/// What is still there must not be too old.
fn left(promise: &TrueTime, one: &Written, left_ns: u64, findings: &mut Findings) {
    let (Some(found_ms), Some(kept_ms)) = (one.found_ms, promise.kept_ms) else { return };
    let (left_ms, most_ms) = (promise.at_ms(left_ns), kept_ms + promise.bound_ms + promise.lag_ms);
    if found_ms.saturating_add(most_ms) < left_ms {
        findings.add(Some(left_ns), || {
            format!("{} of {found_ms} is still there at {left_ms}; retention is {kept_ms} ms", one.what)
        });
    }
}

fn stamp(promise: &TrueTime, one: &Written, findings: &mut Findings) {
    let Some(found_ms) = one.found_ms else { return };
    let (from_ms, to_ms) = (promise.at_ms(one.from_ns), promise.at_ms(one.to_ns.unwrap_or(one.read_ns)));
    let bound_ms = promise.bound_ms;
    if found_ms.saturating_add(bound_ms) < from_ms || found_ms > to_ms + bound_ms {
        findings.add(one.to_ns, || {
            let off = i128::from(found_ms) - i128::from(from_ms);
            format!(
                "{} was written between {} and {}, and its timestamp is {off} ms from the former; the bound is \
                 {bound_ms} ms while a majority of clocks are correct",
                one.what,
                time(one.from_ns),
                one.to_ns.map_or_else(|| "the end".into(), time),
            )
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const S: u64 = 1_000_000_000;
    const EPOCH: u64 = 1_800_000_000_000;

    fn promise(wrong: &[(&str, u64, u64)]) -> TrueTime {
        let clock = |(machine, from, to): &(&str, u64, u64)| WrongClock {
            machine: (*machine).into(),
            from_ns: from * S,
            to_ns: to.saturating_mul(S),
        };
        TrueTime {
            epoch_ms: EPOCH,
            machines: 3,
            wrong: wrong.iter().map(clock).collect(),
            bound_ms: 2_000,
            kept_ms: Some(20_000),
            lag_ms: 3_000,
        }
    }

    /// Written from one second to another, found with a stamp this many milliseconds after the run's start.
    fn written(from: u64, to: u64, found: Option<u64>, read: u64) -> Written {
        Written {
            what: "value 1 of s".into(),
            from_ns: from * S,
            to_ns: Some(to * S),
            own_ms: None,
            found_ms: found.map(|ms| EPOCH + ms),
            read_ns: read * S,
            left_ns: Some(read * S),
        }
    }

    fn found(promise: &TrueTime, one: Written) -> usize {
        judge_true_time(promise, &[one]).len()
    }

    #[test]
    fn a_stamp_beyond_the_bound_is_a_violation_and_one_within_it_is_not() {
        let right = promise(&[("a", 0, 100)]);
        for (stamp, violations) in [(7_999, 1), (8_000, 0), (10_500, 0), (13_000, 0), (13_001, 1)] {
            assert_eq!(found(&right, written(10, 11, Some(stamp), 15)), violations, "{stamp}");
        }
        let month = judge_true_time(&right, &[written(10, 11, Some(2_678_410_000), 15)]);
        assert_eq!(
            month[0].evidence,
            "value 1 of s was written between t=10.000 s and t=11.000 s, and its timestamp is 2678400000 ms \
             from the former; the bound is 2000 ms while a majority of clocks are correct"
        );
    }

    #[test]
    fn what_is_forgotten_early_or_late_is_a_violation_and_what_is_forgotten_in_time_is_not() {
        let right = promise(&[]);
        assert_eq!(found(&right, written(10, 11, None, 27)), 1, "it may be 17 seconds old at most");
        assert_eq!(found(&right, written(10, 11, None, 28)), 0, "18 seconds, and the bound");
        assert_eq!(found(&right, written(10, 11, Some(10_000), 35)), 0);
        assert_eq!(found(&right, written(10, 11, Some(10_000), 36)), 1, "kept, bound and lag are over");
        let soon = Written { left_ns: None, ..written(10, 11, Some(10_000), 36) };
        assert_eq!(found(&right, soon), 0, "whoever has it forgotten may just have come back");
        let forever = TrueTime { kept_ms: None, ..promise(&[]) };
        assert_eq!(found(&forever, written(10, 11, None, 10_000)), 1);
        assert_eq!(found(&forever, written(10, 11, Some(10_000), 10_000)), 0);
        // Of what nobody answered nobody knows whether it was written.
        let unknown = Written { to_ns: None, ..written(10, 11, None, 12) };
        assert_eq!(found(&forever, unknown), 0);
    }

    #[test]
    fn times_of_their_own_are_not_judged_but_for_how_long_they_are_kept() {
        let right = promise(&[]);
        let own = |ms, found, read| Written { own_ms: Some(EPOCH + ms), ..written(10, 11, found, read) };
        assert_eq!(found(&right, own(1_000, Some(1_000), 15)), 0);
        assert_eq!(found(&right, own(1_000, None, 21)), 0, "it was old when it came");
        assert_eq!(found(&right, own(9_000, None, 15)), 1);
    }

    #[test]
    fn without_a_majority_of_right_clocks_nothing_is_promised_from_then_on() {
        let bad = || written(20, 21, Some(9_000_000), 25);
        for (wrong, violations) in [
            (&[("a", 0, 100)][..], 1),
            (&[("a", 0, 100), ("a", 5, 100)][..], 1),
            (&[("a", 0, 10), ("b", 11, 100)][..], 1),
            (&[("a", 0, 100), ("b", 22, 100)][..], 1),
            (&[("a", 0, 100), ("b", 15, 100)][..], 0),
            (&[("a", 0, 10), ("b", 9, 12)][..], 0),
        ] {
            assert_eq!(found(&promise(wrong), bad()), violations, "{wrong:?}");
        }
        // Two of four are no majority either.
        let four = TrueTime { machines: 4, ..promise(&[("a", 0, 100), ("b", 0, 100)]) };
        assert_eq!((found(&four, bad()), found(&four, written(1, 2, None, 3))), (0, 0));
    }
}
