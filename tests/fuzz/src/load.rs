//! What the load generator reads: a service's answers, data files, and the sources of drafts.

use crate::Target;
use seedstorm_load::Script;
use seedstorm_load::connection::read_answer;
use seedstorm_load::data::{Layout, Table};
use seedstorm_load::import::{Draft, ImportError, Selection, from_curl, from_har, from_postman};

/// The decoders.
pub const TARGETS: &[Target] = &[
    Target { name: "http_answer", run: answer, seeds: || seeds(&ANSWERS) },
    Target { name: "data_file", run: table, seeds: || seeds(&TABLES) },
    Target { name: "curl_command", run: |bytes| draft(bytes, from_curl), seeds: || seeds(&COMMANDS) },
    Target { name: "har_file", run: |bytes| draft(bytes, from_har), seeds: || seeds(&[HAR]) },
    Target {
        name: "postman_collection",
        run: |bytes| draft(bytes, from_postman),
        seeds: || seeds(&[POSTMAN]),
    },
    Target { name: "imported_flow", run: flow, seeds: || seeds(&[HAR, POSTMAN, SWAGGER, COMMANDS[1]]) },
    Target { name: "http_traffic", run: traffic, seeds: || seeds(&[TRAFFIC]) },
];

const ANSWERS: [&str; 4] = [
    "HTTP/1.1 200 OK\r\ncontent-length: 2\r\nset-cookie: a=b\r\n\r\nok",
    "HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 201\r\ntransfer-encoding: chunked\r\n\r\n2;x\r\nok\r\n0\r\nt: 1\r\n\r\n",
    "HTTP/1.0 404 No\nfolded: a\n b\n\nuntil the end",
    "HTTP/1.1 204 No Content\r\nconnection: close\r\n\r\n",
];
const TABLES: [&str; 4] = [
    "user,password\nann,\"a,\"\"b\"\n",
    "\u{feff}Users\r\n\r\nuser;age\r\nann;1,5\r\n;\r\nbob;2\r\n",
    "{\"a\": 1, \"b\": \"x\"}\n{\"a\": null, \"b\": [2]}\n",
    "[{\"a\": 1}, {\"a\": 2}]",
];
const COMMANDS: [&str; 3] = [
    "curl -X PUT 'http://a/b?c=d' -H \"authorization: Bearer $T\" \\\n --data-raw $'{\"a\":\\n1}' --compressed",
    "curl -sLu ann:pw http://a/ -F f=@a.png -F 'b=c;type=text/plain'; curl -G http://a/x --data-urlencode 'q=a b'",
    "curl ^\"http://a/^\" ^\n -b ^\"sid=1^\" -d a=1^&password=2",
];
const HAR: &str = r#"{"log": {"entries": [
{"startedDateTime": "2027-01-31T12:00:00Z", "request": {"method": "POST", "url": "http://a/orders", "headers": [],
 "postData": {"mimeType": "application/json", "text": "{\"n\": 1}"}},
 "response": {"status": 201, "headers": [{"name": "etag", "value": "v-1234567"}], "content": {"text": "{\"id\": 7}"}}},
{"startedDateTime": "2027-01-31T12:00:02Z", "request": {"method": "GET", "url": "http://a/orders/7",
 "headers": [{"name": "if-match", "value": "v-1234567"}]}, "response": {"status": 200, "headers": [], "content": {}}}]}}"#;
const POSTMAN: &str = r#"{"variable": [{"key": "b", "value": "http://a"}], "item": [
{"request": {"method": "POST", "url": "{{b}}/a", "body": {"mode": "raw", "raw": "{{$guid}}"}},
 "event": [{"listen": "test", "script": {"exec": ["let j = pm.response.json(); pm.globals.set('n', j.a[0])"]}}]},
{"auth": {"type": "bearer", "bearer": {"token": "{{n}}"}}, "item": [{"request": "{{b}}/a/{{n}}"}]}]}"#;
const SWAGGER: &str = "swagger: '2.0'\npaths:\n  /a: {post: {parameters: [{name: f, in: formData, type: file}]}}\n  \
    /a/{id}: {parameters: [{name: id, in: path, type: integer}], delete: {}}";
const TRAFFIC: &str = "POST /a HTTP/1.1\r\ncontent-length: 1\r\n\r\na|HTTP/1.1 204 OK\r\n\
    set-cookie: a=b\r\nlocation: /a/7\r\n\r\n|GET /a/7 HTTP/1.1\r\ncookie: a=b\r\n\r\n|HTTP/1.0 200 OK\r\n\r\nok";

fn flow(bytes: &[u8]) {
    let (variables, headers) = Default::default();
    if let Ok(script) = Script::of_text("a", &String::from_utf8_lossy(bytes), &variables, &headers) {
        assert!(script.parts().len() == 1 && script.files().is_empty());
    }
}

/// The client and the server take turns at each `|`.
fn traffic(bytes: &[u8]) {
    let turns = bytes.split(|byte| *byte == b'|').enumerate();
    let chunks: Vec<_> = turns.map(|(turn, bytes)| (0, turn.is_multiple_of(2), bytes.to_vec())).collect();
    if let Ok(script) = Script::of_traffic(&chunks, &Default::default()) {
        assert!(script.parts().len() == 1 && script.files().is_empty());
    }
}

fn seeds(texts: &[&str]) -> Vec<Vec<u8>> {
    texts.iter().map(|text| text.as_bytes().to_vec()).collect()
}

/// Where the network cuts an answer makes no difference.
fn answer(bytes: &[u8]) {
    let whole = read_answer([bytes]).ok();
    for size in [1, 7] {
        assert_eq!(read_answer(bytes.chunks(size)).ok(), whole, "in pieces of {size} bytes");
    }
}

fn table(bytes: &[u8]) {
    if let Ok(Table { columns, rows }) = Table::parse(bytes, &Layout::default()) {
        assert!(!rows.is_empty() && rows.iter().all(|row| row.len() == columns.len()));
    }
}

/// Whatever the source says, the draft is TOML with nothing but requests in it.
fn draft(bytes: &[u8], import: fn(&str, &Selection) -> Result<Draft, ImportError>) {
    let Ok(draft) = import(&String::from_utf8_lossy(bytes), &Selection::default()) else { return };
    let text = draft.to_toml("seedstorm load");
    let table: toml::Table = text.parse().unwrap_or_else(|error| panic!("{error}\n{text}"));
    assert!(
        table.keys().all(|key| ["recording", "headers", "request", "flow"].contains(&key.as_str())),
        "{text}"
    );
}
