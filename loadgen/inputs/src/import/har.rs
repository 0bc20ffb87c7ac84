//! The requests of a HAR file, as browsers and proxies save one.

use super::assets::is_asset;
use super::draft::{Body, FORM, Part, Purpose};
use super::headers::{is_of_a_connection, is_undone, omission, spelled};
use super::recording::{Exchange, Payload, Recording, Response, header, is_garbled, is_text};
use super::text::component;
use super::{Draft, ImportError, Selection, attachments, socket_io, websocket};
use chrono::{DateTime, FixedOffset};
use data_encoding::BASE64_MIME;
use seedstorm_openapi::{VALUES_MAX, has_too_many_values, items};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// A replay would give up on an answer that streams for longer.
const LONGEST_STREAM_MS: i64 = 30_000;
/// A read that takes longer has waited for news.
const LONG_POLL_MS: f64 = 20_000.0;
/// So has one that still runs when a write begins so much later. In a simulation, no work takes that long.
const WOKEN_MS: i64 = 250;
const HEARTBEATS: &str =
    "kinds of heartbeat, which get their recorded replies but are no steps; `heartbeats` lists them";
const WAITING: &str = "subscriptions, long polls and tunnels";

/// Drafts a flow from the text of a HAR file.
///
/// # Errors
/// If it is not a HAR file, or has no request that is kept, or too many.
pub fn from_har(text: &str, selection: &Selection) -> Result<Draft, ImportError> {
    draft(text, None, selection, Purpose::Load)
}

/// The same for one whose bodies may be in files of their own, in this `folder`.
///
/// # Errors
/// As [`from_har`], and if such a file cannot be read.
pub fn from_har_in(text: &str, folder: &Path, selection: &Selection) -> Result<Draft, ImportError> {
    draft(text, Some(folder), selection, Purpose::Load)
}

pub(super) fn draft(
    text: &str,
    folder: Option<&Path>,
    selection: &Selection,
    purpose: Purpose,
) -> Result<Draft, ImportError> {
    let invalid = |reason: String| ImportError::Invalid(format!("not a HAR file: {reason}"));
    if has_too_many_values(text) {
        return Err(ImportError::Invalid(format!("more than {VALUES_MAX} values; record a shorter visit")));
    }
    let mut har: Value =
        serde_json::from_str(text.trim_start_matches('\u{feff}')).map_err(|it| invalid(it.to_string()))?;
    let entries = har.pointer_mut("/log/entries").and_then(Value::as_array_mut);
    let entries = entries.ok_or_else(|| invalid("it has no `log.entries`".to_owned()))?;
    attachments::read(entries, folder)?;
    let mut recording = recording(entries, selection, purpose)?;
    recording.left_out.extend(earlier_cookies(&in_order(entries)));
    recording.restore_bearer_tokens();
    let mut draft = recording.draft("a HAR file", selection)?;
    for step in &mut draft.steps {
        let files = match &step.body {
            Some(Body::Multipart(parts)) => parts.iter().filter_map(|part| part.file.as_ref()).collect(),
            Some(Body::File(file)) => vec![file],
            _ => Vec::new(),
        };
        let advice =
            |file: &String| format!("The recording lacks the bytes of {file}; put it beside this file.");
        step.comments.extend(files.into_iter().map(advice));
    }
    Ok(draft)
}

/// Each with its number in the file. The format only recommends the order of time.
fn in_order(entries: &[Value]) -> Vec<(usize, &Value)> {
    let mut entries: Vec<_> = (1..).zip(entries).collect();
    if entries.iter().all(|(_, entry)| start_ms(entry).is_some()) {
        entries.sort_by_cached_key(|(_, entry)| start_ms(entry));
    }
    entries
}

