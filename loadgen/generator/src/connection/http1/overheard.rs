//! The requests and answers in the bytes of other programs' connections. Pure.

use super::reader::Reader;
use crate::connection::HEAD_BYTES_MAX;
use crate::connection::answer::Answer;
use bytes::BytesMut;
use memchr::{memchr, memmem};
use std::collections::{BTreeMap, VecDeque};
use std::io::Cursor;
use tokio_tungstenite::tungstenite::protocol::frame::FrameHeader;
use tokio_tungstenite::tungstenite::protocol::frame::coding::{Data, OpCode};

/// After its first line, a request reads like an answer whose body is empty unless a later header says otherwise.
const AS_ANSWER: &[u8] = b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n";
/// The header in that, which the request has not had.
const ADDED: &[u8] = b"content-length: 0\r\n";
const SWITCHING: &[u8] = b"HTTP/1.1 101";

/// A request, and its answer if that came whole.
pub(crate) struct Overheard {
    pub(crate) method: String,
    pub(crate) target: String,
    /// Its headers and its body, if they came whole.
    pub(crate) request: Option<Answer>,
    pub(crate) answer: Option<Answer>,
    /// The places of the first chunk of the request, and of the last one of its answer.
    pub(crate) chunks: [usize; 2],
    /// Those on the WebSocket that it has opened.
    pub(crate) messages: Vec<Said>,
    /// The place of the chunk with which that has ended.
    pub(crate) closed: Option<usize>,
}

/// A message on a WebSocket.
pub(crate) struct Said {
    pub(crate) chunk: usize,
    pub(crate) is_from_client: bool,
    pub(crate) is_binary: bool,
    pub(crate) bytes: Vec<u8>,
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
    /// The number of the request that has made it a WebSocket.
    socket: Option<usize>,
    /// The place of the chunk at hand.
    chunk: usize,
}

/// The requests in the order in which they began, and how many connections had something else. If the `traffic` `has_ends`,
/// an empty chunk says that its side has closed the connection. If not, each is taken to be closed in the end.
pub(crate) fn overhear(traffic: &[(u64, bool, Vec<u8>)], has_ends: bool) -> (Vec<Overheard>, usize) {
    let (mut all, mut conversations) = (Vec::new(), BTreeMap::<u64, Conversation>::new());
    for (chunk, (id, is_from_client, bytes)) in traffic.iter().enumerate() {
        let one = conversations.entry(*id).or_default();
        one.chunk = chunk;
        if bytes.is_empty() {
            one.close(*is_from_client, &mut all);
        } else if !one.is_foreign {
            let read = match one.socket {
                Some(_) => one.frames(*is_from_client, bytes, &mut all),
                None if *is_from_client => one.ask(bytes, &mut all),
                None => one.answer(bytes, &mut all),
            };
            one.is_foreign = read.is_none();
        }
    }
    let foreign = conversations.values().filter(|one| one.is_foreign).count();
    conversations
        .values_mut()
        .filter(|one| !has_ends && one.socket.is_none())
        .for_each(|one| one.close(false, &mut all));
    (all, foreign)
}

impl Conversation {
    /// An answer without a length ends when its server closes. A client that closes first has given up on it.
    fn close(&mut self, is_by_the_client: bool, all: &mut [Overheard]) {
        self.socket.inspect(|number| _ = all[*number].closed.get_or_insert(self.chunk));
        if let Some((reader, number)) = self.answers.reading.take() {
            let is_whole = !is_by_the_client && reader.end().is_ok();
            (all[number].answer, all[number].chunks[1]) = (is_whole.then(|| reader.finish().0), self.chunk);
            self.unanswered.clear();
        }
    }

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
                if let Some(Answer { lines, .. }) = request {
                    *lines = lines.slice(memmem::find(lines, ADDED).map_or(0, |start| start + ADDED.len())..);
                }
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
            all.push(Overheard {
                method,
                target,
                request: None,
                answer: None,
                chunks: [self.chunk; 2],
                messages: Vec::new(),
                closed: None,
            });
        }
    }

    fn answer(&mut self, bytes: &[u8], all: &mut [Overheard]) -> Option<()> {
        let Direction { buffer, reading } = &mut self.answers;
        buffer.extend_from_slice(bytes);
        if reading.is_none() && buffer.starts_with(&SWITCHING[..buffer.len().min(SWITCHING.len())]) {
            let Some(end) = memmem::find(buffer, b"\r\n\r\n") else {
                return (buffer.len() <= HEAD_BYTES_MAX).then_some(());
            };
            let number = self.unanswered.pop_front()?;
            all[number]
                .request
                .as_ref()?
                .headers("upgrade")
                .find(|it| it.eq_ignore_ascii_case(b"websocket"))?;
            // Compressed messages cannot be read.
            memmem::find(&buffer.split_to(end + 4), b"permessage-deflate").is_none().then_some(())?;
            (all[number].answer, self.socket) = (Some(Answer::new(101, "")), Some(number));
            return self.frames(false, &[], all);
        }
        while let Some((mut reader, number)) = reading.take().or_else(|| {
            self.unanswered.pop_front().map(|number| (Reader::new(all[number].method == "HEAD"), number))
        }) {
            if !reader.read(buffer).ok()? {
                *reading = Some((reader, number));
                break;
            }
            (all[number].answer, all[number].chunks[1]) = (Some(reader.finish().0), self.chunk);
        }
        Some(())
    }

    fn frames(&mut self, is_from_client: bool, bytes: &[u8], all: &mut [Overheard]) -> Option<()> {
        let buffer = &mut if is_from_client { &mut self.requests } else { &mut self.answers }.buffer;
        buffer.extend_from_slice(bytes);
        let messages = &mut all[self.socket?].messages;
        loop {
            let mut cursor = Cursor::new(&buffer[..]);
            let Some((header, length)) = FrameHeader::parse(&mut cursor).ok()? else { return Some(()) };
            let start = cursor.position() as usize;
            let end = start.checked_add(length.try_into().ok()?)?;
            if buffer.len() < end {
                return Some(());
            }
            let (frame, mask) = (buffer.split_to(end), header.mask.unwrap_or_default());
            let bytes = frame[start..].iter().zip(mask.iter().cycle()).map(|(byte, mask)| byte ^ mask);
            match header.opcode {
                OpCode::Data(Data::Continue) => {
                    messages.iter_mut().rfind(|it| it.is_from_client == is_from_client)?.bytes.extend(bytes)
                }
                OpCode::Data(kind) => messages.push(Said {
                    chunk: self.chunk,
                    is_from_client,
                    is_binary: kind == Data::Binary,
                    bytes: bytes.collect(),
                }),
                OpCode::Control(_) => {}
            }
        }
    }
}
