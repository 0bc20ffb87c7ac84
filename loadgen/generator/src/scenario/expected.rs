//! What counts as the success of a request, and what is kept of its response.

use super::extraction::{Extraction, Response, pointer};
use super::file::{Entry, Fault};
use super::names::Names;
use crate::browsing::{Jar, Reader, Refusal};
use crate::connection::{Answer, Failure, grpc_status};
use seedstorm_load_inputs::has_only_errors;
use seedstorm_template::{Context, Place, Template};
use serde_json::Value;
use toml::Spanned;

/// What a response has to be like.
#[derive(Debug)]
pub(super) struct Expected {
    /// Allowed statuses; none: any from 200 to 299. One below 100 is the code of a gRPC status.
    pub(super) statuses: Vec<u16>,
    contains: Option<Template>,
    /// By pointer.
    json: Vec<(String, Wanted)>,
    /// The number of a name, and where its value is.
    pub(super) extract: Vec<(usize, Extraction)>,
    pub(super) reader: Reader,
    /// A success with nothing but errors is none.
    pub(super) needs_data: bool,
    allows_errors: bool,
}

#[derive(Debug)]
enum Wanted {
    Value(Value),
    /// A string, or whatever is written like this.
    Text(Template),
}

impl Expected {
    pub(super) fn has_checks(&self) -> bool {
        !self.statuses.is_empty() || self.contains.is_some() || !self.json.is_empty()
    }

    /// Checks have placeholders only `in_flow`, where there are a user's own values to look for.
    pub(super) fn new(entry: &Entry, names: &Names, in_flow: bool) -> Result<Self, Fault> {
        let mut json = Vec::new();
        for (at, value) in &entry.json {
            let wanted = match value.get_ref().as_str().filter(|text| in_flow && text.contains("${")) {
                Some(text) => Wanted::Text(names.parse(text, value)?),
                None => Wanted::Value(value.get_ref().clone()),
            };
            json.push((pointer(at, value)?, wanted));
        }
        let mut extract = Vec::new();
        for (name, place) in &entry.extract {
            if let Some(number) = names.number(name) {
                extract.push((number, Extraction::new(place)?));
            }
        }
        let contains = |text: &Spanned<String>| {
            if in_flow { names.template(text) } else { Ok(Template::literal(text.get_ref().clone())) }
        };
        let contains = entry.contains.as_ref().map(contains).transpose()?;
        let statuses = entry.status.as_ref().map(statuses).transpose()?.unwrap_or_default();
        let reader = Reader {
            fail: patterns(entry.fail.as_ref())?,
            unknown: patterns(entry.unknown.as_ref())?,
            checks_the_body: contains.is_some() || !json.is_empty(),
        };
        Ok(Self {
            statuses,
            contains,
            json,
            extract,
            reader,
            needs_data: false,
            allows_errors: entry.allow_errors,
        })
    }

    pub(super) fn templates(&self) -> impl Iterator<Item = &Template> {
        let texts = self.json.iter().filter_map(|(_, wanted)| match wanted {
            Wanted::Text(template) => Some(template),
            Wanted::Value(_) => None,
        });
        self.contains.iter().chain(texts)
    }

    pub(super) fn foresees(&self, failure: Failure) -> bool {
        let code = match failure {
            Failure::Status(status) | Failure::NotLeader(status) => status,
            Failure::Grpc(code) => code.into(),
            _ => return false,
        };
        self.reader.fail.contains(&code.to_string())
    }

    /// A clause that names the expected status, unless this `status` is one.
    pub(super) fn instead_of(&self, status: u16) -> String {
        let wanted = self.statuses.first().filter(|_| !self.statuses.contains(&status));
        wanted.map(|wanted| format!(", where {wanted} is expected")).unwrap_or_default()
    }

    pub(super) fn is_redirect(&self) -> bool {
        self.statuses.iter().any(|status| (300..400).contains(status) && *status != 304)
    }

    /// The numbers of the names that it extracts.
    pub(super) fn extracted(&self) -> impl Iterator<Item = usize> {
        self.extract.iter().map(|(name, _)| *name)
    }

    /// The `answer` as the visit's own user would have got it, if a pattern has one of the `labels`. The entries of other
    /// users, whose labels begin alike, lose theirs.
    pub(super) fn relabelled(&self, answer: &Answer, labels: &[(String, String)]) -> Option<Answer> {
        let is_wanted = |label: &str| self.extract.iter().any(|(_, place)| place.looks_for(label));
        let mut wanted = labels.iter().filter(|(usual, _)| is_wanted(usual)).peekable();
        wanted.peek()?;
        let mut text = String::from_utf8(answer.decoded().ok()?.into_owned()).ok()?;
        for (usual, own) in wanted {
            text.contains(own).then_some(())?;
            text = Vec::from_iter(text.split(own).map(|piece| piece.replace(usual, "-"))).join(usual);
        }
        Some(answer.with_plain_body(text.into()))
    }

