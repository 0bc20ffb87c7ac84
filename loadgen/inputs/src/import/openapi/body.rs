//! The choice of a media type, and the body in it.

use super::parameters::{encoded, pairs};
use super::{Drafter, values};
use crate::import::draft::{Body, FORM, JSON, Part, Step};
use crate::import::text::Text;
use seedstorm_openapi::{Operation, Sample, fields};
use serde_json::Value;
use std::collections::BTreeMap;

const BYTES: &str = "application/octet-stream";

/// The kinds of body that can be drafted, the preferred one first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Json,
    Form,
    Multipart,
    /// Any string will do.
    Plain,
    /// Only the document's own example will do, as for XML.
    Example,
}

fn example(holder: &Value) -> Option<&str> {
    let named = fields(&holder["examples"]).map(|(_, example)| &example["value"]);
    [&holder["example"], &holder["schema"]["example"]].into_iter().chain(named).find_map(Value::as_str)
}

fn kind(media_type: &str, holder: &Value) -> Option<Kind> {
    match media_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase().as_str() {
        json if json.ends_with("/json") || json.ends_with("+json") || json == "*/*" => Some(Kind::Json),
        FORM => Some(Kind::Form),
        "multipart/form-data" => Some(Kind::Multipart),
        "text/plain" | BYTES => Some(Kind::Plain),
        other if other.contains('*') || other.starts_with("multipart/") => None,
        _ => example(holder).map(|_| Kind::Example),
    }
}

impl<'a> Drafter<'a> {
    pub(super) fn add_body(&mut self, operation: &Operation<'a>, step: &mut Step) -> Result<(), String> {
        let is_read = ["GET", "HEAD", "OPTIONS", "TRACE"].contains(&operation.method.as_str());
        if operation.bodies.is_empty() || is_read && !operation.needs_body {
            return Ok(());
        }
        let bodies = operation.bodies.iter();
        let usable =
            bodies.filter_map(|&(media_type, holder)| Some((kind(media_type, holder)?, media_type, holder)));
        let Some((kind, media_type, holder)) = usable.min_by_key(|(kind, name, _)| (*kind, *name != JSON))
        else {
            return Err(format!("it takes {}; add it with `body_file`", operation.bodies[0].0));
        };
        let body = match kind {
            Kind::Example => Some(Body::Text(example(holder).unwrap_or_default().into())),
            Kind::Plain => Some(Body::Text(values::text(&self.sample("body", holder, step)?))),
            // Without a schema, a string would be valid too, but hardly what is meant.
            Kind::Json
                if fields(holder).all(|(_, field)| fields(field).count() == 0 && field.is_object()) =>
            {
                Some(Body::Text("{}".into()))
            }
            Kind::Json => {
                let sample = self.sample("body", holder, step)?;
                Some(Body::Text(if self.is_flow() {
                    self.linked_json(operation, &sample)
                } else {
                    values::json(&sample)
                }))
            }
            Kind::Form | Kind::Multipart => match self.sample("body", holder, step)? {
                Sample::Object(all) if kind == Kind::Form => form(&all, &holder["encoding"]),
                Sample::Object(all) => multipart(&all, &holder["encoding"]),
                _ => return Err(format!("the schema of its {media_type} is not an object")),
            },
        };
        if body.is_none() && kind == Kind::Multipart {
            return Err("its multipart body declares no part".to_owned());
        }
        let body = body.unwrap_or(Body::Text(Text::default()));
        let is_implied = media_type == JSON || media_type.contains('*') || !matches!(body, Body::Text(_));
        if !is_implied && !step.add_header("content-type", media_type.into()) {
            return Err("HTTP does not allow its media type".to_owned());
        }
        step.body = Some(body);
        Ok(())
    }
}

/// `None` without fields.
fn form(all: &BTreeMap<String, Sample>, encodings: &Value) -> Option<Body> {
    let field = |(name, field): (&String, &Sample)| match (field, encodings.get(name)) {
        // Without a style, an object is JSON.
        (Sample::Object(_), None) => vec![(name.clone(), values::fixed_json(field))],
        _ => pairs(name, field, &encodings[name]),
    };
    let all: Vec<_> = all.iter().flat_map(field).collect();
    let by_name: BTreeMap<String, Text> = all.iter().cloned().collect();
    // A table cannot repeat a name.
    (!all.is_empty()).then(|| {
        if by_name.len() == all.len() {
            Body::Form(by_name.into_iter().collect())
        } else {
            Body::Text(encoded(all))
        }
    })
}

/// `None` without parts.
fn multipart(all: &BTreeMap<String, Sample>, encodings: &Value) -> Option<Body> {
    let mut parts = Vec::new();
    for (name, field) in all {
        let listed = encodings[name]["contentType"].as_str().and_then(|all| all.split(',').next());
        let listed = listed.filter(|it| !it.contains(|letter: char| letter == '*' || letter.is_control()));
        let items = if let Sample::Array(items) = field { items } else { std::slice::from_ref(field) };
        parts.extend(items.iter().map(|item| {
            let is_file = matches!(item, Sample::Text(text) if text.format.as_deref() == Some("binary"));
            let implied =
                if is_file { Some(BYTES) } else { matches!(item, Sample::Object(_)).then_some(JSON) };
            Part {
                name: name.clone(),
                value: Some(values::text(item)),
                file: None,
                bytes: None,
                head: None,
                filename: is_file.then(|| "upload".to_owned()),
                content_type: listed.or(implied).map(str::to_owned),
            }
        }));
    }
    (!parts.is_empty()).then_some(Body::Multipart(parts))
}
