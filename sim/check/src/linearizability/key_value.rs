//! The specification of a key-value store: get, put, append. Each key is an object of its own, and holds an
//! empty text in the beginning.

use super::Specification;
use crate::history::{Operation, Outcome};
use crate::sort::SharedSort;

/// A key-value store, as far as a history shows it.
#[derive(Clone, Debug, Default)]
pub struct KeyValue {
    /// Keys, each with what a get saw there, in order.
    seen: Vec<(String, String)>,
}

/// What a key holds: the beginning of a text that a get saw there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Beginning {
    /// Place of the first text that begins so; 0 if it is empty.
    place: usize,
    length: usize,
}

/// What a client asks of a key-value store.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyValueCall {
    /// Ask what a key holds.
    Get {
        /// The key.
        key: String,
    },
    /// Put a text there, whatever it holds.
    Put {
        /// The key.
        key: String,
        /// The text.
        value: String,
    },
    /// Add a text to the end of what it holds.
    Append {
        /// The key.
        key: String,
        /// The text.
        value: String,
    },
}

/// What a key-value store answers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyValueAnswer {
    /// To a get: what the key holds.
    Value(String),
    /// To a put or an append: done.
    Done,
}

impl KeyValue {
    /// The specification for this history, and for no other: texts that no get of it saw the beginning of are
    /// one state, or every order of appends would be a state of its own.
    pub fn of(history: &[Operation<KeyValueCall, KeyValueAnswer>]) -> Self {
        let seen = history.iter().filter_map(|operation| match (&operation.call, &operation.outcome) {
            (KeyValueCall::Get { key }, Outcome::Ok(KeyValueAnswer::Value(value))) => {
                Some((key.clone(), value.clone()))
            }
            _ => None,
        });
        let mut seen: Vec<_> = seen.collect();
        seen.shared_sort();
        seen.dedup();
        KeyValue { seen }
    }

    fn text(&self, state: Beginning) -> &str {
        self.seen.get(state.place).map_or("", |(_, text)| &text[..state.length])
    }

    /// What `key` holds when `value` is added to `state`, if a get saw a text that begins so.
    fn append(&self, key: &str, state: Beginning, value: &str) -> Option<Beginning> {
        let before = self.text(state);
        let length = before.len() + value.len();
        if length == 0 {
            return Some(Beginning::default());
        }
        // Both are compared in two parts, as together they would have to be copied.
        let is_before = |(other, text): &(String, String)| {
            let (head, tail) = text.as_bytes().split_at(before.len().min(text.len()));
            (other.as_str(), head, tail) < (key, before.as_bytes(), value.as_bytes())
        };
        let place = self.seen.partition_point(is_before);
        let (other, text) = self.seen.get(place)?;
        let begins_so = other == key && text.strip_prefix(before).is_some_and(|rest| rest.starts_with(value));
        begins_so.then_some(Beginning { place, length })
    }
}

impl Specification for KeyValue {
    type Call = KeyValueCall;
    type Answer = KeyValueAnswer;
    /// `None`: a text that no get saw the beginning of.
    type State = Option<Beginning>;

    fn object<'a>(&self, call: &'a KeyValueCall) -> &'a str {
        match call {
            KeyValueCall::Get { key } | KeyValueCall::Put { key, .. } | KeyValueCall::Append { key, .. } => {
                key
            }
        }
    }

    fn initial(&self) -> Option<Beginning> {
        Some(Beginning::default())
    }

    fn step(
        &self,
        state: &Option<Beginning>,
        call: &KeyValueCall,
        answer: Option<&KeyValueAnswer>,
    ) -> Option<Option<Beginning>> {
        match (call, answer) {
            (KeyValueCall::Get { .. }, Some(KeyValueAnswer::Value(value))) => {
                state.is_some_and(|state| self.text(state) == value).then_some(*state)
            }
            (KeyValueCall::Get { .. }, None) => Some(*state),
            (KeyValueCall::Put { key, value }, None | Some(KeyValueAnswer::Done)) => {
                Some(self.append(key, Beginning::default(), value))
            }
            (KeyValueCall::Append { key, value }, None | Some(KeyValueAnswer::Done)) => {
                Some(state.and_then(|state| self.append(key, state, value)))
            }
            _ => None,
        }
    }

    fn only_observes(&self, call: &KeyValueCall, _: Option<&KeyValueAnswer>) -> bool {
        matches!(call, KeyValueCall::Get { .. })
    }

    fn overwrites(&self, call: &KeyValueCall, answer: Option<&KeyValueAnswer>) -> bool {
        matches!((call, answer), (KeyValueCall::Put { .. }, None | Some(KeyValueAnswer::Done)))
    }

    fn state_in_words(&self, state: &Option<Beginning>) -> String {
        state.map_or("a value that no get saw".into(), |state| format!("{:?}", self.text(state)))
    }

    fn call_in_words(&self, call: &KeyValueCall, answer: Option<&KeyValueAnswer>) -> String {
        let call = match call {
            KeyValueCall::Get { .. } => "get".to_owned(),
            KeyValueCall::Put { value, .. } => format!("put {value:?}"),
            KeyValueCall::Append { value, .. } => format!("append {value:?}"),
        };
        match answer {
            None | Some(KeyValueAnswer::Done) => call,
            Some(KeyValueAnswer::Value(value)) => format!("{call} saw {value:?}"),
        }
    }
}
