//! Replies that report a failure under a status of success, as those of GraphQL and JSON-RPC do. Pure.

use serde_json::Value;

const ERRORS: [&str; 2] = ["errors", "error"];
/// What goes with any reply.
const ENVELOPE: [&str; 3] = ["extensions", "jsonrpc", "id"];

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Object(fields) => fields.values().all(is_empty),
        Value::Array(items) => items.is_empty(),
        _ => [Value::Null, false.into(), "".into(), 0.into()].contains(value),
    }
}

fn is_an_error(reply: &Value) -> bool {
    let is_no_data = |(key, value): (&String, &Value)| {
        ERRORS.contains(&&**key) || ENVELOPE.contains(&&**key) || is_empty(value)
    };
    // A row with an id and a column `error` is data.
    let is_a_row = reply.get("id").is_some() && reply.get("jsonrpc").is_none();
    ERRORS.iter().any(|it| !is_empty(&reply[it]))
        && !is_a_row
        && reply.as_object().is_some_and(|it| it.iter().all(is_no_data))
}

/// Whether a body has errors and no data. So has a batch if all of its replies have.
pub fn has_only_errors(body: &str) -> bool {
    body.contains("\"error")
        && match serde_json::from_str(body).unwrap_or_default() {
            Value::Array(batch) => batch.iter().all(is_an_error),
            reply => is_an_error(&reply),
        }
}
