//! Text with placeholders, in which the source's own text stays text.

use percent_encoding::{AsciiSet, CONTROLS, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use std::fmt;

/// What is encoded in one path segment or query value.
const COMPONENT: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.').remove(b'~');
/// What a request line cannot carry.
const TARGET: &AsciiSet = &CONTROLS.add(b' ').add(b'#');

/// A template. `Display` writes it as a scenario has it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Text(Vec<Part>);

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    /// Never empty, and never beside another: `$` and `{` have to be escaped together.
    Literal(String),
    /// What stands between `${` and `}`.
    Placeholder(String),
}

impl Text {
    pub(super) fn placeholder(inside: impl Into<String>) -> Self {
        Self(vec![Part::Placeholder(inside.into())])
    }

    pub(super) fn push(&mut self, more: impl Into<Self>) {
        for part in more.into().0 {
            match (self.0.last_mut(), part) {
                (Some(Part::Literal(text)), Part::Literal(more)) => *text += &more,
                (_, part) => self.0.push(part),
            }
        }
    }

    pub(super) fn then(mut self, more: impl Into<Self>) -> Self {
        self.push(more);
        self
    }

    pub(super) fn join(all: impl IntoIterator<Item = Self>, separator: &str) -> Self {
        let mut all = all.into_iter();
        let first = all.next().unwrap_or_default();
        all.fold(first, |text, next| text.then(separator).then(next))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn placeholders(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter_map(|part| match part {
            Part::Placeholder(inside) => Some(inside.as_str()),
            Part::Literal(_) => None,
        })
    }

    /// Replaces each stretch of literal text.
    pub(super) fn map(&self, mut replace: impl FnMut(&str) -> Self) -> Self {
        self.0.iter().fold(Self::default(), |text, part| match part {
            Part::Literal(literal) => text.then(replace(literal)),
            Part::Placeholder(inside) => text.then(Self::placeholder(inside)),
        })
    }

    /// Replaces each occurrence of `wanted` in the literal text.
    pub(super) fn replace(&mut self, wanted: &str, mut by: impl FnMut() -> Self) {
        if self.0.iter().any(|part| matches!(part, Part::Literal(text) if text.contains(wanted))) {
            *self = self.map(|literal| {
                let pieces = literal.split(wanted).map(Self::from);
                pieces.reduce(|text, next| text.then(by()).then(next)).unwrap_or_default()
            });
        }
    }

    /// As one path segment or query value. The engine encodes what placeholders stand for.
    pub(super) fn in_component(&self) -> Self {
        self.map(|literal| component(literal).into())
    }

    /// As a path with its query.
    pub(super) fn in_target(&self) -> Self {
        self.map(|literal| utf8_percent_encode(literal, TARGET).to_string().into())
    }

    /// As a JSON string, with its quotes.
    pub(super) fn in_json(&self) -> Self {
        Self::from("\"").then(self.map(|literal| json_escaped(literal).into())).then("\"")
    }
}

/// A string without its quotes, and anything else as JSON. Null is empty.
pub(super) fn plain(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Null => String::new(),
        other => other.to_string(),
    }
}

pub(super) fn component(text: &str) -> String {
    utf8_percent_encode(text, COMPONENT).to_string()
}

/// What stands between the quotes of a JSON string.
pub(super) fn json_escaped(text: &str) -> String {
    let quoted = Value::from(text).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}

impl From<String> for Text {
    fn from(text: String) -> Self {
        Self(if text.is_empty() { Vec::new() } else { vec![Part::Literal(text)] })
    }
}

impl From<&str> for Text {
    fn from(text: &str) -> Self {
        text.to_owned().into()
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|part| match part {
            Part::Literal(text) => f.write_str(&seedstorm_template::escape(text)),
            Part::Placeholder(inside) => write!(f, "${{{inside}}}"),
        })
    }
}
