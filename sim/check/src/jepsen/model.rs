//! How Jepsen and porcupine write the operations of registers and of key-value stores.

use super::LineError;
use super::edn::Value;
use super::event::{Event, Text};
use crate::linearizability::{KeyValueAnswer, KeyValueCall, RegisterAnswer, RegisterCall};

/// Registers, with or without `:cas`.
pub(super) struct RegisterText {
    pub(super) cas: bool,
}

/// What a register holds: `nil` is nothing.
fn held(value: &Value) -> Option<Value> {
    (!value.is_nil()).then(|| value.clone())
}

impl Text for RegisterText {
    type Call = RegisterCall<Value>;
    type Answer = RegisterAnswer<Value>;

    fn call(&self, event: &Event) -> Result<Self::Call, LineError> {
        let name = |key: &Value| format!("{key:?}");
        let given = event.key.as_ref().map(name);
        let value = &event.value;
        match event.function.as_str() {
            ":read" => {
                let key = given.or_else(|| value.pair().map(|(key, _)| name(key)));
                Ok(RegisterCall::Read { key: key.unwrap_or_default() })
            }
            ":write" => {
                let (key, value) = match (given, value.pair()) {
                    (None, Some((key, value))) => (name(key), value),
                    (given, _) => (given.unwrap_or_default(), value),
                };
                if value.is_nil() {
                    return Err(event.refuse(value, "a :write needs a value"));
                }
                Ok(RegisterCall::Write { key, value: value.clone() })
            }
            ":cas" if self.cas => {
                let pair = value.pair();
                let keyed = pair.and_then(|(key, rest)| Some((name(key), rest.pair()?)));
                let plain = pair.map(|pair| (given.unwrap_or_default(), pair));
                let Some((key, (expected, value))) = keyed.or(plain) else {
                    return Err(event.refuse(value, "the value of a :cas must be [expected new]"));
                };
                Ok(RegisterCall::CompareAndSet { key, expected: held(expected), value: value.clone() })
            }
            _ if self.cas => {
                Err(event.refuse(&function(event), "a register supports only :read, :write and :cas"))
            }
            _ => Err(event.refuse(&function(event), "the register model supports only :read and :write")),
        }
    }

    fn answer(&self, call: &Self::Call, event: &Event) -> Result<Self::Answer, LineError> {
        Ok(match call {
            RegisterCall::Read { key } => {
                // Under a key of its own only if it was called so.
                let keyed = event.value.pair().filter(|(written, _)| format!("{written:?}") == *key);
                RegisterAnswer::Value(held(keyed.map_or(&event.value, |(_, value)| value)))
            }
            RegisterCall::Write { .. } => RegisterAnswer::Written,
            RegisterCall::CompareAndSet { .. } => RegisterAnswer::Swapped(true),
        })
    }

    fn refusal(&self, call: &Self::Call, event: &Event) -> Option<Self::Answer> {
        // A reason may stand in place of the values.
        let is_answer = matches!(call, RegisterCall::CompareAndSet { .. }) && event.value.pair().is_some();
        is_answer.then_some(RegisterAnswer::Swapped(false))
    }
}

/// A key-value store.
pub(super) struct KeyValueText;

fn function(event: &Event) -> Value {
    Value::Word(event.function.clone())
}

/// A text; `nil` is an empty one.
fn text(event: &Event) -> Result<String, LineError> {
    match &event.value {
        Value::Text(text) => Ok(text.clone()),
        value if value.is_nil() => Ok(String::new()),
        value => Err(event.refuse(value, "a value must be a quoted string or nil")),
    }
}

impl Text for KeyValueText {
    type Call = KeyValueCall;
    type Answer = KeyValueAnswer;

    fn call(&self, event: &Event) -> Result<Self::Call, LineError> {
        let key = match &event.key {
            Some(Value::Text(key)) => key.clone(),
            Some(key) => format!("{key:?}"),
            None => return Err(event.refuse(&function(event), "a key-value operation needs a :key")),
        };
        match event.function.as_str() {
            ":get" => Ok(KeyValueCall::Get { key }),
            ":put" => Ok(KeyValueCall::Put { key, value: text(event)? }),
            ":append" => Ok(KeyValueCall::Append { key, value: text(event)? }),
            _ => {
                Err(event.refuse(&function(event), "a key-value store supports only :get, :put and :append"))
            }
        }
    }

    fn answer(&self, call: &Self::Call, event: &Event) -> Result<Self::Answer, LineError> {
        match call {
            KeyValueCall::Get { .. } => text(event).map(KeyValueAnswer::Value),
            _ => Ok(KeyValueAnswer::Done),
        }
    }

    fn refusal(&self, _: &Self::Call, _: &Event) -> Option<Self::Answer> {
        None
    }
}
