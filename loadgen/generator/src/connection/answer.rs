//! A whole response, of whichever protocol. Pure.

use super::failure::Failure;
use super::fields::{self, items};
use super::{BODY_BYTES_MAX, coding, events};
use bytes::Bytes;
use seedstorm_load_inputs::ends_in_an_error;
use std::borrow::Cow;
use std::fmt;

/// A whole response.
#[derive(Clone, PartialEq, Eq)]
pub struct Answer {
    /// The status code.
    pub status: u16,
    /// The body without chunk framing, still compressed if it came so. Of a longer one, the first 16 MiB.
    pub body: Vec<u8>,
    /// The header lines, which are parsed only for whoever asks.
    pub(super) lines: Bytes,
    /// The body was longer than what is kept.
    pub(super) is_cut: bool,
}

impl Answer {
    /// A response that came from elsewhere than a connection.
    pub fn new(status: u16, body: impl Into<Vec<u8>>) -> Self {
        Self { status, body: body.into(), lines: Bytes::new(), is_cut: false }
    }

    /// The same with one more header.
    #[must_use]
    pub fn with_header(self, name: &str, value: &str) -> Self {
        let mut lines = self.lines.to_vec();
        fields::push(&mut lines, name.as_bytes(), value.as_bytes());
        Self { lines: lines.into(), ..self }
    }

    /// The same with another body, which is not compressed.
    pub(crate) fn with_plain_body(&self, body: Vec<u8>) -> Self {
        let mut lines = Vec::new();
        for (name, value) in self.fields().filter(|(name, _)| !fields::is(name, "content-encoding")) {
            fields::push(&mut lines, name, value);
        }
        Self { status: self.status, body, lines: lines.into(), is_cut: false }
    }

    /// The values of the header `name`, in any case, in the order in which they came.
    pub fn headers<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a [u8]> {
        fields::values(&self.lines, name)
    }

    /// The names and values of all headers.
    pub(crate) fn fields(&self) -> impl Iterator<Item = (&[u8], &[u8])> {
        fields::fields(&self.lines)
    }

    /// The body with gzip, deflate, br and zstd undone.
    ///
    /// # Errors
    /// [`Failure::TooLong`] beyond 16 MiB, before or after decoding; [`Failure::Undecodable`] if it is damaged.
    pub fn decoded(&self) -> Result<Cow<'_, [u8]>, Failure> {
        if self.is_cut {
            return Err(Failure::TooLong);
        }
        let named = self.headers("content-encoding").chain(self.headers("transfer-encoding"));
        coding::undo(named.flat_map(items), &self.body)
    }

    /// Its server-sent events without their compression; `None` if it is of another type.
    pub(super) fn events(&self) -> Option<Cow<'_, [u8]>> {
        self.headers("content-type").any(events::are_announced_by).then(|| self.decoded().ok())?
    }

    /// A stream has its status before it has begun, so a server can report a failure only within it.
    pub(crate) fn ends_in_an_error(&self) -> bool {
        self.events().is_some_and(|stream| ends_in_an_error(&String::from_utf8_lossy(&stream)))
    }

    /// Takes the next piece of the body, as far as there is room.
    pub(super) fn append(&mut self, piece: &[u8]) {
        let room = BODY_BYTES_MAX.saturating_sub(self.body.len());
        self.is_cut |= piece.len() > room;
        self.body.extend_from_slice(&piece[..piece.len().min(room)]);
    }
}

/// Without the headers, which hold cookies.
impl fmt::Debug for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let body = String::from_utf8_lossy(&self.body);
        f.debug_struct("Answer").field("status", &self.status).field("body", &body).finish_non_exhaustive()
    }
}
