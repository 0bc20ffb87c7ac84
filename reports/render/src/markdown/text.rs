//! Text from a run, put where Markdown and HTML cannot act on it.

use crate::findings::MOST_LETTERS;
use crate::format::{clip, inert};

/// `text` as plain text in one line of running text or of a table.
pub(crate) fn cell(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for letter in inert(text).chars() {
        match letter {
            _ if letter.is_control() => out.push(' '),
            '&' => out += "&amp;",
            '<' => out += "&lt;",
            '>' => out += "&gt;",
            '|' | '`' | '*' | '_' | '[' | ']' | '\\' | '#' | '~' | '$' => {
                out.push('\\');
                out.push(letter);
            }
            _ => out.push(letter),
        }
    }
    out
}

/// `text` in a code block whose fence is longer than any row of backticks in it.
pub(super) fn fenced(language: &str, text: &str) -> String {
    let longest = text.split(|letter| letter != '`').map(str::len).max().unwrap_or(0);
    let fence = "`".repeat(longest.max(2) + 1);
    format!("{fence}{language}\n{}\n{fence}\n", inert(text))
}

/// `text` as a code span in a table, where GitHub makes no mention, link, emoji or formula of it.
pub(super) fn code(text: &str) -> String {
    let text = clip(&inert(text), MOST_LETTERS).replace(char::is_control, " ").replace('|', "\\|");
    let longest = text.split(|letter| letter != '`').map(str::len).max().unwrap_or(0);
    let (fence, space) = ("`".repeat(longest + 1), if longest > 0 || text.is_empty() { " " } else { "" });
    format!("{fence}{space}{text}{space}{fence}")
}

/// A sentence in which backticks mark code.
pub(super) fn prose(text: &str) -> String {
    // Outside a table, a bar needs no escape.
    let piece = |(is_code, text)| if is_code { code(text).replace("\\|", "|") } else { cell(text) };
    crate::format::code_spans(text).map(piece).collect()
}
