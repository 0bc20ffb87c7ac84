//! What is wrong with a file that has the right shape.

use std::fmt::Display;
use std::ops::RangeInclusive;

/// A cause, and the key that it is about. Whoever has the file turns the key into a line.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{cause}")]
pub struct Mistake {
    /// Keys and indices, from the outermost table in.
    pub path: Vec<String>,
    /// What is wrong, and what would be right.
    pub cause: String,
}

impl Mistake {
    /// About one key. If that is missing, the mistake lies with its table.
    pub fn at(key: &str, cause: impl Display) -> Self {
        Mistake { path: vec![key.to_owned()], cause: cause.to_string() }
    }

    /// The same, seen from the table or the list around it.
    #[must_use]
    pub fn within(mut self, key: impl Display) -> Self {
        self.path.insert(0, key.to_string());
        self
    }

    /// `value`, if it lies in `range`.
    ///
    /// # Errors
    /// If it does not.
    pub fn unless_in<T: PartialOrd + Display>(
        key: &str,
        value: T,
        range: RangeInclusive<T>,
    ) -> Result<T, Self> {
        if range.contains(&value) {
            return Ok(value);
        }
        Err(Mistake::at(key, format!("`{key}` is {value}; expected {} to {}", range.start(), range.end())))
    }
}

/// Says that there is no `what` called `found`, and names the nearest of the `known` ones, or else all.
pub fn unknown(what: &str, found: &str, known: impl IntoIterator<Item: AsRef<str>>) -> String {
    let known: Vec<String> = known.into_iter().map(|name| name.as_ref().to_owned()).collect();
    let found: String = found.escape_debug().take(60).collect();
    match nearest(&found, &known) {
        Some(nearest) => format!("unknown {what} `{found}`; did you mean `{nearest}`?"),
        None => format!("unknown {what} `{found}`; expected one of {}", known.join(", ")),
    }
}

/// The one of the `known` names that may have been meant.
pub fn nearest<'a>(found: &str, known: &'a [String]) -> Option<&'a String> {
    let distance = |name: &String| strsim::damerau_levenshtein(&found.to_lowercase(), name);
    let is_near = |name: &&String| {
        distance(name) <= name.len().div_ceil(3)
            || found.len().min(name.len()) > 2 && (name.starts_with(found) || found.starts_with(*name))
    };
    known.iter().filter(is_near).min_by_key(|name| distance(name))
}
