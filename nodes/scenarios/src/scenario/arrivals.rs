//! Simulated clients on a schedule of the load generator: the knob `schedule`. They share it as shards do.
//!
//! Leaves out recordings: a plan holds everything that a run needs, and its knobs are numbers.

use super::Knobs;
use rt::time::Instant;
use seedstorm::Plan;
use seedstorm_load::schedule::{Pattern, Schedule, Shape};
use std::collections::VecDeque;
use std::time::Duration;

/// When the operations of one client are due. By default there are none.
#[derive(Clone, Default)]
pub struct Arrivals {
    due: VecDeque<Duration>,
    /// When the client first asked, by the clock of its own machine.
    begin: Option<Instant>,
}

impl Arrivals {
    /// The share of client `number`; none without the knob.
    pub(crate) fn of(plan: &Plan, knobs: &Knobs, number: u32) -> Self {
        let Some(knob) = knobs.cluster.schedule else { return Self::default() };
        let (clients, length) = (knobs.cluster.clients as usize, Duration::from_millis(plan.duration_ms));
        let pattern = pattern(knob, clients as f64 / knobs.pause().as_secs_f64(), length);
        let schedule =
            Schedule::of(&pattern, Duration::ZERO, length, plan.seed).striped(number as usize, clients);
        // Whole microseconds: the last bits of a cosine or a logarithm differ between platforms.
        let due = schedule.arrivals().map(|due| Duration::from_micros(due.as_micros() as u64)).collect();
        Self { due, begin: None }
    }

    /// How long until the next operation is due: zero if it is overdue, `None` after the last.
    pub(crate) fn next_wait(&mut self) -> Option<Duration> {
        let due = self.due.pop_front()?;
        Some(due.saturating_sub(self.begin.get_or_insert_with(Instant::now).elapsed()))
    }
}

/// Each has the mean `rate`, and never less than half of it: checkers take a long silence for an outage.
fn pattern(knob: u64, rate: f64, length: Duration) -> Pattern {
    let (low, high) = (0.5 * rate, 1.5 * rate);
    let shape = match knob {
        2 => Shape::Ramp(low, high),
        3 => Shape::Stairs(vec![low, rate, high]),
        4 => Shape::Spike { base: low, peak: 3.0 * rate, at: length * 2 / 5, lasts: length / 5 },
        5 => Shape::Sine { low, high, period: length / 2 },
        _ => Shape::Constant(rate),
    };
    Pattern { text: String::new(), shape, poisson: knob == 6 }
}
