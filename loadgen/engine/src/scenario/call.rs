//! One request of a scenario: read from the file, and written to the wire.

use super::expected::Expected;
use super::file::{Entry, Fault, Texts};
use crate::connection::Address;
use http::header::{CONTENT_TYPE, COOKIE, HOST, HeaderMap, HeaderName, HeaderValue};
use seedstorm_template::{Context, Place, Template};
use std::collections::BTreeMap;
use std::time::Duration;
use toml::Spanned;

const METHODS: [&str; 7] = ["GET", "POST", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"];
/// Headers that follow from the target and the body.
const OWN_HEADERS: [&str; 4] = ["host", "content-length", "transfer-encoding", "expect"];
/// Most that a weight or a repetition may be.
const COUNT_MAX: u64 = 1_000_000;

/// When a request is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum When {
    /// Sent as its weight says.
    Load,
    /// Sent once, or as often as it says, before or after the load.
    Around,
}

/// A request that can be sent again and again.
#[derive(Debug)]
pub(super) struct Call {
    pub(super) method: &'static str,
    /// Its path as it was typed.
    pub(super) path_typed: String,
    path: Template,
    headers: BTreeMap<String, Template>,
    body: Option<Template>,
    /// How values are written into the body.
    body_place: Place,
    /// Its weight, or how often it is repeated.
    pub(super) count: u64,
    /// From the response that a value was extracted from to a request that uses it; around the load, a pause before it.
    pub(super) think: Duration,
    pub(super) expected: Expected,
    /// The values that it needs, by the numbers of their names.
    pub(super) uses: Vec<usize>,
}

impl Call {
    pub(super) fn new(entry: &Entry, when: When, shared: &Texts, names: &[String]) -> Result<Self, Fault> {
        let template = |text: &Spanned<String>| {
            Template::parse(text.get_ref(), names).map_err(|reason| Fault::at(text, reason))
        };
        let path = template(&entry.path)?;
        if !entry.path.get_ref().starts_with('/')
            || !path.typed().all(|text| text.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'#'))
        {
            let reason = "a path must begin with `/`; percent-encode spaces, `#` and non-ASCII characters";
            return Err(Fault::at(&entry.path, reason));
        }
        let mut headers = BTreeMap::new();
        for (name, value) in shared.iter().chain(&entry.headers) {
            headers.insert(header_name(name, value)?, template(value)?);
        }
        let body = entry.body.as_ref().map(template).transpose()?;
        let mut all_headers = entry.headers.iter().chain(shared);
        let media_type = all_headers.find(|(name, _)| name.eq_ignore_ascii_case("content-type"));
        let is_json = media_type.is_none_or(|(_, text)| text.get_ref().contains("json"));
        let mut uses: Vec<usize> = path.uses().collect();
        uses.extend(headers.values().chain(&body).flat_map(|template| template.uses()));
        uses.sort_unstable();
        uses.dedup();
        Ok(Self {
            method: method(entry)?,
            path_typed: entry.path.get_ref().clone(),
            path,
            headers,
            body,
            body_place: if is_json { Place::Json } else { Place::Plain },
            count: count(entry, when)?,
            think: think(entry)?,
            expected: Expected::new(entry, names)?,
            uses,
        })
    }

    /// Replaces headers of the same names. `host` is left to the address.
    pub(super) fn set_headers(&mut self, headers: &HeaderMap) {
        for name in headers.keys().filter(|name| **name != HOST) {
            let values = headers.get_all(name).iter().map(|value| String::from_utf8_lossy(value.as_bytes()));
            let value = values.collect::<Vec<_>>().join(if *name == COOKIE { "; " } else { ", " });
            if *name == CONTENT_TYPE {
                self.body_place = if value.contains("json") { Place::Json } else { Place::Plain };
            }
            self.headers.insert(name.as_str().to_owned(), Template::literal(value));
        }
    }

    /// Its path, headers and body.
    pub(super) fn templates(&self) -> impl Iterator<Item = &Template> {
        [&self.path].into_iter().chain(self.headers.values()).chain(&self.body)
    }

    /// The text of its headers, without placeholders.
    pub(super) fn header_text(&self) -> impl Iterator<Item = &str> {
        self.headers.values().flat_map(Template::typed)
    }

    /// The bytes of one request to an address.
    pub(super) fn bytes(&self, address: &Address, context: &mut Context<'_>) -> Vec<u8> {
        let mut out = format!("{} {}", self.method, address.base.trim_end_matches('/'));
        self.path.write(&mut out, Place::Path, context);
        out += " HTTP/1.1\r\nhost: ";
        out += &address.host;
        for (name, value) in &self.headers {
            out += "\r\n";
            out += name;
            out += ": ";
            value.write(&mut out, Place::Header, context);
        }
        let mut body = String::new();
        if let Some(template) = &self.body {
            template.write(&mut body, self.body_place, context);
            if !self.headers.contains_key("content-type") {
                out += "\r\ncontent-type: application/json";
            }
        }
        if self.body.is_some() || !matches!(self.method, "GET" | "HEAD") {
            out += &format!("\r\ncontent-length: {}", body.len());
        }
        out += "\r\n\r\n";
        out += &body;
        out.into_bytes()
    }
}

fn method(entry: &Entry) -> Result<&'static str, Fault> {
    let Some(written) = &entry.method else {
        return Ok(if entry.body.is_some() { "POST" } else { "GET" });
    };
    let method = METHODS.into_iter().find(|method| *method == written.get_ref());
    method.ok_or_else(|| {
        let reason = format!("method is `{}`; allowed are {}", written.get_ref(), METHODS.join(", "));
        Fault::at(written, reason)
    })
}

/// The weight of a request of the load, or how often one around it is sent.
fn count(entry: &Entry, when: When) -> Result<u64, Fault> {
    let (count, other, reason) = match when {
        When::Load => (&entry.weight, &entry.repeat, "`repeat` is for setup and teardown; use `weight` here"),
        When::Around => (&entry.repeat, &entry.weight, "`weight` is for the load; use `repeat` here"),
    };
    if let Some(other) = other {
        return Err(Fault::at(other, reason));
    }
    let Some(count) = count else { return Ok(1) };
    let found = *count.get_ref();
    if (1..=COUNT_MAX).contains(&found) {
        Ok(found)
    } else {
        Err(Fault::at(count, format!("{found} is not within 1 to {COUNT_MAX}")))
    }
}

fn think(entry: &Entry) -> Result<Duration, Fault> {
    let Some(written) = &entry.think else { return Ok(Duration::ZERO) };
    let text = written.get_ref();
    humantime::parse_duration(text)
        .map_err(|error| Fault::at(written, format!("`{text}` is not a duration: {error}; for example 2s")))
}

/// The header's name in small letters.
fn header_name(name: &str, value: &Spanned<String>) -> Result<String, Fault> {
    let known =
        HeaderName::from_bytes(name.as_bytes()).map_err(|_| format!("`{name}` is not a valid header name"));
    let known = known.map(|known| known.as_str().to_owned()).and_then(|known| {
        let is_own = OWN_HEADERS.contains(&known.as_str());
        if is_own { Err(format!("`{name}` is set automatically; leave it out")) } else { Ok(known) }
    });
    let known = known.map_err(|reason| Fault::at(value, reason))?;
    match HeaderValue::from_str(value.get_ref()) {
        Ok(_) => Ok(known),
        Err(_) => Err(Fault::at(value, format!("`{name}` contains a control character"))),
    }
}
