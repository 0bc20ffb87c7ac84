//! Values that two correct runs need not agree on. Forks share the counters and the random generators in a program's
//! memory, so reference runs alone would not show all of them.

use std::ops::Range;

pub(super) const MASK: &str = "*";
const DAY_S: f64 = 86_400.0;
/// A number within so many days of the run is a reading of its clock, or an expiry.
const NEAR_DAYS: Range<f64> = -800.0..800.0;

fn has_digit(text: &str) -> bool {
    text.bytes().any(|it| it.is_ascii_digit())
}

/// A UUID, a hash or a token.
pub(super) fn is_random(word: &str) -> bool {
    let has = |test: fn(&u8) -> bool| word.as_bytes().iter().any(test);
    let is_hex = word.bytes().all(|it| it.is_ascii_hexdigit() || it == b'-');
    let capitals = word.bytes().filter(u8::is_ascii_uppercase).count();
    let is_mixed = has(u8::is_ascii_lowercase) && capitals * 4 >= word.len();
    word.len() >= 16 && (has_digit(word) || is_mixed)
        || word.len() >= 7 && is_hex && has(u8::is_ascii_alphabetic)
}

fn replace_words(text: &str, is_masked: impl Fn(&str) -> bool) -> String {
    let is_border = |it: char| !it.is_alphanumeric() && it != '-' && it != '_';
    let replace = |piece: &str| {
        let word = piece.trim_end_matches(is_border);
        if !word.is_empty() && is_masked(word) {
            format!("{MASK}{}", &piece[word.len()..])
        } else {
            piece.to_owned()
        }
    };
    text.split_inclusive(is_border).map(replace).collect()
}

/// A name or a path without whatever may be counted or drawn.
pub(crate) fn without_numbers(text: &str) -> String {
    replace_words(text, |word| has_digit(word) || is_random(word))
}

fn has_time_of_day(text: &str) -> bool {
    text.as_bytes()
        .windows(5)
        .any(|it| matches!(it, [b'0'..=b'9', b':', b'0'..=b'5', b'0'..=b'9', b':' | b' ']))
}

/// A year of this century, with more around it.
pub(crate) fn has_date(text: &str) -> bool {
    let numbers = Vec::from_iter(text.split(|it: char| !it.is_ascii_digit()).filter(|it| !it.is_empty()));
    numbers.len() > 1 && numbers.iter().any(|it| it.len() == 4 && it.starts_with("20"))
}

/// Whether a column may have a value of its own for each row, which is counted or drawn.
pub(crate) fn is_serial(column: &str, value: &str) -> bool {
    let (name, text) = (column.to_lowercase(), value.trim_matches('"'));
    // Such as `INV-2026-17`.
    let count = text.trim_start_matches(|it: char| it.is_ascii_uppercase());
    text.len() - count.len() >= 2
        && has_digit(count)
        && count.bytes().all(|it| it.is_ascii_digit() || b"-/".contains(&it))
        || ["id", "no", "nr", "pin"].contains(&name.as_str())
        || ![".", "stat", "type", "error"].iter().any(|it| name.contains(it))
            && ["number", "_no", "_nr", "code", "reference", "invoice", "serial", "slug"]
                .iter()
                .any(|end| name.ends_with(end))
}

pub(super) fn is_id(column: &str) -> bool {
    let name = column.trim_end_matches("[]").rsplit('.').next().unwrap_or_default().trim_end_matches('s');
    ["id", "pk", "rowid"].contains(&name) || ["_id", "Id", "ID"].iter().any(|end| name.ends_with(end))
}

/// `value` is JSON. Whatever the user has `sent` stays, and so does the beginning of 1970, which is no time but a zero.
pub(super) fn steady(value: &str, now_s: f64, sent: &str) -> String {
    let text = value.trim_matches('"');
    let is_near = |number: f64| {
        [1.0, 1e3, 1e6, 1e9].iter().any(|unit| NEAR_DAYS.contains(&((number / unit - now_s) / DAY_S)))
    };

    let is_base64 = text.len() >= 20
        && has_digit(text)
        && text.contains(char::is_uppercase)
        && text.bytes().all(|it| it.is_ascii_alphanumeric() || b"+/=$.".contains(&it));
    if sent.contains(text) || text.starts_with("1970-01-01") || text.starts_with("0001-01-01") {
        value.to_owned()
    } else if text.parse().is_ok_and(is_near) || is_base64 {
        MASK.to_owned()
    } else if has_time_of_day(text) {
        let is_time = |word: &str| has_digit(word) && word.contains(':') || has_date(word);
        Vec::from_iter(text.split(' ').map(|word| if is_time(word) { MASK } else { word })).join(" ")
    } else if text.starts_with('/') || text.contains("://") || text.ends_with(" ago") {
        without_numbers(value)
    } else if text == value {
        value.to_owned()
    } else {
        replace_words(value, |word| {
            (is_random(word) || word.parse().is_ok_and(is_near)) && !sent.contains(word)
        })
    }
}
