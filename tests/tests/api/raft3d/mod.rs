//! Raft3D: what is beside its objects, which `conform` judges.

mod admin;
mod files;

use super::site::{Peers, Site, assert_problem, json_of};
use serde_json::Value;
use server::{ListenerProfile, NodeOptions};
use tests::client::Client;
use tests::wire::{Answer, Request};

const PRINTER: &str = r#"{"id":"p1","company":"Creality","model":"Ender 3"}"#;
const FILAMENT: &str = r#"{"id":"f1","type":"PLA","color":"Blue","total_weight_in_grams":1000,"remaining_weight_in_grams":1000}"#;
const JOB: &str = r#"{"id":"j1","printer_id":"p1","filament_id":"f1","filepath":"prints/sword/hilt.gcode","print_weight_in_grams":100,"status":"Queued"}"#;

/// Three equal peers, as Raft3D's quick start has them.
fn peers() -> Peers {
    peers_with(|_| {})
}

/// The same, with options changed.
fn peers_with(change: impl Fn(&mut NodeOptions)) -> Peers {
    Peers::start(3, |options| {
        options.profile = ListenerProfile::Raft3d;
        change(options);
    })
}

/// A job of that id and weight on the documented printer and filament.
pub(super) fn job(id: &str, weight: u32) -> String {
    JOB.replace("j1", id).replace(":100,", &format!(":{weight},"))
}

/// Asks for a status.
pub(super) fn to(client: &mut Client, id: &str, status: &str) -> Answer {
    client.send(Request::new("POST", &format!("/api/v1/print_jobs/{id}/status?status={status}")))
}

#[track_caller]
fn assert_answer(answer: &Answer, status: u16, body: &str) {
    assert_eq!((answer.status, answer.text().as_str()), (status, body));
    assert_eq!(answer.header("content-type"), Some("application/json"));
}

/// The documented printer and filament.
pub(super) fn furnish(client: &mut Client) {
    assert_answer(&client.post("/api/v1/printers", PRINTER), 201, PRINTER);
    assert_answer(&client.post("/api/v1/filaments", FILAMENT), 201, FILAMENT);
}

/// Everything of Raft3D.
fn everything(client: &mut Client) -> [Value; 3] {
    ["printers", "filaments", "print_jobs"].map(|kind| json_of(&client.get(&format!("/api/v1/{kind}"))))
}

#[test]
fn a_long_list_is_streamed_and_a_short_one_has_its_length() {
    // A page is beyond 1 MiB, so the second one is read while the answer goes out.
    const COUNT: usize = 1010;
    let site = Site::start(ListenerProfile::Raft3d);
    let mut client = site.client();
    let text = "x".repeat(512);
    let printer = |number: usize| format!(r#"{{"id":"p{number:04}","company":"{text}","model":"{text}"}}"#);
    let printers: Vec<String> = (0..COUNT).map(printer).collect();
    for printer in &printers {
        assert_eq!(client.post("/api/v1/printers", printer.as_str()).status, 201);
    }
    for (query, count, coding) in [("", COUNT, Some("chunked")), ("?limit=900", 900, None)] {
        let answer = client.get(&format!("/api/v1/printers{query}"));
        assert_eq!((answer.status, answer.header("transfer-encoding")), (200, coding));
        assert!(answer.header("x-applied-index").is_some());
        assert!(answer.text() == format!("[{}]", printers[..count].join(",")), "{query}");
    }
}
