//! Which values are secrets, and the environment variables that stand for them.

use super::binary::{Binary, as_letters};
use super::draft::{Names, identifier};
use super::text::{Text, component, json_escaped};
use regex::Regex;
pub(super) use seedstorm_template::secrets::{holds_secret, is_secret};
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// A shorter secret would be found in text that has nothing to do with it.
const DISTINCT_LENGTH: usize = 8;

/// A JSON Web Token is a secret under any name.
static JWT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(?-u)eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*").expect("a valid pattern"));

/// Whether finding this value in two places means that they are related.
pub(super) fn is_distinct(value: &str) -> bool {
    value.len() >= DISTINCT_LENGTH && !value.bytes().all(|byte| byte.is_ascii_lowercase())
}

/// The secrets of one draft.
#[derive(Debug, Default)]
pub(super) struct Secrets {
    names: Names,
    /// The variable for each value.
    by_value: BTreeMap<String, String>,
    /// Where each variable's value was found.
    places: BTreeMap<String, String>,
    /// The placeholder for each text that stands in for one.
    markers: BTreeMap<String, String>,
    /// Those of the system, which need not occur in the requests.
    pub(super) known: Vec<String>,
}

impl Secrets {
    /// A text that stands for a placeholder in the requests. Lower-case letters and digits pass unchanged through every
    /// encoding, and [`Secrets::scrub`] replaces them at the end.
    pub(super) fn marker(&mut self, placeholder: &str) -> String {
        let marker = format!("zqvariable{}zq", data_encoding::HEXLOWER.encode(placeholder.as_bytes()));
        self.markers.insert(marker.clone(), placeholder.to_owned());
        marker
    }

    /// The marker for a variable that the source reads and does not define.
    pub(super) fn inherit(&mut self, variable: &str, place: &str) -> String {
        self.names.unique(variable, "_");
        self.places.insert(variable.to_owned(), place.to_owned());
        self.marker(&format!("env:{variable}"))
    }

    /// Whether a marker is part of the text.
    pub(super) fn has_variable(&self, text: &str) -> bool {
        self.markers.keys().any(|marker| text.contains(marker))
    }

    /// The placeholder for a secret. Equal values share a variable, which is named after the first.
    pub(super) fn hide(&mut self, name: &str, place: &str, value: &str) -> Text {
        let is_computed =
            self.markers.iter().any(|(marker, it)| !it.starts_with("env:") && value.contains(marker));
        if value.is_empty() || is_computed || self.markers.contains_key(value) {
            return value.into();
        }
        let variable = self.by_value.entry(value.to_owned()).or_insert_with(|| {
            let name = identifier(name).to_ascii_uppercase();
            let name = name.strip_prefix("X_").unwrap_or(&name);
            // The shell sets `PWD` itself, and a variable cannot begin with a digit.
            let is_usable = name.starts_with(|letter: char| letter.is_ascii_alphabetic())
                && !["PWD", "PATH", "HOME", "USER"].contains(&name);
            let variable =
                self.names.unique(&format!("{}{name}", if is_usable { "" } else { "SECRET_" }), "_");
            self.places.insert(variable.clone(), place.to_owned());
            variable
        });
        Text::placeholder(format!("env:{variable}"))
    }

    /// Hides those that the system or the other requests have, in a body that is no text.
    pub(super) fn scrub_bytes(&mut self, Binary(letters): &mut Binary) {
        let mut all = Vec::from_iter(
            self.by_value.keys().filter(|value| is_distinct(value)).chain(&self.known).cloned(),
        );
        all.sort_by_key(|value| std::cmp::Reverse(value.len()));
        for value in all {
            letters.replace(&as_letters(value.as_bytes()), || self.hide("secret", "a binary body", &value));
        }
    }

    /// Hides tokens, the shell's variables, and known secrets wherever else they occur.
    pub(super) fn scrub(&mut self, texts: &mut [&mut Text]) {
        for text in texts.iter_mut() {
            **text = text
                .map(|literal| replace(literal, &JWT, |token| self.hide("jwt", "a JSON Web Token", token)));
        }
        let mut spellings = self.markers.clone();
        for (value, variable) in self.by_value.iter().filter(|(value, _)| is_distinct(value)) {
            spellings.extend(
                [component(value), json_escaped(value), value.clone()]
                    .map(|it| (it, format!("env:{variable}"))),
            );
        }
        // A secret may contain a shorter one.
        let mut spellings: Vec<_> = spellings.into_iter().collect();
        spellings.sort_by_key(|(spelling, _)| std::cmp::Reverse(spelling.len()));
        for text in texts {
            for (spelling, placeholder) in &spellings {
                text.replace(spelling, || Text::placeholder(placeholder));
            }
        }
    }

    /// Whether a variable stands for this value already.
    pub(super) fn knows(&self, value: &str) -> bool {
        self.by_value.contains_key(value)
    }

    /// What each variable stands for.
    pub(super) fn values(&self) -> BTreeMap<String, String> {
        let whole = self.by_value.iter().filter(|(value, _)| !self.has_variable(value));
        whole.map(|(value, variable)| (variable.clone(), value.clone())).collect()
    }

    /// The variables that these texts read, with where each was found.
    pub(super) fn used_in(&self, texts: &[&mut Text]) -> BTreeMap<String, String> {
        let read = texts.iter().flat_map(|text| text.placeholders()).filter_map(|it| it.strip_prefix("env:"));
        read.filter_map(|name| Some((name.to_owned(), self.places.get(name)?.clone()))).collect()
    }
}

/// The text with each match replaced.
fn replace(text: &str, pattern: &Regex, mut by: impl FnMut(&str) -> Text) -> Text {
    let (mut out, mut end) = (Text::default(), 0);
    for found in pattern.find_iter(text) {
        out.push(&text[end..found.start()]);
        out.push(by(found.as_str()));
        end = found.end();
    }
    out.then(&text[end..])
}
