//! A session of Socket.IO begins with polls, and is then upgraded to a WebSocket that no replay could join. A server also
//! takes a whole session on one socket, so all of its packets become the messages of one.

use super::har::{number, start_ms, text};
use seedstorm_openapi::items;
use serde_json::{Value, json};
use std::borrow::Cow;
use url::Url;

/// The packets of the upgrade itself, and the one that ends the last poll.
const OF_THE_UPGRADE: [&str; 4] = ["2probe", "3probe", "5", "6"];

fn url(entry: &Value) -> Option<Url> {
    Url::parse(text(&entry["request"]["url"])).ok().filter(|it| parameter(it, "EIO").is_some())
}

fn parameter(url: &Url, name: &str) -> Option<String> {
    url.query_pairs().find(|it| it.0 == name).map(|it| it.1.into_owned())
}

/// Version 4 of Engine.IO has a separator between its packets. Version 3 has the length of each before it, in UTF-16.
fn packets(mut body: &str) -> Vec<&str> {
    let mut all = Vec::new();
    while let Some((length, rest)) =
        body.split_once(':').and_then(|it| Some((it.0.parse::<usize>().ok()?, it.1)))
    {
        let mut units = 0;
        let end = rest.find(|it: char| (units += it.len_utf16(), units > length).1).unwrap_or(rest.len());
        all.push(&rest[..end]);
        body = &rest[end..];
    }
    all.into_iter().chain(body.split('\u{1e}')).filter(|it| !it.is_empty()).collect()
}

fn body(content: &Value) -> String {
    let decoded = data_encoding::BASE64
        .decode(text(&content["text"]).as_bytes())
        .ok()
        .filter(|_| content["encoding"] == "base64");
    decoded.map_or_else(|| text(&content["text"]).to_owned(), |it| String::from_utf8_lossy(&it).into_owned())
}

/// What a poll has carried, as messages on a socket.
fn messages(poll: &Value) -> Vec<Value> {
    let (kind, content, later_ms) = match poll["request"]["method"] == "POST" {
        true => ("send", &poll["request"]["postData"], 0.0),
        false => ("receive", &poll["response"]["content"], number(&poll["time"])),
    };
    let time = (start_ms(poll).unwrap_or(0) as f64 + later_ms) / 1000.0;
    packets(&body(content))
        .into_iter()
        .map(|data| json!({"type": kind, "time": time, "data": data}))
        .collect()
}

/// The entries, with each upgraded session as one socket.
pub(super) fn joined(entries: &[Value]) -> Cow<'_, [Value]> {
    let session = |entry: &Value| {
        let opened = || {
            Some(
                body(&entry["response"]["content"]).split_once("\"sid\":\"")?.1.split('"').next()?.to_owned(),
            )
        };
        parameter(&url(entry)?, "sid").or_else(opened)
    };
    let is_upgraded =
        |entry: &Value| items(&entry["_webSocketMessages"]).iter().any(|it| it["data"] == OF_THE_UPGRADE[0]);
    if !entries.iter().any(is_upgraded) {
        return entries.into();
    }
    let sessions = Vec::from_iter(entries.iter().map(session));
    let with = |id: &Option<String>| {
        Vec::from_iter(entries.iter().zip(&sessions).filter(|it| it.1 == id).map(|it| it.0))
    };
    let one = |(entry, id): (&Value, &Option<String>)| {
        let (own, Some(mut address)) = (if id.is_some() { with(id) } else { Vec::new() }, url(entry)) else {
            return Some(entry.clone());
        };
        if !is_upgraded(entry) {
            return (!own.into_iter().any(is_upgraded)).then(|| entry.clone());
        }
        let polled = own.iter().filter(|it| !is_upgraded(it)).flat_map(|it| messages(it));
        let mut all = Vec::from_iter(polled.chain(items(&entry["_webSocketMessages"]).iter().cloned()));
        all.retain(|it| !OF_THE_UPGRADE.contains(&text(&it["data"])));
        all.sort_by(|one, other| number(&one["time"]).total_cmp(&number(&other["time"])));
        let query =
            Vec::from_iter(address.query()?.split('&').filter(|it| !it.starts_with("sid="))).join("&");
        address.set_query(Some(&query));
        let mut socket = entry.clone();
        socket["startedDateTime"] = own.iter().min_by_key(|it| start_ms(it))?["startedDateTime"].clone();
        (socket["request"]["url"], socket["_webSocketMessages"]) = (address.as_str().into(), all.into());
        Some(socket)
    };
    entries.iter().zip(&sessions).filter_map(one).collect()
}
