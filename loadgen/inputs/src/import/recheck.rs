//! What only a replay shows of a recording: which further values have to be linked, and which writes are refused.
//!
//! A recording cannot tell a short value that the server has drawn, such as the slug `qzvkb`, from a constant. A replay
//! can, since its reply then has another.

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// A shorter value may be in a reply by chance.
pub(super) const TELLING: usize = 4;

/// Whether a step has worked, and the location and the body of its reply unless that is an error. A step may have failed
/// only for a value that was not found in its reply.
pub type Replayed = (bool, Option<[String; 2]>);

/// Each step, with a value of its request that has to come from an earlier reply.
pub type MissingLinks = BTreeSet<(usize, String)>;

/// The reply that was the first to have a value.
#[derive(Clone, Debug)]
pub(super) struct Giver {
    pub(super) step: usize,
    pub(super) pointer: Option<String>,
}

/// The keys of a JSON object, each with whether its value is `false`.
type Outline = BTreeMap<String, bool>;

/// It has no `Debug`: its values may be secret.
#[derive(Default)]
pub struct Recheck {
    /// The values that are sent as they were recorded, although a reply had them first. Each has the step that sends it.
    pub(super) leads: BTreeMap<(usize, String), Giver>,
    /// Of the replies to writes.
    pub(super) outlines: BTreeMap<usize, Outline>,
}

/// Whether a value stands in a text, and not only as a part of a longer word.
pub(super) fn has_word(text: &str, value: &str) -> bool {
    memchr::memmem::find_iter(text.as_bytes(), value).any(|at| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + value.len()..].starts_with(char::is_alphanumeric)
    })
}

/// A key with a digit in it may be an id.
pub(super) fn outline(body: &str) -> Option<Outline> {
    // A packet of Socket.IO has a number before its list.
    let fields = match serde_json::from_str(body.trim_start_matches(|it: char| it.is_ascii_digit())).ok()? {
        Value::Object(fields) => fields,
        Value::Array(mut items) if !body.starts_with('[') => items.pop()?.as_object()?.clone(),
        _ => return None,
    };
    let fields = fields.into_iter();
    Some(fields.filter(|it| !it.0.contains(char::is_numeric)).map(|(key, it)| (key, it == false)).collect())
}

impl Recheck {
    /// How many steps a replay has to send to show the missing links.
    pub fn steps_to_replay(&self) -> usize {
        self.leads.keys().map(|(step, _)| step + 1).max().unwrap_or(0)
    }

    /// The values that their replies no longer have. A short one, a number, or a part of a text counts only if
    /// its step has failed too.
    pub fn missing_links(&self, replies: &[Replayed]) -> MissingLinks {
        let is_missing = |((taker, value), giver): &(&(usize, String), &Giver)| {
            let Some((_, Some([location, body]))) = replies.get(giver.step) else { return false };
            let json = serde_json::from_str::<Value>(body).unwrap_or_default();
            let now = giver.pointer.as_ref().and_then(|it| json.pointer(it)).map(super::text::plain);
            // An item may only have moved in its list.
            let has_moved =
                value.len() >= TELLING && [location, body].iter().any(|text| has_word(text, value));
            // A word may have stood in a text by chance.
            let is_a_word =
                value.len() >= TELLING && value.parse::<f64>().is_err() && giver.pointer.is_some();
            now.as_ref() != Some(value)
                && !has_moved
                && (is_a_word || replies.get(*taker).is_some_and(|it| !it.0))
        };
        self.leads.iter().filter(is_missing).map(|(link, _)| link.clone()).collect()
    }

    /// The writes whose replies are of another kind than the recorded ones, as a refusal with a 200 is.
    pub fn unlike(&self, replies: &[Replayed]) -> Vec<usize> {
        let is_unlike = |(step, then): &(&usize, &Outline)| {
            let now = replies.get(**step).and_then(|it| outline(&it.1.as_ref()?[1]));
            let lacks = |one: &Outline, other: &Outline| other.keys().any(|key| !one.contains_key(key));
            now.is_some_and(|now| {
                lacks(&now, then) && lacks(then, &now)
                    || now.iter().any(|(key, is_false)| *is_false && then.get(key) == Some(&false))
            })
        };
        self.outlines.iter().filter(is_unlike).map(|(step, _)| *step).collect()
    }
}