    /// The values of the `answer` for the names whose patterns have none of the `labels`.
    pub(super) fn unlabelled(
        &self,
        answer: &Answer,
        jar: &Jar,
        labels: &[(String, String)],
    ) -> Vec<(usize, String)> {
        let response = Response::new(answer, jar);
        let others = self.extract.iter().filter(|(_, place)| !labels.iter().any(|it| place.looks_for(&it.0)));
        others.filter_map(|(name, place)| Some((*name, place.find(&response).ok()?))).collect()
    }

    /// Checks a response, and gives what is to be kept of it: numbers of names, and their values.
    pub(super) fn check(
        &self,
        answer: &Answer,
        jar: &Jar,
        context: &mut Context<'_>,
    ) -> Result<Vec<(usize, String)>, Refusal> {
        let fits = match self.statuses.as_slice() {
            [] => (200..300).contains(&answer.status),
            statuses => statuses.contains(&answer.status),
        };
        if !fits && answer.status == 200 && self.statuses.iter().all(|status| *status < 100) {
            return Err(Refusal::new(Failure::Status(200), "a success, where `status` expects a gRPC error"));
        } else if !fits {
            return Err(Refusal::of_status(answer));
        }
        let mut written = |template: &Template| {
            let mut text = String::new();
            template.write(&mut text, Place::Plain, context);
            text
        };
        let response = Response::new(answer, jar);
        let is_json = || {
            answer.headers("content-type").all(|it| it.ends_with(b"json") || it.starts_with(b"application/"))
        };
        if self.needs_data && answer.status < 300 && is_json() && response.text().is_ok_and(has_only_errors) {
            return Err(Refusal::new(Failure::Unexpected, "its reply has only `errors`"));
        }
        if !self.allows_errors && answer.status < 300 {
            Refusal::check_the_events(answer)?;
        }
        if let Some(text) = &self.contains
            && !response.text()?.contains(&written(text))
        {
            return Err(Refusal::new(Failure::Unexpected, "the text of `contains` is missing"));
        }
        for (pointer, wanted) in &self.json {
            let problem = match (response.json()?.pointer(pointer), wanted) {
                (None, _) => "is missing",
                (Some(found), Wanted::Value(value)) if is_equal(found, value) => continue,
                (Some(found), Wanted::Text(text)) => {
                    let text = written(text);
                    if Response::spelling(found) == text || response.exact(pointer, found) == text {
                        continue;
                    }
                    "has another value"
                }
                _ => "has another value",
            };
            return Err(Refusal::new(Failure::Unexpected, format!("`{pointer}` {problem}")));
        }
        self.extract.iter().map(|(name, place)| Ok((*name, place.find(&response)?))).collect()
    }
}

/// JSON has one kind of number: 7 is 7.0.
fn is_equal(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Number(one), Value::Number(other)) if one.is_f64() || other.is_f64() => {
            one.as_f64() == other.as_f64()
        }
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(one, other)| is_equal(one, other))
        }
        (Value::Object(one), Value::Object(other)) => {
            let has = |(key, one)| other.get(key).is_some_and(|other| is_equal(one, other));
            one.len() == other.len() && one.iter().all(has)
        }
        _ => one == other,
    }
}

/// `429` or `[503, "not leader"]`
fn patterns(written: Option<&Spanned<Value>>) -> Result<Vec<String>, Fault> {
    let Some(written) = written else { return Ok(Vec::new()) };
    let one = |value: &Value| (value.is_string() || value.is_u64()).then(|| Response::spelling(value));
    let patterns: Option<Vec<String>> = match written.get_ref() {
        Value::Array(all) => all.iter().map(one).collect(),
        value => one(value).map(|pattern| vec![pattern]),
    };
    let forms = "expected statuses or parts of a response, as 429 or [503, \"not leader\"]";
    patterns.ok_or_else(|| Fault::at(written, forms))
}

/// `200`, `[200, 404]` or `["OK", "NOT_FOUND"]`
fn statuses(value: &Spanned<Value>) -> Result<Vec<u16>, Fault> {
    let one = |value: &Value| {
        if let Some(name) = value.as_str() {
            return grpc_status::code(name).map(|code| if code == 0 { 200 } else { code.into() });
        }
        let number = value.as_u64().filter(|number| (200..600).contains(number));
        number.and_then(|number| u16::try_from(number).ok())
    };
    let statuses: Option<Vec<u16>> = match value.get_ref() {
        Value::Array(all) => all.iter().map(one).collect(),
        value => one(value).map(|status| vec![status]),
    };
    statuses.ok_or_else(|| {
        let found = value.get_ref();
        Fault::at(
            value,
            format!(
                "status is {found}; allowed are numbers from 200 to 599, as 200 or [200, 404], and names of gRPC \
                 statuses, as \"NOT_FOUND\""
            ),
        )
    })
}
