//! How the rate changes over the measured part of a step, in pieces on which it is a straight line.

use std::f64::consts::TAU;
use std::sync::Arc;
use std::time::Duration;

/// Lines that draw a period of a sine: off by 0.12 % of its height at most.
const CHORDS: usize = 64;

/// How the rate changes. Rates are in requests a second.
#[derive(Clone, Debug, PartialEq)]
pub enum Shape {
    /// Stays as it is.
    Constant(f64),
    /// Goes evenly from one rate to another.
    Ramp(f64, f64),
    /// Rates that hold equally long.
    Stairs(Vec<f64>),
    /// A higher or lower rate for a while.
    Spike {
        /// The rate before and afterwards.
        base: f64,
        /// The rate meanwhile.
        peak: f64,
        /// When it begins.
        at: Duration,
        /// How long it holds.
        lasts: Duration,
    },
    /// Swings between two rates, beginning with the first.
    Sine {
        /// The rate in the beginning.
        low: f64,
        /// The rate half a period later.
        high: f64,
        /// From low to low.
        period: Duration,
    },
    /// Arrivals that were recorded, in their order, each from the beginning.
    Recorded(Arc<[Duration]>),
}

/// A part of a schedule on which the rate is a straight line.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Piece {
    pub(super) from: f64,
    pub(super) to: f64,
    pub(super) seconds: f64,
}

impl Piece {
    pub(super) fn flat(rate: f64, seconds: f64) -> Self {
        Self { from: rate, to: rate, seconds }
    }

    /// Arrivals that fall into it.
    pub(super) fn count(&self) -> f64 {
        (self.from + self.to) / 2.0 * self.seconds
    }

    /// When `count` arrivals have come: the inverse of the rate's integral, in the form that subtracts nothing.
    pub(super) fn time(&self, count: f64) -> f64 {
        if count <= 0.0 {
            return 0.0;
        }
        let slope = (self.to - self.from) / self.seconds;
        let root = (self.from * self.from + 2.0 * slope * count).max(0.0).sqrt();
        (2.0 * count / (self.from + root)).min(self.seconds)
    }
}

impl Shape {
    /// Its pieces over `length` seconds. A recording has none.
    pub(super) fn pieces(&self, length: f64) -> impl Iterator<Item = Piece> + '_ {
        (0..).map_while(move |number| self.piece(number, length))
    }

    /// A piece by its number, from zero.
    pub(super) fn piece(&self, number: usize, length: f64) -> Option<Piece> {
        match self {
            Self::Constant(rate) => (number == 0).then(|| Piece::flat(*rate, length)),
            Self::Ramp(from, to) => (number == 0).then_some(Piece { from: *from, to: *to, seconds: length }),
            Self::Stairs(rates) => {
                rates.get(number).map(|rate| Piece::flat(*rate, length / rates.len() as f64))
            }
            Self::Spike { base, peak, at, lasts } => {
                let begin = at.as_secs_f64().min(length);
                let end = (begin + lasts.as_secs_f64()).min(length);
                let pieces = [(base, begin), (peak, end - begin), (base, length - end)];
                pieces.get(number).map(|(rate, seconds)| Piece::flat(**rate, *seconds))
            }
            Self::Sine { low, high, period } => {
                let chord = period.as_secs_f64() / CHORDS as f64;
                let left = length - number as f64 * chord;
                // The last chord is cut where the schedule ends.
                let share = (left / chord).min(1.0);
                let rate = |number: usize| {
                    let turn = TAU * (number % CHORDS) as f64 / CHORDS as f64;
                    low + (high - low) * (1.0 - turn.cos()) / 2.0
                };
                let (from, to) = (rate(number), rate(number + 1));
                (left > 0.0).then_some(Piece { from, to: from + (to - from) * share, seconds: chord * share })
            }
            Self::Recorded(_) => None,
        }
    }

    /// Its highest rate; of a recording, the most arrivals within a second.
    pub fn peak(&self) -> f64 {
        match self {
            Self::Constant(rate) => *rate,
            Self::Ramp(one, other) | Self::Sine { low: one, high: other, .. } => one.max(*other),
            Self::Spike { base, peak, .. } => base.max(*peak),
            Self::Stairs(rates) => rates.iter().copied().fold(0.0, f64::max),
            Self::Recorded(times) => {
                let within = |(first, time): (usize, &Duration)| {
                    times.partition_point(|other| *other < *time + Duration::from_secs(1)) - first
                };
                times.iter().enumerate().map(within).max().unwrap_or_default() as f64
            }
        }
    }
}
