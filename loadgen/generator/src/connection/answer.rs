//! A whole response, of whichever protocol. Pure.

use super::failure::Failure;
use super::fields::{self, items};
use super::{BODY_BYTES_MAX, coding};
use bytes::Bytes;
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
