//! A scenario as it is written, and what is wrong with it in which line.
#![allow(
    missing_docs,
    reason = "the fields are the keys of the file, which docs/load-scenarios.md describes"
)]

use chrono::{DateTime, Utc};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt::Display;
use toml::Spanned;

/// Texts by name.
pub type Texts = BTreeMap<String, Spanned<String>>;

/// The whole file.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct File {
    /// Sent with every request that has no such header of its own.
    #[serde(default)]
    pub headers: Texts,
    /// Drawn once for each request that names them.
    #[serde(default)]
    pub values: Texts,
    #[serde(default)]
    pub data: Vec<Data>,
    pub recording: Option<Recording>,
    /// Limits, as `--slo` takes them.
    pub slo: Option<Spanned<String>>,
    #[serde(default)]
    pub setup: Vec<Entry>,
    #[serde(default)]
    pub request: Vec<Entry>,
    #[serde(default)]
    pub flow: Vec<Spanned<Flow>>,
    #[serde(default)]
    pub verify: Vec<Entry>,
    #[serde(default)]
    pub teardown: Vec<Entry>,
}

/// Says that the flows were recorded, so that their steps have a browser's habits.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recording {
    /// Where the requests went.
    pub origin: Option<String>,
    /// When, in RFC 3339.
    #[serde(default, deserialize_with = "in_utc")]
    pub date: Option<Spanned<String>>,
    /// Each has names of headers, separated by spaces, in the spelling and the order in which they are sent.
    #[serde(default)]
    pub header_orders: Vec<String>,
}

/// A time may have an offset, and TOML allows it without quotes.
fn in_utc<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Spanned<String>>, D::Error> {
    let value = Spanned::<toml::Value>::deserialize(deserializer)?;
    let text = match value.get_ref() {
        toml::Value::String(text) => text.clone(),
        toml::Value::Datetime(time) => time.to_string(),
        _ => String::new(),
    };
    let text = text.parse::<DateTime<Utc>>().map_or(text, |time| format!("{time:?}"));
    Ok(Some(Spanned::new(value.span(), text)))
}

/// A file whose columns are values.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Data {
    pub file: Spanned<String>,
    /// Makes its columns `${name.column}`.
    pub name: Option<String>,
    #[serde(default)]
    pub order: Order,
    pub delimiter: Option<char>,
    pub columns: Option<Vec<String>>,
    pub skip: Option<usize>,
}

/// Which row an arrival takes.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Order {
    #[default]
    Sequential,
    Random,
}

/// Requests that one user sends in order.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Flow {
    pub name: Option<String>,
    pub weight: Option<Spanned<u64>>,
    #[serde(default)]
    pub step: Vec<Entry>,
}

/// A part of a multipart body.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Part {
    pub name: Spanned<String>,
    pub value: Option<Spanned<String>>,
    pub file: Option<Spanned<String>>,
    pub base64: Option<Spanned<String>>,
    pub filename: Option<String>,
    pub content_type: Option<String>,
    /// Its headers, in place of those that follow from the other keys.
    pub head: Option<Spanned<String>>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BasicAuth {
    pub user: Spanned<String>,
    pub password: Option<Spanned<String>>,
}

