//! What an OpenAPI document says: operations, what they take, and how they answer.

use crate::ACCEPT;
use crate::schema::{BadSchema, Schema};
use http::Method;
use seedstorm_openapi::{self as openapi, Location, fields};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// A document that this cannot read.
#[derive(Debug, thiserror::Error)]
#[error("the OpenAPI document is invalid: {place}: {reason}")]
pub struct BadDocument {
    place: String,
    reason: String,
}

/// Where a parameter stands in a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// `/metrics/{name}`
    Path,
    /// `?limit=3`
    Query,
    /// `Idempotency-Key: 7`
    Header,
}

/// A parameter of an operation.
#[derive(Debug)]
pub struct Parameter {
    /// As the document writes it. One that ends in `.NAME` stands for any number of parameters: `tag.NAME` for
    /// `tag.host=h1&tag.zone=a`. Its value is an object.
    pub name: String,
    /// Where it stands.
    pub place: Place,
    /// True if there has to be one.
    pub required: bool,
    /// What it may be.
    pub schema: Schema,
}

impl Parameter {
    /// `tag.` of `tag.NAME`.
    pub fn family(&self) -> Option<&str> {
        self.name.strip_suffix("NAME").filter(|stem| stem.ends_with('.'))
    }
}

/// An operation of the document.
#[derive(Debug)]
pub struct Operation {
    /// The method.
    pub method: Method,
    /// The path, with its parameters in braces.
    pub path: String,
    /// The system that it belongs to, which is its first tag.
    pub system: String,
    /// Parameters of path, query and headers; those of the path come first.
    pub parameters: Vec<Parameter>,
    /// What the body may be, by media type.
    pub bodies: BTreeMap<String, Schema>,
    /// True if there has to be a body.
    pub needs_body: bool,
    /// What may be answered, by status and media type. The status may be `4XX` or `default`, too.
    pub answers: BTreeMap<String, BTreeMap<String, Schema>>,
}

impl Operation {
    /// Its name in texts: `GET /metrics/{name}`.
    pub fn name(&self) -> String {
        format!("{} {}", self.method, self.path)
    }

    /// What an answer with this status may be, by media type; `None` if there may be none.
    pub fn answer(&self, status: u16) -> Option<&BTreeMap<String, Schema>> {
        let names = [status.to_string(), format!("{}XX", status / 100), "default".to_owned()];
        names.iter().find_map(|name| self.answers.get(name))
    }

    /// True for the operation with this name.
    pub fn is(&self, method: &str, path: &str) -> bool {
        self.method == method && self.path == path
    }
}

/// All operations of a document.
#[derive(Debug)]
pub struct Document {
    /// In the order of their paths.
    pub operations: Vec<Arc<Operation>>,
}

impl Document {
    /// Reads a document of OpenAPI 3.1.
    ///
    /// # Errors
    /// [`BadDocument`] if a reference leads nowhere, or something is not as OpenAPI has it.
    pub fn new(document: &Value) -> Result<Self, BadDocument> {
        let document = openapi::Document::new(document.clone());
        let mut operations = Vec::new();
        for operation in document.operations() {
            let operation =
                operation.map_err(|bad| BadDocument { place: bad.place, reason: bad.reason.to_string() })?;
            let place = format!("{} {}", operation.method, operation.path);
            let read = operation_of(&document, &operation);
            operations.push(Arc::new(read.map_err(|reason| BadDocument { place, reason })?));
        }
        Ok(Document { operations })
    }
}

fn operation_of(
    document: &openapi::Document,
    operation: &openapi::Operation<'_>,
) -> Result<Operation, String> {
    // A schema is validated and drawn from on its own, so nothing in it may be a reference.
    let inlined = |value: &Value| document.inlined(value).map_err(|error| error.to_string());
    let whole = inlined(operation.object)?;
    let method = Method::from_bytes(operation.method.as_bytes()).map_err(|error| error.to_string())?;
    let mut parameters = Vec::new();
    for &openapi::Parameter { name, location, required, object, .. } in &operation.parameters {
        let place = match location {
            Location::Path => Place::Path,
            Location::Query => Place::Query,
            Location::Header => Place::Header,
            Location::Cookie => return Err(format!("{name} is a cookie; expected path, query or header")),
        };
        let schema = schema_of(&inlined(&object["schema"])?)?;
        parameters.push(Parameter { name: name.to_owned(), place, required, schema });
    }
    parameters.sort_by_key(|parameter| parameter.place != Place::Path);
    let mut answers = BTreeMap::new();
    for (status, answer) in fields(&whole["responses"]) {
        answers.insert(status.to_owned(), media_of(&answer["content"])?);
    }
    parameters.extend(accept(&answers)?);
    Ok(Operation {
        method,
        path: operation.path.to_owned(),
        system: whole["tags"][0].as_str().unwrap_or_default().to_owned(),
        parameters,
        bodies: media_of(&whole["requestBody"]["content"])?,
        needs_body: operation.needs_body,
        answers,
    })
}

