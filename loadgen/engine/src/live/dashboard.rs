//! The whole terminal for a run. It is drawn once a second, with the second's figures.

use super::heat::Heat;
use super::screen::{self, Line};
use crate::Progress;
use crate::progress::{Interval, ms, pace, step_line};
use console::Style;
use parking_lot::Mutex;
use reports::model::{LoadSecond, LoadStep};
use reports::terminal::DUE;
use seedstorm_console::eprintln;
use seedstorm_load_generator::internal::Meter;
use std::io;
use std::time::Duration;

/// Holds the terminal until it is dropped; then it prints what was said meanwhile.
pub(super) struct Dashboard(Mutex<State>);

struct State {
    meter: Meter,
    view: View,
}

impl Dashboard {
    /// Takes the terminal.
    pub(super) fn open() -> io::Result<Self> {
        screen::take().inspect_err(|_| screen::give_back())?;
        let state = State { meter: Meter::default(), view: View::default() };
        state.view.draw();
        Ok(Self(Mutex::new(state)))
    }
}

impl Drop for Dashboard {
    fn drop(&mut self) {
        screen::give_back();
        for line in &self.0.get_mut().view.said {
            eprintln!("{line}");
        }
    }
}

impl Progress for Dashboard {
    fn step_started(&self, number: usize, of: usize, rps: f64, length: Duration) {
        let view = &mut self.0.lock().view;
        view.step = format!("step {} of {of}, {}", number + 1, pace(rps).replace("/s", " requests/s"));
        view.seconds = (0, length.as_secs_f64().ceil() as u64);
    }

    fn second(&self, interval: &Interval<'_>) {
        let mut state = self.0.lock();
        let processors = state.meter.look();
        state.view.hear(interval, processors);
        state.view.draw();
    }

    fn step_done(&self, step: &LoadStep) {
        self.note(&step_line(step));
    }

    fn note(&self, text: &str) {
        self.0.lock().view.said.push(text.to_owned());
    }
}

/// What is to be seen.
#[derive(Default)]
struct View {
    step: String,
    /// Of the step: those that have passed, and all.
    seconds: (u64, u64),
    is_warm_up: bool,
    /// Offered, sent, answered well and failed: in the latest second, and since the run began.
    latest: [u64; 4],
    total: [u64; 4],
    /// Lines of figures.
    figures: [String; 2],
    heat: Heat,
    /// Steps that are over, and notes.
    said: Vec<String>,
}

impl View {
    fn hear(&mut self, interval: &Interval<'_>, (generator, target): (Option<f64>, Option<f64>)) {
        let LoadSecond { offered, sent, ok, failed, .. } = *interval.second;
        self.seconds.0 += 1;
        self.is_warm_up = interval.second.warm_up;
        self.latest = [offered, sent, ok, failed];
        self.total = std::array::from_fn(|k| self.total[k] + self.latest[k]);
        let quantiles = [("p50", 0.5), ("p90", 0.9), ("p99", 0.99), ("p99.9", 0.999), ("max", 1.0)];
        let latencies =
            quantiles.map(|(name, at)| format!("{name} {}", ms(interval.intended.value_at_quantile(at))));
        let processors = |used: Option<f64>| used.map_or("unknown".to_owned(), |used| format!("{used:.2}"));
        let (in_flight, waiting, lag) = (interval.in_flight, interval.waiting, interval.pacer_lag);
        self.figures = [
            if ok == 0 { "no request succeeded".to_owned() } else { latencies.join(", ") },
            format!(
                "in flight {in_flight}, waiting {waiting}, pacer lag {}; CPUs: target {}, generator {}",
                ms(lag.as_micros() as u64),
                processors(interval.node_cpus.or(target)),
                processors(generator)
            ),
        ];
        self.heat.push(interval.intended);
    }

    fn draw(&self) {
        screen::draw(|width, height| self.lines(width, height));
    }

    fn lines(&self, width: usize, height: usize) -> Vec<Line> {
        let row = |name: &str, [offered, sent, ok, failed]: [u64; 4]| {
            format!("{name:<12}{offered:>12}{sent:>12}{ok:>12}{failed:>12}")
        };
        let (passed, length) = self.seconds;
        let of = if length == 0 { String::new() } else { format!(" of {length}") };
        let progress = match self.step.as_str() {
            "" => "getting ready".to_owned(),
            step => {
                format!("{step}, second {passed}{of}{}", if self.is_warm_up { ", warm-up" } else { "" })
            }
        };
        let heading = format!("{:<12}{:>12}{:>12}{:>12}{:>12}", "", "offered", "sent", "done", "failed");
        let table = [progress, heading, row("last second", self.latest), row("total", self.total)];
        let plain = table.into_iter().chain(self.figures.clone()).chain(self.heat.lines(width));
        let mut lines = vec![Line { text: DUE.to_owned(), style: Style::new().dim() }];
        lines.extend(plain.map(|text| Line { text, style: Style::new() }));
        let room = height.saturating_sub(lines.len());
        let said = self.said.iter().skip(self.said.len().saturating_sub(room));
        lines.extend(said.map(|text| Line { text: text.clone(), style: style(text) }));
        lines
    }
}

/// Bad news is red.
fn style(text: &str) -> Style {
    if text.contains("INVALID") || text.contains("NOT sustained") { Style::new().red() } else { Style::new() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hdrhistogram::Histogram;

    const EXPECTED: &str = "
Latency counts from the moment a request was due.
step 1 of 2, 200 requests/s, second 2 of 12, warm-up
                 offered        sent        done      failed
last second          200         199         198           1
total                400         398         396           2
p50 2.0 ms, p90 2.0 ms, p99 2.0 ms, p99.9 50.0 ms, max 50.0 ms
in flight 3, waiting 0, pacer lag 0.1 ms; CPUs: target unknown, generator 0.25
    more |
 1000 ms |
  300 ms |
  100 ms |··
   30 ms |
   10 ms |
    3 ms |██
    1 ms |
  0.3 ms |
second
third";

    #[test]
    fn a_run_on_a_terminal() {
        let mut latencies = Histogram::<u64>::new(3).expect("three digits");
        latencies.record_n(2_000, 198).expect("it resizes");
        latencies.record(50_000).expect("it resizes");
        let second = LoadSecond { offered: 200, sent: 199, ok: 198, failed: 1, ..LoadSecond::default() };
        let second = LoadSecond { warm_up: true, ..second };
        let pacer_lag = Duration::from_micros(140);
        let interval = Interval { in_flight: 3, pacer_lag, ..crate::live::quiet_second(&second, &latencies) };
        let step = "step 1 of 2, 200 requests/s".to_owned();
        let said = ["first", "second", "third"].map(str::to_owned).to_vec();
        let mut view = View { step, seconds: (0, 12), said, ..View::default() };
        view.hear(&interval, (Some(0.25), None));
        view.hear(&interval, (Some(0.25), None));
        // One line too low for all that was said.
        let lines = Vec::from_iter(view.lines(80, 18).iter().map(|line| line.text.trim_end().to_owned()));
        assert_eq!(lines.join("\n"), EXPECTED.trim_start());
        view.hear(&Interval { node_cpus: Some(1.5), ..interval }, (Some(0.25), None));
        assert!(view.figures[1].contains("target 1.50,"), "{}", view.figures[1]);
    }
}
