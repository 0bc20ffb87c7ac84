//! Commands, and their environments.

use crate::placeholders::Scope;
use seedstorm_workloads::spec::{CommandLine, Mistake, Text};
use std::collections::BTreeMap;
use std::path::PathBuf;

impl Scope<'_> {
    pub(super) fn words(&self, key: &str, command: &CommandLine) -> Result<Vec<String>, Mistake> {
        let is_a_whole_line = |Text(word): &Text| match word.contains('/') {
            true => word.contains(" -") && self.existing(key, word).is_err(),
            false => word.contains(' '),
        };
        match command {
            CommandLine::Words(words) if words.first().is_some_and(is_a_whole_line) => Err(Mistake::at(
                key,
                "each word needs quotes of its own; or write one string, without the brackets",
            )),
            CommandLine::Shell(script) if !script.trim().is_empty() => {
                Ok(vec!["sh".into(), "-c".into(), self.fill(key, script)?])
            }
            CommandLine::Words(words) if words.first().is_some_and(|it| !it.0.is_empty()) => {
                self.word_list(key, words)
            }
            _ => Err(Mistake::at(key, format!("`{key}` is empty; it needs a program"))),
        }
    }

    pub(super) fn word_list(&self, key: &str, words: &[Text]) -> Result<Vec<String>, Mistake> {
        let word = |(index, word): (usize, &Text)| {
            self.fill_word(&index.to_string(), &word.0).map_err(|it| it.within(key))
        };
        Ok(words.iter().enumerate().map(word).collect::<Result<Vec<_>, _>>()?.concat())
    }

    pub(super) fn existing(&self, key: &str, path: &str) -> Result<PathBuf, Mistake> {
        let path = self.directory.join(self.fill_now(key, path)?);
        path.canonicalize().map_err(|error| Mistake::at(key, format!("cannot use {path:?}: {error}")))
    }

    pub(super) fn environment(
        &self,
        env: &BTreeMap<String, Text>,
    ) -> Result<BTreeMap<String, String>, Mistake> {
        let variable = |(name, value): (&String, &Text)| match name.is_empty() || name.contains('=') {
            true => Err(Mistake::at(name, "a variable needs a name without `=`")),
            false => Ok((name.clone(), self.fill(name, &value.0)?)),
        };
        env.iter().map(variable).collect::<Result<_, _>>().map_err(|it| it.within("env"))
    }
}
