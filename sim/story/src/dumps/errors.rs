//! The lines of a log that hold the error of a crash, however much follows them.

use super::frame::{Frame, Owner, own_frame, short, source};
use super::{go, java, python};

/// Of a message.
const MOST_LINES: usize = 3;
/// Between an error and its first frame, or between the parts of one report.
const NEARBY: usize = 12;
const TRACEBACK: &str = "Traceback (most recent call last):";
const GO: [&str; 2] = ["panic: ", "fatal error: "];
/// From the C and C++ libraries, from sanitizers, and from the reports of Redis and of the JVM.
const ASSERTIONS: [&str; 11] = [
    ": Assertion `",
    "Assertion failed: ",
    "*** stack smashing detected",
    "*** buffer overflow detected",
    "double free or corruption",
    "free(): ",
    "malloc(): ",
    "Sanitizer: ",
    "terminate called ",
    "# Guru Meditation: ",
    ") at pc=0x",
];

/// How sure it is that an error has ended its program, the least sure first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ErrorKind {
    /// A log line at the level of errors.
    Logged,
    /// The kernel's report of a process that a signal has killed.
    Signal,
    /// An exception with its stack, or a log line at a fatal level. Programs also go on after those.
    Exception,
    /// A panic, a failed assertion, or a runtime's fatal error.
    Fatal,
}

/// An error in a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// How sure it is.
    pub kind: ErrorKind,
    /// The index of the line that says what it is.
    pub headline: usize,
    /// That one, the rest of its message, and the lines of its place; in the order of the log.
    pub lines: Vec<usize>,
    /// The innermost frame of the program's own code: `main.reserve (stock/main.go:88)`.
    pub place: Option<String>,
    /// The index after its last line, with its stack.
    pub(super) end: usize,
}

impl Error {
    fn new(kind: ErrorKind, headline: usize) -> Error {
        Error { kind, headline, lines: vec![headline], place: None, end: headline + 1 }
    }

    fn with(mut self, lines: impl IntoIterator<Item = usize>) -> Error {
        self.lines.extend(lines);
        self.lines.sort_unstable();
        self.lines.dedup();
        self.end = self.lines.last().map_or(self.end, |last| self.end.max(last + 1));
        self
    }