pub(super) fn recording(
    entries: &[Value],
    selection: &Selection,
    purpose: Purpose,
) -> Result<Recording, ImportError> {
    let (entries, mut recording) =
        (&*socket_io::joined(entries), Recording { purpose, ..Recording::default() });
    let mut skipped: BTreeMap<&str, usize> = BTreeMap::new();
    let (mut without_a_reply, mut sockets) = (Vec::new(), 0);
    // Converters and editors write requests only, with no response or with an empty one.
    let has_responses = entries.iter().any(|entry| number(&entry["response"]["status"]) > 0.0);
    let last_ms = entries.iter().filter_map(start_ms).max();
    let writes_ms = BTreeSet::from_iter(
        entries.iter().filter(|it| it["request"]["method"] != "GET").filter_map(start_ms),
    );
    let actions_ms = &writes_ms | &entries.iter().flat_map(websocket::sent_ms).collect();
    let of_workers = BTreeSet::from_iter(entries.iter().filter(|it| !is_via_a_worker(it)).map(request_line));
    for (place, entry) in in_order(entries) {
        let request = &entry["request"];
        if is_via_a_worker(entry) && of_workers.contains(&request_line(entry)) {
            continue;
        } else if was_woken(entry, &writes_ms) {
            *skipped.entry(WAITING).or_default() += 1;
            continue;
        } else if let Some(messages) = websocket::messages(entry, sockets + 1, &actions_ms) {
            sockets += 1;
            let heartbeats = messages
                .iter()
                .flat_map(|exchange| &exchange.message)
                .flat_map(|message| &message.heartbeats);
            *skipped.entry(HEARTBEATS).or_default() += heartbeats.count();
            recording.exchanges.extend(messages);
            continue;
        }
        let broken = |reason: &str| ImportError::Invalid(format!("entry {place}: {reason}; export it again"));
        // Nobody reviews a replay, in which the later steps would fail for no visible reason.
        if purpose == Purpose::Replay
            && (!text(&request["url"]).contains(':') || text(&request["method"]).is_empty())
        {
            return Err(broken("its request lacks a `method` or a whole `url`"));
        }
        match exchange(entry, (has_responses, last_ms), selection, purpose) {
            Ok(mut exchange) => {
                exchange.body = payload(request, &exchange.headers, place).map_err(broken)?;
                leave_out_headers(&mut exchange, &mut skipped);
                let is_lacking = exchange.body.is_none() && body_length(request, &exchange.headers) > 0;
                if is_lacking && purpose == Purpose::Replay {
                    let method = exchange.method;
                    recording.left_out.push(format!(
                        "the {method} of entry {place}, whose body was not recorded; add its `postData`, or record \
                         with the browser's own tools"
                    ));
                    continue;
                } else if is_lacking {
                    exchange.comments.push("Its body was not recorded; add it with `body_file`.".to_owned());
                    *skipped.entry("bodies that were not recorded").or_default() += 1;
                }
                recording.shows_cookies |= has_responses && header(&exchange.headers, "cookie").is_some();
                without_a_reply.extend(lacks_its_body(&entry["response"]).then_some(place));
                recording.exchanges.push(exchange);
            }
            Err(reason) => *skipped.entry(reason).or_default() += 1,
        }
    }
    settle(&mut recording);
    recording.left_out.extend(omissions(skipped, &without_a_reply));
    Ok(recording)
}

/// `skipped` counts the requests for each reason.
fn leave_out_headers(exchange: &mut Exchange, skipped: &mut BTreeMap<&str, usize>) {
    // Recorders unpack a body, and keep its header.
    let is_unpacked =
        exchange.is_unpacked || matches!(exchange.body, Some(Payload::Text(_) | Payload::Multipart(_)));
    let (is_a_read, mut reasons) = (["GET", "HEAD"].contains(&&*exchange.method), BTreeSet::new());
    exchange.headers.retain(|(name, value)| {
        let reason = match name.as_str() {
            "content-encoding" if is_unpacked && is_undone(value) => {
                Some("the compression of request bodies")
            }
            name => omission(name, is_a_read),
        };
        reasons.extend(reason);
        reason.is_none() && !is_of_a_connection(name)
    });
    if header(&exchange.headers, "referer").is_some_and(|url| url.contains('?')) {
        reasons.insert("the queries in `referer`, which may hold tokens");
    }
    let names =
        Vec::from_iter(exchange.headers.iter().map(|(name, _)| name).filter(|name| *name != "cookie"));
    if BTreeSet::from_iter(&names).len() < names.len() {
        reasons.insert("the separate lines of a repeated header, whose values are sent in one");
    }
    reasons.into_iter().for_each(|reason| *skipped.entry(reason).or_default() += 1);
}

