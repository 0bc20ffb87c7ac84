//! HTTP/2 without TLS, and gRPC in it. The frames of one stream that are sent together are one message.

use super::headers::{Headers, say_headers, value_of};
use super::hpack::Table;
use super::protobuf;
use crate::decoder::{Decoder, Said};
use crate::stream::{Cursor, Stop, big_endian, decimal};
use std::collections::BTreeMap;

pub(crate) const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const KINDS: &str =
    "DATA HEADERS PRIORITY RST_STREAM SETTINGS PUSH_PROMISE PING GOAWAY WINDOW_UPDATE CONTINUATION";
const ERRORS: &str = "NO_ERROR PROTOCOL_ERROR INTERNAL_ERROR FLOW_CONTROL_ERROR SETTINGS_TIMEOUT STREAM_CLOSED \
    FRAME_SIZE_ERROR REFUSED_STREAM CANCEL COMPRESSION_ERROR CONNECT_ERROR ENHANCE_YOUR_CALM";
const GRPC_CODES: &str = "OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS \
    PERMISSION_DENIED RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE \
    DATA_LOSS UNAUTHENTICATED";
const END_HEADERS: u8 = 0x4;
const PADDED: u8 = 0x8;
const HAS_PRIORITY: u8 = 0x20;

struct Frame<'a> {
    kind: &'static str,
    flags: u8,
    stream: u64,
    payload: &'a [u8],
    is_whole: bool,
}

#[derive(Default)]
pub(crate) struct Http2 {
    /// The server's, and the client's.
    tables: [Table; 2],
    /// Whether a block of headers was not read, so that the table is not the sender's.
    is_lost: [bool; 2],
    /// By stream: the place of the request, and whether it is one of gRPC.
    requests: BTreeMap<u64, (usize, bool)>,
}

impl Decoder for Http2 {
    fn read(&mut self, cursor: &mut Cursor<'_>, said: &mut Said) -> Result<(), Stop> {
        if cursor.rest().starts_with(PREFACE) {
            said.name("HTTP/2");
            return cursor.exactly(PREFACE.len() as u64).map(drop);
        }
        let (began_ns, mut frame) = (cursor.sent_ns(), next(cursor)?);
        if !said.is_client {
            said.answers = self.requests.get(&frame.stream).map(|(place, _)| *place);
        }
        loop {
            said.text.separate(" ");
            match frame.kind {
                "HEADERS" | "PUSH_PROMISE" => self.headers(cursor, said, &frame)?,
                "DATA" => self.data(said, &frame),
                _ => control(said, &frame),
            }
            if said.kind.is_empty() {
                frame.kind.clone_into(&mut said.kind);
            }
            let mut ahead = *cursor;
            match next(&mut ahead) {
                Ok(more)
                    if more.stream == frame.stream && cursor.sent_ns() == began_ns && cursor.goes_on() =>
                {
                    (*cursor, frame) = (ahead, more);
                }
                _ => return Ok(()),
            }
        }
    }
}

fn word(list: &'static str, place: u64) -> Option<&'static str> {
    list.split(' ').nth(usize::try_from(place).ok()?)
}

fn next<'a>(cursor: &mut Cursor<'a>) -> Result<Frame<'a>, Stop> {
    let head = cursor.exactly(9)?;
    let (length, flags) = (big_endian(&head[..3]), head[4]);
    // Extensions have added a few kinds, which are to be ignored.
    let kind = word(KINDS, head[3].into()).or((head[3] <= 0x10).then_some("frame")).ok_or(Stop::Nonsense)?;
    let mut payload = cursor.take(length);
    let is_whole = payload.len() as u64 == length;
    if flags & PADDED != 0
        && ["DATA", "HEADERS", "PUSH_PROMISE"].contains(&kind)
        && let Some((padding, rest)) = payload.split_first()
    {
        payload = &rest[..rest.len().saturating_sub(if is_whole { usize::from(*padding) } else { 0 })];
    }
    Ok(Frame { kind, flags, stream: big_endian(&head[5..]) & 0x7fff_ffff, payload, is_whole })
}

impl Http2 {
    fn headers(&mut self, cursor: &mut Cursor<'_>, said: &mut Said, frame: &Frame<'_>) -> Result<(), Stop> {
        let skipped = match frame.kind {
            "PUSH_PROMISE" => 4,
            _ => 5 * usize::from(frame.flags & HAS_PRIORITY != 0),
        };
        let own = usize::from(said.is_client);
        let (mut block, mut flags) = (frame.payload.get(skipped..).unwrap_or_default().to_vec(), frame.flags);
        let mut is_whole = frame.is_whole && said.is_in_step;
        while flags & END_HEADERS == 0 {
            let more = next(cursor)?;
            block.extend(more.payload);
            (flags, is_whole) = (more.flags, is_whole && more.is_whole);
        }
        let mut headers = Headers::new();
        self.is_lost[own] =
            self.is_lost[own] || !is_whole || self.tables[own].read(&block, &mut headers).is_none();
        let value = |name| value_of(&headers, name);
        let is_grpc = value("content-type").is_some_and(|it| it.starts_with("application/grpc"));
        if let (Some(method), Some(path)) = (value(":method"), value(":path")) {
            let method = String::from_iter(method.chars().filter(char::is_ascii_alphabetic).take(32));
            said.name(if is_grpc { "gRPC" } else { &method });
            said.text.say(" ");
            said.text.quote(path.as_bytes());
            said.is_request = said.is_client;
            self.requests.extend(said.is_client.then_some((frame.stream, (said.place, is_grpc))));
        } else if let Some(code) = value("grpc-status").and_then(|code| decimal(code.as_bytes())) {
            let name = word(GRPC_CODES, code).unwrap_or("UNKNOWN");
            if code > 0 || said.kind.is_empty() {
                name.clone_into(&mut said.kind);
            }
            said.is_error |= code > 0;
            said.text.say(&format!("{name} "));
            said.text.quote(value("grpc-message").unwrap_or_default().as_bytes());
        } else if let Some(code) = value(":status").and_then(|code| decimal(code.as_bytes())) {
            said.name(&code.to_string());
            said.is_error |= code >= 400;
        } else {
            said.text.say(frame.kind);
        }
        headers.retain(|(name, _)| !name.starts_with(':'));
        say_headers(said, &headers);
        Ok(())
    }

    fn data(&self, said: &mut Said, frame: &Frame<'_>) {
        let mut rest = frame.payload;
        let is_grpc = self.requests.get(&frame.stream).is_some_and(|(_, is_grpc)| *is_grpc);
        if said.text.text.is_empty() {
            said.text.say("DATA ");
        }
        // Each message follows a flag for compression, and its length.
        while is_grpc
            && let Some(([0, length @ ..], behind)) = rest.split_first_chunk::<5>()
            && let Some((message, behind)) = behind.split_at_checked(big_endian(length) as usize)
        {
            protobuf::say(&mut said.text, message, 0);
            rest = behind;
        }
        said.text.quote(rest);
    }
}

fn control(said: &mut Said, frame: &Frame<'_>) {
    said.text.say(frame.kind);
    let error = match frame.kind {
        "RST_STREAM" => frame.payload.split_at_checked(4),
        "GOAWAY" => frame.payload.get(4..).and_then(|rest| rest.split_at_checked(4)),
        _ => None,
    };
    if let Some((code, reason)) = error {
        said.is_error |= big_endian(code) > 0;
        said.text.say(&format!(" {} ", word(ERRORS, big_endian(code)).unwrap_or("with an unknown code")));
        said.text.quote(reason);
    }
}
