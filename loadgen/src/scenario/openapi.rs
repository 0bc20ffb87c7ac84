//! A scenario out of an OpenAPI document: a draft for somebody who knows the service. Pure.
//!
//! Reads come nine times as often as writes. Where a collection answers a POST with an id, requests to its items use
//! those ids; all other values are examples of the document, or invented from its schemas.

use serde_json::Value;
use std::collections::BTreeMap;

/// Levels of references that are followed: some lead back to themselves.
const DEEPEST: usize = 12;
/// Schemas that a body is written from: of some documents, each type holds all others.
const MOST_SCHEMAS: usize = 1_000;
const METHODS: [&str; 4] = ["get", "post", "put", "patch"];
/// What there is where a document has nothing.
static NOTHING: Value = Value::Null;

/// Writes the draft.
///
/// # Errors
/// In words, if this is no such document, or nothing in it can be sent.
pub(super) fn draft(document: &Value) -> Result<String, String> {
    if !document["openapi"].as_str().is_some_and(|version| version.starts_with("3.")) {
        return Err("not an OpenAPI 3 document: expected `openapi: 3…` at the top level".to_owned());
    }
    let server = document["servers"][0]["url"].as_str().filter(|url| url.len() > 1);
    let target = match server {
        Some(path) if path.starts_with('/') => format!("http://127.0.0.1:8080{path}"),
        Some(url) => url.to_owned(),
        None => "http://127.0.0.1:8080".to_owned(),
    };
    let title = document["info"]["title"].as_str().unwrap_or("an OpenAPI document").replace('\n', " ");
    let mut out = format!("# Drafted from {title}. Check values and weights, then:\n");
    out += &format!("# loadgen --scenario FILE --target {target} --rps 50\n");
    out.extend(token(document));
    let (mut requests, mut left_out) = (0, String::new());
    for (path, item) in fields(&document["paths"]) {
        for (method, operation) in fields(item) {
            if METHODS.contains(&method.as_str()) {
                match request(document, (method.as_str(), path.as_str()), item, operation) {
                    Ok(text) => {
                        requests += 1;
                        out += &text;
                    }
                    Err(reason) => {
                        left_out += &format!("# Left out: {} {path} {reason}\n", method.to_uppercase());
                    }
                }
            } else if method == "delete" {
                left_out += &format!("# Left out: DELETE {path}\n");
            }
        }
    }
    if requests == 0 {
        return Err("the document has no request that can be sent".to_owned());
    }
    if !left_out.is_empty() {
        out += &format!("\n{left_out}");
    }
    Ok(out)
}

