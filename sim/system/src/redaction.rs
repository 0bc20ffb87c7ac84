//! The secrets that an export keeps back. It learns from all files first, because a token of one turns up in others.
//!
//! Every file keeps its length, on which a replay and a database's offsets depend.

use seedstorm_template::secrets::Secrets;
use seedstorm_template::secrets::files::{
    Holds, generated_words, is_distinctive, key_lines, tokens, without_values,
};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Other people's packages are full of examples of secrets, and have none of the user's.
const PACKAGES: [&str; 4] = ["node_modules", "site-packages", "dist-packages", "vendor"];

/// Who has written a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Author {
    /// It is of the project.
    User,
    /// It is on a simulated disk, or is a log.
    Run,
}

/// Without `Debug`, which would show them.
#[derive(Default)]
pub struct Redaction {
    all: Secrets,
    /// Without the plain words that it has learnt: a password `postgres` would garble the code of a project.
    distinctive: Secrets,
    /// By their content, so that copies and the targets of links are recognised too.
    credentials: BTreeMap<Vec<u8>, Holds>,
    /// The files of settings that have a secret, in which plain words are masked too.
    settings: BTreeSet<Vec<u8>>,
}

/// With an asterisk for each byte of a secret.
pub(crate) fn masked(secrets: &Secrets, bytes: &[u8]) -> Vec<u8> {
    let (mut masked, mut start) = (bytes.to_vec(), 0);
    for chunk in bytes.utf8_chunks().take_while(|_| secrets.all().next().is_some()) {
        secrets.places(chunk.valid()).into_iter().for_each(|place| masked[start..][place].fill(b'*'));
        start += chunk.valid().len() + chunk.invalid().len();
    }
    masked
}

/// Whether a file outside the project is worth learning from.
pub fn is_known_for_credentials(path: &Path) -> bool {
    matches!(Holds::of(path), Holds::Variables | Holds::Credentials)
}

impl Redaction {
    pub(crate) fn new(known: Secrets) -> Self {
        Redaction { all: known.clone(), distinctive: known, ..Redaction::default() }
    }

    pub(crate) fn note(&mut self, secret: &str) {
        self.all.insert(secret);
    }

    /// Notes the secrets of a file.
    pub fn learn(&mut self, author: Author, path: &Path, bytes: &[u8]) {
        let is_foreign = path.iter().any(|part| PACKAGES.iter().any(|it| part == *it));
        if is_foreign || bytes.trim_ascii().is_empty() || bytes.starts_with(b"\x7fELF") {
            return;
        }

        let (text, mut found) = (String::from_utf8_lossy(bytes), Secrets::default());
        let text = text.trim_start_matches('\u{feff}');
        // A browser records every cookie and login, those of other sites too, and a collection has any variables.
        if text.trim_start().starts_with('{')
            && ["\"startedDateTime\"", "postman.com/", "\"_postman_"].iter().any(|it| text.contains(it))
            || path.extension().is_some_and(|it| it == "har")
        {
            self.credentials.insert(bytes.to_vec(), Holds::Credentials);
            return;
        }
        let holds = match Holds::of(path) {
            _ if text.starts_with("-----BEGIN ") && key_lines(text).next().is_some() => Holds::Credentials,
            Holds::LikelyCredentials if author == Author::Run || bytes.starts_with(b"#!") => Holds::Other,
            holds => holds,
        };
        tokens(text).into_iter().for_each(|token| found.insert(token));
        if holds != Holds::Other && str::from_utf8(bytes).is_ok() {
            found.note_file(&path.file_name().unwrap_or_default().to_string_lossy(), text);
        }
        if !matches!(holds, Holds::Other | Holds::Settings) {
            // A certificate beside a key is public, and others need their copies of it.
            if !text.contains("-----BEGIN CERTIFICATE") {
                generated_words(text).for_each(|word| found.insert(word));
            }
            if holds != Holds::Variables && !text.trim().contains(char::is_whitespace) {
                found.note("secret", text);
            }
            self.credentials.insert(bytes.to_vec(), holds);
        } else if holds == Holds::Settings && found.all().next().is_some() {
            self.settings.insert(bytes.to_vec());
        }
        found.all().for_each(|secret| self.all.insert(secret));
        found.all().filter(|it| is_distinctive(it)).for_each(|secret| self.distinctive.insert(secret));
    }

    /// What stands in the place of a file of credentials; `None` for any other file.
    pub fn stand_in(&self, bytes: &[u8]) -> Option<Vec<u8>> {
        Some(match self.credentials.get(bytes)? {
            Holds::Variables => masked(&self.distinctive, &without_values(bytes)),
            _ => vec![b'*'; bytes.len()],
        })
    }

    /// Any other file without its secrets.
    pub fn mask(&self, author: Author, bytes: &[u8]) -> Vec<u8> {
        masked(
            if author == Author::Run || self.settings.contains(bytes) {
                &self.all
            } else {
                &self.distinctive
            },
            bytes,
        )
    }
}
