//! What a document lists, and nobody has compared yet.

use crate::document::{Document, Operation};
use crate::request::Request;
use crate::schema::text_of;
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::Arc;

/// Operations, parameters, media types, fields and values that a document lists, each with its operation's name:
/// `GET /query: agg=p99`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Coverage {
    /// What was in no request whose answer a model has compared.
    pub missing: BTreeSet<String>,
}

impl Coverage {
    /// Everything is missing.
    pub fn new(document: &Document) -> Self {
        let operations = document.operations.iter();
        Coverage { missing: operations.flat_map(|operation| all_parts(operation)).collect() }
    }

    /// Takes a request whose answer was compared.
    pub fn note(&mut self, request: &Request) {
        let name = request.operation.name();
        self.missing.remove(&name);
        let mut take = |part: &str, value: &Value| {
            self.missing.remove(&format!("{name}: {part}"));
            if !value.is_object() && !value.is_array() {
                self.missing.remove(&format!("{name}: {part}={}", text_of(value)));
            }
        };
        for (parameter, value) in &request.values {
            take(parameter, value);
        }
        if let Some(body) = &request.body {
            take(&body.media, &Value::Null);
            visit("body", &body.value, &mut take);
        }
    }

    /// What is missing of these operations.
    pub(crate) fn missing_of(&self, operations: &[Arc<Operation>]) -> Vec<String> {
        let names: BTreeSet<String> = operations.iter().map(|operation| operation.name()).collect();
        let is_theirs = |part: &&String| part.split(": ").next().is_some_and(|name| names.contains(name));
        self.missing.iter().filter(is_theirs).cloned().collect()
    }

    /// Takes what another one has: only what both of them miss is missing still.
    pub fn add(&mut self, other: &Coverage) {
        self.missing.retain(|part| other.missing.contains(part));
    }
}

/// All there is in an operation.
fn all_parts(operation: &Operation) -> Vec<String> {
    let parameters = operation.parameters.iter().map(|one| (one.name.clone(), one.schema.named_values()));
    let bodies = operation.bodies.iter().flat_map(|(media, schema)| {
        let fields = schema.fields().into_iter().map(|(field, values)| (format!("body.{field}"), values));
        std::iter::once((media.clone(), Vec::new())).chain(fields)
    });
    let name = operation.name();
    let listed = parameters.chain(bodies).flat_map(|(part, values)| {
        let values: Vec<String> = values.into_iter().map(|value| format!("{name}: {part}={value}")).collect();
        std::iter::once(format!("{name}: {part}")).chain(values)
    });
    std::iter::once(name.clone()).chain(listed).collect()
}

fn visit(path: &str, value: &Value, take: &mut impl FnMut(&str, &Value)) {
    take(path, value);
    match value {
        Value::Object(fields) => {
            fields.iter().for_each(|(name, field)| visit(&format!("{path}.{name}"), field, take));
        }
        Value::Array(items) => items.iter().for_each(|item| visit(&format!("{path}[]"), item, take)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::request::{Body, JSON};
    use bytes::Bytes;
    use serde_json::json;

    #[test]
    fn only_what_no_request_had_is_missing() {
        let item = json!({"properties": {"kind": {"enum": ["a", "b"]}}});
        let schema = json!({"properties": {"items": {"type": "array", "items": item}}});
        let parameter = json!({"name": "limit", "in": "query", "schema": {"examples": [1, 2]}});
        let post = json!({"parameters": [parameter], "requestBody": {"content": {JSON: {"schema": schema}}}});
        let document = Document::new(&json!({"paths": {"/a": {"post": post, "get": {}}}})).unwrap();
        let post = document.operations.iter().find(|operation| operation.is("POST", "/a")).unwrap();
        let mut request = Request::new(post);
        request.values.insert("limit".into(), json!(2));
        let value = json!({"items": [{"kind": "b"}]});
        request.body = Some(Body { media: JSON.into(), value, bytes: Bytes::new() });
        let mut coverage = Coverage::new(&document);
        coverage.note(&request);
        let missing = |coverage: &Coverage| coverage.missing.iter().cloned().collect::<Vec<String>>();
        let left = ["GET /a", "POST /a: body.items[].kind=a", "POST /a: limit=1"];
        assert_eq!(missing(&coverage), left);
        assert_eq!(coverage.missing_of(std::slice::from_ref(post)), left[1..]);
        let mut other = Coverage::new(&document);
        other.note(&Request::new(document.operations.iter().find(|one| one.is("GET", "/a")).unwrap()));
        other.add(&coverage);
        assert_eq!(missing(&other), left[1..]);
    }
}
