//! On to the knee: the rates of a ladder, then a tenth more each time until two in a row were not sustained, then
//! halving what lies between the highest rate sustained and the lowest above it that was not, then repeats of the
//! rate that was found. If no rate was sustained, lower ones come first. Leaves out what the steps amount to: that is `reports::knee`.

use std::collections::VecDeque;

/// Rates that must be missed in a row: one alone may be the machine's.
const BREACHES: usize = 2;
/// After a repeat has breached, the next candidate is at most this share of its rate lower.
const RETREAT: f64 = 0.05;
/// Rates that are repeated at most, so that the search ends on a target that gets ever slower.
const CANDIDATES: usize = 4;
/// Steps at the knee for each valid one that is wanted, so that the search ends if none is valid.
const TRIES: usize = 2;

/// How exactly the knee is searched for.
#[derive(Clone, Copy, Debug)]
struct Precision {
    /// From one rate to the next, beyond the ladder.
    growth: f64,
    /// The knee is found when it lies between two rates as close as this.
    close: f64,
    /// Valid steps at the knee.
    repeats: usize,
}

const FINE: Precision = Precision { growth: 1.1, close: 1.02, repeats: 3 };
const COARSE: Precision = Precision { growth: 1.4, close: 1.1, repeats: 1 };

/// From one rate to the next, where nothing says how high the knee may be.
const DOUBLING: f64 = 2.0;

/// The same downwards. A target that is not there at all costs a step for each.
const DESCENT: f64 = 4.0;

/// Which rate comes next.
#[derive(Clone, Debug)]
pub(crate) struct Climb {
    planned: VecDeque<f64>,
    /// Highest rate that is tried in search of the knee; `None`: the ladder is all.
    limit: Option<f64>,
    /// What was driven, and whether it was sustained; `None` if the step was INVALID.
    driven: Vec<(f64, Option<bool>)>,
    precision: Precision,
    /// Rates that were taken for the knee, the present one last.
    candidates: Vec<f64>,
    is_doubling: bool,
    is_halving: bool,
    /// The rate under way comes for the second time.
    is_repeated: bool,
}

impl Climb {
    /// Only these rates.
    pub(crate) fn ladder(rates: Vec<f64>) -> Self {
        Self {
            planned: rates.into(),
            limit: None,
            driven: Vec::new(),
            precision: FINE,
            candidates: Vec::new(),
            is_doubling: false,
            is_halving: false,
            is_repeated: false,
        }
    }

    /// These rates, and on to the knee, which is looked for up to `limit`.
    pub(crate) fn beyond(rates: Vec<f64>, limit: f64) -> Self {
        Self { limit: Some(limit), ..Self::ladder(rates) }
    }

    /// In fewer steps: to within a tenth, and without repeats.
    pub(crate) fn coarse(self) -> Self {
        Self { precision: COARSE, ..self }
    }

    /// Beyond the ladder the rate doubles. One that is missed comes again, since twice as much would bury the target.
    pub(crate) fn doubling(self) -> Self {
        Self { is_doubling: true, ..self }
    }

    /// How many steps are certain, those driven included.
    pub(crate) fn steps(&self) -> usize {
        self.planned.len() + self.driven.len()
    }

    /// The highest rate that may come.
    pub(crate) fn peak(&self) -> f64 {
        self.planned.iter().copied().fold(self.limit.unwrap_or_default(), f64::max)
    }

    /// What came of the last rate; `None` if its step was INVALID.
    pub(crate) fn learn(&mut self, rate: f64, sustained: Option<bool>) {
        self.driven.push((rate, sustained));
        self.is_repeated = false;
    }

    /// The last rate has told nothing about the target. In search of the knee it comes once more, and this is true.
    pub(crate) fn repeat(&mut self, rate: f64) -> bool {
        if self.limit.is_none() || self.is_repeated {
            return false;
        }
        self.is_repeated = true;
        // Halving and repeating come to the same rate by themselves.
        if !self.is_halving {
            self.planned.push_front(rate);
        }
        true
    }

