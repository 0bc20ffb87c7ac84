//! The masks of a run's secrets. Equal secrets have the same number, which says nothing about them but that.

use super::line::Line;
use super::previews::plain;
use super::secrets;
use seedstorm_template::secrets::MASK;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::{Bound, Range};

/// A shorter secret is hidden only where it stands as one: elsewhere, the same letters are likely something else.
const SHORTEST_ANYWHERE: usize = 8;

/// The secrets that the messages of a run give away, each with its mask: `***1`.
#[derive(Clone, Default)]
pub struct Masks {
    /// With their numbers, once they have appeared.
    known: BTreeMap<String, Option<usize>>,
    count: usize,
}

impl fmt::Debug for Masks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Masks({})", self.known.len())
    }
}

impl Masks {
    /// A line of output or a preview without those secrets, and without any that its own words give away.
    pub fn hide(&self, text: &str) -> String {
        self.replace(text, self.places(text, secrets::in_text(text)))
    }

    /// The text without those secrets, and otherwise as it is.
    pub fn hide_revealed(&self, text: &str) -> String {
        self.replace(text, self.places(text, Vec::new()))
    }

    /// Takes note of those that are whole. Known secrets are stars already, and cannot be told apart.
    pub(crate) fn learn(&mut self, line: &Line) {
        let is_whole = |range: &Range<usize>| !line.is_cut || range.end < line.text.len();
        for range in merged(line.secrets.clone()).into_iter().filter(is_whole) {
            let secret = &line.text[range];
            if !secret.contains(MASK) && !self.known.contains_key(secret) {
                self.known.insert(secret.to_owned(), None);
            }
        }
    }

    /// As [`Masks::show`], and numbers the secrets that appear for the first time.
    pub(crate) fn number_and_show(&mut self, line: &Line) -> String {
        let places = self.places(&line.text, line.secrets.clone());
        for range in &places {
            if let Some(number @ None) = self.known.get_mut(&line.text[range.clone()]) {
                self.count += 1;
                *number = Some(self.count);
            }
        }
        self.finish(line, places)
    }

    pub(crate) fn show(&self, line: &Line) -> String {
        self.finish(line, self.places(&line.text, line.secrets.clone()))
    }

    fn finish(&self, line: &Line, places: Vec<Range<usize>>) -> String {
        plain(&self.replace(&line.text, places)) + if line.is_cut { "…" } else { "" }
    }

    fn replace(&self, text: &str, places: Vec<Range<usize>>) -> String {
        let (mut hidden, mut end) = (String::new(), 0);
        for range in places {
            hidden.extend([&text[end..range.start], MASK]);
            end = range.end;
            hidden.extend(self.known.get(&text[range]).copied().flatten().map(|number| number.to_string()));
        }
        hidden + &text[end..]
    }

    /// Those that are `found`, and wherever a known one is. A binary record has letters right before it. In order, and apart.
    fn places(&self, text: &str, mut found: Vec<Range<usize>>) -> Vec<Range<usize>> {
        let mut end = 0;
        for (at, _) in text.char_indices().take_while(|_| !self.known.is_empty()) {
            if at >= end
                && let Some(length) = self.longest_at(&text[at..])
            {
                end = at + length;
                found.push(at..end);
            }
        }
        merged(found)
    }

    /// The length of the longest secret that the text begins with.
    fn longest_at(&self, mut text: &str) -> Option<usize> {
        while text.len() >= SHORTEST_ANYWHERE {
            let before = (Bound::Unbounded, Bound::Included(text));
            let (nearest, _) = self.known.range::<str, _>(before).next_back()?;
            let same = nearest.chars().zip(text.chars()).take_while(|(one, other)| one == other);
            let length = same.map(|(letter, _)| letter.len_utf8()).sum();
            if length == nearest.len() {
                return Some(length).filter(|length| *length >= SHORTEST_ANYWHERE);
            }
            text = &text[..length];
        }
        None
    }
}

fn merged(mut ranges: Vec<Range<usize>>) -> Vec<Range<usize>> {
    ranges.sort_by_key(|range| range.start);
    ranges.dedup_by(|next, last| {
        let overlaps = next.start < last.end;
        if overlaps {
            last.end = last.end.max(next.end);
        }
        overlaps
    });
    ranges
}
