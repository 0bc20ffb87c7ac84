//! The values in a reply. Every protocol's reply is JSON by the time it gets here.

use seedstorm_template::secrets::cut;
use serde_json::Value;

/// A body as JSON, or else as one string. An empty one is nothing.
pub(crate) fn parse(body: &[u8]) -> Value {
    let text = String::from_utf8_lossy(body.trim_ascii());
    serde_json::from_str(&text).unwrap_or_else(|_| if text.is_empty() { Value::Null } else { text.into() })
}

/// A string without its quotes, and anything else in JSON.
pub(crate) fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Its beginning, on one line.
pub(crate) fn brief(value: &Value) -> String {
    cut(&text(value), 200).replace(char::is_control, " ")
}

/// Everything that a JSON pointer leads to, where `*` stands for all elements and `#` for all keys.
pub(crate) fn select(reply: &Value, pointer: &str) -> Vec<Value> {
    pointer.split('/').skip(1).fold(vec![reply.clone()], |found, token| {
        let below = |value: Value| match (token, value) {
            ("*", Value::Array(elements)) => elements,
            ("*", Value::Object(fields)) => fields.into_values().collect(),
            ("#", Value::Object(fields)) => fields.into_iter().map(|(key, _)| key.into()).collect(),
            (_, mut value) => Vec::from_iter(value.pointer_mut(&format!("/{token}")).map(Value::take)),
        };
        found.into_iter().flat_map(below).collect()
    })
}

pub(crate) fn decode_base64(value: Value) -> Value {
    match value {
        Value::Array(elements) => elements.into_iter().map(decode_base64).collect(),
        Value::String(text) => {
            data_encoding::BASE64.decode(text.as_bytes()).map_or(text.into(), |bytes| parse(&bytes))
        }
        other => other,
    }
}

/// The numbers in it, in order. A word may have a prefix or a suffix, as in `item-17`, and an object must have a single
/// field, or nothing would say which is meant. `None` if anything else is in it.
pub(crate) fn numbers(value: &Value) -> Option<Vec<i64>> {
    let in_word = |word: &str| {
        let only = |is_inside: fn(&char) -> bool| {
            let mut numbers = word.split(|letter| !is_inside(&letter)).filter_map(|part| part.parse().ok());
            numbers.next().filter(|_| numbers.next().is_none())
        };
        word.parse().ok().or_else(|| only(char::is_ascii_alphanumeric)).or_else(|| only(char::is_ascii_digit))
    };
    match value {
        Value::Null => Some(Vec::new()),
        Value::Array(elements) => {
            elements.iter().map(numbers).collect::<Option<Vec<_>>>().map(|all| all.concat())
        }
        Value::Object(fields) if fields.len() <= 1 => numbers(fields.values().next().unwrap_or(&Value::Null)),
        Value::Object(_) | Value::Bool(_) => None,
        Value::Number(_) | Value::String(_) => {
            let text = text(value);
            let words = text.split(|letter: char| letter.is_whitespace() || ",;[]{}\"".contains(letter));
            // `-5.00` is a number with its sign.
            let whole = |word: &str| word.split_once('.').and_then(|(whole, _)| whole.parse().ok());
            words.filter(|word| !word.is_empty()).map(|word| whole(word).or_else(|| in_word(word))).collect()
        }
    }
}

/// Whether it says yes. Nothing, false, zero and less, and PostgreSQL's `f` say no. `None` if it takes a person to
/// tell.
pub(crate) fn truth(value: &Value) -> Option<bool> {
    match value {
        Value::Null => Some(false),
        Value::Array(elements) => truth(elements.first().unwrap_or(&Value::Null)),
        Value::Object(fields) => {
            (fields.len() <= 1 && !fields.contains_key("error") && !fields.contains_key("code"))
                .then(|| fields.values().next().map_or(Some(true), truth))?
        }
        _ => match text(value).to_lowercase().as_str() {
            "" | "f" | "false" | "no" => Some(false),
            "t" | "true" | "yes" | "ok" => Some(true),
            word => word.parse().ok().map(|number: f64| number > 0.0),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    #[test]
    fn a_pointer_may_lead_to_many_values() {
        let reply = json!({ "kvs": [{ "value": "MTc=" }, {}, { "value": "Mg==" }], "a/b": { "s.4": 1 } });
        assert_eq!(decode_base64(select(&reply, "/kvs/*/value").into()), json!([17, 2]));
        assert_eq!(numbers(&select(&reply, "/a~1b/#").into()), Some(vec![4]));
        assert!(select(&reply, "/kvs/9/value").is_empty());
    }

    #[test]
    fn what_is_ambiguous_is_not_guessed() {
        for reply in
            [json!({ "id": 1, "value": 2 }), json!("<h1>It works</h1> here"), json!([true]), json!("3-17")]
        {
            assert_eq!(numbers(&reply), None, "{reply}");
        }
        for reply in [json!({ "swapped": false, "value": 2 }), json!("busy"), json!({ "error": null })] {
            assert_eq!(truth(&reply), None, "{reply}");
        }
        for no in [json!(null), json!([]), json!([["f"]]), json!("-1"), json!(0), json!({ "ok": false })] {
            assert_eq!(truth(&no), Some(false), "{no}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: prop::test_runner::RngSeed::Fixed(1), ..Default::default() })]
        #[test]
        fn numbers_are_read_however_they_are_written(all: Vec<u32>, between in "(,|, |\n|\r\n| |;)", prefix in "(|v|v1-|item-|s\\.)") {
            let words: Vec<String> = all.iter().map(|number| format!("{prefix}{number}")).collect();
            for reply in [parse(words.join(&between).as_bytes()), json!({ "items": words }), json!([all])] {
                prop_assert_eq!(numbers(&reply), Some(all.iter().copied().map(i64::from).collect()));
            }
        }
    }
}
