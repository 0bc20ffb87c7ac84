//! Reads an HTTP/1.1 answer as its bytes arrive, and looks at none of them more than twice. Pure.
//!
//! It is as lenient as curl. Nothing is passed on to another server, so a loose reading smuggles nothing.

use crate::connection::HEAD_BYTES_MAX;
use crate::connection::answer::Answer;
use crate::connection::events::{self, Events};
use crate::connection::fields::{each_line, is, is_blank, items, line, value};
use bytes::{Buf, BytesMut};
use memchr::{memchr, memrchr};

/// Most memory that is set aside on the word of a `content-length`.
const RESERVED_BYTES_MAX: u64 = 1 << 20;
const NOT_HTTP: &str = "the answer is not HTTP/1.1; the service may expect TLS, HTTP/2 or another protocol";

/// Why these bytes are no answer. It never quotes them.
type Garbage = &'static str;

/// What comes next.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Next {
    Head,
    /// So many bytes, the last of the body.
    Bytes(u64),
    /// Body, until the connection ends.
    Rest,
    ChunkSize,
    /// So many bytes of a chunk.
    Chunk(u64),
    ChunkEnd,
    Trailer,
    Nothing,
}

pub(super) struct Reader {
    next: Next,
    /// Bytes at the front of the buffer that are known not to end the head, or the line.
    searched: usize,
    /// The answer to HEAD has no body, whatever length it names.
    to_head: bool,
    has_begun: bool,
    stays_open: bool,
    has_events: bool,
    answer: Answer,
}

/// The HTTP/1.1 answer in the `pieces` that a connection brought before it ended. For fuzzing and tests.
///
/// # Errors
/// Why they hold none.
#[doc(hidden)]
pub fn read_answer<'a>(pieces: impl IntoIterator<Item = &'a [u8]>) -> Result<Answer, &'static str> {
    let (mut reader, mut buffer) = (Reader::new(false), BytesMut::new());
    let mut events = Events::default();
    for piece in pieces {
        buffer.extend_from_slice(piece);
        let is_whole = reader.read(&mut buffer)?;
        if reader.has_enough(&mut events) || is_whole {
            return Ok(reader.answer);
        }
    }
    reader.end().map(|()| reader.answer)
}

impl Reader {
    pub(super) fn new(to_head: bool) -> Self {
        let answer = Answer::new(0, Vec::new());
        Self {
            next: Next::Head,
            searched: 0,
            to_head,
            has_begun: false,
            stays_open: false,
            has_events: false,
            answer,
        }
    }

    /// Whether a byte has come.
    pub(super) fn has_begun(&self) -> bool {
        self.has_begun
    }

    /// Notes the server-sent events that have come. True if the answer ends with them, and so does its connection.
    pub(super) fn has_enough(&mut self, events: &mut Events) -> bool {
        let has_enough = self.has_events && events.read(&self.answer.body);
        self.stays_open &= !has_enough || self.next == Next::Nothing;
        has_enough
    }

    /// The answer, and whether the server keeps the connection.
    pub(super) fn finish(self) -> (Answer, bool) {
        (self.answer, self.stays_open)
    }

    /// The connection has ended.
    pub(super) fn end(&self) -> Result<(), Garbage> {
        match self.next {
            Next::Rest | Next::Nothing => Ok(()),
            Next::Head if !self.has_begun => Err("the server closed the connection without an answer"),
            Next::Head => Err("the server closed the connection within the head of its answer"),
            _ => Err("the server closed the connection before the end of the body"),
        }
    }

    /// Takes what it can from the front of `buffer`. True once the answer is whole.
    pub(super) fn read(&mut self, buffer: &mut BytesMut) -> Result<bool, Garbage> {
        self.has_begun |= !buffer.is_empty();
        while self.next != Next::Nothing && !buffer.is_empty() {
            let next = match self.next {
                Next::Head => self.head(buffer)?,
                Next::Bytes(left) => Some(self.body(buffer, left).map_or(Next::Nothing, Next::Bytes)),
                Next::Chunk(left) => Some(self.body(buffer, left).map_or(Next::ChunkEnd, Next::Chunk)),
                Next::Rest => self.body(buffer, u64::MAX).map(|_| Next::Rest),
                _ => self.chunk_line(buffer)?,
            };
            let Some(next) = next else { break };
            self.next = next;
        }
        Ok(self.next == Next::Nothing)
    }

    /// Takes up to `left` bytes of the body; how many are left then, if any.
    fn body(&mut self, buffer: &mut BytesMut, left: u64) -> Option<u64> {
        let taken = left.min(buffer.len() as u64);
        self.answer.append(&buffer[..taken as usize]);
        buffer.advance(taken as usize);
        (taken < left).then_some(left - taken)
    }

