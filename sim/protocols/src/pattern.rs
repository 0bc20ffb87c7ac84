//! Keys, paths and texts without the parts that differ from run to run.

use crate::statement::UNKNOWN;

/// Stands for a word that may be counted or drawn.
pub const MASK: &str = "*";

/// How much of a key makes its pattern.
pub(crate) const LONGEST_KEY: usize = 1024;
const SEPARATORS: [char; 9] = [':', '/', '.', '|', '{', '}', ',', '#', ' '];

/// The key or the path with `?` for each run of ids, numbers and random parts: `cart:?:items`.
pub fn key_pattern(key: &[u8]) -> String {
    let key = String::from_utf8_lossy(&key[..key.len().min(LONGEST_KEY)]);
    if let Some(binary) = key.find(|it: char| it.is_control() || it == char::REPLACEMENT_CHARACTER) {
        let prefix = key[..binary].rfind(':').map_or("", |at| &key[..=at]);
        return key_pattern(format!("{prefix}0").as_bytes());
    }
    let mut pattern = String::new();
    for piece in key.split_inclusive(SEPARATORS) {
        let part = piece.trim_end_matches(SEPARATORS);
        if !varies(part) {
            pattern += part;
        } else if label(part).is_empty() && pattern.trim_end_matches(SEPARATORS).ends_with(UNKNOWN) {
            pattern.truncate(pattern.trim_end_matches(SEPARATORS).len());
        } else {
            pattern.extend([label(part), UNKNOWN]);
        }
        pattern += &piece[part.len()..];
    }
    pattern
}

fn varies(part: &str) -> bool {
    let capitals = part.bytes().skip(1).filter(u8::is_ascii_uppercase).count();
    let is_mixed = capitals >= 2 && capitals * 5 > part.len() && part.contains(char::is_lowercase);
    let is_version = matches!(part.as_bytes(), [b'v', b'0'..=b'9']);
    part.contains(|it: char| it.is_ascii_digit() || "@+=".contains(it)) && !is_version
        || is_mixed
        || part.split(['-', '_']).any(|word| word.len() >= 20 || word.len() >= 6 && is_hex(word))
}

/// The plain words before an id, as in `celery-task-meta-`.
fn label(part: &str) -> &str {
    // A long random token may well begin with a few small letters and a dash.
    let lengths = if part.len() < 16 { 2..20 } else { 4..20 };
    let is_plain = |word: &str| {
        lengths.contains(&word.len()) && word.bytes().all(|it| it.is_ascii_lowercase()) && !is_hex(word)
    };
    let words =
        part.split_inclusive(['-', '_']).take_while(|it| it.strip_suffix(['-', '_']).is_some_and(is_plain));
    &part[..words.map(str::len).sum()]
}

fn is_hex(word: &str) -> bool {
    word.bytes().all(|it| it.is_ascii_hexdigit())
}

/// Whether any of its letters is a digit.
pub fn has_digit(text: &str) -> bool {
    text.bytes().any(|it| it.is_ascii_digit())
}

/// Whether a word looks like a UUID, a hash or a token.
pub fn is_random(word: &str) -> bool {
    let has = |test: fn(&u8) -> bool| word.as_bytes().iter().any(test);
    let is_hex = word.bytes().all(|it| it.is_ascii_hexdigit() || it == b'-');
    let capitals = word.bytes().filter(u8::is_ascii_uppercase).count();
    let is_mixed = has(u8::is_ascii_lowercase) && capitals * 4 >= word.len();
    word.len() >= 16 && (has_digit(word) || is_mixed)
        || word.len() >= 7 && is_hex && has(u8::is_ascii_alphabetic)
}

/// The text with [`MASK`] for some of its words.
pub fn replace_words(text: &str, is_masked: impl Fn(&str) -> bool) -> String {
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
pub fn without_numbers(text: &str) -> String {
    replace_words(text, |word| has_digit(word) || is_random(word))
}
