//! A frame of a stack, and whose code it is.

use std::fmt;

/// The likeliest place of a bug first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Owner {
    Program,
    Library,
    /// Or the standard library.
    Runtime,
}

#[derive(Clone, Debug)]
pub(super) struct Frame<'a> {
    pub(super) function: &'a str,
    /// `stock/main.go:88`.
    pub(super) place: String,
    /// Its whole path, and its number there.
    pub(super) source: Option<(&'a str, u32)>,
    pub(super) owner: Owner,
    /// The index of its first line.
    pub(super) line: usize,
}

impl fmt::Display for Frame<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.function, self.place)
    }
}

/// The innermost one of the program, or else of a library.
pub(super) fn own_frame(frames: &[Frame<'_>]) -> Option<usize> {
    let first = |owner| frames.iter().position(|frame| frame.owner == owner);
    first(Owner::Program).or_else(|| first(Owner::Library))
}

/// A file with its directory. What comes before that differs from host to host.
pub(super) fn short(path: &str) -> &str {
    path.rmatch_indices('/').nth(1).map_or(path, |(at, _)| &path[at + 1..])
}

/// The parts of `/app/main.go:88`.
pub(super) fn source(place: &str) -> Option<(&str, u32)> {
    place.rsplit_once(':').and_then(|(file, line)| Some((file, line.parse().ok()?)))
}

/// `0x1f`, or `31`.
pub(super) fn number(text: &str) -> Option<u64> {
    text.strip_prefix("0x").map_or_else(|| text.parse().ok(), |digits| u64::from_str_radix(digits, 16).ok())
}
