//! What a run says while it goes on. Results are not its business: those come in the report.

use hdrhistogram::Histogram;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use parking_lot::Mutex;
use reports::model::{LoadSecond, LoadStep, Validity};
use seedstorm_console::eprintln;
use std::time::Duration;

/// Hears how a run goes, as far as it cares. Called from the thread that runs it; a slow listener delays nothing but
/// itself.
pub trait Progress {
    /// Step `number` of `of`, from zero, begins; it takes about `length`, or an unknown time if that is zero.
    /// `rps` is 0 for a closed loop.
    fn step_started(&self, _number: usize, _of: usize, _rps: f64, _length: Duration) {}
    /// A second of the run is over.
    fn second(&self, _interval: &Interval<'_>) {}
    /// The requests of that second by their names, just before it.
    #[doc(hidden)]
    fn requests(&self, _names: &[String], _counts: &[RequestCounts]) {}
    /// A step is over and checked.
    fn step_done(&self, _step: &LoadStep) {}
    /// Something a person should know that is in no figure.
    fn note(&self, _text: &str) {}
}

/// A second of a run, and how things stood at its end.
#[derive(Clone, Copy, Debug)]
pub struct Interval<'a> {
    /// What the report says of it.
    pub second: &'a LoadSecond,
    /// From the due time to the end of the response, in microseconds.
    pub intended: &'a Histogram<u64>,
    /// Requests that were sent and not answered.
    pub in_flight: u64,
    /// Arrivals that were due, while every user waited for a response.
    pub waiting: u64,
    /// How late the pacer woke, at worst.
    pub pacer_lag: Duration,
    /// CPUs that the nodes use, if they are processes that the run has started.
    pub node_cpus: Option<f64>,
}

/// What has become of some requests of one name.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default)]
pub struct RequestCounts {
    /// Those that have failed.
    pub failed: u64,
    /// All by their intended latency. The ranges end at 100 µs, at twice that, and so on; the last has no end.
    pub latencies: [u64; Self::RANGES],
    /// The sum of those latencies.
    pub seconds: f64,
}

impl RequestCounts {
    /// The last but one ends at 6.5 s.
    pub const RANGES: usize = 18;

    pub(crate) fn note(&mut self, latency: Duration, is_ok: bool) {
        let range = (latency.as_micros() as u64).div_ceil(100).next_power_of_two().ilog2() as usize;
        self.latencies[range.min(Self::RANGES - 1)] += 1;
        self.failed += u64::from(!is_ok);
        self.seconds += latency.as_secs_f64();
    }

    /// Takes in others.
    pub fn add(&mut self, other: &Self) {
        self.latencies.iter_mut().zip(other.latencies).for_each(|(all, one)| *all += one);
        (self.failed, self.seconds) = (self.failed + other.failed, self.seconds + other.seconds);
    }
}

/// Says nothing.
#[derive(Clone, Copy, Debug, Default)]
pub struct Silent;

impl Progress for Silent {}

/// Between two lines of a step where there is no bar: CI takes a silent program for one that hangs.
const LINE_SECONDS: u64 = 30;

/// A bar on standard error for the step under way and a line for each step that is over. Where standard
/// error is no terminal, a line every half minute stands for the bar.
#[derive(Debug)]
pub struct Bars {
    bar: Mutex<ProgressBar>,
}

impl Default for Bars {
    fn default() -> Self {
        Self::new()
    }
}

impl Bars {
    /// Draws nothing before the first step.
    pub fn new() -> Self {
        Self { bar: Mutex::new(ProgressBar::hidden()) }
    }

    fn with_bar<T>(&self, action: impl FnOnce(&mut ProgressBar) -> T) -> T {
        // A bar is right again with its next drawing, whatever happened to it.
        action(&mut self.bar.lock())
    }

    fn line(&self, text: &str) {
        self.with_bar(|bar| if bar.is_hidden() { eprintln!("{text}") } else { bar.println(text) });
    }
}

