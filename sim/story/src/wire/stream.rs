//! What one end of a connection has sent, as one stream. It has gaps where bytes were not kept.

use crate::facts::Bytes;
use std::ops::Range;

/// No protocol here has a longer line.
const LONGEST_LINE: usize = 64 << 10;

/// One call that has sent something.
pub(super) struct Write {
    pub(super) fact: usize,
    pub(super) at_ns: u64,
    /// The offset behind its last byte.
    pub(super) end: u64,
}

/// An arrival or a read.
#[derive(Clone, Copy)]
pub(crate) struct Part {
    /// How much the receiver has by then, of a stream or of one message.
    pub(crate) bytes: u64,
    pub(crate) at_ns: u64,
    /// Its place in the facts, which orders the calls of one instant.
    pub(crate) fact: usize,
}

/// Bytes without a gap.
struct Run {
    start: u64,
    kept_before: u64,
    bytes: Vec<u8>,
}

/// How many bytes had come how far, and when. Both rise.
#[derive(Default)]
pub(super) struct Progress(Vec<Part>);

impl Progress {
    pub(super) fn note(&mut self, total: u64, fact: usize, at_ns: u64) {
        if self.0.last().is_none_or(|last| total > last.bytes) {
            self.0.push(Part { bytes: total, at_ns, fact });
        }
    }

    /// The steps that have brought bytes of this range.
    pub(super) fn parts(&self, range: &Range<u64>) -> Vec<Part> {
        let later = &self.0[self.0.partition_point(|it| it.bytes <= range.start)..];
        let steps = later.iter().take(later.partition_point(|it| it.bytes < range.end) + 1);
        steps.map(|it| Part { bytes: it.bytes.min(range.end) - range.start, ..*it }).collect()
    }

    pub(super) fn reached_ns(&self, total: u64) -> Option<u64> {
        self.0.get(self.0.partition_point(|it| it.bytes < total)).map(|it| it.at_ns)
    }
}

#[derive(Default)]
pub(super) struct Stream {
    runs: Vec<Run>,
    writes: Vec<Write>,
    pub(super) arrived: Progress,
    pub(super) read: Progress,
}

impl Stream {
    pub(super) fn push(&mut self, fact: usize, at_ns: u64, bytes: &Bytes) {
        let start = self.length();
        // The offset behind the end stays free, to stand for a message that is cut off.
        let end = start.saturating_add(bytes.length).min(u64::MAX - 1);
        if end == start {
            return;
        }
        let (kept, kept_before) = (first(&bytes.kept, end - start), self.kept_before(start));
        match self.runs.last_mut() {
            Some(run) if run.start + run.bytes.len() as u64 == start => run.bytes.extend(kept),
            _ => self.runs.push(Run { start, kept_before, bytes: kept.to_vec() }),
        }
        self.writes.push(Write { fact, at_ns, end });
    }

    pub(super) fn length(&self) -> u64 {
        self.writes.last().map_or(0, |write| write.end)
    }

    /// The write of the byte at this offset.
    pub(super) fn write_at(&self, at: u64) -> Option<&Write> {
        self.writes.get(self.writes.partition_point(|write| write.end <= at))
    }

    /// From this offset to the next gap.
    pub(super) fn kept_from(&self, at: u64) -> &[u8] {
        self.run_at(at).map_or(&[], |run| &run.bytes[first(&run.bytes, at - run.start).len()..])
    }

    /// How many of these bytes were sent and not kept.
    pub(super) fn missing(&self, range: &Range<u64>) -> u64 {
        range.end - range.start - (self.kept_before(range.end) - self.kept_before(range.start))
    }

    fn kept_before(&self, at: u64) -> u64 {
        self.run_at(at).map_or(0, |run| run.kept_before + first(&run.bytes, at - run.start).len() as u64)
    }

    fn run_at(&self, at: u64) -> Option<&Run> {
        self.runs[..self.runs.partition_point(|run| run.start <= at)].last()
    }
}

/// So many bytes, or all.
pub(super) fn first(bytes: &[u8], count: u64) -> &[u8] {
    &bytes[..usize::try_from(count).map_or(bytes.len(), |count| count.min(bytes.len()))]
}

/// A number in network order.
pub(crate) fn big_endian(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// A number in digits.
pub(super) fn decimal(bytes: &[u8]) -> Option<u64> {
    str::from_utf8(bytes).ok()?.trim().parse().ok()
}

/// Why a message was not read to its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stop {
    /// The stream ends, or has a gap where it says how the message goes on.
    Short,
    /// This is not the protocol.
    Nonsense,
    /// The two ends have agreed on another protocol, which begins here.
    Switch,
}

/// A place in a stream. It moves past all that has been looked at, also in vain, which keeps the time linear.
#[derive(Clone, Copy)]
pub(super) struct Cursor<'a> {
    pub(super) stream: &'a Stream,
    /// Behind the stream's end if a message is longer than what was sent of it.
    pub(super) at: u64,
    /// The fact with which the other end's next message begins.
    pub(super) others_turn: usize,
}

impl<'a> Cursor<'a> {
    pub(super) fn rest(&self) -> &'a [u8] {
        self.stream.kept_from(self.at)
    }

    /// Moves on by `count` bytes, and gives the first of them as far as they are there.
    pub(super) fn take(&mut self, count: u64) -> &'a [u8] {
        let taken = first(self.rest(), count);
        self.at = self.at.saturating_add(count);
        taken
    }

    pub(super) fn exactly(&mut self, count: u64) -> Result<&'a [u8], Stop> {
        let taken = self.take(count.min(self.rest().len() as u64));
        if taken.len() as u64 == count { Ok(taken) } else { Err(Stop::Short) }
    }

    /// Without its end.
    pub(super) fn line(&mut self) -> Result<&'a [u8], Stop> {
        let rest = first(self.rest(), LONGEST_LINE as u64);
        let Some(length) = rest.iter().position(|byte| *byte == b'\n') else {
            self.at += rest.len() as u64;
            return Err(if rest.len() < LONGEST_LINE { Stop::Short } else { Stop::Nonsense });
        };
        self.at += length as u64 + 1;
        Ok(rest[..length].strip_suffix(b"\r").unwrap_or(&rest[..length]))
    }

    /// How many bytes are left of the current write.
    pub(super) fn left_of_write(&self) -> u64 {
        self.stream.write_at(self.at).map_or(0, |write| write.end - self.at)
    }

    /// Whether the next byte was sent without waiting for the other end.
    pub(super) fn goes_on(&self) -> bool {
        self.stream.write_at(self.at).is_some_and(|write| write.fact < self.others_turn)
    }

    /// When the next byte was sent.
    pub(super) fn sent_ns(&self) -> Option<u64> {
        self.stream.write_at(self.at).map(|write| write.at_ns)
    }
}
