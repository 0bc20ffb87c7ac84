//! What is kept of a machine's output: its last lines, and the errors before them. A dump of all stacks may stand between
//! a program's error and its end.

use super::quotes::quoted;
use seedstorm_story::dumps::{ErrorKind, error_of, opens_an_error, reason, steady_part};
use std::collections::VecDeque;

const KEPT_LINES: usize = 200;
/// From the beginning of an error on, which has its innermost frames.
const LINES_OF_AN_ERROR: usize = 80;

struct Line {
    text: String,
    at_ns: u64,
    /// The deaths of its machine until then; `None` if the program has been started again since.
    deaths: Option<u32>,
    /// See [`Log::backdate`].
    was_overtaken: bool,
}

#[derive(Default)]
pub(super) struct Log {
    last: VecDeque<Line>,
    errors: VecDeque<Line>,
    /// How many more lines belong to the latest of those.
    wanted: usize,
}

/// What a program has printed in one life, the oldest line first.
#[derive(Default)]
pub(super) struct Life<'a> {
    lines: Vec<&'a str>,
    /// Those that were overtaken. A good start may print them too, and then nobody ever hears them.
    unfinished: Vec<&'a str>,
    /// The first line that is recent enough for an error in it to count.
    recent: usize,
    /// When the last one was printed.
    pub(super) last_ns: Option<u64>,
}

impl Log {
    pub(super) fn push(&mut self, text: &str, at_ns: u64, deaths: u32) {
        let text = format!("{text:.2000}");
        self.last.push_back(Line { text, at_ns, deaths: Some(deaths), was_overtaken: false });
        let Some(old) = (self.last.len() > KEPT_LINES).then(|| self.last.pop_front()).flatten() else {
            return;
        };
        self.wanted =
            if opens_an_error(&old.text) { LINES_OF_AN_ERROR } else { self.wanted.saturating_sub(1) };
        if self.wanted > 0 {
            self.errors.push_back(old);
            self.errors.drain(..self.errors.len().saturating_sub(KEPT_LINES));
        }
    }

    /// A line without a line break is heard when its program has ended. This moves it up by the lines that were printed
    /// after it.
    #[cfg(feature = "sim")]
    pub(super) fn backdate(&mut self, text: &str, lines: usize) {
        let text = format!("{text:.2000}");
        let Some(place) = self.last.iter().rposition(|line| line.text == text) else { return };
        let earlier = place.saturating_sub(lines);
        let at_ns = self.last[earlier].at_ns;
        if let Some(line) = self.last.remove(place) {
            self.last.insert(earlier, Line { at_ns, was_overtaken: true, ..line });
        }
    }

    pub(super) fn last(&self, count: usize) -> impl Iterator<Item = &str> {
        self.last.iter().skip(self.last.len().saturating_sub(count)).map(|line| &*line.text)
    }

    pub(super) fn life(&self, deaths: u32, recent_ns: u64) -> Life<'_> {
        let own = Vec::from_iter(self.errors.iter().chain(&self.last).filter(|it| it.deaths == Some(deaths)));
        Life {
            lines: own.iter().map(|line| &*line.text).collect(),
            unfinished: own.iter().filter(|line| line.was_overtaken).map(|line| &*line.text).collect(),
            recent: own.partition_point(|line| line.at_ns < recent_ns),
            last_ns: own.last().map(|line| line.at_ns),
        }
    }

    /// What it has so far is not of the next start.
    pub(super) fn end_life(&mut self) {
        self.errors.iter_mut().chain(&mut self.last).for_each(|line| line.deaths = None);
    }
}

impl<'a> Life<'a> {
    /// See [`reason`].
    pub(super) fn reason(&self, takes_any: bool, is_banner: impl Fn(&str) -> bool) -> Option<&'a str> {
        let is_routine =
            |part: &str| is_banner(part) || self.unfinished.iter().any(|line| line.contains(part));
        reason(&self.lines, self.recent, false, &is_banner)
            .or_else(|| reason(&self.lines, self.recent, takes_any, is_routine))
    }

    /// Whether it has said these words again and again, as an access log does, and with no sign of an error.
    pub(super) fn is_routine(&self, words: &str) -> bool {
        self.lines.iter().filter(|line| steady_part(line) == Some(words)).count() > 2
            && reason(&self.lines, self.recent, false, |part| part != words).is_none()
    }

    /// The steady words and the place of a recent exception or panic.
    pub(super) fn exception(&self) -> Option<(&'a str, String)> {
        let recent = &self.lines[self.recent..];
        let error = error_of(recent).filter(|error| error.kind >= ErrorKind::Exception)?;
        Some((steady_part(recent[error.headline])?, error.place?))
    }

    /// Its error with its place, as a quote to follow `evidence`, unless that has all of it already.
    pub(super) fn error_beyond(&self, evidence: &str, is_banner: impl Fn(&str) -> bool) -> Option<String> {
        let recent = &self.lines[self.recent..];
        let error = error_of(recent).filter(|error| !is_banner(recent[error.headline]))?;
        let lines = || error.lines.iter().map(|index| recent[*index]);
        let is_missing = lines().any(|line| !evidence.contains(format!("{line:.300}").trim()));
        is_missing.then(|| quoted(lines()))
    }
}