fn fields(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

fn quoted(text: &str) -> String {
    toml::Value::from(text).to_string()
}

/// The header that carries `--token`.
fn token(document: &Value) -> Option<String> {
    fields(&document["components"]["securitySchemes"]).find_map(|(_, scheme)| {
        let scheme = resolved(document, scheme);
        match (scheme["type"].as_str()?, scheme["in"].as_str(), scheme["name"].as_str()) {
            ("apiKey", Some("header"), Some(name)) => {
                Some(format!("headers.{} = \"${{token}}\"\n", quoted(name)))
            }
            ("http", ..) if scheme["scheme"] == "basic" => None,
            ("http" | "oauth2" | "openIdConnect", ..) => {
                Some("headers.authorization = \"Bearer ${token}\"\n".to_owned())
            }
            _ => None,
        }
    })
}

fn request(
    document: &Value,
    (method, path): (&str, &str),
    item: &Value,
    operation: &Value,
) -> Result<String, String> {
    let body = resolved(document, &operation["requestBody"]);
    let media = fields(&body["content"]).find(|(media, _)| media.contains("json"));
    if media.is_none()
        && let Some((media, _)) = fields(&body["content"]).next()
    {
        return Err(format!("takes {media}"));
    }
    let (mut typed, mut query, mut headers, mut invented) =
        (path.to_owned(), String::new(), String::new(), "");
    let parameters = [&operation["parameters"], &item["parameters"]].into_iter().filter_map(Value::as_array);
    for parameter in parameters.flatten().map(|parameter| resolved(document, parameter)) {
        let name = parameter["name"].as_str().unwrap_or_default();
        let value = || in_url(document, parameter);
        match parameter["in"].as_str() {
            Some("path") => {
                let place = format!("{{{name}}}");
                let link =
                    path.split_once(&format!("/{place}")).and_then(|(all, _)| link(document, all, name));
                if link.is_none() && typed.contains(&place) {
                    invented = "# Its path needs ids that exist.\n";
                }
                let value = link.map_or_else(value, |(name, _)| format!("${{{name}}}"));
                typed = typed.replace(&place, &value);
            }
            Some("query") if parameter["required"] == true => {
                query += &format!("{}{name}={}", if query.is_empty() { '?' } else { '&' }, value());
            }
            Some("header") if parameter["required"] == true => {
                headers += &format!("headers.{} = {}\n", quoted(name), quoted(&value()));
            }
            _ => {}
        }
    }
    let mut out = format!("\n{invented}[[request]]\npath = {}\n{headers}", quoted(&(typed + &query)));
    if method == "get" {
        out += "weight = 9\n";
    } else {
        out += &format!("method = \"{}\"\n", method.to_uppercase());
    }
    if let Some((name, content)) = media {
        if name != "application/json" {
            out += &format!("headers.content-type = {}\n", quoted(name));
        }
        out += &format!("body = {}\n", quoted(&in_body(document, content)));
    }
    if method == "post" {
        out.extend(extracted(document, path));
    }
    Ok(out)
}

/// What requests to the items of this collection need of its answer.
fn extracted(document: &Value, collection: &str) -> Vec<String> {
    let names = fields(&document["paths"]).filter_map(|(path, _)| {
        path.strip_prefix(collection)?.strip_prefix("/{")?.split_once('}').map(|(name, _)| name)
    });
    let links: BTreeMap<String, String> = names.filter_map(|name| link(document, collection, name)).collect();
    links
        .into_iter()
        .map(|(name, field)| format!("extract.{name} = {}\n", quoted(&format!("/{field}"))))
        .collect()
}

/// How the id that a POST to a collection answers with is called in the scenario and in the answer.
fn link(document: &Value, collection: &str, parameter: &str) -> Option<(String, String)> {
    let post = &document["paths"][collection]["post"];
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "_-".contains(letter);
    let noun = collection.rsplit('/').next().filter(|noun| !noun.is_empty() && noun.chars().all(is_plain))?;
    if collection.contains('{') || request_is_left_out(document, post) {
        return None;
    }
    let (_, answer) = fields(&post["responses"]).find(|(status, _)| status.starts_with('2'))?;
    let content = &resolved(document, answer)["content"];
    let (_, media) = fields(content).find(|(media, _)| media.contains("json"))?;
    let mut known = Vec::new();
    properties(document, &media["schema"], 0, &mut known);
    let field = [parameter, "id"].into_iter().find(|field| known.iter().any(|(name, ..)| name == field))?;
    let field = Some(field).filter(|field| field.chars().all(is_plain))?;
    Some((format!("{noun}_{field}"), field.to_owned()))
}

/// Does it take something else than JSON?
fn request_is_left_out(document: &Value, operation: &Value) -> bool {
    let content = &resolved(document, &operation["requestBody"])["content"];
    content.is_object() && !fields(content).any(|(media, _)| media.contains("json"))
}

/// What a reference leads to.
fn resolved<'a>(document: &'a Value, mut value: &'a Value) -> &'a Value {
    for _ in 0..DEEPEST {
        let Some(path) = value["$ref"].as_str() else { break };
        value = path.strip_prefix('#').and_then(|path| document.pointer(path)).unwrap_or(&NOTHING);
    }
    value
}

/// A value that the document gives.
fn given(holder: &Value) -> Option<&Value> {
    let examples = &holder["examples"];
    let first = examples.as_array().and_then(|all| all.first());
    let first = first.or_else(|| fields(examples).next().map(|(_, example)| &example["value"]));
    let all = [holder.get("example"), first, holder.get("const"), holder.get("default")];
    // What looks like a placeholder would be taken for one.
    all.into_iter().flatten().find(|value| !value.is_null() && !value.to_string().contains("${"))
}

/// A parameter's value as a path or a header has it.
fn in_url(document: &Value, parameter: &Value) -> String {
    let schema = resolved(document, &parameter["schema"]);
    let items = resolved(document, &schema["items"]);
    let known = given(parameter).or_else(|| given(schema));
    let text = known.filter(|value| !value.is_array() && !value.is_object()).map(text_of);
    let is_typed = |text: &String| {
        !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.~:,".contains(&byte))
    };
    text.filter(is_typed).unwrap_or_else(|| invented(if items.is_null() { schema } else { items }).0)
}

fn text_of(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// The body as a template.
fn in_body(document: &Value, content: &Value) -> String {
    match given(content) {
        Some(example) => example.to_string(),
        None => Body { document, within: Vec::new(), left: MOST_SCHEMAS }.json(&content["schema"]),
    }
}

/// A body that is being written.
struct Body<'a> {
    document: &'a Value,
    /// The schemas around the next one.
    within: Vec<&'a Value>,
    /// How many more it may be written from.
    left: usize,
}

impl<'a> Body<'a> {
    /// `null` within itself, and where it would get too long.
    fn json(&mut self, schema: &'a Value) -> String {
        let schema = resolved(self.document, schema);
        if self.left == 0 || self.within.iter().any(|outer| std::ptr::eq(*outer, schema)) {
            return "null".to_owned();
        }
        self.left -= 1;
        self.within.push(schema);
        let text = self.parts(schema);
        self.within.pop();
        text
    }

    fn parts(&mut self, schema: &'a Value) -> String {
        if let Some(example) = given(schema) {
            return example.to_string();
        }
        if let Some(first) = ["oneOf", "anyOf"].into_iter().find_map(|key| schema[key].get(0)) {
            return self.json(first);
        }
        let mut known = Vec::new();
        properties(self.document, schema, 0, &mut known);
        if !known.is_empty() || schema["type"] == "object" {
            let any_required = known.iter().any(|(.., required)| *required);
            let wanted = known.into_iter().filter(|(.., required)| *required || !any_required);
            let wanted = wanted.filter(|(_, field, _)| field["readOnly"] != true);
            let fields =
                wanted.map(|(name, field, _)| format!("{}: {}", Value::from(name), self.json(field)));
            return format!("{{{}}}", fields.collect::<Vec<_>>().join(", "));
        }
        if schema["items"].is_object() {
            return format!("[{}]", self.json(&schema["items"]));
        }
        let (text, is_text) = invented(schema);
        if is_text { format!("\"{text}\"") } else { text }
    }
}

/// The properties that a client may write or read, each with its schema, and whether there has to be one.
fn properties<'a>(
    document: &'a Value,
    schema: &'a Value,
    depth: usize,
    found: &mut Vec<(&'a str, &'a Value, bool)>,
) {
    let schema = resolved(document, schema);
    if depth > DEEPEST {
        return;
    }
    for part in schema["allOf"].as_array().into_iter().flatten() {
        properties(document, part, depth + 1, found);
    }
    let required = schema["required"].as_array();
    for (name, field) in fields(&schema["properties"]) {
        let is_required = required.is_some_and(|all| all.iter().any(|one| one == name.as_str()));
        found.push((name.as_str(), field, is_required));
    }
}