    /// Takes one of the lines around chunks, if it is whole.
    fn chunk_line(&mut self, buffer: &mut BytesMut) -> Result<Option<Next>, Garbage> {
        let end = memchr(b'\n', &buffer[self.searched..]).map(|at| self.searched + at + 1);
        if end.unwrap_or(buffer.len()) > HEAD_BYTES_MAX {
            return Err("a line between the chunks of the answer is longer than 1 MiB");
        }
        let Some(end) = end else {
            self.searched = buffer.len();
            return Ok(None);
        };
        let line = &buffer[..end];
        let next = match (self.next, is_blank(line)) {
            (Next::ChunkEnd, true) => Next::ChunkSize,
            (Next::ChunkEnd, false) => return Err("a chunk of the answer is longer than its size says"),
            (Next::Trailer, true) => Next::Nothing,
            (Next::Trailer, false) => Next::Trailer,
            _ => match number(line, 16) {
                // `0x10` must not pass for the last chunk.
                (Some(0), [after, ..]) if !after.is_ascii_alphabetic() => Next::Trailer,
                (Some(size @ 1..), _) => Next::Chunk(size),
                _ => return Err("a chunk of the answer has no valid size"),
            },
        };
        buffer.advance(end);
        self.searched = 0;
        Ok(Some(next))
    }

    /// Takes a head, if it is whole.
    fn head(&mut self, buffer: &mut BytesMut) -> Result<Option<Next>, Garbage> {
        // Some servers end a body with a line break that its length does not count.
        buffer.advance(buffer.iter().take_while(|byte| matches!(byte, b'\r' | b'\n')).count());
        let begun = buffer.len().min(5);
        if !buffer[..begun].eq_ignore_ascii_case(&b"HTTP/"[..begun]) {
            return Err(NOT_HTTP);
        }
        let end = self.head_end(buffer);
        if end.unwrap_or(buffer.len()) > HEAD_BYTES_MAX {
            return Err("the head of the answer is longer than 1 MiB");
        }
        let Some(end) = end else { return Ok(None) };
        self.searched = 0;
        let (first, lines) = line(&buffer[..end]).ok_or(NOT_HTTP)?;
        let (is_old, status) = status_line(first).ok_or(NOT_HTTP)?;
        if status < 200 && status != 101 {
            // Only a word in between; the answer follows.
            buffer.advance(end);
            return Ok(Some(Next::Head));
        }
        let said = Framing::of(lines);
        let next =
            if self.to_head || matches!(status, 101 | 204 | 304) { Next::Nothing } else { said.body()? };
        if let Next::Bytes(length) = next {
            self.answer.body.reserve_exact(length.min(RESERVED_BYTES_MAX) as usize);
        }
        self.stays_open = !said.close && (said.keep_alive || !is_old) && next != Next::Rest && status != 101;
        (self.answer.status, self.has_events) = (status, said.has_events);
        // Without the blank line, so that more lines can be added.
        let kept = memrchr(b'\n', &lines[..lines.len() - 1]).map_or(0, |at| at + 1);
        let (start, length) = (first.len(), lines.len());
        buffer.advance(start);
        self.answer.lines = buffer.split_to(kept).freeze();
        buffer.advance(length - kept);
        Ok(Some(next))
    }

    /// Where the head ends. On the way, the line breaks within folded headers become spaces (RFC 9112, 5.2).
    fn head_end(&mut self, buffer: &mut [u8]) -> Option<usize> {
        while let Some(found) = memchr(b'\n', &buffer[self.searched..]) {
            let at = self.searched + found;
            match buffer[at + 1..] {
                [] | [b'\r'] | [b'\r', b'\r'] => {
                    self.searched = at;
                    return None;
                }
                [b'\n', ..] => return Some(at + 2),
                [b'\r', b'\n', ..] => return Some(at + 3),
                [b'\r', b'\r', b'\n', ..] => return Some(at + 4),
                // The head begins with `HTTP/`, so there is a byte before this one.
                [b' ' | b'\t', ..] => {
                    let from = if buffer[at - 1] == b'\r' { at - 1 } else { at };
                    buffer[from..=at].fill(b' ');
                }
                _ => {}
            }
            self.searched = at + 1;
        }
        self.searched = buffer.len();
        None
    }
}

/// Whether the version is 1.0, and the status.
fn status_line(line: &[u8]) -> Option<(bool, u16)> {
    let mut words = line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
    let (version, status) = (words.next()?, number(words.next()?, 10).0?);
    (100..1000).contains(&status).then_some((version.ends_with(b"/1.0"), status as u16))
}

