//! Where a value is in a response: at a JSON pointer, in a header or a cookie, or wherever a pattern matches.

use super::file::Fault;
use crate::browsing::{Jar, Refusal, SiteCookies};
use crate::connection::{Answer, Failure, grpc_status};
use encoding_rs::{Encoding, UTF_8};
use regex::Regex;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::BTreeMap;
use toml::Spanned;

const FORMS: &str = "expected a JSON pointer such as \"/id\", { header = \"etag\" }, { cookie = \"csrf\" }, \
    { pattern = 'id=(\\d+)' } or { status = true }";

/// Where a value is.
#[derive(Debug)]
pub(super) enum Extraction {
    Pointer(String),
    Cookie(String),
    /// In the first value of the header that has one.
    Header(String, Option<Regex>),
    Body(Regex),
    Status,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Written {
    header: Option<String>,
    cookie: Option<String>,
    pattern: Option<String>,
}

impl Extraction {
    pub(super) fn new(place: &Spanned<Value>) -> Result<Self, Fault> {
        if let Some(text) = place.get_ref().as_str() {
            return pointer(text, place).map(Self::Pointer);
        }
        if *place.get_ref() == json!({ "status": true }) {
            return Ok(Self::Status);
        }
        let Written { header, cookie, pattern } =
            Written::deserialize(place.get_ref()).map_err(|_| Fault::at(place, FORMS))?;
        let pattern = pattern.as_deref().map(Regex::new).transpose().map_err(|error| {
            let error = error.to_string();
            Fault::at(place, format!("invalid pattern: {}", error.lines().last().unwrap_or_default()))
        })?;
        match (header, cookie, pattern) {
            (Some(header), None, pattern) => Ok(Self::Header(header, pattern)),
            (None, Some(cookie), None) => Ok(Self::Cookie(cookie)),
            (None, None, Some(pattern)) => Ok(Self::Body(pattern)),
            _ => Err(Fault::at(place, FORMS)),
        }
    }

    /// Whether it is a pattern for a body that has this `text` in it.
    pub(super) fn looks_for(&self, text: &str) -> bool {
        matches!(self, Self::Body(pattern) if pattern.as_str().replace('\\', "").contains(text))
    }

    /// As a file would have it.
    pub(super) fn written(&self) -> Value {
        match self {
            Self::Pointer(pointer) => pointer.as_str().into(),
            Self::Cookie(name) => json!({ "cookie": name }),
            Self::Header(name, pattern) => {
                json!({ "header": name, "pattern": pattern.as_ref().map(Regex::as_str) })
            }
            Self::Body(pattern) => json!({ "pattern": pattern.as_str() }),
            Self::Status => json!({ "status": true }),
        }
    }

    pub(super) fn find(&self, response: &Response<'_>) -> Result<String, Refusal> {
        let found = match self {
            Self::Pointer(pointer) => response
                .json()?
                .pointer(pointer)
                .filter(|value| !value.is_null())
                .map(|value| response.exact(pointer, value)),
            Self::Cookie(name) => {
                response.jar.cookies().find(|cookie| cookie.0 == name).map(|(_, value)| value.to_owned())
            }
            Self::Header(name, pattern) => response.answer.headers(name).find_map(|value| {
                let value = String::from_utf8_lossy(value);
                pattern.as_ref().map_or(Some(&*value), |pattern| capture(pattern, &value)).map(str::to_owned)
            }),
            Self::Body(pattern) => capture(pattern, response.text()?).map(|text| response.unescaped(text)),
            Self::Status => Some(match u8::try_from(response.answer.status) {
                Ok(code @ ..100) => grpc_status::name(code).to_owned(),
                _ => response.answer.status.to_string(),
            }),
        };
        let missing = || match self {
            Self::Pointer(pointer) => format!("`{pointer}` is missing"),
            Self::Cookie(name) => format!("no cookie `{name}`"),
            Self::Header(name, None) => format!("no header `{name}`"),
            Self::Header(name, Some(pattern)) => format!("no header `{name}` matches `{pattern}`"),
            Self::Body(pattern) => format!("nothing matches `{pattern}`"),
            Self::Status => "no status".to_owned(),
        };
        found.ok_or_else(|| Refusal::new(Failure::Unexpected, missing()))
    }
}

/// Where a value is, for the steps of a system's workload.
#[derive(Debug)]
pub struct Extractor(Extraction);

impl Extractor {
    /// Of what follows `extract.name =`.
    ///
    /// # Errors
    /// What is allowed there.
    pub fn new(place: Value) -> Result<Self, String> {
        Extraction::new(&Spanned::new(0..0, place)).map(Self).map_err(|fault| fault.reason)
    }

