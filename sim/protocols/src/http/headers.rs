//! Headers in words: all in a message's detail, and in its text those that explain a retry or a refusal.

use crate::decoder::Said;
use crate::text::line::{Line, ROOM};
use crate::text::secrets;

/// Names and values.
pub(crate) type Headers = Vec<(String, String)>;

/// How many headers are shown.
const MOST: usize = 64;
/// Parts of the names of those that go into the text, in small letters and without dashes.
const TELLING: [&str; 8] =
    ["idempoten", "requestid", "correlationid", "msgid", "dedup", "retryafter", "location", "authorization"];

pub(super) fn value_of<'h>(headers: &'h Headers, name: &str) -> Option<&'h str> {
    headers.iter().find(|(own, _)| own.eq_ignore_ascii_case(name)).map(|(_, value)| value.as_str())
}

pub(crate) fn say_headers(said: &mut Said, headers: &Headers) {
    for (name, value) in headers.iter().take(MOST.saturating_sub(said.detail.len())) {
        let mut line = Line::default();
        line.say(name);
        line.say(": ");
        let searched = (0..=value.len().min(ROOM)).rev().find_map(|end| value.get(..end)).unwrap_or_default();
        line.say_with(searched, secrets::in_header(name, searched));
        let name = name.to_ascii_lowercase().replace(['-', '_'], "");
        if TELLING.iter().any(|part| name.contains(part)) {
            said.text.say(" [");
            said.text.append(&line);
            said.text.say("]");
        }
        said.detail.push(line);
    }
}
