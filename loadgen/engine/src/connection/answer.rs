//! The bytes of an HTTP/1.1 answer. Pure: says whether they are whole, and what they say.
//!
//! Knows what may come after a request of ours: no upgrades, no trailers that anybody would read.

use httparse::{EMPTY_HEADER, ParserConfig, Response, Status};
use std::mem::MaybeUninit;

/// Headers that a response may have.
const HEADERS_MAX: usize = 64;

/// A whole response.
#[derive(Debug, PartialEq, Eq)]
pub struct Answer {
    /// The status code.
    pub status: u16,
    /// The body, without chunk framing.
    pub body: Vec<u8>,
    /// The connection may carry another request: it stays open, and nothing came beyond the response.
    pub(crate) reusable: bool,
}

impl Answer {
    /// A response that came from elsewhere than a connection.
    pub fn new(status: u16, body: impl Into<Vec<u8>>) -> Self {
        Self { status, body: body.into(), reusable: true }
    }
}

/// These bytes are no answer.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Garbage;

/// Where a body ends.
enum Body {
    Length(usize),
    Chunks,
    /// With the connection.
    End,
}

/// Reads the response that `bytes` hold. `None` while more has to come, which after the `end` of the connection
/// it never will. The answer `to_head` has no body, whatever length it names.
pub(crate) fn parse(mut bytes: &[u8], end: bool, to_head: bool) -> Result<Option<Answer>, Garbage> {
    loop {
        // Nobody writes the room for headers that are not there: 2 kB a response.
        let mut headers = [MaybeUninit::uninit(); HEADERS_MAX];
        let mut head = Response::new(&mut []);
        let parsed =
            ParserConfig::default().parse_response_with_uninit_headers(&mut head, bytes, &mut headers);
        let Status::Complete(start) = parsed.map_err(|_| Garbage)? else { return Ok(None) };
        let status = head.code.ok_or(Garbage)?;
        bytes = &bytes[start..];
        if (100..200).contains(&status) {
            // Only a word in between; the response follows.
            continue;
        }
        let (framing, kept) = framing(&head, status, to_head)?;
        let body = match framing {
            Body::Length(length) => bytes.get(..length).map(|body| (body.to_vec(), length)),
            Body::Chunks => chunks(bytes)?,
            Body::End => end.then(|| (bytes.to_vec(), bytes.len())),
        };
        let reusable = |used| kept && !end && used == bytes.len();
        return Ok(body.map(|(body, used)| Answer { status, body, reusable: reusable(used) }));
    }
}

/// Where the body ends, and whether the server keeps the connection.
fn framing(head: &Response<'_, '_>, status: u16, to_head: bool) -> Result<(Body, bool), Garbage> {
    let mut kept = head.version == Some(1);
    let mut length = None;
    let mut chunked = None;
    for header in head.headers.iter() {
        let value = header.value.trim_ascii();
        if header.name.eq_ignore_ascii_case("content-length") {
            let said = std::str::from_utf8(value).ok().and_then(|text| text.parse().ok()).ok_or(Garbage)?;
            if length.replace(said).is_some_and(|before| before != said) {
                return Err(Garbage);
            }
        } else if header.name.eq_ignore_ascii_case("transfer-encoding") {
            chunked = Some(value.eq_ignore_ascii_case(b"chunked"));
        } else if header.name.eq_ignore_ascii_case("connection") {
            let mut words = value.split(|byte| *byte == b',');
            kept &= !words.any(|word| word.trim_ascii().eq_ignore_ascii_case(b"close"));
        }
    }
    Ok(match (status, chunked, length) {
        _ if to_head => (Body::Length(0), kept),
        (204 | 304, ..) => (Body::Length(0), kept),
        (_, Some(true), _) => (Body::Chunks, kept),
        // An encoding that was never asked for.
        (_, Some(false), _) => return Err(Garbage),
        (_, None, Some(length)) => (Body::Length(length), kept),
        (_, None, None) => (Body::End, false),
    })
}

