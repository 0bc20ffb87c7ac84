//! HTTP/1. A body that is sent over some time, as that of a watch is, gives a message for each of its parts.

use super::headers::{Headers, say_headers, value_of};
use super::{etcd, websocket};
use crate::decoder::{Decoder, Said};
use crate::pattern::key_pattern;
use crate::statement::Command;
use crate::stream::{Cursor, Stop, decimal, first};
use crate::text::line::ROOM;
use flate2::bufread::{GzDecoder, ZlibDecoder};
use httparse::Status;
use std::collections::VecDeque;
use std::io::Read;

const MOST_HEADERS: usize = 128;
const HEAD_BYTES: u64 = 64 << 10;
/// A body whose parts are further apart than this is a stream of events.
const LONGEST_BODY_NS: u64 = 20_000_000;
/// How much of a body is looked at.
const BODY_BYTES: usize = 16 * ROOM;

/// How a body ends.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Framing {
    Length(u64),
    Chunks,
    Close,
}

#[derive(Clone, Copy, Default, PartialEq, Eq)]
enum Upgrade {
    #[default]
    None,
    WebSocket,
    Other,
}

#[derive(Default)]
pub(crate) struct Http1 {
    /// The places and methods of requests.
    waiting: VecDeque<(usize, String)>,
    /// A body that is being read part by part, and the request that it answers: the server's, and the client's.
    open: [Option<(Framing, Option<usize>)>; 2],
    upgrade: Upgrade,
    is_etcd: bool,
}

impl Decoder for Http1 {
    fn read(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        let own = usize::from(said.is_client);
        if let Some((framing, answers)) = self.open[own] {
            (said.kind, said.answers) = ("chunk".to_owned(), answers);
            let found = part(cursor, framing);
            self.open[own].take_if(|_| !cursor.must_wait(&found) && !matches!(found, Ok(Some(_))));
            match found? {
                Some(bytes) => self.say_body(said, bytes),
                None => said.text.say("(end of the body)"),
            }
            return Ok(());
        }
        match self.upgrade {
            Upgrade::None => {}
            Upgrade::WebSocket if !cursor.is_live() => return websocket::frame(cursor, said),
            Upgrade::WebSocket | Upgrade::Other => return Err(Stop::Switch),
        }
        let (headers, framing) =
            if said.is_client { self.request(cursor, said)? } else { self.response(cursor, said)? };
        if cursor.is_live() {
            match framing {
                Framing::Length(length) => _ = cursor.take(length),
                _ => self.open[own] = Some((framing, None)),
            }
            return Ok(());
        }
        say_headers(said, &headers);
        let encoding = value_of(&headers, "content-encoding").unwrap_or("identity").to_ascii_lowercase();
        let has_events = value_of(&headers, "content-type").is_some_and(|it| it.contains("event-stream"));
        let is_open_ended = !matches!(framing, Framing::Length(_)) && encoding == "identity";
        if is_open_ended && (has_events || is_sent_over_time(*cursor, framing)) {
            self.open[own] = Some((framing, said.answers));
            return Ok(());
        }
        let mut bytes = Vec::new();
        let result = body(cursor, framing, &mut bytes);
        if !bytes.is_empty() {
            said.text.say(" ");
            self.say_body(said, &unpacked(&bytes, &encoding).unwrap_or(bytes));
        }
        result
    }
}

impl Http1 {
    fn say_body(&self, said: &mut Said, bytes: &[u8]) {
        let readable = (self.is_etcd && !said.text.is_cut).then(|| etcd::readable(bytes)).flatten();
        said.text.quote(readable.as_ref().map_or(bytes, String::as_bytes));
    }

