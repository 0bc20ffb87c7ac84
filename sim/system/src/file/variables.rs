//! `[variables]` and `${env:NAME}`. They are replaced in every string of a file, before anything else reads it.

use crate::placeholders::{self, MOST_BYTES};
use crate::secrets::Secrets;
use seedstorm_workloads::spec::Mistake;
use std::collections::BTreeMap;
use toml::de::{DeTable, DeValue};

const MOST_DEPTH: usize = 16;

/// A variable of the environment that a file has read with `${env:NAME}`. It has no `Debug`: it may be a secret.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct HostVariable {
    /// As in the environment.
    pub name: String,
    /// `None` if it was unset, so that the file's default applied.
    pub value: Option<String>,
    /// The value is a secret, holds one or is part of one. It must be neither stored nor shown.
    pub is_secret: bool,
}

#[derive(Default)]
pub(super) struct Variables {
    /// These win over the environment.
    recorded: BTreeMap<String, Option<String>>,
    /// What `${env:NAME}` has found.
    pub(super) read: BTreeMap<String, Option<String>>,
    /// The first file that sets one decides.
    values: BTreeMap<String, String>,
    bytes: usize,
    /// Gathered on the way.
    pub(super) secrets: Secrets,
}

/// That of a string, a whole number or a boolean.
fn spelling(value: &DeValue<'_>) -> Option<String> {
    let other = || value.as_integer().map(ToString::to_string).or(value.as_bool().map(|it| it.to_string()));
    value.as_str().map(str::to_owned).or_else(other)
}

impl Variables {
    pub(super) fn new(recorded: BTreeMap<String, Option<String>>) -> Self {
        Self { recorded, ..Self::default() }
    }

    pub(super) fn apply(&mut self, file: &mut DeTable<'_>) -> Result<(), Mistake> {
        let mut declared = Vec::from_iter(
            file.get("variables").and_then(|it| it.get_ref().as_table()).into_iter().flatten(),
        );
        // Each may use those above it.
        declared.sort_by_key(|(name, _)| name.span().start);
        for (name, value) in declared {
            let (name, value) = (name.get_ref(), spelling(value.get_ref()).unwrap_or_default());
            if placeholders::NAMES.contains(&&**name) {
                return Err(Mistake::at(name, format!("${{{name}}} is built in; choose another name"))
                    .within("variables"));
            }
            let value = self.replace(name, &value).map_err(|it| it.within("variables"))?;
            self.values.entry(name.to_string()).or_insert(value);
        }
        file.iter_mut().try_for_each(|(key, value)| self.walk(key.get_ref(), value.get_mut(), 1))
    }

    fn walk(&mut self, key: &str, value: &mut DeValue<'_>, depth: usize) -> Result<(), Mistake> {
        let below = match value {
            _ if depth > MOST_DEPTH => {
                return Err(Mistake::at(key, format!("values may be nested {MOST_DEPTH} deep at most")));
            }
            DeValue::Table(table) => table
                .iter_mut()
                .try_for_each(|(key, value)| self.walk(key.get_ref(), value.get_mut(), depth + 1)),
            DeValue::Array(list) => (0_usize..)
                .zip(list.iter_mut())
                .try_for_each(|(index, value)| self.walk(&index.to_string(), value.get_mut(), depth + 1)),
            DeValue::String(text) => {
                *text = self.replace(key, text)?.into();
                Ok(())
            }
            _ => Ok(()),
        };
        self.secrets.note(key, &spelling(value).unwrap_or_default());
        below.map_err(|mistake| mistake.within(key))
    }

    fn replace(&mut self, key: &str, text: &str) -> Result<String, Mistake> {
        let mut parts = text.split("${");
        let mut before = parts.next().unwrap_or_default();
        let mut replaced = before.to_owned();
        for part in parts {
            let (word, rest) = part.split_once('}').filter(|_| !before.ends_with('$')).unwrap_or_default();
            let value = match word.strip_prefix("env:") {
                Some(name) => Some(self.of_host(key, name)?),
                None => self.values.get(word).filter(|_| !word.is_empty()).cloned(),
            };
            self.bytes += value.as_ref().map_or(0, String::len);
            if self.bytes > MOST_BYTES {
                return Err(Mistake::at(key, "with its variables filled in, the file is larger than 8 MiB"));
            }
            replaced += &value.map_or_else(|| format!("${{{part}"), |value| value + rest);
            before = part;
        }
        if replaced.contains('\0') {
            Err(Mistake::at(key, "a string cannot hold the character U+0000"))
        } else {
            Ok(replaced)
        }
    }

    /// `NAME`, or `NAME:-default`.
    fn of_host(&mut self, key: &str, word: &str) -> Result<String, Mistake> {
        let (name, default) =
            word.split_once(":-").map_or((word, None), |(name, default)| (name, Some(default)));
        let found = self.recorded.get(name).cloned().unwrap_or_else(|| std::env::var(name).ok());
        self.read.insert(name.to_owned(), found.clone());
        let value = found.or(default.map(str::to_owned));
        let unset = || {
            Mistake::at(
                key,
                format!("the variable {name} is not set; export it, or write ${{env:{name}:-default}}"),
            )
        };
        let value = value.ok_or_else(unset)?;
        self.secrets.note(name, &value);
        if value.contains("${") {
            Err(Mistake::at(key, format!("the value of {name} cannot hold `${{`")))
        } else {
            Ok(value)
        }
    }
}