/// The number that `bytes` begin with, if they do and it fits; and what follows its digits.
fn number(bytes: &[u8], radix: u32) -> (Option<u64>, &[u8]) {
    let digit = |byte: &u8| char::from(*byte).to_digit(radix);
    let (digits, rest) = bytes.split_at(bytes.iter().map_while(digit).count());
    let push = |sum: u64, digit: u32| sum.checked_mul(radix.into())?.checked_add(digit.into());
    (digits.iter().filter_map(digit).try_fold(0, push).filter(|_| !digits.is_empty()), rest)
}

/// What a head says about the end of the body and of the connection.
#[derive(Default)]
struct Framing {
    length: Option<u64>,
    length_is_invalid: bool,
    /// Whether the last transfer coding is `chunked`, if there is any.
    chunked: Option<bool>,
    close: bool,
    keep_alive: bool,
    has_events: bool,
}

impl Framing {
    fn of(lines: &[u8]) -> Self {
        let mut said = Self::default();
        // Most lines are told from the four below by their first letter.
        for line in each_line(lines).filter(|line| matches!(line[0], b'c' | b'C' | b't' | b'T')) {
            if let Some(value) = value(line, "content-length").filter(|value| !value.is_empty()) {
                let digits = value.strip_prefix(b"+").unwrap_or(value);
                let (length, rest) = number(digits, 10);
                said.length_is_invalid |= rest.len() == digits.len();
                // The last one counts, but where the next answer begins is then in doubt.
                said.close |= !rest.is_empty() || said.length.or(length) != length;
                said.length = length;
            } else if let Some(value) = value(line, "transfer-encoding") {
                let last = items(value).filter(|item| !is(item, "identity")).last();
                said.chunked = last.map(|item| is(item, "chunked")).or(said.chunked);
            } else if let Some(value) = value(line, "content-type") {
                said.has_events = events::are_announced_by(value);
            } else if let Some(value) = value(line, "connection") {
                for item in items(value) {
                    said.close |= is(item, "close");
                    said.keep_alive |= is(item, "keep-alive");
                }
            }
        }
        said
    }

    /// RFC 9112, 6.3.
    fn body(&self) -> Result<Next, Garbage> {
        match (self.chunked, self.length) {
            (Some(true), _) => Ok(Next::ChunkSize),
            (None, _) if self.length_is_invalid => Err("the content-length of the answer is not a number"),
            (None, Some(0)) => Ok(Next::Nothing),
            (None, Some(length)) => Ok(Next::Bytes(length)),
            (Some(false), _) | (None, None) => Ok(Next::Rest),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHUNKED: &str = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n";

    #[test]
    fn no_chunk_stays_in_the_buffer_to_be_read_again() {
        let (mut reader, mut buffer) = (Reader::new(false), BytesMut::from(CHUNKED));
        for _ in 0..100 {
            for piece in ["a\r\n01234", "56789\r\n"] {
                buffer.extend_from_slice(piece.as_bytes());
                assert_eq!((reader.read(&mut buffer), buffer.len()), (Ok(false), 0));
            }
        }
        assert_eq!(reader.read(&mut BytesMut::from("0\r\n\r\n")), Ok(true));
        assert_eq!(reader.finish().0.body, b"0123456789".repeat(100));
    }

    #[test]
    fn what_is_no_answer_is_refused_with_its_reason() {
        let long = "a".repeat(HEAD_BYTES_MAX + 1);
        for (text, reason) in [
            ("SSH-2.0-OpenSSH\r\n", "not HTTP/1.1"),
            ("HTTP/1.1 OK\r\n\r\n", "not HTTP/1.1"),
            ("HTTP/1.1 200 OK\r\ncontent-length: -1\r\n\r\n", "not a number"),
            ("HTTP/1.1 200 OK\r\nserver: a\r\n", "within the head"),
            (&format!("HTTP/1.1 200 OK\r\na: {long}"), "head of the answer is longer"),
            (&format!("{CHUNKED}x\r\n"), "no valid size"),
            (&format!("{CHUNKED}0x2\r\nab\r\n0\r\n\r\n"), "no valid size"),
            (&format!("{CHUNKED}10000000000000000\r\n"), "no valid size"),
            (&format!("{CHUNKED}ffffffffffffffff\r\na"), "before the end of the body"),
            (&format!("{CHUNKED}1\r\nabc\r\n"), "longer than its size"),
            (&format!("{CHUNKED}1;{long}"), "between the chunks"),
        ] {
            let refusal = read_answer(text.as_bytes().chunks(7)).expect_err(reason);
            assert!(refusal.contains(reason), "{refusal}, not {reason}");
        }
    }
}
