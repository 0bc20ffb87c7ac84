//! `if` and `unless`: whether a step of a flow is sent.

use super::extraction::Response;
use super::file::{Entry, Fault};
use super::names::Names;
use serde_json::Value;
use toml::Spanned;

/// One key of `if` or `unless`.
#[derive(Debug)]
pub(super) struct Condition {
    /// The value that it looks at, by the number of its name.
    pub(super) name: usize,
    alternatives: Vec<String>,
    is_wanted: bool,
}

impl Condition {
    /// Those of a step, all of which must hold.
    pub(super) fn all(
        entry: &Entry,
        names: &Names,
        is_known: impl Fn(usize) -> bool,
    ) -> Result<Vec<Self>, Fault> {
        let mut all = Vec::new();
        for (key, written, is_wanted) in [("if", &entry.only_if, true), ("unless", &entry.unless, false)] {
            for (name, values) in written {
                let refuse = |reason: &str| Fault::at(values, format!("`{key}.{name}`: {reason}"));
                let alternatives = alternatives(values).ok_or_else(|| {
                    refuse(
                        "expected a text without placeholders, a number, true, false or a list of these; put a \
                         name with a dot in quotes",
                    )
                })?;
                let name = names.number(name).filter(|name| is_known(*name)).ok_or_else(|| {
                    refuse("no earlier step extracts this name, and it is not in `[values]` or a data file")
                })?;
                all.push(Self { name, alternatives, is_wanted });
            }
        }
        Ok(all)
    }

    /// A value that a skipped step would have extracted equals nothing.
    pub(super) fn holds(&self, value: Option<&str>) -> bool {
        self.alternatives.iter().any(|text| Some(text.as_str()) == value) == self.is_wanted
    }
}

fn alternatives(values: &Spanned<Value>) -> Option<Vec<String>> {
    let one = |value: &Value| {
        let is_plain = !value.is_array() && !value.is_object();
        Some(Response::spelling(value)).filter(|text| is_plain && !text.contains("${"))
    };
    match values.get_ref() {
        Value::Array(all) if !all.is_empty() => all.iter().map(one).collect(),
        value => one(value).map(|text| vec![text]),
    }
}