    /// The next rate, if there is one.
    pub(crate) fn next_rate(&mut self) -> Option<f64> {
        let Some(limit) = self.limit else { return self.planned.pop_front() };
        // Rates that the generator cannot offer end the ascent, too.
        let breaches = self.driven.iter().rev().take_while(|(_, sustained)| *sustained != Some(true)).count();
        if breaches >= BREACHES {
            self.planned.clear();
            self.is_halving = true;
        }
        if self.is_halving {
            return self.close_in();
        }
        if self.is_doubling && breaches > 0 && !self.is_repeated {
            return self.driven.last().map(|(rate, _)| *rate);
        }
        if let Some(rate) = self.planned.pop_front() {
            return Some(rate);
        }
        let highest = self.driven.iter().map(|(rate, _)| *rate).fold(0.0, f64::max);
        if self.is_doubling && highest < limit {
            return Some((highest * DOUBLING).min(limit));
        }
        // Of few requests a second, a tenth more is no whole one more.
        let next = (highest * self.precision.growth).round().max(highest + 1.0);
        self.is_halving = next > limit;
        if self.is_halving { self.close_in() } else { Some(next) }
    }

    /// Halves, then repeats the rate that was found; a lower one if a repeat breaches.
    fn close_in(&mut self) -> Option<f64> {
        if self.knee().is_none() {
            return self.descend();
        }
        if self.candidates.is_empty()
            && let Some(between) = self.halve()
        {
            return Some(between);
        }
        let last = self.candidates.last().copied();
        if last.is_none_or(|rate| self.has_breached(rate)) {
            let (sustained, _) = self.knee().filter(|_| self.candidates.len() < CANDIDATES)?;
            let lower = last.map_or(0.0, |rate| (rate * (1.0 - RETREAT)).floor());
            self.candidates.push(sustained.max(lower));
        }
        let candidate = *self.candidates.last()?;
        let steps = || self.driven.iter().filter(|(rate, _)| *rate == candidate);
        let valid = steps().filter(|(_, sustained)| sustained.is_some()).count();
        let repeats = self.precision.repeats;
        (valid < repeats && steps().count() < TRIES * repeats).then_some(candidate)
    }

    /// A rate below all so far, if the lowest of those has breached. None is below one request a second.
    fn descend(&self) -> Option<f64> {
        let lowest = self.driven.iter().map(|(rate, _)| *rate).min_by(f64::total_cmp)?;
        (lowest > 1.0 && self.has_breached(lowest)).then(|| (lowest / DESCENT).round().max(1.0))
    }

    fn has_breached(&self, rate: f64) -> bool {
        self.driven.contains(&(rate, Some(false)))
    }

    fn halve(&self) -> Option<f64> {
        let (sustained, missed) = self.knee()?;
        let missed = missed.filter(|missed| missed / sustained > self.precision.close)?;
        let between = (sustained * missed).sqrt().round();
        // Whole rates leave nothing between 20 and 21.
        (sustained < between && between < missed).then_some(between)
    }