/// A request.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    pub path: Spanned<String>,
    pub method: Option<Spanned<String>>,
    #[serde(default)]
    pub headers: Texts,
    /// The names of those whose letters are sent as one byte each.
    #[serde(default)]
    pub latin1_headers: Vec<String>,
    /// Which of the recording's `header_orders` it has, from 1. Without it, that is the first.
    pub header_order: Option<Spanned<usize>>,
    pub body: Option<Spanned<String>>,
    pub body_file: Option<Spanned<String>>,
    pub body_base64: Option<Spanned<String>>,
    pub form: Option<Texts>,
    pub multipart: Option<Vec<Part>>,
    /// Without it, the names of fields and parts are sent as they stand.
    #[serde(default)]
    pub placeholders_in_names: bool,
    pub basic_auth: Option<BasicAuth>,
    pub follow_redirects: Option<bool>,
    /// Of a step: whose cookies it has, from 1.
    pub user: Option<Spanned<u64>>,
    /// It is a message on a WebSocket, whose handshake has its path and its headers.
    #[serde(default)]
    pub websocket: bool,
    /// Of a step: the number of the WebSocket that it is a message on. The first step with that number opens it.
    pub socket: Option<Spanned<u64>>,
    /// Of that first step: messages of the server that are no answers, each with its reply.
    #[serde(default)]
    pub heartbeats: BTreeMap<String, String>,
    /// Of a later step: it closes the socket, and sends nothing.
    #[serde(default)]
    pub close: bool,
    /// Of a message: a trial sends it again whenever it opens that socket.
    #[serde(default)]
    pub opening: bool,
    /// Of a recorded step: a reply with nothing but errors is no failure.
    #[serde(default)]
    pub allow_errors: bool,
    /// Of a flow's first steps: sent once for each user.
    #[serde(default)]
    pub once: bool,
    /// Limits for the requests of its name.
    pub slo: Option<Spanned<String>>,
    /// How often it is sent, compared with the others.
    pub weight: Option<Spanned<u64>>,
    /// How often it is sent in setup, teardown or a flow.
    pub repeat: Option<Spanned<u64>>,
    /// Of a step: values by name, with which it is sent.
    #[serde(default, rename = "if")]
    pub only_if: BTreeMap<String, Spanned<Value>>,
    /// Of a step: values by name, with which it is skipped.
    #[serde(default)]
    pub unless: BTreeMap<String, Spanned<Value>>,
    /// Of a step: how long it waits for an answer that passes its checks.
    pub wait: Option<Spanned<String>>,
    /// The pause between the polls of that wait.
    pub every: Option<Spanned<String>>,
    /// How old the extracted values are that it uses, how long to wait before it, or in a flow after it.
    pub think: Option<Spanned<String>>,
    /// A number or the name of a gRPC status, or several.
    pub status: Option<Spanned<Value>>,
    /// What stands in the response's body.
    pub contains: Option<Spanned<String>>,
    /// What the response's JSON has, by pointer.
    #[serde(default)]
    pub json: BTreeMap<String, Spanned<Value>>,
    /// Statuses, or parts of a response, which mean that it certainly had no effect.
    pub fail: Option<Spanned<Value>>,
    /// The same, which mean that it may have had one or not.
    pub unknown: Option<Spanned<Value>>,
    /// Names of what is kept of the response, and where it is.
    #[serde(default)]
    pub extract: BTreeMap<String, Spanned<Value>>,
    /// What reports, limits and `writes` call a request of the load.
    pub name: Option<Spanned<String>>,
    /// Of `[[verify]]`: the pointer to the number that writes make grow.
    pub count: Option<Spanned<String>>,
    /// Of `[[verify]]`: that number, where the response has none.
    pub missing: Option<u64>,
    /// Of `[[verify]]`: what each request of a name adds to it.
    #[serde(default)]
    pub writes: BTreeMap<String, Spanned<u32>>,
}

impl Entry {
    /// The names that its conditions look at.
    pub fn condition_names(&self) -> impl Iterator<Item = &str> {
        self.only_if.keys().chain(self.unless.keys()).map(String::as_str)
    }
}

/// All of a file that [`File::parse`] has accepted, whatever its keys mean.
pub fn untyped(text: &str) -> toml::Value {
    text.parse::<toml::Table>().unwrap_or_default().into()
}

/// What is wrong, and where in the text.
#[derive(Debug)]
pub struct Fault {
    at: usize,
    pub reason: String,
}

impl Fault {
    /// This value is wrong.
    pub fn at<T>(value: &Spanned<T>, reason: impl Display) -> Self {
        Self { at: value.span().start, reason: reason.to_string() }
    }

    /// As it is shown to somebody who has never seen `text`, which is an imported flow.
    pub fn in_step(&self, text: &str) -> String {
        let before = text.get(..self.at).unwrap_or(text);
        format!("request {}: {}", before.matches("\n[[flow.step]]").count().max(1), self.reason)
    }

    /// As it is shown to whoever wrote `text`, which came from `file`.
    pub fn in_file(&self, file: &str, text: &str) -> String {
        let before = text.get(..self.at).unwrap_or(text);
        format!("{file}:{}: {}", before.matches('\n').count() + 1, self.reason)
    }
}

impl File {
    pub fn parse(text: &str) -> Result<Self, Fault> {
        let file: Self = toml::from_str(text).map_err(|error: toml::de::Error| {
            let (at, mut reason) =
                (error.span().map_or(0, |span| span.start), error.message().replace('\n', ", "));
            if text.parse::<toml::Table>().is_err() {
                reason.extend(seedstorm_console::pasted_by_mistake(text, at).map(|more| format!(": {more}")));
            }
            Fault { at, reason }
        })?;
        if file.request.is_empty() && file.flow.is_empty() {
            let reason = "no request; a scenario needs at least `[[request]]`, followed by `path = \"/\"`";
            return Err(Fault { at: text.len(), reason: reason.to_owned() });
        }
        Ok(file)
    }

    /// The requests of the load: those that stand alone, then the steps of each flow.
    pub fn load(&self) -> impl Iterator<Item = &Entry> {
        self.request.iter().chain(self.flow.iter().flat_map(|flow| &flow.get_ref().step))
    }

    /// The other files that it reads.
    pub fn files(&self) -> impl Iterator<Item = &String> {
        let bodies = self.entries().chain(&self.verify).flat_map(|entry| {
            entry.body_file.iter().chain(entry.multipart.iter().flatten().flat_map(|part| &part.file))
        });
        self.data.iter().map(|data| &data.file).chain(bodies).map(Spanned::get_ref)
    }

    /// All requests but those that verify.
    pub fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.setup.iter().chain(self.load()).chain(&self.teardown)
    }
}
