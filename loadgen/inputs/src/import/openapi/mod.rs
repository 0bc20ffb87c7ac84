//! A request for each operation of an OpenAPI 3 or Swagger 2 document.
//!
//! Reads weigh nine times as much as writes. Where a POST to a collection answers with an id, requests to its items use
//! those ids. All other values are the document's examples, or follow from its schemas.
//!
//! | file | holds |
//! |---|---|
//! | `values` | the values of a schema as a template |
//! | `parameters` | path, query, headers and cookies, in their styles |
//! | `body` | the choice of a media type, and the body in it |
//! | `security` | credentials |
//! | `flow`, `login`, `links` | the operations as one flow: their order, its first step, and the ids between them |

mod body;
mod flow;
mod links;
mod login;
mod parameters;
mod security;
mod values;

pub(super) use flow::flow;

use super::ImportError;
use super::draft::{Draft, Extraction, Names, Step, identifier, one_line, pointer_step};
use super::secrets::Secrets;
use super::text::Text;
use seedstorm_openapi::{Document, Operation, Sample, Sampler, fields};
use serde_json::Value;
use std::collections::BTreeMap;

const READ_WEIGHT: u64 = 9;

/// Drafts a scenario from a document in JSON or YAML. `read` returns the text of a file that the document refers to,
/// given its path relative to the document.
///
/// # Errors
/// If it is not such a document, is past a limit, or has no operation that can be drafted.
pub fn from_openapi(
    text: &str,
    read: &mut dyn FnMut(&str) -> Result<String, String>,
) -> Result<Draft, ImportError> {
    let document = load(text, read)?;
    let mut drafter = Drafter::new(&document);
    let mut left_out = Vec::new();
    // They are ordered by path, so a collection comes before its items.
    for operation in document.operations() {
        let drafted = operation.map_err(|invalid| invalid.to_string()).and_then(|operation| {
            drafter
                .add(&operation)
                .map_err(|reason| format!("{} {}: {reason}", operation.method, operation.path))
        });
        left_out.extend(drafted.err().as_deref().map(one_line));
    }
    drafter.finish(left_out)
}

fn load(text: &str, read: &mut dyn FnMut(&str) -> Result<String, String>) -> Result<Document, ImportError> {
    let document = Document::load(text, read)?.upgraded()?;
    // Without quotes, `3.1` is a number in YAML.
    if values::plain(&document.root()["openapi"]).starts_with("3.") {
        return Ok(document);
    }
    let reason = "not an OpenAPI 3 document: expected `openapi: 3…` or `swagger: \"2.0\"` at the top level";
    Err(ImportError::Invalid(reason.to_owned()))
}

/// The path of a Server Object's URL, without a slash at its end.
fn base_path(server: &Value) -> String {
    let mut url = server["url"].as_str().unwrap_or_default().to_owned();
    // Bounded, because each default may repeat the next variable.
    for (name, variable) in fields(&server["variables"]).take(16) {
        url = url.replacen(&format!("{{{name}}}"), &values::plain(&variable["default"]), 1);
    }
    let path = match url.split_once("//") {
        Some((_, rest)) => rest.find('/').map_or("", |start| &rest[start..]),
        None => url.find('/').map_or("", |start| &url[start..]),
    };
    Text::from(path.trim_end_matches('/')).in_target().to_string()
}

struct Drafter<'a> {
    document: &'a Document,
    sampler: Sampler<'a>,
    secrets: Secrets,
    steps: Vec<Step>,
    /// By path: the POST's place among the steps, and the schema of its response.
    collections: BTreeMap<&'a str, (usize, &'a Value)>,
    /// Of extracted values.
    names: Names,
    /// Of a flow: what it can prove its user with.
    identity: Option<login::Identity>,
    /// Of a flow: what its steps have created.
    links: links::Links<'a>,
}

impl<'a> Drafter<'a> {
    fn new(document: &'a Document) -> Self {
        let (secrets, steps, collections, names, identity, links) = Default::default();
        Self {
            document,
            sampler: Sampler::new(document),
            secrets,
            steps,
            collections,
            names,
            identity,
            links,
        }
    }

    fn is_flow(&self) -> bool {
        self.identity.is_some()
    }

