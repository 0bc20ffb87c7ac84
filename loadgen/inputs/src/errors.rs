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

/// Whether server-sent events end with one of the type `error`, or with data that has only errors. An event without a
/// name or id has the `type` of its data. A last event without data, or with a mark such as `[DONE]`, only closes the stream.
pub fn ends_in_an_error(stream: &str) -> bool {
    if !stream.contains("error") {
        return false;
    }
    let text = stream.trim_start_matches('\u{feff}').replace("\r\n", "\n").replace('\r', "\n");
    let field = |event: &str, name: &str| {
        let values = event.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
        Vec::from_iter(values.map(str::trim)).join("\n")
    };
    let events = text.rsplit("\n\n").map(|event| [field(event, "event"), field(event, "data")]);
    let mut latest_first = events.filter(|fields| fields.iter().any(|value| !value.is_empty()));
    let is_an_error = |[name, data]: &[String; 2]| {
        let parsed: Value = serde_json::from_str(data).unwrap_or_default();
        // An entry of a log has an id, and a type of its own.
        let is_typed_by_data = ["", "message"].contains(&name.as_str()) && parsed.get("id").is_none();
        // A stream of statistics may count its errors.
        let is_a_count = parsed["errors"].is_number();
        name == "error"
            || is_typed_by_data && parsed["type"] == "error"
            || has_only_errors(data) && !is_a_count
    };
    let Some(last) = latest_first.next() else { return false };
    let word = last[1].trim_matches(['[', ']', '{', '}']);
    let may_close =
        word.bytes().all(|it| it.is_ascii_uppercase()) && (word.len() < last[1].len() || !last[0].is_empty());
    is_an_error(&last) || may_close && latest_first.next().is_some_and(|event| is_an_error(&event))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_error_at_the_end_of_a_stream_counts() {
        for (stream, is_an_error) in [
            ("data: {\"text\":\"a\"}|event: error|", true),
            ("event:error\ndata: overloaded|: ping|", true),
            ("data: {\"error\":{\"code\":500}}|data: [DONE]|", true),
            ("data: {\"error\":\ndata: \"busy\"}|event: done\ndata: {}|", true),
            ("event: error\ndata: 1|data: {\"text\":\"a\"}|", false),
            ("data: {\"text\":\"error\",\"error\":null}|data: [DONE]|", false),
            ("event: error\ndata: busy|event: done\ndata: DONE|", true),
            ("data: {\"errors\":3,\"warnings\":0}|", false),
            ("event: errors\ndata: event: error|", false),
            ("event: error\ndata: busy|data: Hello|", false),
            ("data: {\"type\":\"error\",\"error\":{\"message\":\"busy\"}}|", true),
            ("event: message\ndata: {\"type\":\"error\",\"text\":\"busy\"}|data: [DONE]|", true),
            ("event: log\ndata: {\"type\":\"error\",\"text\":\"disk full\"}|", false),
            ("data: {\"id\":7,\"type\":\"error\"}|", false),
            ("", false),
        ] {
            for line_end in ["\n", "\r\n", "\r"] {
                let text = stream.replace('|', "\n\n").replace('\n', line_end);
                assert_eq!(ends_in_an_error(&text), is_an_error, "{text:?}");
            }
        }
    }
}
