//! How far a long command has come: a bar in a terminal, and a plain line now and then in a log.

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use parking_lot::Mutex;
use seedstorm::campaign::{News, SweepOptions, status};
use seedstorm_console::eprintln;
use std::io::IsTerminal;
use std::sync::Arc;
use std::time::Duration;

/// Between two lines in a log. A command that takes less prints none.
const INTERVAL: Duration = Duration::from_secs(15);

/// When the work ends.
#[derive(Clone, Copy)]
enum End {
    /// After so many pieces.
    Count(u64),
    /// After this time, or sooner.
    Time(Duration),
    /// After as many pieces as the bar is long, which is learned on the way.
    Estimated,
    Unknown,
}

/// What a bar counts, and up to where.
struct Work {
    /// `seeds`, `plans` or `runs`.
    pieces: String,
    end: End,
}

/// A bar for this many seeds. In a log it is a line every 15 seconds.
pub fn bar(seeds: u64) -> ProgressBar {
    Work { pieces: "seeds".into(), end: End::Count(seeds) }.show()
}

/// A bar for as many seeds or plans as there will be.
pub fn endless_bar(what: &str) -> ProgressBar {
    Work { pieces: what.into(), end: End::Unknown }.show()
}

/// A bar for as many seeds or plans as fit into a time.
pub(crate) fn timed_bar(what: &str, lasts: Duration) -> ProgressBar {
    Work { pieces: what.into(), end: End::Time(lasts) }.show()
}

/// The bar of a campaign's seeds. If that ends with the sweep of a flow, it counts its trials instead.
#[derive(Clone)]
pub(crate) struct SeedsBar {
    bar: ProgressBar,
    counts_trials: bool,
    /// What it says of the seeds, and of the sweep if it does not count them.
    message: Arc<Mutex<[String; 2]>>,
}

impl SeedsBar {
    pub(crate) fn new(options: &SweepOptions, counts_trials: bool) -> Self {
        let bar = match options.lasts {
            Some(lasts) => timed_bar("seeds", lasts),
            None if counts_trials => Work { pieces: "trials".into(), end: End::Estimated }.show(),
            None => bar(options.seeds),
        };
        SeedsBar { bar, counts_trials, message: Arc::default() }
    }

    pub(crate) fn hear(&self, news: News<'_>) {
        match news {
            News::Unconfirmed(words) => self.say(&format!("unconfirmed: {words}")),
            News::Trials(done, all) if self.counts_trials => {
                self.bar.set_length(all);
                self.bar.set_position(done);
                // The boot says nothing about the time that trials take.
                if done == 0 {
                    self.bar.reset_elapsed();
                }
            }
            News::Trials(done, all) if done < all => {
                self.set(1, format!("{done} of the sweep's {all} trials"))
            }
            News::Trials(..) => self.set(1, "the sweep is done".to_owned()),
        }
    }

    /// A hidden bar would keep it to itself, and a job may be killed before its report.
    pub(crate) fn say(&self, line: &str) {
        if self.bar.is_hidden() { eprintln!("{line}") } else { self.bar.println(line) }
    }

    pub(crate) fn count_a_seed(&self, message: String) {
        self.set(0, message);
        self.bar.inc(u64::from(!self.counts_trials));
    }

    fn set(&self, place: usize, words: String) {
        let mut message = self.message.lock();
        message[place] = words;
        self.bar.set_message(
            Vec::from_iter(message.iter().map(String::as_str).filter(|it| !it.is_empty())).join("; "),
        );
    }

    pub(crate) fn finish(&self) {
        self.bar.finish_and_clear();
    }
}

/// Shows work that has nothing to count, such as one long run, until it is dropped.
pub struct Waiting(ProgressBar);

