//! Requests: drawn from an operation, made wrong, written as HTTP.

use crate::KEY;
use crate::document::{Operation, Parameter, Place};
use crate::draw::Draw;
use crate::model::Model;
use crate::schema::text_of;
use bytes::Bytes;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

/// The media type that people write.
pub const JSON: &str = "application/json";

/// The body of a request.
#[derive(Clone, Debug)]
pub struct Body {
    /// Its media type, one of the operation's.
    pub media: String,
    /// What it says.
    pub value: Value,
    /// The same, as it is sent.
    pub bytes: Bytes,
}

/// A request for an operation of the document.
#[derive(Clone, Debug)]
pub struct Request {
    /// What is asked for.
    pub operation: Arc<Operation>,
    /// Parameters by the name that the document gives them. Those left out are missing.
    pub values: BTreeMap<String, Value>,
    /// The body.
    pub body: Option<Body>,
    /// What of it the document does not allow. Such a request has to be refused.
    pub wrong: Option<String>,
    /// The endpoint that has answered it.
    pub asked: String,
}

impl Request {
    /// A request without anything.
    pub fn new(operation: &Arc<Operation>) -> Self {
        let operation = operation.clone();
        Request { operation, values: BTreeMap::new(), body: None, wrong: None, asked: String::new() }
    }

    /// Draws a request that the document allows. Its parts may come from `model`; `key` makes it safe to send again.
    pub fn draw<M: Model>(operation: &Arc<Operation>, model: &M, draw: &mut Draw, key: &str) -> Self {
        let mut request = Request::new(operation);
        // The type comes first: parameters may depend on it.
        let media: Vec<&String> = operation.bodies.keys().collect();
        let media = draw.pick(&media).filter(|_| operation.needs_body || draw.chance(0.9)).copied();
        request.body =
            media.map(|media| Body { media: media.clone(), value: Value::Null, bytes: Bytes::new() });
        for parameter in &operation.parameters {
            // A write without a key is sent only once, so that its outcome may stay unknown.
            let share = if parameter.name == KEY { 0.9 } else { 0.4 };
            if !parameter.required && !draw.chance(share) {
                continue;
            }
            if parameter.name == KEY {
                let other = model.suggest(&request, KEY, draw);
                request.values.insert(KEY.into(), other.unwrap_or_else(|| key.into()));
                continue;
            }
            let mut suggest = |path: &str, draw: &mut Draw| model.suggest(&request, path, draw);
            let value = parameter.schema.draw(&parameter.name, draw, &mut suggest);
            if !value.is_null() {
                request.values.insert(parameter.name.clone(), value);
            }
        }
        if let Some(media) = media {
            let mut suggest = |path: &str, draw: &mut Draw| model.suggest(&request, path, draw);
            let value = operation.bodies[media].draw("body", draw, &mut suggest);
            let bytes = model.encode(&request, media, &value);
            let is_there = operation.needs_body || !value.is_null();
            request.body = is_there.then(|| Body { media: media.clone(), value, bytes });
        }
        request
    }

    /// Makes something in it wrong, if chance finds something.
    pub fn make_wrong(&mut self, draw: &mut Draw) {
        if self.body.is_some() && draw.chance(0.6) {
            self.make_body_wrong(draw);
            return;
        }
        let parameters: Vec<&Parameter> =
            self.operation.parameters.iter().filter(|parameter| parameter.place == Place::Query).collect();
        let Some(parameter) = draw.pick(&parameters).filter(|parameter| parameter.family().is_none()) else {
            return;
        };
        let Some(value) = parameter.schema.draw_wrong(draw) else { return };
        let text = text_of(&value);
        // In a URL everything is text: `null` is a name like any other.
        let read = serde_json::from_str(&text).unwrap_or(Value::Null);
        if !parameter.schema.allows(&Value::String(text.clone())) && !parameter.schema.allows(&read) {
            self.wrong = Some(format!("`{}` is {text:?}", parameter.name));
            self.values.insert(parameter.name.clone(), Value::String(text));
        }
    }

