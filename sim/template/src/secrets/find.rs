//! Where secrets stand, as ranges of bytes. The ranges come in no order, and may overlap. A variable that stands in
//! the place of a secret, such as `${PASSWORD}`, counts as one.

use super::names::{holds_secret, is_value};
use super::{commands, logins, settings};
use std::ops::Range;

/// In a file, a script or a request: settings in any of the usual syntaxes, URLs, keys, and the flags of clients.
pub fn in_text(text: &str) -> Vec<Range<usize>> {
    let found = [settings::secrets(text), logins::secrets(text), commands::in_script(text)];
    found.into_iter().flatten().filter(|part| is_value(part)).map(|part| place(text, part)).collect()
}

/// In the value of a variable, a key or a header.
pub fn in_value(name: &str, value: &str) -> Vec<Range<usize>> {
    let whole = Some(settings::without_scheme(name, value.trim())).filter(|whole| holds_secret(name, whole));
    let mut found = in_text(value);
    found.extend(whole.map(|whole| place(value, whole)));
    found
}

/// In each word of a command.
pub fn in_command(words: &[String]) -> Vec<Vec<Range<usize>>> {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let mut found: Vec<_> = words.iter().map(|word| in_text(word)).collect();
    for (index, part) in commands::in_words(&words).into_iter().filter(|(_, part)| is_value(part)) {
        found[index].push(place(words[index], part));
    }
    found
}

/// The text with `by` in the place of each range. Ranges that overlap are replaced together.
///
/// # Panics
/// If a range is not one of this text.
pub fn replace(text: &str, mut ranges: Vec<Range<usize>>, by: &str) -> String {
    ranges.sort_by_key(|range| range.start);
    let (mut replaced, mut end) = (String::new(), 0);
    for range in ranges {
        if range.start >= end {
            replaced.extend([&text[end..range.start], by]);
        }
        end = end.max(range.end);
    }
    replaced + &text[end..]
}

/// Where a slice of `text` lies in it.
pub(super) fn place(text: &str, part: &str) -> Range<usize> {
    let start = part.as_ptr().addr() - text.as_ptr().addr();
    start..start + part.len()
}
