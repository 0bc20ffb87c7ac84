//! What one end of a connection has sent, as one stream. It has gaps where bytes were not kept.

use std::ops::Range;

/// No protocol here has a longer line.
const LONGEST_LINE: usize = 64 << 10;
/// How much of a frame's content is waited for on a connection in use.
const LONGEST_CONTENT: u64 = 128 << 10;

/// One call that has sent something.
pub(crate) struct Write {
    pub(crate) fact: usize,
    pub(crate) at_ns: u64,
    /// The offset behind its last byte.
    pub(crate) end: u64,
}

/// An arrival or a read.
#[derive(Clone, Copy)]
pub struct Part {
    /// How much the receiver has by then, of a stream or of one message.
    pub bytes: u64,
    /// When it happens.
    pub at_ns: u64,
    /// Its place in the facts, which orders the calls of one instant.
    pub fact: usize,
}

/// Bytes without a gap.
struct Run {
    start: u64,
    kept_before: u64,
    bytes: Vec<u8>,
}

/// How many bytes had come how far, and when. Both rise.
#[derive(Default)]
pub struct Progress(Vec<Part>);

impl Progress {
    /// Adds that `total` bytes have come so far.
    pub fn note(&mut self, total: u64, fact: usize, at_ns: u64) {
        if self.0.last().is_none_or(|last| total > last.bytes) {
            self.0.push(Part { bytes: total, at_ns, fact });
        }
    }

    /// The steps that have brought bytes of this range.
    pub fn parts(&self, range: &Range<u64>) -> Vec<Part> {
        let later = &self.0[self.0.partition_point(|it| it.bytes <= range.start)..];
        let steps = later.iter().take(later.partition_point(|it| it.bytes < range.end) + 1);
        steps.map(|it| Part { bytes: it.bytes.min(range.end) - range.start, ..*it }).collect()
    }

    /// When so many bytes had come.
    pub fn reached_ns(&self, total: u64) -> Option<u64> {
        self.0.get(self.0.partition_point(|it| it.bytes < total)).map(|it| it.at_ns)
    }
}

/// What one end has sent.
#[derive(Default)]
pub struct Stream {
    runs: Vec<Run>,
    writes: Vec<Write>,
    /// How much of it has arrived at the other machine.
    pub arrived: Progress,
    /// How much of it the other program has read.
    pub read: Progress,
}

impl Stream {
    /// Adds a write of `length` bytes, of which the first were `kept`. `fact` orders the writes of both ends.
    pub fn push(&mut self, (fact, at_ns): (usize, u64), length: u64, kept: &[u8]) {
        let start = self.length();
        // The offset behind the end stays free, to stand for a message that is cut off.
        let end = start.saturating_add(length).min(u64::MAX - 1);
        if end == start {
            return;
        }
        let (kept, kept_before) = (first(kept, end - start), self.kept_before(start));
        match self.runs.last_mut() {
            Some(run) if run.start + run.bytes.len() as u64 == start => run.bytes.extend(kept),
            _ => self.runs.push(Run { start, kept_before, bytes: kept.to_vec() }),
        }
        self.writes.push(Write { fact, at_ns, end });
    }

    /// Frees what has been decoded of a stream without gaps.
    pub(crate) fn forget_before(&mut self, at: u64) {
        let at = at.min(self.length());
        if let [run] = &mut self.runs[..] {
            run.bytes.drain(..(at - run.start) as usize);
            (run.start, run.kept_before) = (at, at);
        }
        let done = self.writes.partition_point(|write| write.end < at);
        self.writes.drain(..done);
    }

    pub(crate) fn length(&self) -> u64 {
        self.writes.last().map_or(0, |write| write.end)
    }

    /// The write of the byte at this offset.
    pub(crate) fn write_at(&self, at: u64) -> Option<&Write> {
        self.writes.get(self.writes.partition_point(|write| write.end <= at))
    }

    /// From this offset to the next gap.
    pub(crate) fn kept_from(&self, at: u64) -> &[u8] {
        self.run_at(at).map_or(&[], |run| &run.bytes[first(&run.bytes, at - run.start).len()..])
    }