    /// `frames` has the innermost one first, and each has so many lines.
    fn at(self, frames: &[Frame<'_>], lines_each: usize) -> Error {
        let end = frames.iter().map(|frame| frame.line + lines_each).fold(self.end, usize::max);
        let Some(own) = frames.get(own_frame(frames).unwrap_or(0)) else { return self };
        Error { place: Some(own.to_string()), end, ..self }.with(own.line..own.line + lines_each)
    }
}

fn is_indented(line: &str) -> bool {
    line.starts_with([' ', '\t'])
}

/// `12. DB::Server::main() @ 0x1f`, or `#3 0x7f in main`.
pub(super) fn is_numbered_frame(line: &str) -> bool {
    let word = line.split_whitespace().next().unwrap_or_default();
    let digits = word.strip_prefix('#').or_else(|| word.strip_suffix('.')).unwrap_or_default();
    digits.starts_with(|it: char| it.is_ascii_digit()) && digits.parse::<f32>().is_ok()
}

fn following(lines: &[&str], at: usize, is_wanted: impl Fn(&str) -> bool) -> Option<usize> {
    (at + 1..lines.len()).take(NEARBY).find(|next| is_wanted(lines[*next]))
}

fn of_go(lines: &[&str], at: usize) -> Option<Error> {
    let is_signal =
        || lines[at].starts_with("SIG") && lines.get(at + 1).is_some_and(|it| it.starts_with("PC=0x"));
    (GO.iter().any(|start| lines[at].starts_with(start)) || is_signal()).then_some(())?;
    let error = Error::new(ErrorKind::Fatal, at).with(following(lines, at, |it| it.starts_with("[signal ")));
    // The runtime's own stack may come first.
    let mut later = (at + 1..lines.len()).take(20 * NEARBY);
    let header = later.find(|next| go::header(lines[*next]).is_some_and(|(id, _)| id > 0));
    Some(error.at(&header.map_or_else(Vec::new, |header| go::frames(lines, header + 1)), 2))
}

fn of_rust(lines: &[&str], at: usize) -> Option<Error> {
    let rest = lines[at].strip_prefix("thread '")?;
    if rest.ends_with("has overflowed its stack") {
        return Some(Error::new(ErrorKind::Fatal, at));
    }
    let source = rest.split_once(" panicked at ")?.1;
    // What follows a panic in a function that cannot unwind is another one, which says nothing.
    if source.contains("core/src/panicking.rs") {
        return None;
    }
    let is_message = |next: &usize| {
        !lines[*next].is_empty()
            && !["note: ", "stack backtrace:"].iter().any(|it| lines[*next].starts_with(it))
    };
    let message = (at + 1..lines.len()).take(if source.ends_with(':') { MOST_LINES } else { 0 });
    let place = source.rsplit(' ').next().map(|place| short(place.trim_end_matches(':')).to_owned());
    Some(Error { place, ..Error::new(ErrorKind::Fatal, at) }.with(message.take_while(is_message)))
}

/// `KeyError: 7`, `socket.timeout: timed out` or `KeyboardInterrupt`, and not `INFO:root:started`.
fn names_an_exception(line: &str) -> bool {
    let name = line.split(':').next().unwrap_or_default();
    name.chars().all(|letter| letter.is_alphanumeric() || "_.<>".contains(letter))
        && name.contains(char::is_lowercase)
        && name.contains(|letter: char| letter.is_uppercase() || letter == '.')
}

fn of_python(lines: &[&str], at: usize) -> Option<Error> {
    if lines[at].starts_with("Fatal Python error: ") {
        let first = following(lines, at, |line| line.starts_with("Current thread "));
        let frames = first.map_or_else(Vec::new, |first| python::frames(lines, first + 1));
        return Some(Error::new(ErrorKind::Fatal, at).at(&frames, 1));
    }
    lines[at].ends_with(TRACEBACK).then_some(())?;
    // Other threads may print between its lines.
    let mut own = (at + 1..lines.len()).take_while(|next| !lines[*next].ends_with(TRACEBACK));
    let headline = own.find(|next| names_an_exception(lines[*next]))?;
    let frames = Vec::from_iter((at + 1..headline).rev().filter_map(|it| python::frame(lines[it], it)));
    let own = frames.get(own_frame(&frames).unwrap_or(0))?.line;
    let has_source = own + 1 < headline && python::frame(lines[own + 1], 0).is_none();
    Some(Error::new(ErrorKind::Exception, headline).at(&frames, 1).with(has_source.then_some(own + 1)))
}

/// `at serve (/app/main.js:7:11)`, or only its place.
fn node_frame(text: &str, line: usize) -> Option<Frame<'_>> {
    let call = text.trim_start().strip_prefix("at ")?.trim_end_matches(" {");
    let (function, file) = call.split_once(" (").unwrap_or(("<anonymous>", call));
    let owner = match () {
        () if file.contains("node_modules/") => Owner::Library,
        () if file.starts_with("node:") || !file.contains('/') => Owner::Runtime,
        () => Owner::Program,
    };
    let whole =
        file.split(')').next().unwrap_or(file).trim_start_matches("async ").trim_start_matches("file://");
    let source = whole.rsplit_once(':').and_then(|(without_its_column, _)| source(without_its_column));
    Some(Frame { function, place: short(file.trim_end_matches(')')).to_owned(), source, owner, line })
}

/// A frame of Java or of Node.
pub(super) fn call(text: &str, line: usize) -> Option<Frame<'_>> {
    java::frame(text, line).or_else(|| node_frame(text, line))
}

pub(super) fn is_call(line: &str) -> bool {
    is_indented(line) && line.trim_start().starts_with("at ")
}

/// Of Java and of Node. The root cause of a chain comes last, and so wins.
fn of_exception(lines: &[&str], at: usize) -> Option<Error> {
    let is_named = lines[at].contains("Exception") || lines[at].contains("Error");
    (!is_indented(lines[at]) && is_named || lines[at].starts_with("Caused by: ")).then_some(())?;
    let is_end = |next: &usize| is_indented(lines[*next]) && lines[*next].trim_start().starts_with("... ");
    let first = (at + 1..lines.len()).take(MOST_LINES).find(|next| is_call(lines[*next]) || is_end(next))?;
    let calls = (first..lines.len()).take_while(|next| is_call(lines[*next]));
    let frame = |it: usize| call(lines[it], it);
    Some(Error::new(ErrorKind::Exception, at).with(at..first).at(&Vec::from_iter(calls.filter_map(frame)), 1))
}

fn is_assertion(line: &str) -> bool {
    let is_of_redis = line.contains("# ==> ") && line.ends_with("is not true");
    is_of_redis || line.starts_with("TRAP: ") || ASSERTIONS.iter().any(|sign| line.contains(sign))
}

