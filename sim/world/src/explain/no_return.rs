//! When it is too late: the moment from which on a run fails whatever is drawn.

use super::{Account, Continued, Moment, Recording, Search};
use crate::campaign::in_parallel_while;
use serde::Serialize;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

/// Moments that are closer together than a run's length by this many are not told apart.
const STEPS: u64 = 1000;
/// Continuations by which a moment is judged on the way. Only the moment that is found gets all of them.
const FEW: u64 = 4;
/// Rare events that are shown around the moment.
const AROUND: usize = 5;

/// When a run was lost.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct PointOfNoReturn {
    /// From here on every continuation fails, in nanoseconds of simulated time. 0: the plan fails with
    /// any seed.
    pub at_ns: u64,
    /// The last moment that was tried from which some continuation holds; `None` if none does.
    pub open_ns: Option<u64>,
    /// Continuations that were tried.
    pub continuations: u64,
    /// Rare events between both moments.
    pub between: Vec<Moment>,
}

impl Search<'_> {
    /// Looks for it between the beginning and the end of a run that lasted for `lasted_ns`. Most often it is the
    /// moment of the deciding fault, which is the `guess_ns`.
    pub(super) fn point_of_no_return(
        &self,
        lasted_ns: u64,
        guess_ns: Option<u64>,
        recording: &Recording,
    ) -> Option<PointOfNoReturn> {
        let continuations = self.explain.continuations;
        let is_lost = |at_ns, tried| self.is_lost(at_ns, tried);
        let (open_ns, at_ns) = bisect(lasted_ns, guess_ns, continuations, is_lost)?;
        let first = recording.events.partition_point(|event| event.at_ns < open_ns.unwrap_or(0));
        let between = recording.rare(first, at_ns, AROUND, self.runs);
        Some(PointOfNoReturn { at_ns, open_ns, continuations, between })
    }

    /// Whether these continuations from that moment on all fail; `None` if not all could tell. One that holds
    /// ends the search.
    fn is_lost(&self, from_ns: u64, tried: Range<u64>) -> Option<bool> {
        let holds = AtomicBool::new(false);
        let work = |(): &mut (), number: u64| {
            if holds.load(Ordering::Relaxed) || self.is_over() {
                return None;
            }
            let account = self.runs.run(self.plan, Some(self.other_seed(from_ns, number)));
            if account.as_ref().is_some_and(|account| !account.breaks(&self.law)) {
                holds.store(true, Ordering::Relaxed);
            }
            Some(account)
        };
        let (mut known, continuations) = (0, tried.end - tried.start);
        let done = |account: Option<Account>| {
            known += u64::from(account.is_some());
            self.accounts.lock().extend(account);
        };
        in_parallel_while(self.explain.jobs, tried, || (), work, done);
        if holds.into_inner() { Some(false) } else { (known == continuations).then_some(true) }
    }

    /// One of the other seeds that take over.
    pub(super) fn other_seed(&self, from_ns: u64, number: u64) -> Continued {
        Continued { from_ns, seed: self.plan.seed.wrapping_add(number + 1) }
    }
}

/// The last moment from which some continuation holds, and the first from which `all` fail. `is_lost` runs
/// continuations by their numbers.
fn bisect(
    lasted_ns: u64,
    guess_ns: Option<u64>,
    all: u64,
    mut is_lost: impl FnMut(u64, Range<u64>) -> Option<bool>,
) -> Option<(Option<u64>, u64)> {
    // Moments from which nothing has held so far, and how many continuations each has had.
    let mut suspects = BTreeMap::from([(0, 0), (lasted_ns, 0)]);
    let (mut open_ns, mut few) = (None, FEW.min(all));
    // Just before the guess, and just after it.
    let mut guesses = guess_ns.into_iter().flat_map(|ns| [ns, ns + 1]);
    loop {
        let (&first_ns, &tried) = suspects.first_key_value()?;
        let from_ns = open_ns.unwrap_or(0);
        let is_narrow = first_ns - from_ns <= lasted_ns / STEPS + 1;
        let (at_ns, numbers) = match is_narrow {
            true if tried >= all => return Some((open_ns, first_ns)),
            true => (first_ns, tried..all),
            false if (1..few).contains(&tried) => (first_ns, tried..few),
            false => match guesses.find(|ns| from_ns < *ns && *ns < first_ns) {
                Some(ns) => (ns, 0..all.min(FEW * FEW)),
                None => (from_ns.midpoint(first_ns), 0..few),
            },
        };
        match is_lost(at_ns, numbers.clone()) {
            Some(true) => drop(suspects.insert(at_ns, numbers.end)),
            Some(false) => {
                open_ns = Some(at_ns);
                // So few have misled: this run seldom holds.
                if suspects.remove(&at_ns).is_some_and(|tried| tried > 0) && is_narrow {
                    few = all.min(few * FEW);
                }
            }
            None => {
                return suspects
                    .into_iter()
                    .find(|(_, tried)| *tried >= all)
                    .map(|(at_ns, _)| (open_ns, at_ns));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What is found in a run of a million, and after how many runs.
    fn found(holds: impl Fn(u64, u64) -> bool) -> ((Option<u64>, u64), u64) {
        found_with(None, holds)
    }

    fn found_with(guess_ns: Option<u64>, holds: impl Fn(u64, u64) -> bool) -> ((Option<u64>, u64), u64) {
        let mut runs = 0;
        let is_lost = |at_ns, numbers: Range<u64>| {
            Some(!numbers.inspect(|_| runs += 1).any(|number| holds(at_ns, number)))
        };
        (bisect(1_000_000, guess_ns, 50, is_lost).unwrap(), runs)
    }

    #[test]
    fn only_the_moment_that_is_found_gets_all_continuations() {
        let ((open_ns, at_ns), runs) = found(|at_ns, _| at_ns < 300_000);
        assert!((299_000..300_000).contains(&open_ns.unwrap()) && (300_000..301_000).contains(&at_ns));
        assert!((50..90).contains(&runs), "{runs}");
        assert_eq!(found(|_, _| false), ((None, 0), 50));
    }

    #[test]
    fn a_right_guess_spares_the_search_and_a_wrong_one_does_not_mislead() {
        let seldom = |at_ns, number| at_ns <= 300_000 && number % 10 == 9;
        assert_eq!(found_with(Some(300_000), seldom), ((Some(300_000), 300_001), 70));
        assert!(found(seldom).1 > 120);
        for guess_ns in [100_000, 800_000] {
            let ((_, at_ns), _) = found_with(Some(guess_ns), seldom);
            assert!((300_001..301_002).contains(&at_ns), "{at_ns}");
        }
    }

    #[test]
    fn one_continuation_in_fifty_keeps_a_moment_open() {
        let ((_, at_ns), _) = found(|at_ns, number| at_ns < 300_000 || at_ns < 700_000 && number == 49);
        assert!((700_000..701_000).contains(&at_ns), "{at_ns}");
    }

    #[test]
    fn a_moment_that_few_continuations_have_tried_is_no_answer() {
        let without_time = |at_ns, numbers: Range<u64>| (numbers.start == 0).then_some(at_ns > 5000);
        assert_eq!(bisect(1_000_000, None, 50, without_time), None);
    }
}
