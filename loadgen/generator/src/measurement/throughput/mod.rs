//! How fast the target completed a step's arrivals, and whether it kept up with them. Pure.
//!
//! A target that is offered too much may still answer everything, only later and later. One that is merely slow also
//! answers after the end, but no later than it did at the beginning.

use std::ops::Range;
use std::time::{Duration, Instant};

/// Share by which completing the arrivals may take longer than offering them did.
const TOLERANCE: f64 = 0.01;
/// A smaller change of the mean latency may be the scheduler's doing.
const LEAST_CHANGE_SECONDS: f64 = 0.05;
/// Standard errors by which two mean latencies must differ.
const SIGNIFICANT: f64 = 3.0;
/// One arrival more or less is a matter of where the step happens to end.
const LEAST_BACKLOG: f64 = 2.0;
/// Share of the second half's arrivals that may pile up, since the long tail of a slow target is still filling then.
const TAIL_SHARE: f64 = 0.1;
/// Like [`TOLERANCE`], for the requests of one name in a mix. They are fewer, and each name is a chance of a false alarm.
const TOLERANCE_OF_A_PART: f64 = 0.1;
/// Fewer latencies say too little about their spread.
const LEAST_LATENCIES: f64 = 5.0;

/// The measured part of a step, as it was planned.
#[derive(Clone, Debug)]
pub(crate) struct Window {
    pub(crate) time: Range<Instant>,
    pub(crate) is_closed_loop: bool,
    /// The arrivals are evenly spaced.
    pub(crate) is_even: bool,
}

/// When the successes of a step ended.
#[derive(Default)]
pub(crate) struct Completions {
    /// Those that ended within the window, arrivals of the warm-up among them.
    within: u64,
    /// From the first end of a measured arrival to the last.
    ends: Option<Range<Instant>>,
    /// Of the arrivals that were due in the first quarter of the window, and in the last.
    early: Moments,
    late: Moments,
    /// An arrival of the first quarter was still waiting at the end of the window.
    has_starved: bool,
    /// Those that were under way in the middle of the window, and at its end.
    open_in_the_middle: u64,
    open_at_the_end: u64,
}

/// What a step's successes amount to.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Throughput {
    /// The time that they stand for: the measured time, or more if they came at a lower rate.
    pub(crate) seconds: f64,
    /// `None` if the target has kept up.
    pub(crate) backlog: Option<Backlog>,
}

/// How it shows that a target has not kept up.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Backlog {
    /// The latencies have changed as those of a growing queue do.
    Queue,
    /// The same under a changing rate. A target that works in batches looks like that too.
    QueueOrBatches,
    /// Requests were still piling up at the end. A target that is slower than the step is long looks the same.
    Unsettled,
}

impl Completions {
    /// Adds a success that lasted from its due time to its end.
    pub(crate) fn record(&mut self, Window { time: window, .. }: &Window, lasted: Range<Instant>) {
        let Range { start: due, end } = lasted;
        self.within += u64::from(window.contains(&end));
        let middle = window.start + (window.end - window.start) / 2;
        self.open_in_the_middle += u64::from((due..end).contains(&middle));
        self.open_at_the_end += u64::from(end >= window.end);
        if due < window.start {
            return;
        }
        self.cover(end..end);
        let (quarter, latency) = ((window.end - window.start) / 4, end.saturating_duration_since(due));
        if due < window.start + quarter {
            self.early.add(Moments::of(latency));
            self.has_starved |= end >= window.end;
        } else if due + quarter >= window.end {
            self.late.add(Moments::of(latency));
        }
    }

    pub(super) fn add(&mut self, other: Self) {
        self.within += other.within;
        other.ends.into_iter().for_each(|ends| self.cover(ends));
        self.early.add(other.early);
        self.late.add(other.late);
        self.has_starved |= other.has_starved;
        self.open_in_the_middle += other.open_in_the_middle;
        self.open_at_the_end += other.open_at_the_end;
    }

    fn cover(&mut self, more: Range<Instant>) {
        let known = self.ends.take().unwrap_or(more.clone());
        self.ends = Some(known.start.min(more.start)..known.end.max(more.end));
    }

