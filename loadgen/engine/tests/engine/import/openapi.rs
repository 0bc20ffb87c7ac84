//! Drafts from OpenAPI documents.

use super::{draft, file, name, preview, seeded, table, text};
use crate::server::Server;
use seedstorm_load::import::{Draft, ImportError, from_openapi};
use serde_json::{Value, json};

fn of(document: &str) -> Result<Draft, ImportError> {
    from_openapi(document, &mut |_| Err("no such file".to_owned()))
}

/// The request for the only operation of a document.
#[track_caller]
fn request(path: &str, method: &str, operation: Value) -> Value {
    let document = json!({"openapi": "3.1.0", "paths": {path: {method: operation}}});
    table(&of(&document.to_string()).expect("a draft"))["request"][0].take()
}

const SHOP: &str = "
openapi: 3.0.3
info: {title: Shop}
servers: [{url: 'https://shop.example/api/{v}', variables: {v: {default: v3}}}]
security: [{key: []}]
components:
  securitySchemes: {key: {type: apiKey, in: header, name: X-Api-Key}}
  schemas:
    State: {type: string, enum: [new, paid]}
    Order:
      required: [id, state]
      properties: {id: {readOnly: true}, state: {allOf: [{$ref: '#/components/schemas/State'}]}}
paths:
  /orders:
    get: {parameters: [{name: page, in: query, required: true, schema: {type: integer, maximum: 9}}]}
    post:
      operationId: order
      requestBody: &order {content: {application/json: {schema: {$ref: '#/components/schemas/Order'}}}}
      responses: {201: *order}
  /orders/{number}: {parameters: [{name: number, in: path}], get: {}, delete: {}}
  /photos: {post: {requestBody: {content: {image/png: {}}}}}
  /users/{name}: {get: {}}
";

#[test]
fn a_draft_loads_and_names_what_it_leaves_out() {
    let expected = r#"# Drafted from Shop.
# Review it, then run it with the URL of a test instance, such as http://127.0.0.1:8080:
#   seedstorm load URL/api/v3 --scenario FILE --rps 10
# It reads these environment variables:
#   API_KEY: the header X-Api-Key

[headers]
x-api-key = "${env:API_KEY}"

[[request]]
name = "GET /orders"
path = "/orders?page=${int:1..9}"
weight = 9

[[request]]
name = "order"
method = "POST"
path = "/orders"
body = '{"state": "${choice:new|paid}"}'
extract.orders_id = "/id"

[[request]]
name = "GET /orders/:number"
path = "/orders/${orders_id}"
weight = 9

# Left out: DELETE /orders/{number}: it would remove what other requests need
# Left out: POST /photos: it takes image/png; add it with `body_file`
# Left out: GET /users/{name}: it does not declare the parameter `name`
"#;
    let draft = of(SHOP).expect("a draft");
    assert_eq!(text(&draft), expected);
    assert!(preview(&draft).contains("GET /orders/EXTRACTED HTTP/1.1"));
}

