//! Data of the four systems besides `RaftMetrics`, whose values are compared one by one; and questions whose answers
//! say whether all of it is there. For golden data folders, and for whoever takes data from one cluster to another.

use crate::client::Client;
use crate::wire::Request;
use serde_json::Value;

/// Questions to the other four systems whose answers do not change with time.
pub const ASKED: [&str; 7] = [
    "GET /query?name=golden.load&from=1764000000000&to=1764001200000&step=10m&agg=sum&by=host",
    "GET /query?name=golden.load&from=1764000000000&to=1764000001000&limit=10",
    "GET /series?name=golden.load",
    "GET /api/v1/printers",
    "GET /api/v1/print_jobs",
    "GET /analytics",
    "POST /distri/ReadCollection/books",
];

/// The token of clusters that are made to be tried.
const TOKEN: &str = "local-dev-token-123";

/// Writes something with every kind of command.
///
/// # Panics
/// If anything is refused. Points are of November 2025: `MetricStream` must keep them for long enough.
pub fn fill(address: &str) {
    let mut client = Client::new(address);
    let mut post = |path: &str, body: String| {
        let answer = client.send(Request::post(path, body).with("Authorization", format!("Bearer {TOKEN}")));
        assert!(answer.status < 300, "POST {path}: {} {}", answer.status, answer.text());
    };
    // More points than a block holds, so that some are sealed.
    for batch in 0..12u64 {
        let point = |number: u64| {
            let (at, host) = (1_764_000_000_000 + (batch * 1000 + number) * 100, number % 7);
            format!(
                r#"{{"name":"golden.load","value":{number}.25,"type":"gauge","timestamp":{at},"tags":{{"host":"h{host}"}}}}"#
            )
        };
        let points: Vec<String> = (0..1000).map(point).collect();
        post("/metrics", format!(r#"{{"metrics":[{}]}}"#, points.join(",")));
    }
    for number in 1..=5 {
        post("/api/v1/printers", format!(r#"{{"id":"p{number}","company":"Prusa","model":"MK{number}"}}"#));
        let filament = format!(
            r#"{{"id":"f{number}","type":"PLA","color":"red","total_weight_in_grams":1000,"remaining_weight_in_grams":900}}"#
        );
        post("/api/v1/filaments", filament);
        let job = format!(
            r#"{{"id":"j{number}","printer_id":"p{number}","filament_id":"f{number}","filepath":"a/b.gcode","print_weight_in_grams":100}}"#
        );
        post("/api/v1/print_jobs", job);
    }
    post("/api/v1/print_jobs/j1/status?status=Running", String::new());
    for number in 0..20 {
        post("/insert", format!(r#"{{"partition_key":"sensor-{}","value":{number}.5}}"#, number % 4));
    }
    post("/distri/CreateCollection", "books".into());
    for year in 1960..1980 {
        post("/distri/AddDocument/books", format!(r#"{{"title":"Volume {year}","year":{year}}}"#));
    }
}

/// An answer without what is no part of the data: how long it took, where groups live meanwhile, and the
/// second name of a document's id.
pub fn stored(mut answer: Value) -> Value {
    if let Some(answer) = answer.as_object_mut() {
        answer.retain(|name, _| !name.ends_with("_nodes") && !name.ends_with("_ms"));
    }
    let documents = answer.get_mut("documents").and_then(Value::as_array_mut);
    for document in documents.into_iter().flatten().filter_map(Value::as_object_mut) {
        document.remove("UUID");
    }
    answer
}

/// What a node answers.
///
/// # Panics
/// If it does not answer with JSON.
pub fn ask(address: &str, asked: &str) -> Value {
    let (method, path) = asked.split_once(' ').expect("a method and a path");
    let request = Request::new(method, path).with("Accept", "application/json");
    let request = request.with("Authorization", format!("Bearer {TOKEN}"));
    let answer = Client::new(address).send(request);
    assert_eq!(answer.status, 200, "{asked}: {}", answer.text());
    serde_json::from_slice(&answer.body).unwrap_or_else(|error| panic!("{asked}: {error}: {}", answer.text()))
}