    /// Of `ok` measured successes. `measured` is shorter than the window if the step was cut short.
    ///
    /// The target has shown two rates: that within the window, which a long latency lowers, and that up to the last
    /// success, which one straggler lowers. It is credited with the higher.
    pub(crate) fn throughput(&self, window: &Window, ok: u64, measured: Duration) -> Throughput {
        let (is_whole, measured) = (window.time.start + measured >= window.time.end, measured.as_secs_f64());
        let until_the_last = self.ends.as_ref().map_or(0.0, |ends| {
            // Users that start together may also end together.
            let from = if window.is_closed_loop { window.time.start } else { ends.start };
            ends.end.saturating_duration_since(from).as_secs_f64()
        });
        let seconds = match self.within {
            1.. if is_whole => until_the_last.min(measured * ok as f64 / self.within as f64),
            _ => until_the_last,
        };
        if seconds <= measured * (1.0 + TOLERANCE) {
            return Throughput { seconds: measured, backlog: None };
        }
        let has_backlog = !window.is_closed_loop && ok as f64 * (1.0 - measured / seconds) >= LEAST_BACKLOG;
        let backlog = match (self.shows_a_growing_queue(measured), window.is_even) {
            (true, true) => Some(Backlog::Queue),
            (true, false) => Some(Backlog::QueueOrBatches),
            (false, is_even) => (is_even && self.has_piled_up(ok)).then_some(Backlog::Unsettled),
        };
        Throughput { seconds, backlog: backlog.filter(|_| has_backlog) }
    }

    /// [`Self::throughput`] of the requests of one name in a mix, whose queue the total may not show.
    pub(crate) fn throughput_of_a_part(&self, window: &Window, ok: u64, measured: Duration) -> Throughput {
        let Throughput { seconds, backlog } = self.throughput(window, ok, measured);
        let is_clear = seconds > measured.as_secs_f64() * (1.0 + TOLERANCE_OF_A_PART)
            && self.early.count.min(self.late.count) >= LEAST_LATENCIES;
        // The arrivals of a part are not evenly spaced, so only its latencies count.
        Throughput { seconds, backlog: backlog.filter(|it| is_clear && *it != Backlog::Unsettled) }
    }

    /// More requests were under way at the end than in the middle. Unlike the latencies, this does not depend on the
    /// order in which the target serves them. It does depend on the rate just before, so the arrivals must be even.
    fn has_piled_up(&self, ok: u64) -> bool {
        let (before, after) = (self.open_in_the_middle as f64, self.open_at_the_end as f64);
        // Such a count then has at most about half the variance of a Poisson count.
        let error = ((before + after) / 2.0).sqrt();
        after - before > (SIGNIFICANT * error).max(TAIL_SHARE * ok as f64 / 2.0)
    }

    /// Later arrivals wait longer, or earlier ones if the target serves the newest first.
    fn shows_a_growing_queue(&self, measured_seconds: f64) -> bool {
        let Some(((early, early_error), (late, late_error))) = self.early.mean().zip(self.late.mean()) else {
            return false;
        };
        // The middles of the two quarters lie three quarters apart.
        let tolerated = (TOLERANCE * measured_seconds * 0.75).max(LEAST_CHANGE_SECONDS);
        // `hypot` would need glibc 2.35.
        let error = (early_error * early_error + late_error * late_error).sqrt();
        let least = tolerated.max(SIGNIFICANT * error);
        late - early > least || self.has_starved && early - late > least
    }
}

/// Of latencies in seconds.
#[derive(Clone, Copy, Default)]
struct Moments {
    count: f64,
    sum: f64,
    squares: f64,
}

impl Moments {
    fn of(latency: Duration) -> Self {
        let seconds = latency.as_secs_f64();
        Self { count: 1.0, sum: seconds, squares: seconds * seconds }
    }

    fn add(&mut self, other: Self) {
        self.count += other.count;
        self.sum += other.sum;
        self.squares += other.squares;
    }

    /// With its standard error.
    fn mean(self) -> Option<(f64, f64)> {
        let mean = (self.count > 0.0).then(|| self.sum / self.count)?;
        let variance = (self.squares / self.count - mean * mean).max(0.0);
        Some((mean, (variance / self.count).sqrt()))
    }
}

#[cfg(test)]
mod tests;
