//! Lines of a system file.

use crate::placeholders::NAMES;
use std::collections::BTreeMap;

const COLUMNS: usize = 120;

/// `key = value` in TOML.
pub(super) fn line(key: &str, value: impl Into<toml::Value>) -> String {
    format!("{key} = {}\n", value.into())
}

/// On one line if it fits, and otherwise on one for each key. Nothing if it is empty.
pub(super) fn table(key: &str, fields: &BTreeMap<String, String>) -> String {
    let inline = line(key, fields.clone());
    if !fields.is_empty() && inline.len() <= COLUMNS && inline.lines().count() == 1 {
        return inline;
    }
    let one =
        |(name, value): (&String, &String)| toml::Table::from_iter([(name.clone(), value.clone().into())]);
    fields.iter().map(|field| format!("{key}.{}", one(field))).collect()
}

/// What a system file takes for exactly this text.
pub(super) fn escaped(text: &str) -> String {
    let escaped = text.replace("${", "$${");
    match escaped.strip_prefix('$') {
        Some(rest) if NAMES.iter().any(|name| rest.starts_with(name)) => format!("${{$}}{rest}"),
        _ => escaped,
    }
}

pub(super) fn all_escaped(words: &[String]) -> Vec<String> {
    words.iter().map(|word| escaped(word)).collect()
}

/// In lines that fit. Nothing in the text can end it.
pub(super) fn comment(text: &str) -> String {
    let mut lines = vec![String::from("#")];
    for word in
        text.split(|letter: char| letter.is_control() || letter == ' ').filter(|word| !word.is_empty())
    {
        match lines.last_mut().filter(|last| last.len() + word.len() < COLUMNS) {
            Some(last) => last.extend([" ", word]),
            None => lines.push(format!("#   {word}")),
        }
    }
    lines.join("\n") + "\n"
}

/// A `read` whose statuses show that the server answers, whatever the path is.
pub(super) fn any_answer(path: &str) -> String {
    format!(
        "read = {{ path = \"{path}\", status = [200, 204, 301, 302, 303, 307, 308, 400, 401, 403, 404, 405] }}\n"
    )
}
