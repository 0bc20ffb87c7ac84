//! Histories in the text files of Jepsen and porcupine, made ready for [`crate::linearizability`].
//!
//! A line is an event: a client's call, or what came of it. Three forms are read:
//!
//! ```text
//! {:process 0, :type :invoke, :f :write, :value 3}              Jepsen's history.edn
//! {:process 0, :type :invoke, :f :put, :key "a", :value "x"}    porcupine's key-value histories
//! INFO  jepsen.util - 0 :invoke :write 3                      Jepsen's log and history.txt
//! ```
//!
//! - `:ok` is an answer, and `:info` means that nobody knows. `:fail` is without effect. A `:cas` that failed
//!   without an `:error` was answered: the register did not hold what was expected.
//! - Registers know `:read`, `:write` and `:cas` (`[expected new]`). Where Jepsen tests many at once, the
//!   value is `[key value]`. Key-value stores know `:get`, `:put` and `:append`; `nil` is an empty text.
//! - The order of the lines is the order of the events. An operation has the number of the line that calls
//!   it, and its moments are numbers of lines, too, not nanoseconds.
//! - What is not a client's, such as `:process :nemesis`, is passed over.

mod edn;
mod event;
mod model;
#[cfg(test)]
mod tests;

use crate::history::{Operation, Outcome};
use crate::linearizability::{
    self, Judgement, KeyValue, KeyValueAnswer, KeyValueCall, Limits, Register, RegisterAnswer, RegisterCall,
};
pub use edn::Value;
use event::operations;
use std::fmt;

/// What the objects of a history are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Model {
    /// Read and write.
    Register,
    /// Read, write, compare and set.
    CasRegister,
    /// Get, put and append.
    KeyValue,
}

/// A history that was read.
#[derive(Clone, Debug, PartialEq)]
pub enum History {
    /// Of registers.
    Register(Vec<Operation<RegisterCall<Value>, RegisterAnswer<Value>>>),
    /// Of a key-value store.
    KeyValue(Vec<Operation<KeyValueCall, KeyValueAnswer>>),
}

/// A line that cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LineError {
    /// Its number, from 1.
    pub line: usize,
    /// What stands there.
    pub found: String,
    /// What may stand there.
    pub allowed: String,
}

impl fmt::Display for LineError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: found {}; {}", self.line, self.found, self.allowed)
    }
}

impl std::error::Error for LineError {}

impl History {
    /// Reads a history. Without a model, the first operation tells.
    pub fn read(text: &str, model: Option<Model>) -> Result<Self, LineError> {
        let events = event::events(text)?;
        let Some(first) = events.first() else {
            let found = "the end of the file before any operation".to_owned();
            return Err(LineError {
                line: text.lines().count().max(1),
                found,
                allowed: event::FORMS.to_owned(),
            });
        };
        let is_key_value = [":get", ":put", ":append"].contains(&first.function.as_str());
        match model.unwrap_or(if is_key_value { Model::KeyValue } else { Model::CasRegister }) {
            Model::KeyValue => operations(&events, &model::KeyValueText).map(History::KeyValue),
            Model::CasRegister => {
                operations(&events, &model::RegisterText { cas: true }).map(History::Register)
            }
            Model::Register => {
                operations(&events, &model::RegisterText { cas: false }).map(History::Register)
            }
        }
    }

    /// How many operations there are.
    pub fn operations(&self) -> usize {
        match self {
            History::Register(operations) => operations.len(),
            History::KeyValue(operations) => operations.len(),
        }
    }

    /// How many of them were answered. The others contradict nothing.
    pub fn answers(&self) -> usize {
        fn count<C, A>(operations: &[Operation<C, A>]) -> usize {
            operations.iter().filter(|operation| matches!(operation.outcome, Outcome::Ok(_))).count()
        }
        match self {
            History::Register(operations) => count(operations),
            History::KeyValue(operations) => count(operations),
        }
    }

    /// Judges whether they are linearizable.
    pub fn judge(&self, limits: Limits) -> Judgement {
        match self {
            History::Register(operations) => linearizability::judge(&Register::new(), operations, limits),
            History::KeyValue(operations) => {
                linearizability::judge(&KeyValue::of(operations), operations, limits)
            }
        }
    }
}