fn of_assertion(lines: &[&str], at: usize) -> Option<Error> {
    if lines[at].contains(" crashed by signal: ") {
        // A failed assertion of Redis ends in a signal, within the same report.
        let is_consequence = lines[..at].iter().rev().take(NEARBY).any(|line| is_assertion(line));
        let address = following(lines, at, |line| line.contains("# Accessing address: "));
        return (!is_consequence).then(|| Error::new(ErrorKind::Fatal, at).with(address));
    }
    is_assertion(lines[at]).then_some(())?;
    let what = lines.get(at + 1).filter(|line| line.trim_start().starts_with("what(): ")).map(|_| at + 1);
    Some(Error::new(ErrorKind::Fatal, what.unwrap_or(at)).with([at]))
}

/// `db (pid 100) crashed with SIGSEGV`, with frames such as `#2 append (log.c:17)`.
fn of_signal(lines: &[&str], at: usize) -> Option<Error> {
    lines[at].contains(") crashed with SIG").then_some(())?;
    let mut frames = (at + 1..lines.len()).take_while(|next| lines[*next].trim_start().starts_with('#'));
    let own = frames.find(|next| !lines[*next].contains("libc.so") && !lines[*next].contains("?? ("));
    let place = own.and_then(|own| Some(lines[own].trim_start().split_once(' ')?.1.to_owned()));
    Some(Error { place, ..Error::new(ErrorKind::Signal, at) }.with(own))
}

/// Of a log line, in the spellings of the common logging libraries.
fn level(line: &str) -> Option<ErrorKind> {
    let head = &line[..line.char_indices().nth(160).map_or(line.len(), |(end, _)| end)];
    let is_separator = |letter: char| !(letter.is_ascii_alphabetic() || letter == '_');
    let (mut before, mut at) = ("", 0);
    for piece in head.split_inclusive(is_separator) {
        let word = piece.trim_end_matches(is_separator);
        let is_marked = ["level", "severity", "lvl"].contains(&before)
            || head[..at].ends_with(['<', '['])
            || !word.contains(|letter: char| letter.is_ascii_lowercase());
        let is = |names: &[&str]| is_marked && names.iter().any(|name| name.eq_ignore_ascii_case(word));
        if is(&["fatal", "ftl", "panic", "critical", "crit", "emerg"]) {
            return Some(ErrorKind::Exception);
        } else if is(&["error", "err", "severe"]) {
            return Some(ErrorKind::Logged);
        } else if is(&[
            "warning",
            "warn",
            "wrn",
            "notice",
            "log",
            "information",
            "info",
            "inf",
            "debug",
            "trace",
        ]) {
            return None;
        }
        (before, at) = (if word.is_empty() { before } else { word }, at + piece.len());
    }
    None
}

fn of_level(lines: &[&str], at: usize) -> Option<Error> {
    let kind = level(lines[at]).filter(|_| !is_indented(lines[at]) && !is_numbered_frame(lines[at]))?;
    let has_stack =
        following(lines, at, |line| !line.is_empty()).is_some_and(|it| is_numbered_frame(lines[it]));
    Some(Error::new(if has_stack { ErrorKind::Exception } else { kind }, at))
}

/// Whether [`error_of`] may want this line and the next ones. For whoever cannot keep a whole log.
pub fn opens_an_error(line: &str) -> bool {
    let signs = ["Exception", "Error", "Traceback", "panic", "fatal error", "rror: ", " crashed "];
    !is_indented(line) && (line.starts_with("SIG") || signs.iter().any(|sign| line.contains(sign)))
        || is_assertion(line)
        || level(line).is_some()
}

/// The error that has most likely ended a program: the last one of the surest kind. `lines` has the oldest first.
pub fn error_of(lines: &[&str]) -> Option<Error> {
    let readers = [of_go, of_rust, of_python, of_assertion, of_signal, of_exception, of_level];
    let errors = (0..lines.len()).filter_map(|at| readers.iter().find_map(|read| read(lines, at)));
    // A fatal line right after an exception is its farewell; one after another fatal line goes on with that.
    errors.reduce(|best, next| {
        let is_sequel = next.kind == ErrorKind::Exception && next.place.is_none() && next.lines.len() == 1;
        let is_sequel =
            is_sequel && best.kind == next.kind && !lines[next.headline].starts_with("Caused by: ");
        if is_sequel && next.headline < best.end + MOST_LINES {
            Error { end: best.end.max(next.end), ..best }
        } else if next.kind >= best.kind {
            next
        } else {
            best
        }
    })
}