    fn make_body_wrong(&mut self, draw: &mut Draw) {
        let Some(body) = self.body.as_mut().filter(|body| body.media == JSON) else { return };
        let schema = &self.operation.bodies[JSON];
        let mut value = body.value.clone();
        let Some(wrong) = schema.draw_wrong(draw) else { return };
        let field = value
            .as_object()
            .and_then(|fields| draw.pick(&fields.keys().collect::<Vec<_>>()).map(|key| (*key).clone()));
        match field {
            Some(field) => value[&field] = wrong,
            None => value = wrong,
        }
        if !schema.allows(&value) {
            self.wrong = Some("its body is not as documented".into());
            body.bytes = Bytes::from(value.to_string());
            body.value = value;
        }
    }

    /// True if it is a request for this operation.
    pub fn is(&self, method: &str, path: &str) -> bool {
        self.operation.is(method, path)
    }

    /// A parameter as text; `None` if it was left out.
    pub fn text(&self, name: &str) -> Option<String> {
        self.values.get(name).map(text_of)
    }

    /// What the body says; `null` without one.
    pub fn said(&self) -> &Value {
        self.body.as_ref().map_or(&Value::Null, |body| &body.value)
    }

    /// True if it may be answered from what some replica knows.
    pub fn is_stale(&self) -> bool {
        self.text("consistency").is_some_and(|text| text == "stale")
    }

    /// Path and query, percent-encoded.
    pub fn uri(&self) -> String {
        let mut uri = self.operation.path.clone();
        let mut separator = '?';
        for parameter in &self.operation.parameters {
            let Some(value) = self.values.get(&parameter.name) else { continue };
            match parameter.place {
                Place::Path => {
                    uri = uri.replace(&format!("{{{}}}", parameter.name), &encode(&text_of(value)))
                }
                Place::Query => {
                    for (name, value) in pairs(parameter, value) {
                        uri.push_str(&format!("{separator}{}={}", encode(&name), encode(&value)));
                        separator = '&';
                    }
                }
                Place::Header => {}
            }
        }
        uri
    }

    /// The request as it is sent.
    ///
    /// # Errors
    /// [`http::Error`] if something in it cannot be written in HTTP.
    pub fn to_http(&self, token: &str) -> Result<http::Request<Bytes>, http::Error> {
        let mut request = http::Request::builder().method(self.operation.method.clone()).uri(self.uri());
        if !token.is_empty() {
            request = request.header(http::header::AUTHORIZATION, format!("Bearer {token}").into_bytes());
        }
        for parameter in self.operation.parameters.iter().filter(|one| one.place == Place::Header) {
            if let Some(value) = self.text(&parameter.name) {
                request = request.header(&parameter.name, value.as_bytes());
            }
        }
        let Some(body) = &self.body else { return request.body(Bytes::new()) };
        request.header(http::header::CONTENT_TYPE, &body.media).body(body.bytes.clone())
    }
}

/// The parameters of a URL that a parameter of the document stands for.
fn pairs(parameter: &Parameter, value: &Value) -> Vec<(String, String)> {
    match (parameter.family(), value) {
        (Some(stem), Value::Object(members)) => {
            members.iter().map(|(name, value)| (format!("{stem}{name}"), text_of(value))).collect()
        }
        // A family of one, whatever it is called.
        (Some(stem), value) => vec![(format!("{stem}a"), text_of(value))],
        (None, value) => vec![(parameter.name.clone(), text_of(value))],
    }
}

/// Percent-encodes everything that is special anywhere in a URL.
fn encode(text: &str) -> String {
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte);
    let mut encoded = String::with_capacity(text.len());
    for byte in text.bytes() {
        if plain(byte) { encoded.push(char::from(byte)) } else { encoded.push_str(&format!("%{byte:02X}")) }
    }
    encoded
}

/// Longest text of a body in a message.
const LONGEST: usize = 400;

impl fmt::Display for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.operation.method, self.uri())?;
        for header in self.operation.parameters.iter().filter(|one| one.place == Place::Header) {
            if let Some(value) = self.text(&header.name) {
                write!(f, " ({}: {value})", header.name)?;
            }
        }
        let Some(body) = &self.body else { return Ok(()) };
        let text = body.value.to_string();
        write!(f, " with {}", text.chars().take(LONGEST).collect::<String>())?;
        if body.media == JSON { Ok(()) } else { write!(f, " as {}", body.media) }
    }
}
