//! The requests and answers in the bytes of other programs' connections. Pure.

use super::reader::Reader;
use crate::connection::HEAD_BYTES_MAX;
use crate::connection::answer::Answer;
use bytes::BytesMut;
use memchr::memchr;
use std::collections::{BTreeMap, VecDeque};

/// After its first line, a request reads like an answer whose body is empty unless a later header says otherwise.
const AS_ANSWER: &[u8] = b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n";

/// A request, and its answer if that came whole.
pub(crate) struct Overheard {
    pub(crate) method: String,
    pub(crate) target: String,
    /// Its headers and its body, if they came whole.
    pub(crate) request: Option<Answer>,
    pub(crate) answer: Option<Answer>,
}

#[derive(Default)]
struct Direction {
    buffer: BytesMut,
    /// The message under way, and the number of its request.
    reading: Option<(Reader, usize)>,
}

#[derive(Default)]
struct Conversation {
    requests: Direction,
    answers: Direction,
    unanswered: VecDeque<usize>,
    /// It has stopped being HTTP/1.1, or never was.
    is_foreign: bool,
}

/// The requests in the order in which they began, and how many connections had something else.
pub(crate) fn overhear(traffic: &[(u64, bool, Vec<u8>)]) -> (Vec<Overheard>, usize) {
    let (mut all, mut conversations) = (Vec::new(), BTreeMap::<u64, Conversation>::new());
    for (id, is_from_client, bytes) in traffic {
        let one = conversations.entry(*id).or_default();
        if !one.is_foreign {
            let read = if *is_from_client { one.ask(bytes, &mut all) } else { one.answer(bytes, &mut all) };
            one.is_foreign = read.is_none();
        }
    }
    let foreign = conversations.values().filter(|one| one.is_foreign).count();
    for (reader, number) in conversations.into_values().filter_map(|one| one.answers.reading) {
        all[number].answer = reader.end().ok().map(|()| reader.finish().0);
    }
    (all, foreign)
}

impl Conversation {
    fn ask(&mut self, bytes: &[u8], all: &mut Vec<Overheard>) -> Option<()> {
        let Direction { buffer, reading } = &mut self.requests;
        buffer.extend_from_slice(bytes);
        loop {
            if let Some((reader, number)) = reading {
                if !reader.read(buffer).ok()? {
                    return Some(());
                }
                let request = &mut all[*number].request;
                *request = reading.take().map(|(reader, _)| reader.finish().0);
            }
            let Some(end) = memchr(b'\n', buffer) else {
                let may_be_method = buffer.trim_ascii_start().first().is_none_or(u8::is_ascii_alphabetic);
                return (may_be_method && buffer.len() <= HEAD_BYTES_MAX).then_some(());
            };
            let line = buffer.split_to(end + 1);
            let (method, target) =
                match str::from_utf8(&line).ok()?.split_ascii_whitespace().collect::<Vec<_>>()[..] {
                    [] => continue,
                    [method, target, "HTTP/1.1" | "HTTP/1.0"] => (method.to_owned(), target.to_owned()),
                    _ => return None,
                };
            *buffer = BytesMut::from(&[AS_ANSWER, &buffer[..]].concat()[..]);
            *reading = Some((Reader::new(false), all.len()));
            self.unanswered.push_back(all.len());
            all.push(Overheard { method, target, request: None, answer: None });
        }
    }

    fn answer(&mut self, bytes: &[u8], all: &mut [Overheard]) -> Option<()> {
        let Direction { buffer, reading } = &mut self.answers;
        buffer.extend_from_slice(bytes);
        while let Some((mut reader, number)) = reading.take().or_else(|| {
            self.unanswered.pop_front().map(|number| (Reader::new(all[number].method == "HEAD"), number))
        }) {
            if !reader.read(buffer).ok()? {
                *reading = Some((reader, number));
                break;
            }
            all[number].answer = Some(reader.finish().0);
        }
        Some(())
    }
}
