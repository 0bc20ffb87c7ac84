//! A text of bounded length that knows where its secrets stand.

use super::previews::in_words;
use super::secrets;
use std::ops::Range;

/// The longest line, in bytes.
pub(crate) const ROOM: usize = 4096;

pub(crate) struct Line {
    pub(crate) text: String,
    /// They may overlap.
    pub(crate) secrets: Vec<Range<usize>>,
    /// Whether more would have followed.
    pub(crate) is_cut: bool,
    room: usize,
}

impl Default for Line {
    fn default() -> Self {
        Line::with_room(ROOM)
    }
}

impl Line {
    pub(crate) fn with_room(room: usize) -> Self {
        Line { text: String::new(), secrets: Vec::new(), is_cut: false, room: room.min(ROOM) }
    }

    /// Adds words that have no secret.
    pub(crate) fn say(&mut self, text: &str) {
        if !self.is_cut {
            let fits = (0..=text.len().min(self.left())).rev().find(|end| text.is_char_boundary(*end));
            self.text.push_str(&text[..fits.unwrap_or(0)]);
            self.is_cut = fits != Some(text.len());
        }
    }

    /// Adds `separator` unless the line is empty.
    pub(crate) fn separate(&mut self, separator: &str) {
        if !self.text.is_empty() {
            self.say(separator);
        }
    }

    /// Adds a text with secrets at these places of it.
    pub(crate) fn say_with(&mut self, text: &str, secrets: impl IntoIterator<Item = Range<usize>>) {
        let start = self.text.len();
        self.say(text);
        let end = self.text.len();
        let placed = secrets.into_iter().map(|range| start + range.start..end.min(start + range.end));
        self.secrets.extend(placed.filter(|range| range.start < range.end));
    }

    /// Adds what a program has sent, and looks for secrets in it.
    pub(crate) fn quote(&mut self, bytes: &[u8]) {
        if !self.is_cut {
            let text = in_words(bytes, self.left());
            self.say_with(&text, secrets::in_text(&text));
        }
    }

    /// Adds what is a secret for certain.
    pub(crate) fn secret(&mut self, bytes: &[u8]) {
        let text = String::from_utf8_lossy(&bytes[..bytes.len().min(self.left() + 1)]);
        self.say_with(&text, Some(0..text.len()));
    }

    /// Adds the value of a field or a column, which its name may show to be a secret.
    pub(crate) fn value_of(&mut self, name: &[u8], value: &[u8]) {
        if !self.is_cut && secrets::is_held(name, value) { self.secret(value) } else { self.quote(value) }
    }

    pub(crate) fn append(&mut self, other: &Line) {
        self.say_with(&other.text, other.secrets.iter().cloned());
        self.is_cut |= other.is_cut;
    }

    fn left(&self) -> usize {
        self.room - self.text.len()
    }
}