#[test]
fn references_lead_to_files_beside_the_document_and_nowhere_else() {
    let (directory, server) = (tempfile::tempdir().expect("a directory"), Server::start());
    let write = |name: &str, text: &str| {
        let path = directory.path().join(name);
        std::fs::write(&path, text).expect("it is written");
        path.display().to_string()
    };
    let put = "parameters: [{name: id, in: path, schema: {type: integer}}]\n\
               requestBody: {content: {application/json: {example: {colour: red}}}}";
    let (absolute, url) = (write("put it.yaml", put), server.url("/put.yaml"));
    write("put.txt", put);
    let paths: Value =
        [("a", "put%20it.yaml"), ("b", "gone.yaml"), ("c", "put.txt"), ("d", &absolute), ("e", &url)]
            .into_iter()
            .map(|(path, reference)| (format!("/{path}/{{id}}"), json!({"put": {"$ref": reference}})))
            .collect();
    let document = write("api.json", &json!({"openapi": "3.0.3", "paths": paths}).to_string());
    let draft = draft(&["--openapi", &document]).expect("a draft");
    let request = &table(&draft)["request"][0];
    assert_eq!([&request["path"], &request["body"]], ["/a/${int:1..100}", r#"{"colour": "red"}"#]);
    assert_eq!((draft.requests(), draft.left_out().len(), server.received().len()), (1, 4, 0));
    assert!(draft.left_out()[0].starts_with("PUT /b/{id}: cannot read gone.yaml"));
}

#[test]
fn a_url_is_fetched_with_its_credentials_which_no_error_shows() {
    let server = Server::start();
    let url = format!("http://ann:hunter2@{}/deny?key=hunter2", server.address);
    let error = draft(&["--openapi", &url]).expect_err("it is denied");
    assert!(error.contains("status 403") && !error.contains("hunter2"), "{error}");
    assert_eq!(server.received()[0].headers["authorization"], "Basic YW5uOmh1bnRlcjI=");
}

#[test]
fn a_get_stays_a_get_whatever_its_body() {
    let optional = json!({"content": {"application/x-www-form-urlencoded": {"schema": {"type": "object"}}}});
    let drafted = request("/items", "get", json!({"requestBody": optional}));
    assert_eq!(drafted, json!({"name": "GET /items", "path": "/items", "weight": 9}));
    let required = json!({"required": true, "content": {"application/json": {"example": [1]}}});
    let drafted = request("/items", "get", json!({"requestBody": required}));
    assert_eq!([&drafted["method"], &drafted["body"]], ["GET", "[1]"]);
}

#[test]
fn parameters_have_their_styles() {
    let (list, object) = (json!(["a b", "c"]), json!({"r": 1, "g": 2}));
    let table = [
        ("query", "form", true, &list, "/x?p=a%20b&p=c"),
        ("query", "form", false, &object, "/x?p=g,2,r,1"),
        ("query", "pipeDelimited", false, &list, "/x?p=a%20b%7Cc"),
        ("query", "deepObject", true, &object, "/x?p%5Bg%5D=2&p%5Br%5D=1"),
        ("path", "simple", true, &object, "/g=2,r=1"),
        ("path", "label", true, &list, "/.a%20b.c"),
        ("path", "matrix", true, &list, "/;p=a%20b;p=c"),
        ("path", "matrix", false, &object, "/;p=g,2,r,1"),
    ];
    for (place, style, explode, example, expected) in table {
        let parameter = json!({"name": "p", "in": place, "required": true, "style": style, "explode": explode, "example": example});
        let path = if place == "path" { "/{p}" } else { "/x" };
        assert_eq!(request(path, "get", json!({"parameters": [parameter]}))["path"], expected);
    }
}

#[test]
fn forms_and_uploads_are_drafted() {
    let post = |media_type: &str, properties: Value| {
        let content = json!({media_type: {"schema": {"properties": properties}}});
        request("/a", "post", json!({"requestBody": {"content": content}}))
    };
    let form = post("application/x-www-form-urlencoded", json!({"a b": {"const": "c&d"}}));
    assert_eq!(form["form"], json!({"a b": "c&d"}));
    let repeated = post("application/x-www-form-urlencoded", json!({"n": {"example": [1, 2]}}));
    assert_eq!(
        [&repeated["body"], &repeated["headers"]["content-type"]],
        ["n=1&n=2", "application/x-www-form-urlencoded"]
    );
    let upload = post("multipart/form-data", json!({"f": {"type": "string", "format": "binary"}}));
    let part = json!({"name": "f", "value": "${string:8}", "filename": "upload", "content_type": "application/octet-stream"});
    assert_eq!(upload["multipart"], json!([part]));
}

#[test]
fn the_text_of_a_document_stays_text() {
    let pieces = r#"(\n\[\[setup\]\]\n|\r|'''|"|\\|#|\x7f|\x{85}|\x00|\$|\{|\}|\||a|ü| ){1,8}"#;
    let result = seeded(100).run(&pieces, |words| {
        // How the engine reads an escaped `${` is the templates' concern.
        let example = json!({words.replace("${", ""): words.replace("${", "")});
        let operation = json!({"operationId": words, "requestBody": {"content": {"application/json": {"example": example}}}});
        let document = json!({
            "openapi": "3.0.3",
            "info": {"title": words},
            "servers": [{"url": format!("http://127.0.0.1:1/{words}")}],
            "paths": {"/a": {"post": operation}, format!("/b{words}"): {"delete": {}}},
        });
        let draft = of(&document.to_string()).expect("a draft");
        assert_eq!(table(&draft).as_object().map(|all| all.keys().cloned().collect()), Some(vec!["request".to_owned()]));
        assert!(!text(&draft).contains(|letter: char| letter.is_control() && letter != '\n'));
        let sent = preview(&draft);
        assert_eq!(serde_json::from_str::<Value>(sent.split_once("\n\n").expect("a body").1).ok(), Some(example));
        Ok(())
    });
    result.expect("it holds");
    let body = json!({"content": {"text/plain": {"example": "${env:HOME}"}}});
    assert_eq!(request("/a", "put", json!({"requestBody": body}))["body"], "${$}{env:HOME}");
}

#[test]
fn what_is_no_usable_document_is_refused() {
    let level = |n: usize| format!("x{n}: &a{n} [{}]\n", vec![format!("*a{}", n - 1); 10].join(","));
    let table = [
        (format!("openapi: 3.0.0\nx:\n{}a\n", "- ".repeat(100_000)), "levels deep"),
        (format!("openapi: 3.0.0\nx: &a0 a\n{}", (1..10).map(level).collect::<String>()), "aliases"),
        ("swagger: '1.2'".to_owned(), "or `swagger: \"2.0\"`"),
        ("a: [".to_owned(), "neither JSON nor YAML"),
        ("openapi: 3.1\npaths: {/a: {delete: {}}}".to_owned(), "no request can be drafted; DELETE /a"),
    ];
    for (document, expected) in table {
        let error = draft(&["--openapi", name(&file(document))]).expect_err(expected);
        assert!(error.contains(expected), "{error}");
    }
}
