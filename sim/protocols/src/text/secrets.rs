//! Where secrets stand in what programs send. The names and forms are those of [`seedstorm_template::secrets`], which
//! is made for settings. Traffic also has the keys of databases and the sentences of errors, and those must stay.

use seedstorm_template::secrets::{find, is_secret};
use std::ops::Range;

/// A word of this length that has a digit is no part of a sentence.
const GENERATED_BYTES: usize = 16;
/// In a query, `key` names a row unless its value is as long as that of an API.
const API_KEY_BYTES: usize = 32;
/// No name is longer.
const NAME_BYTES: usize = 64;

/// In a body, a path, a statement or a line of output.
pub(crate) fn in_text(text: &str) -> Vec<Range<usize>> {
    // Most texts are a number or a word, and searching is slow.
    if text.len() < GENERATED_BYTES && !text.contains(['=', ':', '\'', '"', '>', '@']) {
        return Vec::new();
    }
    // The quotes close a value that is cut off.
    let found = find::in_text(&format!("{text}\"'")).into_iter();
    let within = found.map(|range| range.start..range.end.min(text.len())).filter(|it| it.start < it.end);
    within.filter(|range| !is_harmless(&text[..range.start], &text[range.clone()])).collect()
}

/// In the value of a header. Each cookie is a secret of its own, so that one can be followed.
pub(crate) fn in_header(name: &str, value: &str) -> Vec<Range<usize>> {
    let cookies = match name.to_ascii_lowercase().as_str() {
        "cookie" => usize::MAX,
        "set-cookie" => 1,
        _ if is_secret(name) && !is_ordinary_key(name) => return find::in_value(name, value),
        _ => return in_text(value),
    };
    let mut end = 0;
    let place = |cookie: &str| {
        let start = end;
        end += cookie.len() + 1;
        start + cookie.find('=').map_or(0, |sign| sign + 1)..start + cookie.len()
    };
    value.split(';').take(cookies).map(place).collect()
}

/// Whether the value of a field or a column is a secret as a whole.
pub(crate) fn is_held(name: &[u8], value: &[u8]) -> bool {
    let Some(name) = str::from_utf8(name).ok().filter(|name| (1..=NAME_BYTES).contains(&name.len())) else {
        return false;
    };
    is_secret(name)
        && !is_ordinary_key(name)
        && !find::in_value(name, &String::from_utf8_lossy(&value[..value.len().min(NAME_BYTES)])).is_empty()
}

fn is_ordinary_key(name: &str) -> bool {
    name.eq_ignore_ascii_case("key") || name.to_ascii_lowercase().contains("idem")
}

fn is_harmless(before: &str, value: &str) -> bool {
    let is_in_name = |letter: char| letter.is_ascii_alphanumeric() || "_-".contains(letter);
    let named = before.trim_end_matches(|letter| !is_in_name(letter));
    let front = named.trim_end_matches(is_in_name);
    let (name, sign) = (&named[front.len()..], &before[named.len()..]);
    if value.starts_with("eyJ") && value.contains('.') || sign.contains('\n') {
        return false;
    } else if is_ordinary_key(name) {
        return !(front.ends_with(['?', '&']) && value.len() >= API_KEY_BYTES);
    }
    let is_generated = value.len() >= GENERATED_BYTES && value.contains(|it: char| it.is_ascii_digit());
    let begins_line = front.trim_end_matches(' ').ends_with('\n') || front.is_empty();
    // As in `token expired`, and in `invalid token: expired`.
    match sign {
        " " => is_secret(name) && !is_generated && !name.ends_with("requirepass"),
        ": " => !begins_line && value.chars().all(char::is_alphabetic),
        _ => false,
    }
}
