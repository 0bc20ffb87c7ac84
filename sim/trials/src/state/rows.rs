//! Nested values as flat rows. Each element of a list is a row of its own.

use seedstorm_protocols::exact_json::{self, parse};
use seedstorm_protocols::pattern::{is_random, without_numbers};
use serde_json::{Map, Value, json};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// The column that has the key of an entry, where an object is used as a map.
const KEY: &str = "(key)";

/// The columns of a reply, each with a value that it has.
pub(crate) type Cells = BTreeSet<(String, String)>;

/// Its values are JSON.
pub(crate) type Row = BTreeMap<String, String>;

/// The rows that one stored row or one reply has in it, each with the path of its list.
pub(super) fn flatten(text: &str) -> Vec<(String, Row)> {
    let mut all = Vec::new();
    add_row(&mut all, String::new(), &parse(text).unwrap_or_else(|| text.into()));
    all
}

/// Whether a row of [`flatten`] is an entry of a list. Those of a map have no order.
pub(super) fn is_ordered(list: &str, row: &Row) -> bool {
    !list.is_empty() && !row.contains_key(KEY)
}

/// The entries of a list as one value, by the columns in which they differ.
pub(super) fn summary_of(entries: &[Row]) -> String {
    let varies =
        |(column, value): &(&String, &String)| entries.iter().any(|other| other.get(*column) != Some(value));
    let words = |entry: &Row| {
        Vec::from_iter(entry.iter().filter(varies).map(|(_, value)| value.trim_matches('"'))).join(" ")
    };
    Value::from(Vec::from_iter(entries.iter().map(words)).join(", ")).to_string()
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
                    let is_a_number = |text: &str| text.starts_with(|it: char| it.is_ascii_digit());
                    if key.split(['-', ':']).any(is_a_number) || is_random(key) {
                        add_row(all, inner(), &json!({ KEY: key, "value": value }));
                    } else {
                        ahead.push((joined(&name, key), value));
                    }
                }
            }
            _ => _ = row.insert(name, exact_json::to_string(value)),
        }
    }
    all.push((list, row));
}

/// The body of a reply as JSON: itself, the texts of a page by their elements, its lines, or its length and its hash.
pub(crate) fn of_body(body: &[u8]) -> Value {
    let Some(text) = text_of(body) else { return json!({ "bytes": body.len(), "hash": short_hash(body) }) };
    // A packet of Socket.IO has a number before its list.
    let (number, rest) =
        text.split_at(text.len() - text.trim_start_matches(|it: char| it.is_ascii_digit()).len());
    let packet = || {
        Some(
            json!({ "packet": number, "data": parse(rest).filter(|data| data.is_array() || data.is_object())? }),
        )
    };
    parse(&text).or_else(packet).unwrap_or_else(|| match text.trim_start().starts_with('<') {
        true => of_page(&text),
        false => text.lines().collect(),
    })
}

/// `None` for binary data. Without a byte order mark, text that is no UTF-8 is read as Latin-1. That may misspell it, but
/// keeps every difference and all markup.
fn text_of(bytes: &[u8]) -> Option<Cow<'_, str>> {
    let utf_16 = |rest: &[u8], unit: fn([u8; 2]) -> u16| {
        let (pairs, []) = rest.as_chunks() else { return None };
        String::from_utf16(&Vec::from_iter(pairs.iter().copied().map(unit))).ok().map(Cow::from)
    };
    let is_binary = |byte: &u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    match (str::from_utf8(bytes), bytes) {
        (Ok(text), _) => Some(text.trim_start_matches('\u{feff}').into()),
        (_, [0xff, 0xfe, rest @ ..]) => utf_16(rest, u16::from_le_bytes),
        (_, [0xfe, 0xff, rest @ ..]) => utf_16(rest, u16::from_be_bytes),
        _ if bytes.iter().any(is_binary) => None,
        _ => Some(String::from_iter(bytes.iter().copied().map(char::from)).into()),
    }
}

/// A word that has the shape of no number, time or token, so that only an experiment can mask it.
fn short_hash(bytes: &[u8]) -> String {
    let letter = |byte: u8| char::from(b'g' + byte % (b'z' - b'g' + 1));
    xxhash_rust::xxh3::xxh3_64(bytes).to_le_bytes().into_iter().map(letter).collect()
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

/// The length of the list that a reply is, or of the only one that it has.
pub(crate) fn count_results(body: &[u8]) -> Option<usize> {
    let whole: Value = serde_json::from_slice(body).ok()?;
    let lists = Vec::from_iter(
        whole.as_object().into_iter().flat_map(Map::values).chain([&whole]).filter_map(Value::as_array),
    );
    if let [list] = lists[..] { Some(list.len()) } else { None }
}

/// What a reply consists of. Its texts lose whatever may be counted or drawn, and its numbers stay.
pub(crate) fn cells_of(body: &[u8]) -> Cells {
    let mut cells = Cells::new();
    for (list, row) in flatten(&of_body(body).to_string()) {
        for (column, value) in row.into_iter().filter(|(_, value)| value != "null") {
            cells.insert((format!("{list} {column}"), as_a_cell(&value)));
        }
    }
    cells
}

/// A value of a row as [`cells_of`] has it.
pub(crate) fn as_a_cell(value: &str) -> String {
    if value.starts_with('"') { without_numbers(value) } else { value.to_owned() }
}
