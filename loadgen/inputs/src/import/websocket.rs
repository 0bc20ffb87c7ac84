//! The messages that a client has sent on a WebSocket, each as a request with its answer.

use super::draft::Message;
use super::har::{headers, is_kept, number, start_ms, text};
use super::recording::{Exchange, Payload, Response};
use data_encoding::BASE64;
use seedstorm_openapi::items;
use serde_json::Value;
use std::collections::BTreeMap;

/// In the first messages of Socket.IO, graphql-ws, Phoenix, Action Cable, DDP, STOMP, SignalR and their like.
const GREETINGS: [&str; 8] = ["auth", "connect", "hello", "init", "join", "login", "protocol", "subscribe"];
const HEARTBEATS: [&str; 3] = ["ping", "pong", "heartbeat"];
/// A message without a word in it is one of its protocol, such as the `3` with which Socket.IO answers a ping.
const SHORT: usize = 6;
/// Where protocols have the number that an answer shares with its request.
const IDS: [&str; 5] = ["/id", "/ref", "/requestId", "/request_id", "/invocationId"];
const FIRST_WORDS: usize = 5;
const BINARY: f64 = 2.0;

fn data(message: &Value) -> &str {
    text(&message["data"])
}

fn words(message: &Value) -> Vec<String> {
    data(message)
        .split(|it: char| !it.is_alphabetic())
        .filter(|it| !it.is_empty())
        .map(str::to_lowercase)
        .collect()
}

/// A greeting says what it is at its beginning, where a write may have any word further on.
fn is_a_greeting(message: &Value) -> bool {
    let words = words(message);
    // graphql-ws calls every operation `subscribe`.
    words.iter().take(FIRST_WORDS).any(|it| GREETINGS.contains(&&**it))
        && !words.contains(&"mutation".to_owned())
}

fn is_a_heartbeat(message: &Value) -> bool {
    let mut strings = data(message).split('"');
    words(message).len() <= 3 && strings.any(|it| HEARTBEATS.contains(&&*it.to_lowercase()))
}

fn time_ms(message: &Value) -> i64 {
    (number(&message["time"]) * 1000.0).round() as i64
}

/// The one with the request's id, and how it is recognised if it is not the first; or else the first.
fn answer<'a>(sent: &Value, later: &'a [Value]) -> Option<(&'a Value, Option<(&'static str, Value)>)> {
    let json = |message: &Value| serde_json::from_str::<Value>(data(message)).unwrap_or_default();
    let request = json(sent);
    let id =
        IDS.into_iter().find_map(|at| Some((at, request.pointer(at).filter(|it| !it.is_null())?.clone())));
    let has_it = |it: &&Value| id.as_ref().is_some_and(|(at, id)| json(it).pointer(at) == Some(id));
    let own = later.iter().take(64).filter(|it| it["type"] == "receive").find(has_it);
    // A message without a word in it is of the protocol, and may only have come late.
    let replies = later.iter().take_while(|it| it["type"] == "receive").filter(|it| !is_a_heartbeat(it));
    let next = || replies.min_by_key(|it| words(it).is_empty());
    own.map(|it| (it, id.clone())).or_else(|| Some((next()?, None)))
}

/// `None` unless the entry is of a WebSocket on which the client has said something. `heartbeats` counts those.
pub(super) fn messages(entry: &Value, heartbeats: &mut usize) -> Option<Vec<Exchange>> {
    let (all, url) = (items(&entry["_webSocketMessages"]), text(&entry["request"]["url"]));
    let url = url.strip_prefix("ws").map_or(url.to_owned(), |rest| format!("http{rest}"));
    let mut handshake = headers(&entry["request"]);
    handshake.retain(|(name, _)| name == "sec-websocket-protocol" || name != "upgrade" && is_kept(name));
    let new = |at_ms: i64, answer: Option<&Value>, message| {
        let body = answer.map(data).unwrap_or_default().to_owned();
        let mut headers = handshake.clone();
        headers.extend(answer.is_none().then(|| ("prefer".to_owned(), "respond-async".to_owned())));
        let (response, end_ms) =
            (Response { status: 200, headers: Vec::new(), body }, answer.map_or(at_ms, time_ms));
        let (span_ms, message) = (Some(at_ms..end_ms.max(at_ms)), Some(message));
        Some(Exchange { headers, response: Some(response), span_ms, message, ..Exchange::new(&url)? })
    };
    let (mut exchanges, mut is_opening, mut counts) = (Vec::new(), true, BTreeMap::<_, usize>::new());
    all.iter().for_each(|it| *counts.entry(data(it)).or_default() += 1);
    if let Some(first) = all.first().filter(|it| it["type"] == "receive") {
        exchanges.push(new(start_ms(entry)?, Some(first), Message { is_opening, answer: None })?);
    }
    for (place, sent) in all.iter().enumerate().filter(|it| it.1["type"] == "send") {
        let is_short = data(sent).len() < SHORT && words(sent).is_empty();
        if is_a_heartbeat(sent)
            || data(sent).len() == 1 && is_short && (!is_opening || counts[data(sent)] > 1)
        {
            *heartbeats += 1;
            continue;
        }
        // A page sends its first words before it has a socket, and its user nothing.
        is_opening &= is_short || sent["_isPolled"] == true || is_a_greeting(sent);
        let (answer, id) = answer(sent, &all[place + 1..]).unzip();
        let id = id.flatten().map(|(at, id)| (at.to_owned(), id.to_string().into()));
        let mut exchange = new(time_ms(sent), answer, Message { is_opening, answer: id })?;
        let bytes =
            (number(&sent["opcode"]) == BINARY).then(|| BASE64.decode(data(sent).as_bytes()).ok()).flatten();
        exchange.body = Some(bytes.map_or_else(|| Payload::Text(data(sent).to_owned()), Payload::Bytes));
        exchanges.push(Exchange { method: "POST".to_owned(), ..exchange });
    }
    Some(exchanges).filter(|all| all.iter().any(|it| it.body.is_some()))
}
