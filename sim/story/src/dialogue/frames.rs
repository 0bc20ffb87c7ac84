//! Writes of any size, cut into messages of which only the start is kept.

use super::statement::Session;

/// How much of a message is looked at.
const ROOM: usize = 128 << 10;

/// Why no message was read.
pub(super) enum Stop {
    /// More of it has to come.
    Short,
    /// Nothing can be read from here on.
    Opaque,
}

/// A protocol. Each method reads the message with which `bytes` begin, and gives its length, which may exceed theirs.
pub(super) trait Reader: Send {
    fn request(&mut self, bytes: &[u8], session: &mut Session) -> Result<usize, Stop>;

    fn reply(&mut self, bytes: &[u8], _: &mut Session) -> Result<usize, Stop> {
        Ok(bytes.len())
    }
}

/// One direction of a connection.
#[derive(Default)]
pub(super) struct Frames {
    unread: Vec<u8>,
    /// What is still to come of a message that has been read.
    to_skip: usize,
}

impl Frames {
    /// False if the bytes cannot be read.
    pub(super) fn feed(&mut self, bytes: &[u8], mut read: impl FnMut(&[u8]) -> Result<usize, Stop>) -> bool {
        let mut held = std::mem::take(&mut self.unread);
        let mut rest = bytes;
        if !held.is_empty() {
            held.extend_from_slice(bytes);
            rest = &held;
        }
        loop {
            let skipped = self.to_skip.min(rest.len());
            (self.to_skip, rest) = (self.to_skip - skipped, &rest[skipped..]);
            if rest.is_empty() {
                return true;
            }
            match read(rest) {
                Ok(length) => self.to_skip = length,
                Err(Stop::Short) if rest.len() < 2 * ROOM => break,
                Err(_) => return false,
            }
        }
        self.unread = if rest.len() == held.len() { held } else { rest.to_vec() };
        true
    }
}

/// The `length` bytes from `start` on, as far as they are looked at.
pub(super) fn part(bytes: &[u8], start: usize, length: usize) -> Result<&[u8], Stop> {
    bytes.get(start..start + length.min(ROOM)).ok_or(Stop::Short)
}

/// The first line, with its end.
pub(super) fn line(bytes: &[u8]) -> Result<&[u8], Stop> {
    memchr::memchr(b'\n', bytes).map(|end| &bytes[..=end]).ok_or(Stop::Short)
}

/// Takes a string that ends with a zero.
pub(super) fn take_string<'a>(bytes: &mut &'a [u8]) -> &'a [u8] {
    let (string, rest) = bytes.split_at(memchr::memchr(0, bytes).unwrap_or(bytes.len()));
    *bytes = rest.get(1..).unwrap_or_default();
    string
}

/// `None` if it is empty.
pub(super) fn text(bytes: &[u8]) -> Option<String> {
    (!bytes.is_empty()).then(|| String::from_utf8_lossy(bytes).into_owned())
}

/// A length or a count in digits.
pub(super) fn decimal(bytes: &[u8]) -> Result<usize, Stop> {
    str::from_utf8(bytes).ok().and_then(|digits| digits.trim().parse().ok()).ok_or(Stop::Opaque)
}
