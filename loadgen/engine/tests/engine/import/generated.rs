//! The operations of a document as one flow.

use super::replay::{lines, read, replay};

const SWAGGER: &str = "
swagger: '2.0'
basePath: /v1
securityDefinitions: {oauth: {type: oauth2, flow: password, tokenUrl: /v1/token}}
security: [{oauth: []}]
parameters: {id: {name: id, in: path, required: true, type: integer}}
responses: {made: {schema: {properties: {data: {properties: {id: {type: integer}}}}}}}
paths:
  /books:
    post:
      parameters: [{name: b, in: body, schema: {required: [writer_id], properties: {writer_id: {type: integer}}}}]
      responses: {'201': {$ref: '#/responses/made'}}
  /books/{id}: {parameters: [{$ref: '#/parameters/id'}], delete: {}, patch: {}, get: {}}
  /books/{id}/notes: {parameters: [{$ref: '#/parameters/id'}], post: {}, get: {}}
  /logout: {post: {}}
  /node/drain: {get: {}}
  /token:
    post: {parameters: [{name: email, in: formData, type: string}, {name: password, in: formData, type: string}]}
  /writers: {post: {responses: {'200': {$ref: '#/responses/made'}}}}
  /writers/{id}: {parameters: [{$ref: '#/parameters/id'}], delete: {}}
";
const ANSWERS: [&str; 3] =
    ["200\n\n{\"access_token\": \"T\"}", "200\n\n{\"data\": {\"id\": 7}}", "201\n\n{\"data\": {\"id\": 8}}"];
const USER: [(&str, &str); 2] = [("USERNAME", "ann"), ("PASSWORD", "pw")];

#[test]
fn parents_are_created_first_and_deleted_last() {
    let script = read(SWAGGER, &USER).expect("a flow");
    let sent = replay(&script, &ANSWERS);
    let expected = [
        "POST /v1/token email=ann&password=pw",
        "POST /v1/writers",
        r#"POST /v1/books {"writer_id": 7}"#,
        "POST /v1/books/8/notes",
        "GET /v1/books/8",
        "GET /v1/books/8/notes",
        "PATCH /v1/books/8",
        "DELETE /v1/books/8",
        "DELETE /v1/writers/7",
    ];
    assert_eq!(lines(&sent), expected);
    assert!(script.is_generated() && sent[1..].iter().all(|it| it.header("authorization") == "Bearer T"));
    assert_eq!(script.secrets(), ["pw"]);
    assert_eq!(
        script.omissions(),
        ["Left out: operations that may end the session or the service (2), such as POST /logout."]
    );
}

#[test]
fn the_login_depends_on_what_is_given() {
    let basic = SWAGGER.replace("oauth2, flow: password", "basic").replace("  /token", "  /other");
    for (text, variables, header) in [
        (SWAGGER, &[][..], ""),
        (SWAGGER, &[("TOKEN", "own")], "Bearer own"),
        (&basic, &USER, "Basic YW5uOnB3"),
    ] {
        let script = read(text, variables).expect("a flow");
        assert_eq!(replay(&script, &ANSWERS[1..])[0].header("authorization"), header);
        assert_eq!(script.omissions()[0].contains("USERNAME and PASSWORD"), variables.is_empty());
    }
    let undeclared = read(&SWAGGER.replace("  /token", "  /other"), &USER).expect("a flow");
    assert_eq!(
        lines(&replay(&undeclared, &ANSWERS))[0],
        "POST /v1/token grant_type=password&username=ann&password=pw"
    );
}

#[test]
fn the_own_account_is_changed_only_where_the_login_survives() {
    let text = "
swagger: '2.0'
paths:
  /me:
    delete: {}
    put: {parameters: [{name: b, in: body, schema: {properties: {email: {type: string}}}}]}
    patch: {parameters: [{name: b, in: body, schema: {properties: {note: {enum: [a]}, site: {type: string}}}}]}
  /users/{id}: {delete: {parameters: [{name: id, in: path, type: integer}]}}
";
    assert_eq!(lines(&replay(&read(text, &USER).expect("a flow"), &[])), [r#"PATCH /me {"note": "a"}"#]);
}
