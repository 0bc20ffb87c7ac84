//! `[variables]` and `${env:NAME}`. They are replaced in every string of a file, before anything else reads it.

use crate::placeholders::{self, MOST_BYTES};
use seedstorm_template::lexer::{self, Piece};
use seedstorm_template::secrets::Secrets;
use seedstorm_workloads::spec::Mistake;
use std::collections::{BTreeMap, BTreeSet};
use std::env::VarError;
use toml::de::{DeTable, DeValue};

const MOST_DEPTH: usize = 16;

#[derive(Default)]
pub(super) struct Variables {
    /// These win over the environment.
    recorded: BTreeMap<String, Option<String>>,
    /// The environment wins over these.
    kept: BTreeMap<String, String>,
    /// What `${env:NAME}` has found.
    pub(super) read: BTreeMap<String, Option<String>>,
    /// The first file that sets one decides.
    values: BTreeMap<String, String>,
    bytes: usize,
    /// Gathered on the way.
    pub(super) secrets: Secrets,
    /// The names in all `${output:NAME}`, which a workload has to know before it reads its requests.
    pub(super) outputs: BTreeSet<String>,
}

/// That of a string, a whole number or a boolean.
fn spelling(value: &DeValue<'_>) -> Option<String> {
    let other = || value.as_integer().map(ToString::to_string).or(value.as_bool().map(|it| it.to_string()));
    value.as_str().map(str::to_owned).or_else(other)
}

impl Variables {
    pub(super) fn new(recorded: BTreeMap<String, Option<String>>, kept: BTreeMap<String, String>) -> Self {
        Self { recorded, kept, ..Self::default() }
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
            let value = self.replace(name, &value, 1).map_err(|it| it.within("variables"))?;
            self.values.entry(name.to_string()).or_insert(value);
        }
        file.iter_mut().try_for_each(|(key, value)| self.walk(key.get_ref(), value.get_mut(), 1, ""))
    }

    fn walk(&mut self, key: &str, value: &mut DeValue<'_>, depth: usize, table: &str) -> Result<(), Mistake> {
        let below = match value {
            _ if depth > MOST_DEPTH => {
                return Err(Mistake::at(key, format!("values may be nested {MOST_DEPTH} deep at most")));
            }
            DeValue::Table(table) => table
                .iter_mut()
                .try_for_each(|(inner, value)| self.walk(inner.get_ref(), value.get_mut(), depth + 1, key)),
            DeValue::Array(list) => (0_usize..).zip(list.iter_mut()).try_for_each(|(index, value)| {
                self.walk(&index.to_string(), value.get_mut(), depth + 1, key)
            }),
            DeValue::String(text) => {
                *text = self.replace(key, text, 1)?.into();
                Ok(())
            }
            _ => Ok(()),
        };
        match value.as_array() {
            // A request such as ["AUTH", "word"].
            Some(list) => {
                self.secrets.note_words(&Vec::from_iter(list.iter().filter_map(|it| spelling(it.get_ref()))))
            }
            // What a request extracts is named by a JSON pointer.
            None if table == "extract" => {}
            None => self.secrets.note(key, &spelling(value).unwrap_or_default()),
        }
        below.map_err(|mistake| mistake.within(key))
    }

    /// Leaves escapes and all other placeholders as they are, for whoever reads the string next.
    fn replace(&mut self, key: &str, text: &str, depth: usize) -> Result<String, Mistake> {
        if depth > MOST_DEPTH {
            return Err(Mistake::at(key, format!("placeholders may be nested {MOST_DEPTH} deep at most")));
        }
        let mut replaced = String::new();
        for piece in lexer::pieces(text) {
            let next = match piece {
                Piece::Text(text) | Piece::Escape { typed: text, .. } | Piece::Unclosed(text) => {
                    text.to_owned()
                }
                Piece::Placeholder(word) => self.value(key, word, depth)?,
            };
            // A value that ends in a dollar sign must not escape the placeholder behind it.
            if next.starts_with("${") && !matches!(piece, Piece::Unclosed(_)) {
                let dollars = replaced.len() - replaced.trim_end_matches('$').len();
                replaced.replace_range(replaced.len() - dollars.., &"${$}".repeat(dollars));
            }
            replaced += &next;
        }
        if replaced.contains('\0') {
            Err(Mistake::at(key, "a string cannot hold the character U+0000"))
        } else {
            Ok(replaced)
        }
    }

    fn value(&mut self, key: &str, word: &str, depth: usize) -> Result<String, Mistake> {
        let value = match (lexer::variable(word), self.values.get(word).filter(|_| !word.is_empty())) {
            (Some((name, default)), _) => self.of_host(key, name, default, depth)?,
            (None, Some(value)) => value.clone(),
            (None, None) => {
                let word = self.replace(key, word, depth + 1)?;
                self.outputs
                    .extend(word.trim_start_matches("base64:").strip_prefix("output:").map(str::to_owned));
                return Ok(format!("${{{word}}}"));
            }
        };
        self.bytes += value.len();
        if self.bytes > MOST_BYTES {
            return Err(Mistake::at(key, "with its variables filled in, the file is larger than 8 MiB"));
        }
        Ok(value)
    }

    fn of_host(
        &mut self,
        key: &str,
        name: &str,
        default: Option<&str>,
        depth: usize,
    ) -> Result<String, Mistake> {
        let refuse = |cause: String| Err(Mistake::at(key, cause));
        if name.contains("${") {
            return refuse("the name in ${env:NAME} cannot hold a placeholder".to_owned());
        }
        let found = match (self.recorded.get(name), std::env::var(name)) {
            (Some(recorded), _) => recorded.clone(),
            (None, Err(VarError::NotUnicode(_))) => {
                return refuse(format!("the value of {name} is not UTF-8"));
            }
            (None, value) => value.ok().or_else(|| self.kept.get(name).cloned()),
        };
        self.read.insert(name.to_owned(), found.clone());
        let value = match (found, default) {
            (Some(value), _) if value.contains("${") => {
                return refuse(format!("the value of {name} cannot hold `${{`"));
            }
            (Some(value), _) => value,
            (None, Some(default)) => self.replace(key, default, depth + 1)?,
            (None, None) => {
                return refuse(format!(
                    "the variable {name} is not set; export it, or write ${{env:{name}:-default}}"
                ));
            }
        };
        self.secrets.note(name, &value);
        Ok(value)
    }
}