    /// The value, if the answer or the cookies have it.
    pub fn find(&self, answer: &Answer, cookies: &SiteCookies) -> Option<String> {
        match &self.0 {
            Extraction::Cookie(name) => cookies.all().find(|it| it.0 == name).map(|it| it.1.to_owned()),
            other => other.find(&Response::new(answer, &Jar::default())).ok(),
        }
    }
}

/// The first group that matched, or else the whole match.
fn capture<'t>(pattern: &Regex, text: &'t str) -> Option<&'t str> {
    let groups = pattern.captures(text)?;
    groups.iter().skip(1).flatten().next().or(groups.get(0)).map(|found| found.as_str())
}

/// An answer whose body is decoded and parsed once, if anybody asks.
pub(super) struct Response<'a> {
    answer: &'a Answer,
    jar: &'a Jar,
    text: OnceCell<Result<Cow<'a, str>, Failure>>,
    json: OnceCell<Value>,
}

impl<'a> Response<'a> {
    pub(super) fn new(answer: &'a Answer, jar: &'a Jar) -> Self {
        Self { answer, jar, text: OnceCell::new(), json: OnceCell::new() }
    }

    /// Unpacked, and read in the charset of its byte order mark or its content type.
    pub(super) fn text(&self) -> Result<&str, Failure> {
        let decode = || {
            let content_type = self.content_type();
            let label = content_type.split(';').find_map(|part| part.trim().strip_prefix("charset="));
            let encoding = label.and_then(|label| Encoding::for_label(label.trim_matches('"').as_bytes()));
            let encoding = encoding.unwrap_or(UTF_8);
            Ok(match self.answer.decoded()? {
                Cow::Borrowed(bytes) => encoding.decode(bytes).0,
                Cow::Owned(bytes) => Cow::Owned(encoding.decode(&bytes).0.into_owned()),
            })
        };
        self.text.get_or_init(decode).as_deref().map_err(|failure| *failure)
    }

    /// A body that is no JSON is one string.
    pub(super) fn json(&self) -> Result<&Value, Failure> {
        let text = self.text()?;
        Ok(self.json.get_or_init(|| serde_json::from_str(text).unwrap_or_else(|_| text.trim().into())))
    }

    /// A string without its quotes, and anything else as JSON.
    pub(super) fn spelling(value: &Value) -> String {
        value.as_str().map_or_else(|| value.to_string(), str::to_owned)
    }

    /// The spelling of the `value` at a `pointer`, with the digits that the server sent: a float holds only 17.
    pub(super) fn exact(&self, pointer: &str, value: &Value) -> String {
        let written =
            self.text().ok().filter(|_| has_float(value)).and_then(|text| as_written(text, pointer));
        written.map_or_else(|| Self::spelling(value), str::to_owned)
    }

    /// What a piece of the body stands for: in HTML and XML, `&amp;` is an ampersand.
    fn unescaped(&self, text: &str) -> String {
        let is_markup =
            text.contains('&') && ["html", "xml"].iter().any(|kind| self.content_type().contains(kind));
        let plain = is_markup.then(|| quick_xml::escape::unescape(text).ok()).flatten();
        plain.map_or_else(|| text.to_owned(), Cow::into_owned)
    }

    fn content_type(&self) -> String {
        let value = self.answer.headers("content-type").next().unwrap_or_default();
        String::from_utf8_lossy(value).to_ascii_lowercase()
    }
}

fn has_float(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.iter().any(has_float),
        Value::Object(fields) => fields.values().any(has_float),
        _ => value.is_f64(),
    }
}

/// The part of a JSON text that a pointer leads to.
fn as_written<'t>(json: &'t str, pointer: &str) -> Option<&'t str> {
    pointer.split('/').skip(1).try_fold(json.trim(), |text, key| {
        let part: &RawValue = if text.starts_with('[') {
            serde_json::from_str::<Vec<&RawValue>>(text).ok()?.into_iter().nth(key.parse().ok()?)?
        } else {
            let key = key.replace("~1", "/").replace("~0", "~");
            serde_json::from_str::<BTreeMap<String, &RawValue>>(text).ok()?.remove(&key)?
        };
        Some(part.get())
    })
}

/// A JSON pointer; empty for the whole body.
pub(super) fn pointer<T>(text: &str, place: &Spanned<T>) -> Result<String, Fault> {
    if text.is_empty() || text.starts_with('/') {
        return Ok(text.to_owned());
    }
    let reason =
        format!("`{text}` is not a JSON pointer; for example `/items/0/id`, or empty for the whole body");
    Err(Fault::at(place, reason))
}
