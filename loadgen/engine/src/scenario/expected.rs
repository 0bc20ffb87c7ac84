//! What counts as the success of a request, and what is kept of its response.

use super::file::{Entry, Fault};
use crate::connection::{Answer, Failure};
use serde_json::Value;
use toml::Spanned;

/// What a response has to be like.
#[derive(Debug)]
pub(super) struct Expected {
    /// Allowed statuses; none: any from 200 to 299.
    statuses: Vec<u16>,
    contains: Option<String>,
    /// By pointer.
    json: Vec<(String, Value)>,
    /// The number of a name, and the pointer to its value.
    pub(super) extract: Vec<(usize, String)>,
}

impl Expected {
    pub(super) fn new(entry: &Entry, names: &[String]) -> Result<Self, Fault> {
        let mut json = Vec::new();
        for (at, value) in &entry.json {
            json.push((pointer(at, value)?, value.get_ref().clone()));
        }
        let mut extract = Vec::new();
        for (name, at) in &entry.extract {
            if let Some(number) = names.iter().position(|known| known == name) {
                extract.push((number, pointer(at.get_ref(), at)?));
            }
        }
        let statuses = entry.status.as_ref().map(statuses).transpose()?.unwrap_or_default();
        Ok(Self { statuses, contains: entry.contains.clone(), json, extract })
    }

    /// Checks a response, and gives what is to be kept of it: numbers of names, and their values.
    pub(super) fn check(&self, answer: &Answer) -> Result<Vec<(usize, String)>, Failure> {
        let status = answer.status;
        let fits = match self.statuses.as_slice() {
            [] => (200..300).contains(&status),
            statuses => statuses.contains(&status),
        };
        if !fits {
            return Err(Failure::of_status(answer));
        }
        if self.contains.is_none() && self.json.is_empty() && self.extract.is_empty() {
            return Ok(Vec::new());
        }
        let bytes = answer.decoded()?;
        if let Some(text) = &self.contains
            && !String::from_utf8_lossy(&bytes).contains(text)
        {
            return Err(Failure::Unexpected);
        }
        if self.json.is_empty() && self.extract.is_empty() {
            return Ok(Vec::new());
        }
        // A body that is no JSON is one text.
        let text = || Value::String(String::from_utf8_lossy(&bytes).trim().to_owned());
        let body: Value = serde_json::from_slice(&bytes).unwrap_or_else(|_| text());
        if self.json.iter().any(|(pointer, value)| body.pointer(pointer) != Some(value)) {
            return Err(Failure::Unexpected);
        }
        let kept = |(name, pointer): &(usize, String)| match body.pointer(pointer) {
            None | Some(Value::Null) => Err(Failure::Unexpected),
            Some(Value::String(text)) => Ok((*name, text.clone())),
            Some(value) => Ok((*name, value.to_string())),
        };
        self.extract.iter().map(kept).collect()
    }
}

/// A JSON pointer; empty for the whole body.
pub(super) fn pointer<T>(text: &str, place: &Spanned<T>) -> Result<String, Fault> {
    if text.is_empty() || text.starts_with('/') {
        return Ok(text.to_owned());
    }
    let reason =
        format!("`{text}` is not a JSON pointer; for example `/items/0/id`, or empty for the whole body");
    Err(Fault::at(place, reason))
}

/// `200` or `[200, 404]`
fn statuses(value: &Spanned<Value>) -> Result<Vec<u16>, Fault> {
    let one = |value: &Value| {
        let number = value.as_u64().filter(|number| (200..600).contains(number));
        number.and_then(|number| u16::try_from(number).ok())
    };
    let statuses: Option<Vec<u16>> = match value.get_ref() {
        Value::Array(all) => all.iter().map(one).collect(),
        value => one(value).map(|status| vec![status]),
    };
    statuses.ok_or_else(|| {
        let found = value.get_ref();
        Fault::at(
            value,
            format!("status is {found}; allowed are numbers from 200 to 599, as 200 or [200, 404]"),
        )
    })
}