    /// How many of these bytes were sent and not kept.
    pub(crate) fn missing(&self, range: &Range<u64>) -> u64 {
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
pub(crate) fn first(bytes: &[u8], count: u64) -> &[u8] {
    &bytes[..usize::try_from(count).map_or(bytes.len(), |count| count.min(bytes.len()))]
}

/// A number in network order.
pub(crate) fn big_endian(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// A number with its lowest byte first.
pub(crate) fn little_endian(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// Takes a string that ends with a zero.
pub(crate) fn take_string<'a>(bytes: &mut &'a [u8]) -> &'a [u8] {
    let (string, rest) = bytes.split_at(bytes.iter().position(|byte| *byte == 0).unwrap_or(bytes.len()));
    *bytes = rest.get(1..).unwrap_or_default();
    string
}

/// `None` if there are no bytes.
pub(crate) fn text(bytes: &[u8]) -> Option<String> {
    (!bytes.is_empty()).then(|| String::from_utf8_lossy(bytes).into_owned())
}

/// A number in digits.
pub(crate) fn decimal(bytes: &[u8]) -> Option<u64> {
    str::from_utf8(bytes).ok()?.trim().parse().ok()
}

/// Why a message was not read to its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// The stream ends, or has a gap where it says how the message goes on.
    Short,
    /// This is not the protocol.
    Nonsense,
    /// The two ends have agreed on another protocol, which begins here.
    Switch,
}

/// A place in a stream. It moves past all that has been looked at, also in vain, which keeps the time linear.
#[derive(Clone, Copy)]
pub(crate) struct Cursor<'a> {
    pub(crate) stream: &'a Stream,
    /// Behind the stream's end if a message is longer than what was sent of it.
    pub(crate) at: u64,
    /// The fact with which the other end's next message begins.
    pub(crate) others_turn: usize,
    /// On a connection in use, where reading goes on after [`Stop::Short`].
    pub(crate) settled: Option<u64>,
}

impl<'a> Cursor<'a> {
    /// Whether more may come.
    pub(crate) fn is_live(&self) -> bool {
        self.settled.is_some()
    }

    /// Says that all before it has been taken into account.
    pub(crate) fn settle(&mut self) {
        self.settled = self.settled.and(Some(self.at));
    }

    /// Whether the message of this result has to be read again when more has come.
    pub(crate) fn must_wait<T>(&self, result: &Result<T, Stop>) -> bool {
        self.is_live() && matches!(result, Err(Stop::Short))
    }

    /// As [`Cursor::take`], but on a connection in use it waits for the beginning of the content.
    pub(crate) fn content(&mut self, count: u64) -> Result<&'a [u8], Stop> {
        let most = if self.is_live() { count.min(LONGEST_CONTENT) } else { count };
        let is_short = self.is_live() && (self.rest().len() as u64) < most;
        if is_short { Err(Stop::Short) } else { Ok(first(self.take(count), most)) }
    }

    pub(crate) fn rest(&self) -> &'a [u8] {
        self.stream.kept_from(self.at)
    }

    /// Moves on by `count` bytes, and gives the first of them as far as they are there.
    pub(crate) fn take(&mut self, count: u64) -> &'a [u8] {
        let taken = first(self.rest(), count);
        self.at = self.at.saturating_add(count);
        taken
    }

    pub(crate) fn exactly(&mut self, count: u64) -> Result<&'a [u8], Stop> {
        let taken = self.take(count.min(self.rest().len() as u64));
        if taken.len() as u64 == count { Ok(taken) } else { Err(Stop::Short) }
    }

    /// Without its end.
    pub(crate) fn line(&mut self) -> Result<&'a [u8], Stop> {
        let rest = first(self.rest(), LONGEST_LINE as u64);
        let Some(length) = rest.iter().position(|byte| *byte == b'\n') else {
            self.at += rest.len() as u64;
            return Err(if rest.len() < LONGEST_LINE { Stop::Short } else { Stop::Nonsense });
        };
        self.at += length as u64 + 1;
        Ok(rest[..length].strip_suffix(b"\r").unwrap_or(&rest[..length]))
    }

    /// How many bytes are left of the current write.
    pub(crate) fn left_of_write(&self) -> u64 {
        self.stream.write_at(self.at).map_or(0, |write| write.end - self.at)
    }

    /// Whether the next byte was sent without waiting for the other end.
    pub(crate) fn goes_on(&self) -> bool {
        self.stream.write_at(self.at).is_some_and(|write| write.fact < self.others_turn)
    }

    /// When the next byte was sent.
    pub(crate) fn sent_ns(&self) -> Option<u64> {
        self.stream.write_at(self.at).map(|write| write.at_ns)
    }
}