/// `Accept`, where there is a choice. OpenAPI does not list it among the parameters: the answers say what it may name.
fn accept(answers: &BTreeMap<String, BTreeMap<String, Schema>>) -> Result<Option<Parameter>, String> {
    let good = answers.iter().filter(|(status, _)| status.starts_with('2'));
    let media: BTreeSet<&String> = good.flat_map(|(_, media)| media.keys()).collect();
    if media.len() < 2 {
        return Ok(None);
    }
    let schema = schema_of(&json!({ "enum": media }))?;
    Ok(Some(Parameter { name: ACCEPT.into(), place: Place::Header, required: false, schema }))
}

fn media_of(content: &Value) -> Result<BTreeMap<String, Schema>, String> {
    fields(content).map(|(media, body)| Ok((media.to_owned(), schema_of(&body["schema"])?))).collect()
}

fn schema_of(schema: &Value) -> Result<Schema, String> {
    Schema::new(schema.clone()).map_err(|BadSchema(reason)| reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn references_are_followed() {
        let document = json!({
            "components": {"parameters": {"Limit": {"name": "limit", "in": "query", "schema": {"type": "integer"}}}},
            "paths": {"/a/{id}": {
                "parameters": [
                    {"name": "id", "in": "path", "required": true, "schema": {"type": "string"}},
                    {"name": "limit", "in": "query", "schema": {"type": "string"}},
                ],
                "get": {
                    "tags": ["a"],
                    "parameters": [{"$ref": "#/components/parameters/Limit"}],
                    "responses": {
                        "200": {"content": {"application/json": {"schema": {"type": "array"}}}},
                        "4XX": {},
                    },
                },
            }},
        });
        let document = Document::new(&document).unwrap();
        let [operation] = &document.operations[..] else { panic!("{document:?}") };
        assert_eq!((operation.name().as_str(), operation.system.as_str()), ("GET /a/{id}", "a"));
        let names: Vec<_> = operation.parameters.iter().map(|one| (one.name.as_str(), one.place)).collect();
        assert_eq!(names, [("id", Place::Path), ("limit", Place::Query)]);
        assert!(operation.parameters[1].schema.allows(&json!(1)), "its own `limit` goes first");
        assert!(operation.answer(200).unwrap()["application/json"].allows(&json!([1])));
        assert!(operation.answer(404).is_some() && operation.answer(500).is_none());
    }

    #[test]
    fn where_there_is_a_choice_the_answer_may_be_chosen() {
        let answers =
            |media: Value| json!({"paths": {"/a": {"get": {"responses": {"200": {"content": media}}}}}});
        let accepted = |media: Value| {
            let document = Document::new(&answers(media)).unwrap();
            document.operations[0].parameters.iter().map(|one| one.schema.named_values()).collect::<Vec<_>>()
        };
        assert!(accepted(json!({"text/plain": {}})).is_empty());
        assert_eq!(accepted(json!({"text/plain": {}, "a/b": {}})), [["a/b", "text/plain"]]);
    }

    #[test]
    fn what_cannot_be_read_is_named() {
        let lost = json!({"paths": {"/a": {"get": {"parameters": [{"$ref": "#/gone"}]}}}});
        let error = Document::new(&lost).unwrap_err().to_string();
        assert_eq!(error, "the OpenAPI document is invalid: GET /a: #/gone does not exist");
        let circle = json!({"b": {"$ref": "#/b"}, "paths": {"/a": {"get": {"x": {"$ref": "#/b"}}}}});
        assert!(Document::new(&circle).unwrap_err().to_string().ends_with("circular reference"));
    }
}
