//! `.env`, and the files of `env_file`.

use super::variables::{Lookup, Variable, Variables};
use super::{Flaw, Reader, at_line};
use crate::FileError;
use std::path::Path;

/// A value as it is written.
enum Written {
    /// The name stands alone, and takes the value that it has outside.
    Absent,
    Literal(String),
    Template(String),
}

impl Reader {
    /// Adds the variables of a file to `own`. Its values may use those `outside`, and then the earlier ones.
    pub(super) fn dotenv(
        &mut self,
        (path, text): (&Path, &str),
        outside: &[&Variables],
        own: &mut Variables,
    ) -> Result<(), FileError> {
        let mut rest = text;
        loop {
            rest = rest.trim_start();
            if rest.is_empty() {
                return Ok(());
            } else if rest.starts_with('#') {
                rest = line_of(rest).1;
                continue;
            }
            let before = &text[..text.len() - rest.len()];
            let refuse = |flaw: Flaw| at_line(path, 1 + before.matches('\n').count(), &flaw);
            let (name, written, after) = assignment(rest).map_err(refuse)?;
            let layers = [outside, &[&*own]].concat();
            let lookup = |hides| Lookup { layers: &layers, hides };
            let variable = match written {
                Written::Absent => lookup(false).find(name).cloned(),
                Written::Literal(value) => Some(value.as_str().into()),
                Written::Template(value) => Some(Variable {
                    real: self.interpolate(&value, lookup(false)).map_err(refuse)?,
                    shown: self.interpolate(&value, lookup(true)).map_err(refuse)?,
                }),
            };
            self.spend(variable.as_ref().map_or(0, |it| it.real.len())).map_err(refuse)?;
            own.extend(variable.map(|variable| (name.to_owned(), variable)));
            rest = after;
        }
    }
}

/// With `format: raw`, quotes and dollar signs are part of a value.
pub(super) fn raw(text: &str) -> impl Iterator<Item = (String, Variable)> {
    let lines = text.lines().map(str::trim_start).filter(|line| !line.starts_with('#'));
    lines.filter_map(|line| line.split_once('=')).map(|(name, value)| (name.to_owned(), value.into()))
}

fn line_of(text: &str) -> (&str, &str) {
    text.split_once('\n').unwrap_or((text, ""))
}

/// The first one of a text, and what follows it.
fn assignment(text: &str) -> Result<(&str, Written, &str), Flaw> {
    let text = text.strip_prefix("export").filter(|rest| rest.starts_with([' ', '\t'])).unwrap_or(text);
    let (name, rest) = text.split_at(text.find(['=', ':', '\n']).unwrap_or(text.len()));
    let name = name.trim();
    if name.is_empty() || !name.chars().all(|letter| letter.is_alphanumeric() || "_.-[]".contains(letter)) {
        return Err(Flaw::Assignment);
    }
    let Some(value) = rest.strip_prefix(['=', ':']) else { return Ok((name, Written::Absent, rest)) };
    let value = value.trim_start_matches(|letter: char| letter != '\n' && letter.is_whitespace());
    let (written, rest) = match value.split_at_checked(1) {
        Some(("'", inner)) => quoted(inner, '\'').map(|(text, rest)| (Written::Literal(text), rest))?,
        Some(("\"", inner)) => quoted(inner, '"').map(|(text, rest)| (Written::Template(text), rest))?,
        _ => {
            let (line, rest) = line_of(value);
            (Written::Template(line.split(" #").next().unwrap_or_default().trim_end().to_owned()), rest)
        }
    };
    Ok((name, written, rest))
}

/// What precedes the closing quote, which may be on a later line, and what follows it.
fn quoted(text: &str, quote: char) -> Result<(String, &str), Flaw> {
    let (mut value, mut letters) = (String::new(), text.chars());
    loop {
        let letter = letters.next().ok_or(Flaw::OpenQuote)?;
        if letter == quote {
            return Ok((value, letters.as_str()));
        } else if letter != '\\' {
            value.push(letter);
            continue;
        }
        match (letters.next().ok_or(Flaw::OpenQuote)?, quote) {
            (escaped, _) if escaped == quote => value.push(quote),
            ('n', '"') => value.push('\n'),
            ('r', '"') => value.push('\r'),
            ('t', '"') => value.push('\t'),
            ('\\', '"') => value.push('\\'),
            ('$', '"') => value.push_str("$$"),
            (other, _) => value.extend(['\\', other]),
        }
    }
}