/// A placeholder or a text that a schema without parts allows, and whether JSON has it in quotes.
fn invented(schema: &Value) -> (String, bool) {
    if let Some(all) = schema["enum"].as_array().filter(|all| !all.is_empty()) {
        let texts: Vec<String> = all.iter().map(text_of).collect();
        return (format!("${{choice:{}}}", texts.join("|")), all.iter().any(Value::is_string));
    }
    // Since 3.1 there may be several, as for what may be null.
    let kind = schema["type"].as_str().or_else(|| schema["type"][0].as_str()).unwrap_or_default();
    let number = |key: &str| schema[key].as_f64().map(|number| number as i64);
    let low = number("minimum").or(number("maximum").map(|most| most.min(1))).unwrap_or(1);
    let high = number("maximum").unwrap_or(low.saturating_add(99)).max(low);
    match (kind, schema["format"].as_str().unwrap_or_default()) {
        ("integer", _) => (format!("${{int:{low}..{high}}}"), false),
        ("number", _) => (format!("${{float:{low}..{high}}}"), false),
        ("boolean", _) => ("${choice:true|false}".to_owned(), false),
        (_, "date") => ("2030-01-31".to_owned(), true),
        (_, "date-time") => ("2030-01-31T12:00:00Z".to_owned(), true),
        (_, "uuid") => ("00000000-0000-4000-8000-${int:100000000000..999999999999}".to_owned(), true),
        (_, "email") => ("${string:8}@example.org".to_owned(), true),
        (_, "uri" | "url") => ("http://example.org/${string:8}".to_owned(), true),
        _ => {
            let length = |key: &str| schema[key].as_u64();
            let least = length("minLength").unwrap_or(8).max(1);
            (format!("${{string:{}}}", length("maxLength").unwrap_or(8).clamp(1, 8).max(least)), true)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ScenarioSource;
    use serde_json::json;

    fn shop() -> Value {
        let id = json!({"name": "orderId", "in": "path", "required": true, "schema": {"type": "integer"}});
        let page = json!({"type": "integer", "maximum": 9});
        let page = json!({"name": "page", "in": "query", "required": true, "schema": page});
        let order = json!({"$ref": "#/components/schemas/Order"});
        let order = json!({"content": {"application/json": {"schema": order}}});
        json!({
            "openapi": "3.0.3",
            "info": {"title": "Shop"},
            "servers": [{"url": "/api/v3"}],
            "components": {
                "securitySchemes": {"key": {"type": "apiKey", "in": "header", "name": "X-Key"}},
                "schemas": {
                    "Order": {
                        "type": "object",
                        "required": ["id", "state", "lines"],
                        "properties": {
                            "id": {"type": "string", "readOnly": true},
                            "state": {"type": "string", "enum": ["new", "paid"]},
                            "note": {"type": "string"},
                            "lines": {"type": "array", "items": {"properties": {"sku": {"example": "a-1"}}}},
                            "parent": {"$ref": "#/components/schemas/Order"},
                        },
                    },
                },
            },
            "paths": {
                "/orders": {
                    "get": {"parameters": [page]},
                    "post": {
                        "requestBody": order,
                        "responses": {"201": order},
                    },
                },
                "/orders/{orderId}": {"parameters": [id], "get": {}, "delete": {}},
                "/photos": {"post": {"requestBody": {"content": {"image/png": {}}}}},
                "/users/{name}": {
                    "get": {"parameters": [{"name": "name", "in": "path", "schema": {"type": "string"}}]},
                },
            },
        })
    }

    #[test]
    fn a_draft_can_be_sent_and_follows_what_is_created() {
        let expected = r#"# Drafted from Shop. Check values and weights, then:
# loadgen --scenario FILE --target http://127.0.0.1:8080/api/v3 --rps 50
headers."X-Key" = "${token}"

[[request]]
path = "/orders?page=${int:1..9}"
weight = 9

[[request]]
path = "/orders"
method = "POST"
body = '{"lines": [{"sku": "a-1"}], "state": "${choice:new|paid}"}'
extract.orders_id = "/id"

[[request]]
path = "/orders/${orders_id}"
weight = 9

# Its path needs ids that exist.
[[request]]
path = "/users/${string:8}"
weight = 9

# Left out: DELETE /orders/{orderId}
# Left out: POST /photos takes image/png
"#;
        let draft = draft(&shop()).expect("a document");
        assert_eq!(draft, expected);
        let file = tempfile::NamedTempFile::new().expect("a temporary file");
        std::fs::write(&file, draft).expect("written");
        assert!(ScenarioSource::from(file.path().to_owned()).preview().is_ok());
    }

    #[test]
    fn a_schema_that_holds_itself_comes_to_an_end() {
        let node = json!({"$ref": "#/node"});
        let document = json!({"node": {"properties": {"left": node, "right": {"items": node}}}});
        let body = in_body(&document, &json!({"schema": node}));
        assert_eq!(body, "{\"left\": null, \"right\": [null]}");
        // Each of ten types holds all others: nearly a million ways through them.
        let types = 0..10;
        let all: Value = types.clone().map(|n| (n.to_string(), json!({"$ref": format!("#/{n}")}))).collect();
        let document: Value = types.map(|n| (n.to_string(), json!({"properties": all}))).collect();
        assert!(in_body(&document, &json!({"schema": {"$ref": "#/0"}})).len() < 1_000_000);
    }

    #[test]
    fn what_is_no_such_document_is_refused() {
        let refusal = |document: Value| draft(&document).expect_err("nothing to send");
        assert!(refusal(json!({"swagger": "2.0"})).contains("OpenAPI 3"));
        assert!(refusal(json!({"openapi": "3.1.0", "paths": {}})).contains("no request"));
    }
}
