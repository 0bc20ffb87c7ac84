//! Operations, and those that cannot be read.

use seedstorm_openapi::{Document, Location};

#[test]
fn operations_are_read_through_references_and_a_broken_one_spoils_no_other() {
    let text = "
paths:
  x-note: {get: {}}
  /gone: {$ref: gone.yaml}
  /items/{id}:
    parameters: [{name: id, in: path}, {name: limit, in: query}]
    put: {$ref: put.yaml}
    get: {parameters: [{name: body, in: formData}]}
";
    let put = "parameters: [{name: limit, in: query, required: true}]\n\
               requestBody: {required: true, content: {text/plain: {}}}\nresponses: {204: {}, x-a: 1}";
    let mut read = |name: &str| if name == "put.yaml" { Ok(put.to_owned()) } else { Err("gone".to_owned()) };
    let document = Document::load(text, &mut read).expect("a document");
    let [Err(gone), Err(get), Ok(put)] = &document.operations()[..] else { panic!("{document:?}") };
    assert_eq!(gone.to_string(), "/gone: cannot read gone.yaml: gone");
    assert!(get.to_string().starts_with("GET /items/{id}: body is in \"formData\""), "{get}");
    let parameters: Vec<_> =
        put.parameters.iter().map(|one| (one.name, one.location, one.required)).collect();
    assert_eq!(parameters, [("limit", Location::Query, true), ("id", Location::Path, false)]);
    assert_eq!((put.method.as_str(), put.bodies[0].0, put.needs_body), ("PUT", "text/plain", true));
    assert_eq!(put.responses().map(|(status, _)| status).collect::<Vec<_>>(), ["204"]);
}
