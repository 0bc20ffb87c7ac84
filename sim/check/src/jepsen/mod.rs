//! Histories in the files of Jepsen and Porcupine: a [`Log`] for any model, or a [`History`] of registers.
//!
//! An event is a client's call, or what came of it. Events follow each other, or stand in one list:
//!
//! ```text
//! {:process 0, :type :invoke, :f :write, :value 3}              Jepsen's history.edn
//! {:process 0, :type :invoke, :f :put, :key "a", :value "x"}    porcupine's key-value histories
//! {"process": 0, "type": "invoke", "f": "write", "value": 3}    the same in JSON
//! INFO  jepsen.util - 0 :invoke :write 3                      Jepsen's log and history.txt
//! ```
//!
//! - `:ok` is an answer, and `:info` means that nobody knows. `:fail` is without effect.
//! - Registers know `:read`, `:write` and `:cas` (`[expected new]`). Where Jepsen tests many at once, the
//!   value is `[key value]`. Key-value stores know `:get`, `:put` and `:append`; `nil` is an empty text.
//! - The order of the lines is the order of the events. An operation has the number of the line that calls
//!   it, and its moments are numbers of lines, too, not nanoseconds.
//! - What is not a client's, such as `:process :nemesis`, is passed over.
//! - `:node` names the machine that was asked, and `:final? true` marks a final read. A history that Seedstorm has
//!   saved has the settings of its checker in its first event.

mod event;
mod log;
mod settings;
mod syntax;
#[cfg(test)]
mod tests;
mod value;

use crate::history::{Operation, Outcome};
use crate::linearizability::{
    self, Judgement, KeyValue, KeyValueAnswer, KeyValueCall, Limits, Register, RegisterAnswer, RegisterCall,
};
use crate::workload::{self, operation::clip, registers};
pub use log::Log;
use std::fmt;
pub use value::Value;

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

impl LineError {
    fn new(line: usize, found: &str, allowed: &str) -> Self {
        LineError { line, found: format!("`{}`", clip(found)), allowed: allowed.to_owned() }
    }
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
        let log = Log::read(text)?;
        log.cut_off.clone().map_or(Ok(()), Err)?;
        let (all, strings) = (&log.operations, workload::Model::KeyValue);
        let model = match model {
            None if all.first().is_some_and(|op| strings.functions().contains(&&*op.call.function)) => {
                strings
            }
            None | Some(Model::CasRegister) => workload::Model::CasRegister,
            Some(Model::Register) => workload::Model::Register,
            Some(Model::KeyValue) => strings,
        };
        let typed = |()| match model == strings {
            true => registers::of_strings(all).map(History::KeyValue),
            false => registers::of_values(all, false, |value| value.into()).map(History::Register),
        };
        workload::refuse_strangers(model, all).and_then(typed).map_err(|error| log.locate(error))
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