    fn request(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(Headers, Framing), Stop> {
        let mut room = [httparse::EMPTY_HEADER; MOST_HEADERS];
        let mut request = httparse::Request::new(&mut room);
        let status = request.parse(first(cursor.rest(), HEAD_BYTES));
        wait_for_the_head(cursor, status)?;
        if let Some(method) = request.method.filter(|_| status.is_ok() && request.path.is_some()) {
            said.name(&String::from_utf8_lossy(first(method.as_bytes(), 32)));
            said.text.say(" ");
            said.text.quote(request.path.unwrap_or_default().as_bytes());
            said.is_request = true;
            self.is_etcd = request.path.is_some_and(etcd::is_its);
            self.waiting.push_back((said.place, said.kind.clone()));
            if let Some(session) = &mut said.session {
                session.execute(&command(method, request.path.unwrap_or_default()));
            }
        }
        let headers = head(cursor, status, request.headers)?;
        let framing = framing(&headers)?.unwrap_or(Framing::Length(0));
        Ok((headers, framing))
    }

    fn response(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(Headers, Framing), Stop> {
        let mut room = [httparse::EMPTY_HEADER; MOST_HEADERS];
        let mut response = httparse::Response::new(&mut room);
        let mut lenient = httparse::ParserConfig::default();
        lenient.allow_obsolete_multiline_headers_in_responses(true).ignore_invalid_headers_in_responses(true);
        let status = lenient.parse_response(&mut response, first(cursor.rest(), HEAD_BYTES));
        wait_for_the_head(cursor, status)?;
        let (code, mut method) = (response.code.filter(|_| status.is_ok()).unwrap_or(0), String::new());
        if code > 0 {
            said.name(&code.to_string());
            said.is_error = code >= 400;
        }
        if (code >= 200 || code == 101)
            && let Some(asked) = self.waiting.pop_front()
        {
            (said.answers, method) = (Some(asked.0), asked.1);
        }
        let headers = head(cursor, status, response.headers)?;
        let is_tunnel = method == "CONNECT" && code / 100 == 2;
        if code == 101 || is_tunnel {
            let is_websocket =
                value_of(&headers, "upgrade").is_some_and(|it| it.eq_ignore_ascii_case("websocket"));
            self.upgrade = if is_websocket { Upgrade::WebSocket } else { Upgrade::Other };
        }
        let framing = match code {
            ..200 | 204 | 304 => Framing::Length(0),
            _ if method == "HEAD" || is_tunnel => Framing::Length(0),
            _ => framing(&headers)?.unwrap_or(Framing::Close),
        };
        Ok((headers, framing))
    }
}

fn command(method: &str, target: &str) -> Command {
    let path = key_pattern(target.split('?').next().unwrap_or_default().as_bytes());
    let mut command = Command { shape: format!("{method} {path}"), ..Command::default() };
    match method {
        "GET" | "HEAD" => command.reads.push(path),
        _ => command.writes.push(path),
    }
    command
}

fn wait_for_the_head(cursor: &Cursor<'_>, status: httparse::Result<usize>) -> Result<(), Stop> {
    let may_grow = cursor.is_live() && (cursor.rest().len() as u64) < HEAD_BYTES;
    if may_grow && status == Ok(Status::Partial) { Err(Stop::Short) } else { Ok(()) }
}

fn head(
    cursor: &mut Cursor<'_>,
    status: httparse::Result<usize>,
    headers: &[httparse::Header<'_>],
) -> Result<Headers, Stop> {
    let Status::Complete(length) = status.map_err(|_| Stop::Nonsense)? else {
        return cursor.exactly(HEAD_BYTES).and(Err(Stop::Nonsense));
    };
    cursor.take(length as u64);
    let text = |value| String::from_utf8_lossy(value).into_owned();
    Ok(headers.iter().map(|header| (header.name.to_owned(), text(header.value))).collect())
}

fn framing(headers: &Headers) -> Result<Option<Framing>, Stop> {
    if value_of(headers, "transfer-encoding").is_some_and(|it| it.to_ascii_lowercase().contains("chunked")) {
        return Ok(Some(Framing::Chunks));
    }
    let length = value_of(headers, "content-length").map(|it| decimal(it.as_bytes()).ok_or(Stop::Nonsense));
    Ok(length.transpose()?.map(Framing::Length))
}

/// The next chunk or write of a body that has no length. `None` at its end.
fn part<'a>(cursor: &mut Cursor<'a>, framing: Framing) -> Result<Option<&'a [u8]>, Stop> {
    if framing != Framing::Chunks {
        let length = cursor.left_of_write();
        return Ok((length > 0).then(|| cursor.take(length)));
    }
    let rest = cursor.rest();
    cursor.line()?;
    let Ok(Status::Complete((_, length))) = httparse::parse_chunk_size(rest) else {
        return Err(Stop::Nonsense);
    };
    if length == 0 {
        while !cursor.line()?.is_empty() {}
        return Ok(None);
    }
    let bytes = cursor.take(length);
    if b"\r\n".starts_with(cursor.take(2)) { Ok(Some(bytes)) } else { Err(Stop::Nonsense) }
}

/// Whether the body takes long, or rests between two chunks for good.
fn is_sent_over_time(mut cursor: Cursor<'_>, framing: Framing) -> bool {
    let began_ns = cursor.stream.write_at(cursor.at - 1).map_or(0, |write| write.at_ns);
    loop {
        match cursor.sent_ns() {
            Some(at_ns) if at_ns.saturating_sub(began_ns) > LONGEST_BODY_NS => return true,
            None => return framing == Framing::Chunks && cursor.at == cursor.stream.length(),
            Some(_) if !matches!(part(&mut cursor, framing), Ok(Some(_))) => return false,
            Some(_) => {}
        }
    }
}

/// Reads a whole body, and keeps its beginning.
fn body(cursor: &mut Cursor<'_>, framing: Framing, bytes: &mut Vec<u8>) -> Result<(), Stop> {
    let start = cursor.at;
    if let Framing::Length(length) = framing {
        bytes.extend(first(cursor.take(length), BODY_BYTES as u64));
        return Ok(());
    }
    let mut is_unbroken = true;
    while let Some(part) = part(cursor, framing)? {
        if is_unbroken {
            bytes.extend(first(part, (BODY_BYTES - bytes.len()) as u64));
        }
        is_unbroken &= cursor.stream.missing(&(start..cursor.at.min(cursor.stream.length()))) == 0;
    }
    Ok(())
}

/// The beginning of a compressed body, as far as it can be read.
fn unpacked(bytes: &[u8], encoding: &str) -> Option<Vec<u8>> {
    let reader: Box<dyn Read> = match encoding {
        "gzip" | "x-gzip" => Box::new(GzDecoder::new(bytes)),
        "deflate" => Box::new(ZlibDecoder::new(bytes)),
        _ => return None,
    };
    let mut plain = Vec::new();
    let is_whole = reader.take(ROOM as u64 + 1).read_to_end(&mut plain).is_ok();
    (is_whole || !plain.is_empty()).then_some(plain)
}
