//! A WebSocket as requests: one that opens it, one for each message of its client with the answer, and one that closes it.

use super::draft::Message;
use super::har::{headers, number, start_ms, text};
use super::headers::{is_of_a_connection, omission};
use super::heartbeats::Heartbeats;
use super::recording::{Exchange, Payload, Response};
use data_encoding::BASE64;
use seedstorm_openapi::items;
use serde_json::Value;

/// Where protocols have the number that an answer shares with its request.
const IDS: [&str; 5] = ["/id", "/ref", "/requestId", "/request_id", "/invocationId"];
const BINARY: f64 = 2.0;

pub(super) fn data(message: &Value) -> &str {
    text(&message["data"])
}

pub(super) fn is_sent(message: &Value) -> bool {
    message["type"] == "send"
}

pub(super) fn time_ms(message: &Value) -> i64 {
    // Any two can be subtracted.
    (number(&message["time"]) * 1000.0).round().clamp(0.0, 1e18) as i64
}

/// The one with the request's id, and how it is recognised if it is not the first; or else the first.
fn answer<'a>(sent: &Value, later: &[&'a Value]) -> Option<(&'a Value, Option<(&'static str, Value)>)> {
    let json = |message: &Value| serde_json::from_str::<Value>(data(message)).unwrap_or_default();
    let request = json(sent);
    let id =
        IDS.into_iter().find_map(|at| Some((at, request.pointer(at).filter(|it| !it.is_null())?.clone())));
    let has_it = |it: &&Value| id.as_ref().is_some_and(|(at, id)| json(it).pointer(at) == Some(id));
    let own = later.iter().copied().take(64).filter(|it| !is_sent(it)).find(has_it);
    // A message without a word in it is of the protocol, and may only have come late.
    let replies = later.iter().copied().take_while(|it| !is_sent(it));
    let next = || replies.min_by_key(|it| !data(it).contains(char::is_alphabetic));
    own.map(|it| (it, id.clone())).or_else(|| Some((next()?, None)))
}

/// `None` unless the entry is of a WebSocket on which the client has said something. No other has the number `socket`.
pub(super) fn messages(entry: &Value, socket: usize) -> Option<Vec<Exchange>> {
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
    for (place, sent) in all.iter().enumerate().filter(|(_, message)| is_sent(message)) {
        let (answer, id) = answer(sent, &all[place + 1..]).unzip();
        let id = id.flatten().map(|(at, id)| (at.to_owned(), id.to_string().into()));
        let mut exchange = new(time_ms(sent), answer, Message { answer: id, ..message() })?;
        let bytes =
            (number(&sent["opcode"]) == BINARY).then(|| BASE64.decode(data(sent).as_bytes()).ok()).flatten();
        exchange.body = Some(bytes.map_or_else(|| Payload::Text(data(sent).to_owned()), Payload::Bytes));
        exchanges.push(Exchange { method: "POST".to_owned(), ..exchange });
    }
    if let Some(closed_ms) = entry["_closedAtMs"].as_i64() {
        exchanges.push(new(closed_ms, None, Message { closes: true, ..message() })?);
    }
    Some(exchanges).filter(|all| all.iter().any(|it| it.body.is_some()))
}
