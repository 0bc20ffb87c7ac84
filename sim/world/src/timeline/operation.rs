//! A client's operation on the timeline.

use reports::recording::OperationKind;
use serde_json::Value;
use std::fmt::Display;

/// A call and its outcome.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The machine in whose lane it is drawn.
    pub machine: String,
    /// When it was called.
    pub begin_ns: u64,
    /// When it was answered, if it was.
    pub end_ns: Option<u64>,
    /// How it ended.
    pub kind: OperationKind,
    /// Call and answer in words.
    pub text: String,
}

/// What a checker calls an operation.
pub(super) fn name_in_evidence(client: impl Display, id: impl Display) -> String {
    format!("operation {id} of client {client}")
}

/// An operation in words, from its line in a history.
///
/// ```
/// let line = serde_json::json!({"client": 1, "id": 69, "call": {"add": "x"}, "outcome": {"ok": "done"}});
/// assert_eq!(seedstorm::timeline::operation_text(&line), "operation 69 of client 1: {add:x} → {ok:done}");
/// ```
pub fn operation_text(line: &Value) -> String {
    // Histories of HTTP models have a request and a status.
    let plain = |keys: [&str; 2]| {
        let value = keys.iter().find_map(|key| line.get(key)).filter(|value| !value.is_null());
        value.map_or_else(|| "call".to_owned(), |value| value.to_string().replace('"', ""))
    };
    let name = line.get("id").zip(line.get("client"));
    let name = name.map_or_else(String::new, |(id, client)| format!("{}: ", name_in_evidence(client, id)));
    format!("{name}{} → {}", plain(["call", "request"]), plain(["outcome", "status"]))
}
