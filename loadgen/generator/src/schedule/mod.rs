//! When each arrival is due. Pure: no clock, no thread, and what is random follows from a seed.
//!
//! | file | holds |
//! |---|---|
//! | `shape` | how the rate changes over a step |
//! | `notation` | schedules as they are written on the command line |
//! | `ladder` | the constant rates from the first to the target |
//! | `climb` | on to the knee |
//! | `ticket` | one arrival on its way to a user |

use seedstorm_template::Random;
use std::time::Duration;

mod climb;
mod ladder;
mod notation;
mod shape;
mod ticket;

pub(crate) use climb::Climb;
pub use ladder::ladder;
#[doc(hidden)]
pub use notation::RPS_MAX;
pub use notation::{Pattern, parse};
pub use shape::Shape;
pub(crate) use ticket::Ticket;

use shape::Piece;

/// A settle window at the rate in which the measured part begins, and the measured part.
#[derive(Clone, Debug)]
pub struct Schedule {
    shape: Shape,
    settle: Duration,
    measured: Duration,
    /// Gaps between arrivals are drawn from this seed, as those of many independent users; else they are even.
    poisson: Option<u64>,
    /// The first arrival that is ours, and how many there are from one of ours to the next.
    stripe: (usize, usize),
    /// It ends after so many arrivals, ours and others'.
    most: Option<u64>,
}

impl Schedule {
    /// `rps` arrivals a second over `settle` and then `measured`, evenly.
    pub fn constant(rps: f64, settle: Duration, measured: Duration) -> Self {
        Self { shape: Shape::Constant(rps), settle, measured, poisson: None, stripe: (0, 1), most: None }
    }

    /// The pattern over `measured`. A recording is replayed to its end, whatever `measured` is, and has no settle
    /// window.
    pub fn of(pattern: &Pattern, settle: Duration, measured: Duration, seed: u64) -> Self {
        let (settle, measured) = match &pattern.shape {
            Shape::Recorded(times) => {
                let last = times.last().copied().unwrap_or_default();
                (Duration::ZERO, last + Duration::from_millis(1))
            }
            _ => (settle, measured),
        };
        let poisson = pattern.poisson.then_some(seed);
        Self { shape: pattern.shape.clone(), settle, measured, poisson, stripe: (0, 1), most: None }
    }

    /// Only every `of`th arrival, beginning with the `first`th, from zero: others send the rest.
    pub fn striped(self, first: usize, of: usize) -> Self {
        Self { stripe: (first, of.max(1)), ..self }
    }

    /// With no more than `count` arrivals, however the times are rounded.
    pub(crate) fn at_most(self, count: u64) -> Self {
        Self { most: Some(count), ..self }
    }

    pub(crate) fn most(&self) -> Option<u64> {
        self.most
    }

    /// The number that our `k`th arrival has among those of all.
    pub(crate) fn number(&self, k: u64) -> u64 {
        let (first, of) = self.stripe;
        first as u64 + k * of as u64
    }

    /// When each arrival is due, from the start of the step, in their order.
    pub fn arrivals(&self) -> Box<dyn Iterator<Item = Duration> + '_> {
        match self.stripe {
            (0, 1) => self.all_arrivals(),
            (first, of) => Box::new(self.all_arrivals().skip(first).step_by(of)),
        }
    }

    fn all_arrivals(&self) -> Box<dyn Iterator<Item = Duration> + '_> {
        if let Shape::Recorded(times) = &self.shape {
            return Box::new(times.iter().copied());
        }
        let mut gaps = self.poisson.map(|seed| Random::new(seed, 0));
        let due = if gaps.is_some() { gap(&mut gaps) } else { 0.0 };
        let arrivals = Arrivals { schedule: self, gaps, due, number: 0, begin: 0.0, before: 0.0 };
        Box::new(arrivals.take(self.most.map_or(usize::MAX, |most| most as usize)))
    }

    /// Whether all gaps between arrivals are equal.
    pub(crate) fn is_even(&self) -> bool {
        matches!(self.shape, Shape::Constant(_)) && self.poisson.is_none()
    }

    /// Length of the settle window.
    pub fn settle(&self) -> Duration {
        self.settle
    }

    /// Length of the measured part.
    pub fn measured(&self) -> Duration {
        self.measured
    }

    /// From the start of the step to the end of its schedule.
    pub fn length(&self) -> Duration {
        self.settle + self.measured
    }

    /// The mean rate of the measured part.
    pub fn mean(&self) -> f64 {
        let seconds = self.measured.as_secs_f64();
        match &self.shape {
            Shape::Constant(rate) => *rate,
            Shape::Recorded(times) => times.len() as f64 / seconds,
            shape => shape.pieces(seconds).map(|piece| piece.count()).sum::<f64>() / seconds,
        }
    }

    /// The settle window is the first piece.
    fn piece(&self, number: usize) -> Option<Piece> {
        let seconds = self.measured.as_secs_f64();
        match number.checked_sub(1) {
            None => {
                self.shape.piece(0, seconds).map(|first| Piece::flat(first.from, self.settle.as_secs_f64()))
            }
            Some(number) => self.shape.piece(number, seconds),
        }
    }
}

/// From one arrival to the next, where one a second is due: one, or exponentially distributed around it.
fn gap(gaps: &mut Option<Random>) -> f64 {
    gaps.as_mut().map_or(1.0, |random| -(1.0 - random.share()).ln())
}

/// Each arrival is computed from the beginning of its piece, so nothing drifts.
struct Arrivals<'a> {
    schedule: &'a Schedule,
    gaps: Option<Random>,
    /// How many arrivals the rates must amount to before the next is due.
    due: f64,
    /// The piece under way, when it began, and the arrivals before it.
    number: usize,
    begin: f64,
    before: f64,
}

impl Iterator for Arrivals<'_> {
    type Item = Duration;

    fn next(&mut self) -> Option<Duration> {
        loop {
            let piece = self.schedule.piece(self.number)?;
            let within = self.due - self.before;
            if within < piece.count() {
                self.due += gap(&mut self.gaps);
                let due = Duration::from_secs_f64(self.begin + piece.time(within));
                return (due < self.schedule.length()).then_some(due);
            }
            self.number += 1;
            self.begin += piece.seconds;
            self.before += piece.count();
        }
    }
}

#[cfg(test)]
mod tests;
