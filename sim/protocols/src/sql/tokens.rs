//! The words of SQL, without its comments.

use super::Dialect;
use std::ops::Range;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Token<'a> {
    Word(&'a str),
    /// A name, without its quotes.
    Quoted(&'a str),
    /// A literal or a placeholder.
    Value(&'a str),
    Sign(&'a str),
}

impl<'a> Token<'a> {
    pub(crate) fn is(&self, keywords: &[&str]) -> bool {
        matches!(self, Token::Word(word) if keywords.iter().any(|it| it.eq_ignore_ascii_case(word)))
    }

    pub(crate) fn name(&self) -> Option<&'a str> {
        match self {
            Token::Word(name) | Token::Quoted(name) => Some(name),
            Token::Value(_) | Token::Sign(_) => None,
        }
    }
}

pub(crate) fn tokens(sql: &str, dialect: Dialect) -> Vec<Token<'_>> {
    let (mut tokens, mut rest) = (Vec::new(), sql.trim_ascii_start());
    while !rest.is_empty() {
        let (length, token) = first(rest, dialect == Dialect::Mysql);
        tokens.extend(token);
        rest = rest[length..].trim_ascii_start();
    }
    tokens
}

/// Where the tokens, the comments and the blanks stand, which together are the whole text.
pub(crate) fn pieces(sql: &str, dialect: Dialect) -> impl Iterator<Item = Range<usize>> {
    let mut end = 0;
    std::iter::from_fn(move || {
        let (start, rest) = (end, Some(&sql[end..]).filter(|it| !it.is_empty())?);
        end += match rest.len() - rest.trim_ascii_start().len() {
            0 => first(rest, dialect == Dialect::Mysql).0,
            blanks => blanks,
        };
        Some(start..end)
    })
}

/// The length of the first token, and that token unless it is a comment.
fn first(sql: &str, is_mysql: bool) -> (usize, Option<Token<'_>>) {
    let bytes = sql.as_bytes();
    let behind =
        |from: usize, mark: &str| sql[from..].find(mark).map_or(sql.len(), |at| from + at + mark.len());
    let run = |from: usize, goes_on: fn(u8) -> bool| {
        from + bytes[from..].iter().take_while(|it| goes_on(**it)).count()
    };
    let value = |length| (length, Some(Token::Value(&sql[..length])));
    let sign = |length| (length, Some(Token::Sign(&sql[..length])));
    match bytes {
        [b'-', b'-', ..] => (behind(2, "\n"), None),
        [b'#', ..] if is_mysql => (behind(1, "\n"), None),
        [b'/', b'*', ..] => (behind(2, "*/"), None),
        [b'\'', ..] => value(quoted(bytes, is_mysql)),
        [b'"', ..] if is_mysql => value(quoted(bytes, true)),
        [b'"' | b'`', ..] => {
            let length = quoted(bytes, false);
            (length, Some(Token::Quoted(sql[..length].trim_matches(['"', '`']))))
        }
        [b'?', ..] => value(1),
        [b'0'..=b'9', ..] | [b'$' | b'.', b'0'..=b'9', ..] => {
            let length = run(1, |it| it.is_ascii_alphanumeric() || it == b'.');
            let has_exponent = matches!(bytes[length - 1..], [b'e' | b'E', b'+' | b'-', ..]);
            value(if has_exponent { run(length + 1, |it| it.is_ascii_digit()) } else { length })
        }
        [b'$', ..] if !is_mysql => {
            let tag = behind(1, "$");
            value(behind(tag, &sql[..tag]))
        }
        _ if is_in_word(bytes[0]) => {
            let (word, rest) = sql.split_at(run(1, is_in_word));
            // As in `E'\n'`, `x'00'` and `_binary'…'`.
            if rest.starts_with('\'') && (word.len() == 1 || word.starts_with('_')) {
                return value(
                    word.len() + quoted(rest.as_bytes(), is_mysql || word.eq_ignore_ascii_case("e")),
                );
            }
            (word.len(), Some(Token::Word(word)))
        }
        [b'(' | b')' | b'[' | b']' | b',' | b';', ..] => sign(1),
        _ => sign(run(1, |it| b"<>=|&:~".contains(&it))),
    }
}

fn is_in_word(byte: u8) -> bool {
    byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'$' | 0x80..)
}

/// The length of what the first byte quotes, with both quotes.
fn quoted(bytes: &[u8], has_escapes: bool) -> usize {
    let mut at = 1;
    while let Some(&byte) = bytes.get(at) {
        if byte == bytes[0] && bytes.get(at + 1) != Some(&byte) {
            return at + 1;
        }
        at += if byte == bytes[0] || byte == b'\\' && has_escapes { 2 } else { 1 };
    }
    bytes.len()
}