/// `skipped` has the count for each reason, and `without_a_reply` the numbers of entries.
fn omissions(skipped: BTreeMap<&str, usize>, without_a_reply: &[usize]) -> impl Iterator<Item = String> {
    let unlinked = without_a_reply.first().map(|first| {
        let count = without_a_reply.len();
        format!(
            "the ids and tokens in replies whose bodies were not recorded ({count}), from entry {first} on"
        )
    });
    skipped
        .into_iter()
        .filter(|it| it.1 > 0)
        .map(|(reason, count)| format!("{reason} ({count})"))
        .chain(unlinked)
}

/// What only all exchanges together tell. The messages of a socket lie between the requests.
fn settle(recording: &mut Recording) {
    if recording.exchanges.iter().all(|it| it.span_ms.is_some()) {
        recording.exchanges.sort_by_key(|it| it.span_ms.as_ref().map(|it| it.start));
    }
    // The end of a flow closes its sockets anyway.
    while recording
        .exchanges
        .pop_if(|last| last.message.as_ref().is_some_and(|message| message.closes))
        .is_some()
    {}
    // An export without credentials has none of these headers. So this client has ignored its cookies.
    let has = |name, headers: &[(String, String)]| header(headers, name).is_some();
    let mut all = recording.exchanges.iter();
    recording.shows_cookies |= all.clone().any(|it| has("authorization", &it.headers))
        && all.any(|it| it.response.as_ref().is_some_and(|it| has("set-cookie", &it.headers)));
}

/// Whether it is an overheard read that has waited for one of the writes which began at these times.
fn was_woken(entry: &Value, writes_ms: &BTreeSet<i64>) -> bool {
    let start = start_ms(entry).filter(|_| entry["_isTimed"] == true && entry["request"]["method"] == "GET");
    let next = start.and_then(|start| Some(writes_ms.range(start + WOKEN_MS..).next()? - start));
    next.is_some_and(|it| it <= number(&entry["time"]) as i64)
}

/// Chrome lists a request that a service worker passes on twice: as that of the page, and as that of the worker.
fn is_via_a_worker(entry: &Value) -> bool {
    entry["response"]["_fetchedViaServiceWorker"] == true
}

fn request_line(entry: &Value) -> [&str; 2] {
    ["method", "url"].map(|key| text(&entry["request"][key]))
}