impl Progress for Bars {
    fn step_started(&self, number: usize, of: usize, rps: f64, length: Duration) {
        let style = ProgressStyle::with_template("{prefix} [{bar:24}] {msg}")
            .unwrap_or_else(|_| ProgressStyle::default_bar());
        self.with_bar(|bar| {
            let target = ProgressDrawTarget::stderr_with_hz(4);
            *bar = ProgressBar::with_draw_target(
                Some(length.as_secs_f64().ceil() as u64).filter(|it| *it > 0),
                target,
            );
            bar.set_style(style);
            bar.set_prefix(format!("load {}/{of} {:>8}", number + 1, pace(rps)));
        });
    }

    fn second(&self, interval: &Interval<'_>) {
        let LoadSecond { offered, sent, ok, failed, intended_p99_us, .. } = *interval.second;
        let latency = if ok == 0 { String::new() } else { format!(", p99 {}", ms(intended_p99_us)) };
        let text = format!("sent {sent} of {offered}, ok {ok}, failed {failed}{latency}");
        let is_line_due = self.with_bar(|bar| {
            bar.inc(1);
            bar.set_message(text.clone());
            bar.is_hidden() && bar.position().is_multiple_of(LINE_SECONDS)
        });
        if is_line_due {
            self.line(&text);
        }
    }

    fn step_done(&self, step: &LoadStep) {
        self.with_bar(|bar| bar.finish_and_clear());
        self.line(&step_line(step));
    }

    fn note(&self, text: &str) {
        self.line(text);
    }
}

/// A step in one line.
#[doc(hidden)]
pub fn step_line(step: &LoadStep) -> String {
    let verdict = match (&step.validity, step.carried, &step.missed) {
        (Validity::Invalid(reason), ..) => format!("INVALID: {reason}"),
        _ if step.is_sustained_late() => "sustained, but the load generator was late".to_owned(),
        (Validity::Valid, true, _) => "sustained".to_owned(),
        (Validity::Valid, false, missed) => {
            format!("NOT sustained: {}", missed.as_deref().unwrap_or("no reason given"))
        }
    };
    let latencies = match step.ok {
        0 => String::new(),
        _ => format!("p50 {}, p99 {}, ", ms(step.intended.p50_us), ms(step.intended.p99_us)),
    };
    format!("load {:>8}: {} of {} ok, {latencies}{verdict}", pace(step.target_rps), step.ok, step.offered)
}

/// `500/s`, `0.5/s`, or `closed loop`, which has no target rate.
#[doc(hidden)]
pub fn pace(rps: f64) -> String {
    match rps {
        0.0 => "closed loop".to_owned(),
        ..10.0 => format!("{}/s", (rps * 1e3).round() / 1e3),
        _ => format!("{rps:.0}/s"),
    }
}

/// Microseconds, for people.
#[doc(hidden)]
pub fn ms(us: u64) -> String {
    format!("{:.1} ms", us as f64 / 1_000.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_load_is_shown_as_a_rate_of_zero() {
        assert_eq!([0.0, 0.25, 500.4].map(pace), ["closed loop", "0.25/s", "500/s"]);
    }

    #[test]
    fn a_step_is_one_line_with_its_verdict() {
        let mut step =
            LoadStep { target_rps: 500.0, offered: 20, ok: 20, carried: true, ..LoadStep::default() };
        assert_eq!(step_line(&step), "load    500/s: 20 of 20 ok, p50 0.0 ms, p99 0.0 ms, sustained");
        step.carried = false;
        step.missed = Some("too slow".to_owned());
        assert!(step_line(&step).ends_with("NOT sustained: too slow"));
        step.ok = 0;
        assert_eq!(step_line(&step), "load    500/s: 0 of 20 ok, NOT sustained: too slow");
        step.validity = Validity::Invalid("too late".to_owned());
        assert!(step_line(&step).ends_with("INVALID: too late"));
    }
}