/// Puts a chunked body together; with it, the bytes that it took.
fn chunks(bytes: &[u8]) -> Result<Option<(Vec<u8>, usize)>, Garbage> {
    let mut body = Vec::new();
    let mut at = 0;
    loop {
        let size = httparse::parse_chunk_size(&bytes[at..]).map_err(|_| Garbage)?;
        let Status::Complete((line, size)) = size else { return Ok(None) };
        at += line;
        let size = usize::try_from(size).map_err(|_| Garbage)?;
        if size == 0 {
            break;
        }
        let end = at.checked_add(size).filter(|end| end.saturating_add(2) <= bytes.len());
        let Some(end) = end else { return Ok(None) };
        body.extend_from_slice(&bytes[at..end]);
        if &bytes[end..end + 2] != b"\r\n" {
            return Err(Garbage);
        }
        at = end + 2;
    }
    // Trailers, as a rule none, end like a head does.
    let mut trailers = [EMPTY_HEADER; HEADERS_MAX];
    match httparse::parse_headers(&bytes[at..], &mut trailers).map_err(|_| Garbage)? {
        Status::Complete((used, _)) => Ok(Some((body, at + used))),
        Status::Partial => Ok(None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(status: u16, body: &str, reusable: bool) -> Result<Option<Answer>, Garbage> {
        Ok(Some(Answer { status, body: body.as_bytes().to_vec(), reusable }))
    }

    #[test]
    fn an_answer_is_read_once_it_is_whole() {
        let table = [
            ("HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\nbody", answer(200, "body", true)),
            ("HTTP/1.1 503 \r\nContent-Length: 2\r\n\r\nno", answer(503, "no", true)),
            ("HTTP/1.1 204 No Content\r\n\r\n", answer(204, "", true)),
            ("HTTP/1.1 200 OK\r\nconnection: a, Close\r\ncontent-length: 0\r\n\r\n", answer(200, "", false)),
            ("HTTP/1.0 200 OK\r\ncontent-length: 1\r\n\r\na", answer(200, "a", false)),
            (
                "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201 C\r\ncontent-length: 1\r\n\r\na",
                answer(201, "a", true),
            ),
            (
                "HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\n\r\n3\r\nbod\r\n1;x=y\r\ny\r\n0\r\n\r\n",
                answer(200, "body", true),
            ),
            (
                "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n1\r\na\r\n0\r\nsum: 1\r\n\r\n",
                answer(200, "a", true),
            ),
        ];
        for (text, expected) in table {
            assert_eq!(parse(text.as_bytes(), false, false), expected, "{text}");
            for end in 0..text.len() {
                assert_eq!(parse(&text.as_bytes()[..end], false, false), Ok(None), "{}", &text[..end]);
                assert_eq!(
                    parse(&text.as_bytes()[..end], true, false),
                    Ok(None),
                    "{} and the end",
                    &text[..end]
                );
            }
        }
    }

    #[test]
    fn without_a_length_the_end_of_the_connection_ends_the_body() {
        let text = b"HTTP/1.1 200 OK\r\n\r\nbody";
        assert_eq!(parse(text, false, false), Ok(None));
        assert_eq!(parse(text, true, false), answer(200, "body", false));
    }

    #[test]
    fn a_chunk_of_any_length_is_waited_for() {
        // It would end two bytes before the last number that an address can be.
        let text = b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\nffffffffffffffec\r\n";
        assert_eq!(parse(text, false, false), Ok(None));
    }

    #[test]
    fn what_comes_after_an_answer_spoils_the_connection() {
        let text = b"HTTP/1.1 200 OK\r\ncontent-length: 1\r\n\r\naHTTP/1.1 200 OK\r\n";
        assert_eq!(parse(text, false, false), answer(200, "a", false));
    }

    #[test]
    fn garbage_is_no_answer() {
        for text in [
            "SSH-2.0-OpenSSH\r\n",
            "HTTP/1.1 200 OK\r\ncontent-length: 1\r\ncontent-length: 2\r\n\r\nab",
            "HTTP/1.1 200 OK\r\ncontent-length: -1\r\n\r\n",
            "HTTP/1.1 200 OK\r\ntransfer-encoding: gzip\r\n\r\n",
            "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\nx\r\n",
            "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n1\r\nabc",
        ] {
            assert_eq!(parse(text.as_bytes(), false, false), Err(Garbage), "{text}");
        }
    }
}
