//! The passwords and tokens of a system, known by the names that they are given, so that no output shows them.

use std::collections::BTreeSet;

const ENDINGS: [&str; 12] = [
    "apikey",
    "secretkey",
    "pass",
    "passwd",
    "password",
    "pwd",
    "secret",
    "token",
    "_key",
    "-key",
    "auth",
    "authorization",
];
/// Settings that such names have too. Hiding them, or anything shorter, would garble a log and protect nothing.
const HARMLESS: [&str; 4] = ["true", "false", "none", "trust"];
const SHORTEST: usize = 4;

#[derive(Clone, Default)]
pub(crate) struct Secrets(BTreeSet<String>);

impl Secrets {
    /// A variable, a header or a flag with its value.
    pub(crate) fn note(&mut self, name: &str, value: &str) {
        // A connection string, or the query of a URL.
        let settings = value.split([' ', ';', '?', '&']).filter_map(|setting| setting.split_once('='));
        for (name, value) in
            settings.map(|(name, value)| (name, value.trim_matches(['"', '\'']))).chain([(name, value)])
        {
            self.note_one(name, value);
        }
    }

    fn note_one(&mut self, name: &str, value: &str) {
        let name = name.to_lowercase();
        let credentials =
            value.split_once(' ').filter(|_| name == "authorization").map_or(value, |(_, rest)| rest);
        let named = ENDINGS.iter().any(|ending| name.ends_with(ending)).then_some(credentials);
        let in_url =
            || Some(value.split_once("://")?.1.split('/').next()?.rsplit_once('@')?.0.split_once(':')?.1);
        let is_worth_it =
            |text: &&str| text.len() >= SHORTEST && !HARMLESS.contains(text) && !text.starts_with("--");
        self.0.extend(
            named.into_iter().chain(in_url()).flat_map(str::lines).filter(is_worth_it).map(str::to_owned),
        );
    }

    /// A command, or the lines of a configuration file.
    pub(crate) fn note_words(&mut self, words: &[String]) {
        for (before, word) in [""].into_iter().chain(words.iter().map(String::as_str)).zip(words) {
            self.note(before.trim_end_matches(':'), word);
            word.split_once('=').into_iter().for_each(|(name, value)| self.note(name, value));
            let inner = shlex::split(word).filter(|inner| inner.len() > 1).unwrap_or_default();
            self.note_words(&Vec::from_iter(inner.into_iter().filter(|word| word != "=")));
        }
    }

    /// Each comes before those that it begins with.
    pub(crate) fn all(&self) -> impl Iterator<Item = &String> {
        self.0.iter().rev()
    }

    /// Whether the text holds a secret, or is a part of one.
    pub(crate) fn is_revealed_by(&self, text: &str) -> bool {
        self.all().any(|secret| text.contains(secret) || text.len() >= SHORTEST && secret.contains(text))
    }

    pub(crate) fn hide(&self, text: &str) -> String {
        self.all().fold(text.to_owned(), |text, secret| text.replace(secret, "***"))
    }
}
