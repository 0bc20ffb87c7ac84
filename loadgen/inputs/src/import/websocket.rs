//! A WebSocket as requests: one that opens it, one for each message of its client with the answer, and one that closes it.

use super::answers::Dialogue;
use super::draft::Message;
use super::har::{headers, number, start_ms, text};
use super::headers::{is_of_a_connection, omission};
use super::heartbeats::Heartbeats;
use super::recording::{Exchange, Payload, Response};
use data_encoding::BASE64;
use seedstorm_openapi::items;
use serde_json::Value;
use std::collections::BTreeSet;

const BINARY: f64 = 2.0;
const OCTETS: &str = "application/octet-stream";

pub(super) fn data(message: &Value) -> &str {
    text(&message["data"])
}

pub(super) fn is_sent(message: &Value) -> bool {
    message["type"] == "send"
}

/// When the client has sent messages on the socket of an entry.
pub(super) fn sent_ms(entry: &Value) -> impl Iterator<Item = i64> {
    items(&entry["_webSocketMessages"]).iter().filter(|message| is_sent(message)).map(time_ms)
}

pub(super) fn time_ms(message: &Value) -> i64 {
    // Any two can be subtracted.
    (number(&message["time"]) * 1000.0).round().clamp(0.0, 1e18) as i64
}

/// `None` unless the entry is of a WebSocket on which the client has said something. No other has the number `socket`.
/// `actions_ms` are the times of all the client's writes and messages.
pub(super) fn messages(entry: &Value, socket: usize, actions_ms: &BTreeSet<i64>) -> Option<Vec<Exchange>> {
    let (all, url) = (items(&entry["_webSocketMessages"]), text(&entry["request"]["url"]));
    let url = url.strip_prefix("ws").map_or(url.to_owned(), |rest| format!("http{rest}"));
    let mut handshake = headers(&entry["request"]);
    handshake.retain(|(name, _)| !is_of_a_connection(name) && omission(name, true).is_none());
    let new = |at_ms: i64, answer: Option<&Value>, message| {
        let body = answer.map(data).unwrap_or_default().to_owned();
        let mut headers = handshake.clone();
        headers.extend(answer.is_none().then(|| ("prefer".to_owned(), "respond-async".to_owned())));
        let (response, end_ms) =
            (Response { status: 200, headers: Vec::new(), body }, answer.map_or(at_ms, time_ms));
        let (span_ms, message) = (Some(at_ms..end_ms.max(at_ms)), Some(message));
        Some(Exchange { headers, response: Some(response), span_ms, message, ..Exchange::new(&url)? })
    };
    let Heartbeats { replies, places } = Heartbeats::find(entry, all);
    let all = Vec::from_iter((0..all.len()).filter(|place| !places.contains(place)).map(|place| &all[place]));
    let message = || Message { socket, ..Message::default() };
    let opened_ms = start_ms(entry).into_iter().chain(all.first().copied().map(time_ms)).min()?;
    let greeting = all.first().copied().filter(|first| !is_sent(first));
    let mut exchanges = vec![new(opened_ms, greeting, Message { heartbeats: replies, ..message() })?];
    let dialogue = Dialogue::new(&all);
    for (place, sent) in all.iter().enumerate().filter(|(_, message)| is_sent(message)) {
        let until_ms = actions_ms.range(time_ms(sent) + 1..).next().copied().unwrap_or(i64::MAX);
        let (answer, sign) = dialogue.answer(place, until_ms).unzip();
        let mut exchange = new(time_ms(sent), answer, Message { answer: sign.flatten(), ..message() })?;
        let bytes =
            (number(&sent["opcode"]) == BINARY).then(|| BASE64.decode(data(sent).as_bytes()).ok()).flatten();
        // A binary message may be a text all the same, with links and secrets.
        exchange.headers.extend(bytes.as_ref().map(|_| ("content-type".to_owned(), OCTETS.to_owned())));
        exchange.body =
            Some(bytes.map_or_else(
                || Payload::Text(data(sent).to_owned()),
                |bytes| Payload::of_bytes(bytes, OCTETS),
            ));
        exchanges.push(Exchange { method: "POST".to_owned(), ..exchange });
    }
    if let Some(closed_ms) = entry["_closedAtMs"].as_i64() {
        exchanges.push(new(closed_ms, None, Message { closes: true, ..message() })?);
    }
    Some(exchanges).filter(|all| all.iter().any(|it| it.body.is_some()))
}