/// A browser drops the body of a reply when the page is left at once, and all of them if told to.
fn lacks_its_body(response: &Value) -> bool {
    let content = &response["content"];
    (200.0..204.0).contains(&number(&response["status"]))
        && ["json", "html"].iter().any(|it| text(&content["mimeType"]).contains(it))
        && text(&content["text"]).is_empty()
        && number(&content["size"]) != 0.0
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Some converters write numbers as strings.
pub(super) fn number(value: &Value) -> f64 {
    value.as_f64().or_else(|| text(value).parse().ok()).unwrap_or(0.0)
}

pub(super) fn headers(message: &Value) -> Vec<(String, String)> {
    let pair = |it: &Value| (text(&it["name"]).to_ascii_lowercase(), text(&it["value"]).to_owned());
    items(&message["headers"]).iter().map(pair).collect()
}

pub(super) fn start_ms(entry: &Value) -> Option<i64> {
    Some(text(&entry["startedDateTime"]).parse::<DateTime<FixedOffset>>().ok()?.timestamp_millis())
}

/// Whether a streamed answer was over before the last request began. A subscription lasts as long as its page.
fn has_ended(entry: &Value, last_ms: Option<i64>) -> bool {
    let took_ms = number(&entry["time"]) as i64;
    let is_earlier =
        start_ms(entry).zip(last_ms).is_some_and(|(start, last)| start.saturating_add(took_ms) <= last);
    took_ms < LONGEST_STREAM_MS && (is_earlier || entry["_hasEnded"] == true)
}

/// The error names the kind of request that is left out.
fn exchange(
    entry: &Value,
    (has_responses, last_ms): (bool, Option<i64>),
    selection: &Selection,
    purpose: Purpose,
) -> Result<Exchange, &'static str> {
    let (request, response) = (&entry["request"], &entry["response"]);
    let mut exchange = Exchange::new(text(&request["url"])).ok_or("URLs that are not http:// or https://")?;
    exchange.method = text(&request["method"]).to_ascii_uppercase();
    exchange.headers = headers(request);
    // Editors keep the query apart from the URL.
    if exchange.url.query().is_none() && !items(&request["queryString"]).is_empty() {
        exchange.url.set_query(Some(&encoded(items(&request["queryString"]))));
    }
    exchange.method.parse::<http::Method>().map_err(|_| "requests without a valid method")?;
    let status = number(&response["status"]) as u16;
    let (is_replay, is_read) = (purpose == Purpose::Replay, exchange.method == "GET");
    if !selection.assets && is_read && is_asset(entry, exchange.url.path()) {
        return Err(if is_replay { "static assets" } else { "static assets, which --assets keeps" });
    } else if status == 429 || is_read && status >= 500 {
        return Err("requests that were rate-limited, and reads that got a server error");
    } else if header(&exchange.headers, "access-control-request-method").is_some() {
        return Err("CORS preflights");
    } else if status == 101
        || exchange.method == "CONNECT"
        || text(&response["content"]["mimeType"]).contains("event-stream")
            && (is_read || !has_ended(entry, last_ms))
        || is_read && entry["_hasEnded"] == true && number(&entry["time"]) > LONG_POLL_MS
    {
        return Err(WAITING);
    } else if status < 200
        && (has_responses && !response["status"].is_null() || response["_error"].is_string())
    {
        return Err("requests that got no response");
    }
    let in_latin1 = items(&request["headers"]).iter().filter(|header| header["_isLatin1"] == true);
    exchange.latin1_headers = in_latin1.map(|header| text(&header["name"]).to_ascii_lowercase()).collect();
    exchange.header_order = spelled(items(&request["headers"]).iter().map(|header| text(&header["name"])));
    let data = &request["postData"];
    exchange.is_unpacked = data["_isUnpacked"] == true;
    if header(&exchange.headers, "content-type").is_none() && !text(&data["mimeType"]).is_empty() {
        exchange.headers.push(("content-type".to_owned(), text(&data["mimeType"]).to_owned()));
    }
    let took_ms = number(&entry["time"]).max(0.0) as i64;
    exchange.span_ms = start_ms(entry).map(|start| start..start.saturating_add(took_ms));
    let content = &response["content"];
    let body = match text(&content["encoding"]) {
        "base64" => BASE64_MIME
            .decode(text(&content["text"]).as_bytes())
            .ok()
            .and_then(|it| String::from_utf8(it).ok()),
        _ => Some(text(&content["text"]).to_owned()),
    };
    exchange.response = (status >= 200).then(|| Response {
        status,
        headers: headers(response),
        body: body.unwrap_or_default(),
    });
    Ok(exchange)
}

/// The bytes of a body or a part, if its `holder` says that it is in Base64. The format has no field for that, so each
/// tool has its own.
fn declared_base64(holder: &Value, value: &str) -> Result<Option<Vec<u8>>, &'static str> {
    let is_declared = ["encoding", "_encoding", "comment"]
        .iter()
        .any(|key| text(&holder[key]).eq_ignore_ascii_case("base64"));
    let data_url = value.strip_prefix("data:").filter(|_| holder["fileName"].is_string());
    let encoded =
        data_url.and_then(|url| Some(url.split_once(";base64,")?.1)).or(is_declared.then_some(value));
    encoded
        .map(|it| BASE64_MIME.decode(it.as_bytes()))
        .transpose()
        .map_err(|_| "its `postData` is not valid Base64")
}