    fn finish(self, left_out: Vec<String>) -> Result<Draft, ImportError> {
        let Self { document, mut steps, secrets, .. } = self;
        if steps.is_empty() {
            return Err(ImportError::Empty(left_out));
        }
        let variables = secrets.used_in(&steps.iter_mut().flat_map(Step::texts).collect::<Vec<_>>());
        let source = document.root()["info"]["title"].as_str().unwrap_or("an OpenAPI document").to_owned();
        let base = base_path(&document.root()["servers"][0]);
        Ok(Draft { source, base, steps, variables, left_out, ..Draft::default() })
    }

    /// The error is why the operation is left out.
    fn add(&mut self, operation: &Operation<'a>) -> Result<(), String> {
        if operation.method == "DELETE" && !self.is_flow() {
            return Err("it would remove what other requests need".to_owned());
        }
        let id =
            operation.object["operationId"].as_str().filter(|id| !id.trim().is_empty() && !self.is_flow());
        // With its braces, the name would look like a parameter that was not filled in.
        let route = operation.path.replace('{', ":").replace('}', "");
        let mut step = Step {
            name: id.map_or_else(|| format!("{} {route}", operation.method), str::to_owned),
            method: operation.method.clone(),
            weight: (operation.method == "GET" && !self.is_flow()).then_some(READ_WEIGHT),
            statuses: statuses(operation),
            ..Step::default()
        };
        self.add_body(operation, &mut step)?;
        self.add_parameters(operation, &mut step)?;
        let mut servers =
            [operation.object, operation.path_item].into_iter().filter_map(|it| it["servers"].get(0));
        if servers.next().is_some_and(|own| own["url"] != self.document.root()["servers"][0]["url"]) {
            step.comments
                .push("The document gives this operation a server of its own; check the path.".to_owned());
        }
        // An item of a nested collection would be paired with the id of some other parent.
        if operation.method == "POST" && !operation.path.contains('{') {
            let created = self.created(operation).map(|schema| (self.steps.len(), schema));
            self.collections.extend(created.map(|created| (operation.path.trim_end_matches('/'), created)));
        }
        step.comments.sort();
        step.comments.dedup();
        self.steps.push(step);
        Ok(())
    }

    /// The schema of the JSON that a successful response has.
    fn created(&self, operation: &Operation<'a>) -> Option<&'a Value> {
        let (_, response) = operation.responses().find(|(status, _)| status.starts_with('2'))?;
        let content = self.document.content(response).ok()?;
        content.into_iter().find(|(media_type, _)| media_type.contains("json")).map(|(_, it)| &it["schema"])
    }

    /// The ids that POSTs to a collection answer with, for this parameter of its items.
    fn extracted_id(&mut self, collection: &str, parameter: &str) -> Option<Text> {
        let &(post, schema) = self.collections.get(collection)?;
        let properties = self.document.properties(schema);
        let field = [parameter, "id"].into_iter().find(|field| properties.contains_key(field))?;
        Some(self.extract(post, collection, pointer_step(field)))
    }

    /// The placeholder for what the step `post`, which goes to `collection`, gets at a pointer.
    fn extract(&mut self, post: usize, collection: &str, pointer: String) -> Text {
        let (field, pointer) = (identifier(&pointer), Extraction::Pointer(pointer));
        let extract = &mut self.steps[post].extract;
        if let Some((name, _)) = extract.iter().find(|(_, known)| **known == pointer) {
            return Text::placeholder(name);
        }
        let noun = identifier(collection.rsplit('/').next().unwrap_or_default());
        // With its `_`, the name is no built-in one.
        let name = self.names.unique(&format!("{noun}_{field}"), "_");
        extract.insert(name.clone(), pointer);
        Text::placeholder(name)
    }

    fn sample(&mut self, name: &str, holder: &'a Value, step: &mut Step) -> Result<Sample, String> {
        let sampled = self.sampler.sample(name, holder).map_err(|error| error.to_string())?;
        if sampled.is_ambiguous {
            step.comments.push(format!("`{name}` may match more than one alternative of a `oneOf`."));
        }
        Ok(if self.is_flow() { self.links.settle(sampled.sample) } else { sampled.sample })
    }
}

/// The redirects of an operation that has no other way to succeed.
fn statuses(operation: &Operation<'_>) -> Vec<u16> {
    if operation.responses().any(|(status, _)| status.starts_with('2')) {
        return Vec::new();
    }
    let numbers = operation.responses().filter_map(|(status, _)| status.parse().ok());
    numbers.filter(|status| (300..400).contains(status) && *status != 304).collect()
}