    /// The highest rate that was sustained and never breached, and the lowest that was driven above it.
    fn knee(&self) -> Option<(f64, Option<f64>)> {
        let sustained = self
            .driven
            .iter()
            .filter(|(rate, sustained)| *sustained == Some(true) && !self.has_breached(*rate));
        let sustained = sustained.map(|(rate, _)| *rate).max_by(f64::total_cmp)?;
        let above = self.driven.iter().map(|(rate, _)| *rate).filter(|rate| *rate > sustained);
        Some((sustained, above.min_by(f64::total_cmp)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schedule::ladder;

    /// Climbs a target that sustains whatever `sustains` says.
    fn climb(mut sustains: impl FnMut(f64) -> bool) -> Climb {
        let mut climb = Climb::beyond(ladder(200.0, 10_000.0), 40_000.0);
        while let Some(rate) = climb.next_rate() {
            assert!(climb.driven.len() < 60, "no end: {climb:?}");
            climb.learn(rate, Some(sustains(rate)));
        }
        climb
    }

    #[test]
    fn the_knee_is_found_wherever_it_is() {
        for truth in [230.0, 700.0, 4_000.0, 9_999.0, 10_000.0, 12_345.0, 33_000.0] {
            let climb = climb(|rate| rate <= truth);
            let (sustained, missed) = climb.knee().expect("200/s are sustained");
            let missed = missed.unwrap_or_else(|| panic!("{truth}: {climb:?}"));
            assert!(
                sustained <= truth && truth < missed && missed / sustained < 1.03,
                "{truth}: {sustained}, {missed}"
            );
        }
    }

    #[test]
    fn doubling_finds_any_knee_and_never_offers_more_than_twice_it() {
        for truth in [1.0, 7.0, 49.0, 50.0, 77.0, 4_000.0, 612_345.0, 2e6] {
            let mut climb = Climb::beyond(vec![50.0], 1e6).doubling();
            while let Some(rate) = climb.next_rate() {
                assert!(
                    climb.driven.len() < 30 && rate <= f64::clamp(2.0 * truth, 50.0, 1e6),
                    "{truth}: {climb:?}"
                );
                climb.learn(rate, Some(rate <= truth));
            }
            let (knee, _) = climb.knee().expect("50/s are sustained");
            assert!(knee <= truth && knee > 0.97 * truth.min(1e6), "{truth}: {climb:?}");
        }
    }

    #[test]
    fn a_single_breach_is_passed() {
        let mut driven = 0;
        let climb = climb(|rate| {
            driven += 1;
            driven != 3 && rate <= 12_000.0
        });
        assert!(climb.knee().is_some_and(|(sustained, _)| sustained > 11_500.0), "{climb:?}");
    }

    #[test]
    fn a_rate_that_tells_nothing_comes_once_more() {
        let mut climb = Climb::beyond(ladder(200.0, 10_000.0), 40_000.0);
        let mut tried = Vec::new();
        while let Some(rate) = climb.next_rate() {
            assert!(tried.len() < 120, "no end: {climb:?}");
            let is_first = !climb.is_repeated;
            assert!(is_first || tried.last() == Some(&rate), "{rate}: {tried:?}");
            tried.push(rate);
            assert_eq!(climb.repeat(rate), is_first, "{rate}: {tried:?}");
            if !is_first {
                climb.learn(rate, Some(rate <= 12_345.0));
            }
        }
        let (sustained, missed) = climb.knee().expect("200/s are sustained");
        assert!(sustained > 12_000.0 && missed.is_some_and(|missed| missed < 12_700.0), "{climb:?}");
        assert!(!Climb::ladder(vec![1.0]).repeat(1.0), "a ladder is climbed once");
    }

    #[test]
    fn a_target_beyond_all_limits_or_below_them_ends_the_climb() {
        let strong = climb(|_| true);
        assert!(strong.knee().is_some_and(|(sustained, missed)| sustained > 36_000.0 && missed.is_none()));
        let weak = climb(|_| false);
        let rates = Vec::from_iter(weak.driven.iter().map(|(rate, _)| *rate));
        assert_eq!((rates, weak.knee()), (vec![200.0, 500.0, 50.0, 13.0, 3.0, 1.0], None));
    }

    #[test]
    fn few_requests_a_second_are_climbed_too() {
        let mut climb = Climb::beyond(ladder(1.0, 2.0), 8.0);
        let mut driven = Vec::new();
        while let Some(rate) = climb.next_rate() {
            assert!(driven.len() < 20, "no end: {driven:?}");
            climb.learn(rate, Some(true));
            driven.push(rate);
        }
        assert_eq!(driven, [1.0, 2.0, 3.0, 4.0, 5.0, 6.0, 7.0, 8.0, 8.0, 8.0]);
    }

    #[test]
    fn a_ladder_ends_with_its_last_rung_whatever_was_sustained() {
        let mut climb = Climb::ladder(vec![1.0, 2.0, 3.0]);
        let mut driven = Vec::new();
        while let Some(rate) = climb.next_rate() {
            climb.learn(rate, Some(false));
            driven.push(rate);
        }
        assert_eq!(driven, [1.0, 2.0, 3.0]);
    }

    #[test]
    fn a_knee_that_breaches_when_repeated_gives_way_to_a_lower_one() {
        let mut seen = Vec::new();
        let climb = climb(|rate| {
            let most = if seen.contains(&rate) { 11_500.0 } else { 12_345.0 };
            seen.push(rate);
            rate <= most
        });
        let (knee, _) = climb.knee().expect("200/s are sustained");
        assert!((11_000.0..=11_500.0).contains(&knee), "{climb:?}");
        assert_eq!(seen.iter().filter(|rate| **rate == knee).count(), 3);
    }

    #[test]
    fn an_invalid_repeat_neither_counts_nor_lowers_the_knee() {
        let mut climb = Climb::beyond(vec![50.0, 100.0], 100.0);
        for sustained in [Some(true), Some(true), None, Some(true), Some(true)] {
            let rate = climb.next_rate().expect("two rungs and three repeats");
            climb.learn(rate, sustained);
        }
        assert_eq!((climb.next_rate(), climb.knee()), (None, Some((100.0, None))));
    }

    #[test]
    fn invalid_repeats_come_to_an_end() {
        let mut climb = Climb::beyond(vec![100.0], 100.0);
        for sustained in [Some(true), None, None, None, None, None] {
            assert_eq!(climb.next_rate(), Some(100.0));
            climb.learn(100.0, sustained);
        }
        assert_eq!(climb.next_rate(), None);
    }
}