impl Waiting {
    /// `doing` is a phrase such as `starting the system`.
    pub fn new(doing: &'static str) -> Self {
        let bar =
            if std::io::stderr().is_terminal() { ProgressBar::new_spinner() } else { ProgressBar::hidden() };
        bar.set_message(doing);
        if bar.is_hidden() {
            let line =
                |bar: &ProgressBar| format!("progress: {}; {} so far", bar.message(), rounded(bar.elapsed()));
            every(INTERVAL, &bar, move |bar| eprintln!("{}", line(bar)));
        } else if let Ok(style) = ProgressStyle::with_template("{spinner} {msg}, {elapsed} so far") {
            bar.set_style(style);
            bar.enable_steady_tick(Duration::from_millis(250));
        }
        Waiting(bar)
    }

    /// The work has gone on to this.
    pub fn now(&self, doing: &'static str) {
        self.0.set_message(doing);
    }

    /// For what is printed in the meantime.
    pub fn aside<T>(&self, print: impl FnOnce() -> T) -> T {
        self.0.suspend(print)
    }
}

impl Drop for Waiting {
    fn drop(&mut self) {
        self.0.finish_and_clear();
    }
}

/// From a timer, because a seed may take minutes. It ends with the bar.
fn every(interval: Duration, bar: &ProgressBar, tell: impl Fn(&ProgressBar) + Send + 'static) {
    let bar = bar.downgrade();
    // Without a thread there are no such lines, and the work goes on.
    let _ = std::thread::Builder::new().name("progress".into()).spawn(move || {
        loop {
            std::thread::sleep(interval);
            let Some(bar) = bar.upgrade().filter(|bar| !bar.is_finished()) else { return };
            tell(&bar);
        }
    });
}

impl Work {
    fn show(self) -> ProgressBar {
        if std::io::stderr().is_terminal() {
            return self.drawn();
        }
        let bar = ProgressBar::hidden();
        self.log(&bar, INTERVAL, |line| eprintln!("{line}"));
        bar
    }

    fn drawn(&self) -> ProgressBar {
        let pieces = &self.pieces;
        let (length, template) = match self.end {
            End::Count(_) | End::Estimated => (
                if let End::Count(all) = self.end { all } else { 0 },
                format!(
                    "{{msg:32}} [{{bar:40}}] {{pos}}/{{len}} {pieces}, {{per_sec}}, {{eta}} left{{boot}}"
                ),
            ),
            _ => (
                0,
                format!(
                    "{{msg:32}} {{spinner}} {{pos}} {pieces} in {{elapsed}}, {{per_sec}}{{left}}{{boot}}"
                ),
            ),
        };
        // A template that did not parse would still count.
        let mut style =
            ProgressStyle::with_template(&template).unwrap_or_else(|_| ProgressStyle::default_bar());
        style = style.with_key("boot", |state: &indicatif::ProgressState, text: &mut dyn std::fmt::Write| {
            let _ = doing(state.pos()).iter().try_for_each(|words| write!(text, "; {words}"));
        });
        // Aims differ too much for the bar's own estimate, which goes by the latest ones.
        if let End::Estimated = self.end {
            style =
                style.with_key("eta", |state: &indicatif::ProgressState, text: &mut dyn std::fmt::Write| {
                    let left = time_left(state.pos().max(1), state.len().unwrap_or(0), state.elapsed());
                    let _ = write!(text, "{}", rounded(left));
                });
        }
        if let End::Time(lasts) = self.end {
            let left = move |state: &indicatif::ProgressState, text: &mut dyn std::fmt::Write| {
                let _ = write!(text, ", {} left", rounded(lasts.saturating_sub(state.elapsed())));
            };
            style = style.with_key("left", left);
        }
        let bar = ProgressBar::with_draw_target(Some(length), ProgressDrawTarget::stderr());
        bar.set_style(style.progress_chars("=> "));
        bar.enable_steady_tick(Duration::from_millis(250));
        bar
    }

    fn log(self, bar: &ProgressBar, interval: Duration, say: impl Fn(String) + Send + 'static) {
        every(interval, bar, move |bar| {
            let end = match (self.end, bar.length()) {
                (End::Estimated, Some(all)) => End::Count(all),
                (end, _) => end,
            };
            let work = Work { pieces: self.pieces.clone(), end };
            say(work.line(bar.position(), bar.elapsed(), &bar.message(), doing(bar.position())));
        });
    }