/// Charles writes binary data in Base64 without saying so. `length` is that of the body as it was sent, or 0.
fn binary(text: &str, content_type: &str, length: usize) -> Option<Vec<u8>> {
    let is_mixed = text.contains(char::is_uppercase)
        && text.contains(char::is_lowercase)
        && text.contains(|it: char| it.is_numeric() || "+/=".contains(it));
    let is_binary = !is_text(content_type) && text.len() != length && is_mixed && text.trim_end().len() >= 12;
    is_binary.then(|| BASE64_MIME.decode(text.as_bytes()).ok())?
}

fn body_length(request: &Value, headers: &[(String, String)]) -> usize {
    let length = header(headers, "content-length").and_then(|it| it.parse().ok());
    length.unwrap_or(number(&request["bodySize"]) as usize)
}

/// `place` is the number of its entry, which names the file for a body whose bytes are lost.
fn payload(
    request: &Value,
    headers: &[(String, String)],
    place: usize,
) -> Result<Option<Payload>, &'static str> {
    let (data, content_type) = (&request["postData"], header(headers, "content-type").unwrap_or(FORM));
    let (parameters, body) = (items(&data["params"]), text(&data["text"]));
    let length = body_length(request, headers);
    // Some tools do not say that they have encoded a body, but its length does.
    let undeclared = || {
        BASE64_MIME
            .decode(body.as_bytes())
            .ok()
            .filter(|it| it.len() == length)
            .or_else(|| binary(body, content_type, length))
    };
    Ok(if !body.is_empty() {
        Some(match declared_base64(data, body)?.or_else(undeclared) {
            Some(bytes) => Payload::of_bytes(bytes, content_type),
            None if !content_type.starts_with("multipart/") && is_garbled(body, Some(content_type)) => {
                Payload::File(format!("body-{place}.bin"))
            }
            None => Payload::Text(body.to_owned()),
        })
    } else if parameters.is_empty() {
        None
    } else if content_type.starts_with("multipart/") {
        let part = |it: &Value| {
            let (name, value) = (text(&it["name"]), text(&it["value"]));
            let (filename, content_type) = (it["fileName"].as_str(), it["contentType"].as_str());
            declared_base64(it, value).map(|bytes| {
                match bytes.or_else(|| binary(value, content_type.filter(|_| filename.is_some())?, 0)) {
                    Some(bytes) => Part::exact(name, bytes, filename, content_type),
                    None => Part::recorded(name, value, filename, content_type),
                }
            })
        };
        Some(Payload::Multipart(parameters.iter().map(part).collect::<Result<_, _>>()?))
    } else {
        let pairs = parameters.iter().map(|pair| (text(&pair["name"]), text(&pair["value"])));
        Some(Payload::Text(url::form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish()))
    })
}

/// As a query.
fn encoded(parameters: &[Value]) -> String {
    let pair = |it: &Value| format!("{}={}", component(text(&it["name"])), component(text(&it["value"])));
    parameters.iter().map(pair).collect::<Vec<_>>().join("&")
}

/// A flow starts with an empty jar, so it lacks the cookies that the browser had before the recording.
fn earlier_cookies(entries: &[(usize, &Value)]) -> Option<String> {
    let name = |cookie: &str| cookie.split_once('=').map(|(name, _)| name.trim().to_owned());
    let (mut set, mut earlier) = (BTreeSet::new(), BTreeSet::new());
    for (_, entry) in entries {
        for (_, cookies) in headers(&entry["request"]).iter().filter(|(name, _)| name == "cookie") {
            earlier.extend(cookies.split(';').filter_map(name).filter(|name| !set.contains(name)));
        }
        for (_, cookies) in headers(&entry["response"]).iter().filter(|(name, _)| name == "set-cookie") {
            set.extend(cookies.lines().filter_map(name));
        }
    }
    let advice = "if one holds the session, record from the login on";
    (!earlier.is_empty())
        .then(|| format!("cookies that no recorded response set ({}); {advice}", earlier.len()))
}
