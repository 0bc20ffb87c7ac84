//! A scenario as it is written, and what is wrong with it in which line.

use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt::Display;
use toml::Spanned;

/// Texts by name.
pub(super) type Texts = BTreeMap<String, Spanned<String>>;

/// The whole file.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct File {
    /// Sent with every request that has no such header of its own.
    #[serde(default)]
    pub(super) headers: Texts,
    /// Drawn once for each request that names them.
    #[serde(default)]
    pub(super) values: Texts,
    #[serde(default)]
    pub(super) setup: Vec<Entry>,
    #[serde(default)]
    pub(super) request: Vec<Entry>,
    #[serde(default)]
    pub(super) verify: Vec<Entry>,
    #[serde(default)]
    pub(super) teardown: Vec<Entry>,
}

/// A request.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Entry {
    pub(super) path: Spanned<String>,
    pub(super) method: Option<Spanned<String>>,
    #[serde(default)]
    pub(super) headers: Texts,
    pub(super) body: Option<Spanned<String>>,
    /// How often it is sent, compared with the others.
    pub(super) weight: Option<Spanned<u64>>,
    /// How often it is sent in setup or teardown.
    pub(super) repeat: Option<Spanned<u64>>,
    /// How old the extracted values are that it uses, or how long to wait before it.
    pub(super) think: Option<Spanned<String>>,
    /// A number, or several.
    pub(super) status: Option<Spanned<Value>>,
    /// What stands in the response's body.
    pub(super) contains: Option<String>,
    /// What the response's JSON has, by pointer.
    #[serde(default)]
    pub(super) json: BTreeMap<String, Spanned<Value>>,
    /// Names of what is kept of the response, with their pointers.
    #[serde(default)]
    pub(super) extract: Texts,
    /// What `writes` calls a request of the load.
    pub(super) name: Option<Spanned<String>>,
    /// Of `[[verify]]`: the pointer to the number that writes make grow.
    pub(super) count: Option<Spanned<String>>,
    /// Of `[[verify]]`: that number, where the response has none.
    pub(super) missing: Option<u64>,
    /// Of `[[verify]]`: what each request of a name adds to it.
    #[serde(default)]
    pub(super) writes: BTreeMap<String, Spanned<u32>>,
}

/// What is wrong, and where in the text.
#[derive(Debug)]
pub(super) struct Fault {
    at: usize,
    reason: String,
}

impl Fault {
    /// This value is wrong.
    pub(super) fn at<T>(value: &Spanned<T>, reason: impl Display) -> Self {
        Self { at: value.span().start, reason: reason.to_string() }
    }

    /// As it is shown to whoever wrote `text`, which came from `file`.
    pub(super) fn in_file(&self, file: &str, text: &str) -> String {
        let before = text.get(..self.at).unwrap_or(text);
        format!("{file}:{}: {}", before.matches('\n').count() + 1, self.reason)
    }
}

impl File {
    pub(super) fn parse(text: &str) -> Result<Self, Fault> {
        let file: Self = toml::from_str(text).map_err(|error| Fault {
            at: error.span().map_or(0, |span| span.start),
            reason: error.message().replace('\n', ", "),
        })?;
        if file.request.is_empty() {
            let reason = "no request; a scenario needs at least `[[request]]`, followed by `path = \"/\"`";
            return Err(Fault { at: text.len(), reason: reason.to_owned() });
        }
        Ok(file)
    }
}
