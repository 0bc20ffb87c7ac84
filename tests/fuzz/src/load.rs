//! What the load generator reads: a service's answers, data files, and the sources of drafts.

use crate::Target;
use seedstorm_load::connection::read_answer;
use seedstorm_load::data::{Layout, Table};
use seedstorm_load::import::{Draft, ImportError, Selection, from_curl, from_har};

/// The decoders.
pub const TARGETS: &[Target] = &[
    Target { name: "http_answer", run: answer, seeds: || seeds(&ANSWERS) },
    Target { name: "data_file", run: table, seeds: || seeds(&TABLES) },
    Target { name: "curl_command", run: |bytes| draft(bytes, from_curl), seeds: || seeds(&COMMANDS) },
    Target { name: "har_file", run: |bytes| draft(bytes, from_har), seeds: || seeds(&[HAR]) },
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
    assert!(table.keys().all(|key| ["headers", "request", "flow"].contains(&key.as_str())), "{text}");
}
