//! The `[[known]]` entry that a report offers for a failure.

use super::Signature;
use serde::{Deserialize, Serialize};
use std::fmt;

/// `Display` gives it in TOML.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct Offer {
    /// What it sets aside.
    pub signature: Signature,
    /// The last words of a program that does not become ready. They narrow an entry, and vary too much for a signature.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub log: Option<String>,
    /// A part of the evidence, where the signatures of a cause differ.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub evidence: Option<String>,
    /// Other bugs may have the same signature, so a report adds the fault that decides.
    pub is_wide: bool,
}

impl Offer {
    /// What stands in place of its `reason`.
    pub const REASON: &str = "why it is accepted, such as a link to its issue";
}

impl fmt::Display for Offer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[[known]]")?;
        let keys = [("checker", &*self.signature.checker)].into_iter().chain(self.signature.parts());
        let texts = [("log", &self.log), ("evidence", &self.evidence)];
        let texts = texts.into_iter().filter_map(|(key, text)| Some((key, text.as_deref()?)));
        let mut keys = keys.chain(texts).chain([("reason", Self::REASON)]);
        // A system file fills in what follows a plain dollar sign.
        keys.try_for_each(|(key, text)| write!(f, "\n{key} = {}", quoted(&text.replace('$', "${$}"))))
    }
}

/// A basic string of TOML.
pub fn quoted(text: &str) -> String {
    let letter = |letter: char| match letter {
        '"' | '\\' => format!("\\{letter}"),
        _ if letter.is_control() => format!("\\u{:04X}", u32::from(letter)),
        _ => letter.to_string(),
    };
    format!("\"{}\"", String::from_iter(text.chars().map(letter)))
}
