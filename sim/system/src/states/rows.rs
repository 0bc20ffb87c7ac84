//! Nested values as flat rows. Each element of a list is a row of its own, so that order does not count.

use super::shapes::{is_random, without_numbers};
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// In a reply, these tell a success from a failure although the status does not.
const VERDICTS: [&str; 5] = ["status", "code", "error", "errno", "result"];

/// So do the texts of elements with such a class or id.
const MESSAGES: [&str; 5] = ["flash", "message", "alert", "notice", "toast"];

/// Its values are JSON.
pub(super) type Row = BTreeMap<String, String>;

/// The rows that one stored row or one reply has in it, each with the path of its list.
pub(super) fn flatten(text: &str) -> Vec<(String, Row)> {
    let mut all = Vec::new();
    add_row(&mut all, String::new(), &serde_json::from_str(text).unwrap_or_else(|_| text.into()));
    all
}

fn joined(outer: &str, inner: &str) -> String {
    if outer.is_empty() || inner.is_empty() { format!("{outer}{inner}") } else { format!("{outer}.{inner}") }
}

fn add_row(all: &mut Vec<(String, Row)>, list: String, value: &Value) {
    let (mut row, mut ahead) = (Row::new(), vec![(String::new(), value)]);
    while let Some((name, value)) = ahead.pop() {
        let inner = || joined(&list, &name) + "[]";
        match value {
            Value::Array(items) => {
                // The rows of a list do not say whose they are.
                row.extend(
                    (!list.is_empty()).then(|| (format!("length of {name}"), items.len().to_string())),
                );
                items.iter().for_each(|item| add_row(all, inner(), item));
            }
            Value::Object(fields) => {
                for (key, value) in fields {
                    if key.starts_with(|it: char| it.is_ascii_digit()) || is_random(key) {
                        add_row(all, inner(), &json!({ "id": key, "value": value }));
                    } else {
                        ahead.push((joined(&name, key), value));
                    }
                }
            }
            _ => _ = row.insert(name, value.to_string()),
        }
    }
    all.push((list, row));
}

/// The body of a reply as JSON: itself, the texts of a page by their elements, its lines, or its length.
pub(crate) fn of_body(body: &[u8]) -> Value {
    let Ok(text) = str::from_utf8(body) else { return json!({ "bytes": body.len() }) };
    serde_json::from_str(text).unwrap_or_else(|_| {
        match text.trim_start_matches(['\u{feff}', ' ', '\r', '\n', '\t']).starts_with('<') {
            true => of_page(text),
            false => text.lines().collect(),
        }
    })
}

/// Two runs of one program are compared, so it need not be read as a browser would.
fn of_page(page: &str) -> Value {
    let (mut all, mut element, mut is_code) = (BTreeMap::<String, Vec<String>>::new(), String::new(), false);
    let mut label = "";
    for (tag, text) in page.split('<').filter_map(|piece| piece.split_once('>')) {
        let attribute = |name: &str| {
            let value = tag.split_once(&format!(" {name}="))?.1;
            value
                .strip_prefix(['"', '\''])
                .map_or(value.split(' ').next(), |rest| rest.split(['"', '\'']).next())
        };
        let name = tag.split_whitespace().next().unwrap_or_default().to_ascii_lowercase();
        if ["script", "style"].contains(&name.trim_start_matches('/')) {
            is_code = !name.starts_with('/');
        }
        if is_code {
            continue;
        }
        if name.starts_with(char::is_alphabetic) {
            // A bare element is known by what it stands in, as the items of `<ul class="messages">` are.
            label = attribute("name")
                .or(attribute("class"))
                .or(attribute("role"))
                .or(attribute("id"))
                .unwrap_or(label);
            element = without_numbers(format!("{name} {label}").trim_end());
        } else if name != "/li" {
            label = "";
        }
        let value = attribute("value").filter(|_| name == "input" && attribute("type") != Some("hidden"));
        let mark = [" checked", " selected"].into_iter().find(|it| tag.contains(it));
        let words =
            Vec::from_iter(value.into_iter().chain(mark).chain([text]).flat_map(str::split_whitespace));
        if !words.is_empty() {
            all.entry(format!("<{element}>")).or_default().push(words.join(" "));
        }
    }
    Map::from_iter(all.into_iter().map(|(element, texts)| (element, texts.into()))).into()
}

pub(crate) fn count_rows(body: &[u8]) -> usize {
    flatten(&of_body(body).to_string()).len()
}

/// What a reply consists of. One with a part that a success lacks may be an error, whatever its status.
pub(crate) fn outline(body: &[u8]) -> BTreeSet<String> {
    let mut parts = BTreeSet::new();
    for (list, row) in flatten(&of_body(body).to_string()) {
        for (column, value) in row.iter().filter(|(_, value)| *value != "null") {
            let name = column.rsplit('.').next().unwrap_or_default();
            let is_verdict = VERDICTS.contains(&name) || ["ok", "success"].contains(&name);
            let value = match value.parse::<i64>() {
                // A larger code is rather that of a booking.
                Ok(number @ ..100_000) if is_verdict && (name != "result" || number <= 1) => {
                    number.to_string()
                }
                _ if is_verdict
                    || list.starts_with('<') && MESSAGES.iter().any(|it| list.contains(it))
                    || list == "[]" && column.is_empty() =>
                {
                    without_numbers(value)
                }
                _ => String::new(),
            };
            parts.insert(format!("{list} {column} {value}"));
        }
    }
    parts
}
