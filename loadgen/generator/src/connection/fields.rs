//! The header lines of a request or an answer, read where they lie. Pure.

use http::HeaderMap;
use memchr::memchr;

/// The first line with its end, and the rest. A line ends in LF, with or without a CR before it.
pub(super) fn line(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    Some(bytes.split_at(memchr(b'\n', bytes)? + 1))
}

/// Whether a line has nothing but its end. CRLF that was written in text mode has two CRs.
pub(super) fn is_blank(line: &[u8]) -> bool {
    matches!(line, b"\n" | b"\r\n" | b"\r\r\n")
}

/// The lines up to the first blank one.
pub(super) fn each_line(mut lines: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let (line, rest) = line(lines).filter(|(line, _)| !is_blank(line))?;
        lines = rest;
        Some(line)
    })
}

/// Names and values. Lines without a colon are passed over.
pub(super) fn fields(lines: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> {
    each_line(lines).filter_map(|line| {
        let colon = memchr(b':', line)?;
        Some((line[..colon].trim_ascii_end(), line[colon + 1..].trim_ascii()))
    })
}

/// The value, if the line is the header `name` in any case. Most other lines cost two comparisons.
pub(super) fn value<'a>(line: &'a [u8], name: &str) -> Option<&'a [u8]> {
    let (start, rest) = line.split_at_checked(name.len())?;
    let value = rest.trim_ascii_start().strip_prefix(b":")?;
    is(start, name).then(|| value.trim_ascii())
}

/// The values of the header `name`, in any case.
pub(super) fn values<'a>(lines: &'a [u8], name: &'a str) -> impl Iterator<Item = &'a [u8]> {
    each_line(lines).filter_map(move |line| value(line, name))
}

/// The items of a value that is a list.
pub(super) fn items(value: &[u8]) -> impl Iterator<Item = &[u8]> {
    value.split(|byte| *byte == b',').map(<[u8]>::trim_ascii).filter(|item| !item.is_empty())
}

/// Whether `bytes` are `word`, in any case.
pub(super) fn is(bytes: &[u8], word: &str) -> bool {
    bytes.eq_ignore_ascii_case(word.as_bytes())
}

/// Appends one line.
pub(super) fn push(lines: &mut Vec<u8>, name: &[u8], value: &[u8]) {
    for part in [name, b": ", value, b"\r\n"] {
        lines.extend_from_slice(part);
    }
}

/// The lines for headers that a library has read.
pub(super) fn written(headers: &HeaderMap) -> Vec<u8> {
    let length = headers.iter().map(|(name, value)| name.as_str().len() + value.len() + 4).sum();
    let mut lines = Vec::with_capacity(length);
    for (name, value) in headers {
        push(&mut lines, name.as_ref(), value.as_bytes());
    }
    lines
}