    fn line(&self, done: u64, elapsed: Duration, message: &str, doing: Option<String>) -> String {
        let all = if let End::Count(all) = self.end { format!(" of {all}") } else { String::new() };
        let mut parts = vec![format!("{done}{all} {} done in {}", self.pieces, rounded(elapsed))];
        parts.extend((!message.is_empty()).then(|| message.to_owned()));
        parts.extend(
            doing.or_else(|| (done == 0 && message.is_empty()).then(|| "the system is starting".into())),
        );
        match self.end {
            End::Count(all) if (1..all).contains(&done) => {
                parts.push(format!("about {} left", rounded(time_left(done, all, elapsed))));
            }
            End::Time(lasts) if elapsed < lasts => parts.push(format!("{} left", rounded(lasts - elapsed))),
            End::Time(_) => parts.push("the last runs are ending".into()),
            End::Count(_) | End::Estimated | End::Unknown => {}
        }
        format!("progress: {}", parts.join("; "))
    }
}

fn time_left(done: u64, all: u64, elapsed: Duration) -> Duration {
    let left = elapsed.as_secs_f64() * all.saturating_sub(done) as f64 / done as f64;
    Duration::try_from_secs_f64(left).unwrap_or(Duration::MAX)
}

/// What the work waits for, where its count does not show that.
fn doing(done: u64) -> Option<String> {
    status::unconfirmed().or_else(|| status::latest().filter(|_| done == 0))
}

/// `45s`, `3m 20s` or `2h 5m`.
fn rounded(time: Duration) -> String {
    match time.as_secs() {
        seconds @ ..60 => format!("{seconds}s"),
        seconds @ ..3600 => format!("{}m {}s", seconds / 60, seconds % 60),
        seconds => format!("{}h {}m", seconds / 3600, seconds / 60 % 60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seeds(end: End) -> Work {
        Work { pieces: "seeds".into(), end }
    }

    #[test]
    fn a_line_says_how_far_it_is_and_what_is_left() {
        let line =
            |end, done, seconds, message| seeds(end).line(done, Duration::from_secs(seconds), message, None);
        let minute = End::Time(Duration::from_secs(60));
        assert_eq!(
            line(End::Count(100), 0, 15, ""),
            "progress: 0 of 100 seeds done in 15s; the system is starting"
        );
        assert_eq!(
            line(End::Count(100), 20, 50, "1 failed"),
            "progress: 20 of 100 seeds done in 50s; 1 failed; about 3m 20s left"
        );
        assert_eq!(line(minute, 7, 15, "1 failed"), "progress: 7 seeds done in 15s; 1 failed; 45s left");
        assert_eq!(line(minute, 7, 7500, ""), "progress: 7 seeds done in 2h 5m; the last runs are ending");
        assert!(line(End::Count(u64::MAX), 1, 15, "").ends_with("m left"));
        assert_eq!(
            seeds(End::Unknown).line(
                0,
                Duration::from_secs(15),
                "testing a.toml",
                Some("starting db".into())
            ),
            "progress: 0 seeds done in 15s; testing a.toml; starting db"
        );
    }

    #[test]
    fn lines_come_while_no_seed_ends_and_stop_with_the_bar() {
        let (bar, (say, lines)) = (ProgressBar::hidden(), std::sync::mpsc::sync_channel(0));
        seeds(End::Count(9)).log(&bar, Duration::from_millis(1), move |line| say.send(line).unwrap());
        assert!(lines.iter().take(2).all(|line| line.ends_with("the system is starting")));
        bar.inc(1);
        assert!(lines.iter().take(2).any(|line| line.starts_with("progress: 1 of 9 seeds")));
        bar.finish_and_clear();
        assert!(lines.iter().count() <= 1, "only one that was under way");
    }
}
