//! What holds for all lists of tables.

use seedstorm_workloads::spec::Mistake;

/// Invariants, and triggers.
const MOST_TABLES: usize = 100;

/// Converts each element of the list at `key`.
pub(super) fn each<S, T>(
    key: &str,
    specs: &[S],
    convert: impl Fn(&S) -> Result<T, Mistake>,
) -> Result<Vec<T>, Mistake> {
    if specs.len() > MOST_TABLES {
        return Err(Mistake::at(key, format!("`{key}` may have {MOST_TABLES} entries at most")));
    }
    specs
        .iter()
        .enumerate()
        .map(|(index, spec)| convert(spec).map_err(|it| it.within(index).within(key)))
        .collect()
}

pub(super) const PLAIN: &str =
    "a name has up to 50 ASCII letters, digits, `-`, `_` and `.`, and begins with a letter";

pub(super) fn is_plain(name: &str) -> bool {
    let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
    name.len() <= 50
        && name.starts_with(|first: char| first.is_ascii_alphabetic())
        && name.chars().all(is_allowed)
}
