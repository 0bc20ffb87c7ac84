//! Mistakes with their lines. The line itself is never quoted: it may hold a password.

use seedstorm_workloads::spec::{Mistake, unknown};
use std::fmt::Display;
use std::path::{Path, PathBuf};
use toml::de::{DeTable, DeValue};

/// A file that cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}{}: {cause}", path.display(), line.map(|line| format!(", line {line}")).unwrap_or_default())]
#[non_exhaustive]
pub struct FileError {
    /// As it was named.
    pub path: PathBuf,
    /// From 1; `None` if it is about the whole file.
    pub line: Option<usize>,
    /// What is wrong, and what would be right.
    pub cause: String,
}

impl FileError {
    pub(crate) fn of(path: &Path, cause: &dyn Display) -> Self {
        FileError { path: path.into(), line: None, cause: cause.to_string() }
    }
}

#[derive(Clone, Copy)]
pub(super) struct Source<'a> {
    pub(super) path: &'a Path,
    pub(super) text: &'a str,
}

impl Source<'_> {
    fn at(self, offset: Option<usize>, cause: &str) -> FileError {
        let line = offset.map(|offset| {
            1 + self.text.trim_end().bytes().take(offset).filter(|byte| *byte == b'\n').count()
        });
        FileError { line, ..FileError::of(self.path, &cause.replace(char::is_control, " ")) }
    }

    /// At the innermost key of its path that the file has.
    pub(super) fn mistake(self, Mistake { path, cause }: Mistake) -> FileError {
        let root = DeValue::Table(DeTable::parse_recoverable(self.text).0.into_inner());
        let offsets = path.iter().scan(&root, |value, key| {
            let inner = value.get(key.as_str()).or_else(|| value.get(key.parse::<usize>().ok()?))?;
            *value = inner.get_ref();
            Some(inner.span().start)
        });
        self.at(offsets.last(), &cause)
    }

    /// A text that is not TOML.
    pub(super) fn malformed(self, error: &toml::de::Error) -> FileError {
        let offset = error.span().map(|span| span.start);
        let pasted = offset.and_then(|offset| seedstorm_console::pasted_by_mistake(self.text, offset));
        let error = self.syntax(error);
        FileError {
            cause: pasted.into_iter().fold(error.cause, |cause, more| format!("{cause}: {more}")),
            ..error
        }
    }

    /// An error of TOML or of serde, in the file's terms.
    pub(super) fn syntax(self, error: &toml::de::Error) -> FileError {
        let (message, mut offset) =
            (error.message().lines().next().unwrap_or_default(), error.span().map(|it| it.start));
        let quoted: Vec<&str> = message.split('`').skip(1).step_by(2).collect();
        let cause = match (message.split(" `").next(), quoted.split_first()) {
            (Some("unknown field"), Some((key, known))) => {
                // Inside a value of several shapes, only the beginning of that value is known.
                offset = offset
                    .map(|from| from + self.text.get(from..).and_then(|rest| rest.find(key)).unwrap_or(0));
                unknown("key", key, known)
            }
            (Some("unknown variant"), Some((value, known))) => unknown("value", value, known),
            (Some("missing field"), Some((key, _))) => format!("this table needs the key `{key}`"),
            _ => match message
                .rsplit_once(", expected ")
                .filter(|_| message.starts_with("invalid type") || message.starts_with("invalid value"))
            {
                Some((_, expected)) => {
                    format!("{}expected {}", self.key_before(offset), in_plain_words(expected))
                }
                None => message.to_owned(),
            },
        };
        self.at(offset, &cause)
    }

    fn key_before(self, offset: Option<usize>) -> String {
        let key = || {
            self.text
                .get(..offset?)?
                .trim_end()
                .strip_suffix('=')?
                .trim_end()
                .rsplit(['\n', ' ', '{', ','])
                .next()
        };
        key().map(|key| format!("wrong value of `{key}`: ")).unwrap_or_default()
    }
}

fn in_plain_words(expected: &str) -> &str {
    match expected {
        "u8" => "a whole number up to 100",
        "u16" => "a whole number up to 65535, without quotes",
        "u32" | "u64" => "a whole number that is not negative",
        "a map" => "a table such as { name = \"value\" }",
        "a sequence" => "a list; tables in a list have double brackets, as [[machine]] has",
        other => other,
    }
}
