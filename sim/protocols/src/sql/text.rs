//! A statement as it is run: with its parameters in their places.

use super::Dialect;
use super::tokens::pieces;
use crate::stream::first;
use crate::text::line::{Line, ROOM};
use crate::text::secrets;
use std::ops::Range;

/// The first word behind any comments, in capitals.
pub(crate) fn keyword(sql: &[u8]) -> String {
    let sql = String::from_utf8_lossy(first(sql, ROOM as u64));
    let word = pieces(&sql, Dialect::Postgres)
        .map(|token| &sql[token])
        .find(|it| it.starts_with(char::is_alphabetic));
    let word = word.filter(|word| word.len() <= 16 && word.bytes().all(|byte| byte.is_ascii_alphabetic()));
    word.unwrap_or("query").to_ascii_uppercase()
}

/// `parameters` are literals of SQL.
pub(crate) fn say(line: &mut Line, (sql, dialect): (&[u8], Dialect), parameters: &[String]) {
    if line.is_cut {
        return;
    }
    let (is_cut, sql) = (sql.len() > ROOM, String::from_utf8_lossy(first(sql, ROOM as u64)));
    let mut filled = String::new();
    for token in pieces(&sql, dialect).map(|token| &sql[token]) {
        let place = token.strip_prefix('$').and_then(|number| number.parse::<usize>().ok()?.checked_sub(1));
        filled.push_str(place.and_then(|place| parameters.get(place)).map_or(token, String::as_str));
        if filled.len() > ROOM {
            break;
        }
    }
    line.say_with(&filled, secrets::in_text(&filled).into_iter().chain(secret_literals(&filled, dialect)));
    line.is_cut |= is_cut;
}

/// What follows `PASSWORD` or `IDENTIFIED BY`, and what an `INSERT` gives to columns that have the names of secrets.
fn secret_literals(sql: &str, dialect: Dialect) -> Vec<Range<usize>> {
    let (mut found, mut names, mut before) = (Vec::new(), Vec::new(), "");
    let (mut depth, mut column, mut is_in_values) = (0_usize, 0, false);
    for range in pieces(sql, dialect).filter(|range| !sql[range.clone()].trim().is_empty()) {
        // A string may have a prefix, as in `E'…'`.
        let prefix =
            sql[range.clone()].find('\'').filter(|_| !sql[range.clone()].starts_with(['$', '"', '-', '/']));
        let range = range.start + prefix.unwrap_or(0)..range.end;
        let token = &sql[range.clone()];
        let quote = ["'", "$$"].into_iter().find(|quote| token.starts_with(quote)).unwrap_or("");
        let value = token[quote.len()..].strip_suffix(quote).unwrap_or(&token[quote.len()..]);
        let is_held = |name: &&str| secrets::is_held(name.as_bytes(), value.as_bytes());
        match token {
            "(" if depth == 0 && !is_in_values => (depth, names) = (1, Vec::new()),
            "(" => (depth, column) = (depth + 1, if depth == 0 { 0 } else { column }),
            ")" => depth = depth.saturating_sub(1),
            "," => column += usize::from(depth == 1),
            _ if !quote.is_empty() && ["password", "by"].iter().any(|it| before.eq_ignore_ascii_case(it))
                || is_in_values
                    && depth > 0
                    && (!quote.is_empty() || token.starts_with(|it: char| it.is_ascii_digit()))
                    && names.get(column).is_some_and(is_held) =>
            {
                found.push(range.start + quote.len()..range.start + quote.len() + value.len());
            }
            _ if depth == 0 => is_in_values = token.eq_ignore_ascii_case("values"),
            _ if !is_in_values => names.push(token.trim_matches(['"', '`'])),
            _ => {}
        }
        before = token;
    }
    found
}
