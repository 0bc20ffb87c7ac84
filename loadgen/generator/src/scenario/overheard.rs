//! The bytes that a browser or a test suite was seen to send and receive, as the entries of a HAR file.

use crate::LoadError;
use crate::connection::{Answer, Overheard, overhear};
use data_encoding::BASE64;
use seedstorm_load_inputs::import::{MissingLinks, Recheck, Replay, Traffic, is_asset_type};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::{Duration, UNIX_EPOCH};

/// All that has passed between the ports of this host and a system.
#[derive(Default)]
pub struct Capture {
    /// Each with its connection, and whether the client has written it.
    chunks: Vec<(u64, bool, Vec<u8>)>,
    /// Of each chunk, its port and its Unix time in milliseconds.
    places: Vec<(u16, u64)>,
    ports: Vec<u16>,
    known_secrets: Vec<String>,
}

/// The visit that a [`Capture`] holds.
pub struct Recorded {
    /// As a scenario file.
    pub text: String,
    /// What each of its variables stands for.
    pub secrets: BTreeMap<String, String>,
    /// What a replay can tell about it.
    pub recheck: Recheck,
}

impl Capture {
    /// The first port is that of the target.
    pub fn new(ports: Vec<u16>) -> Self {
        Capture { ports, ..Capture::default() }
    }

    /// Names secrets that the system has, so that they are found in bodies that are no text.
    #[doc(hidden)]
    pub fn look_for(&mut self, secrets: impl Iterator<Item = String>) {
        self.known_secrets.extend(secrets);
    }

    /// Adds the next bytes of a connection. Without any, that side has closed it.
    pub fn add(
        &mut self,
        (connection, port): (u64, u16),
        is_from_client: bool,
        bytes: Vec<u8>,
        date_ms: u64,
    ) {
        self.chunks.push((connection, is_from_client, bytes));
        self.places.push((port, date_ms));
    }

    /// All that the system has served as scripts. A key that is built into those is the application's own.
    pub fn scripts(&self) -> String {
        let is_a_script =
            |it: &Answer| it.headers("content-type").any(|it| it.windows(10).any(|it| it == b"javascript"));
        let scripts =
            overhear(&self.chunks, true).0.into_iter().filter_map(|it| it.answer).filter(is_a_script);
        scripts.map(|it| String::from_utf8_lossy(&it.decoded().unwrap_or_default()).into_owned()).collect()
    }

    /// With the `links` that a replay has shown.
    ///
    /// # Errors
    /// If it has no request that is kept.
    pub fn visit(&self, links: &MissingLinks) -> Result<Recorded, LoadError> {
        let replay = Replay::of_a_visit(traffic(&self.chunks, Some(self)), links, &self.known_secrets);
        let Replay { text, mut provenance } =
            replay.map_err(|error| LoadError::Scenario(error.to_string()))?;
        provenance.values.retain(|name, _| text.contains(&format!("${{env:{name}}}")));
        Ok(Recorded { text, secrets: provenance.values, recheck: provenance.recheck })
    }
}

fn host(one: &Overheard) -> Option<String> {
    Some(String::from_utf8_lossy(one.request.as_ref()?.headers("host").next()?).into_owned())
}

pub(super) fn traffic(chunks: &[(u64, bool, Vec<u8>)], capture: Option<&Capture>) -> Traffic {
    let (all, foreign) = overhear(chunks, capture.is_some());
    // All requests of a suite have reached the application, by whichever name.
    let usual = all.iter().find_map(host).unwrap_or("localhost".to_owned());
    let date_ms = |chunk: usize| capture.map_or(chunk as u64, |it| it.places[chunk].1);
    let (mut entries, mut bytes) = (Vec::new(), 0);
    let mut beyond_the_limit = 0;
    for (place, one) in all.iter().enumerate() {
        let local = capture.map(|it| {
            let name = if usual.starts_with("127.0.0.1") { "127.0.0.1" } else { "localhost" };
            format!("{name}:{}", it.places[one.chunks[0]].0)
        });
        let entry = entry(one, local.as_ref().unwrap_or(&usual), &date_ms, &mut bytes);
        if bytes > Traffic::BYTES_MAX {
            beyond_the_limit = all.len() - place;
            break;
        }
        entries.extend(entry);
    }
    // The times of a suite only give the order.
    entries.iter_mut().for_each(|it| it["_isTimed"] = capture.is_some().into());
    let ports = capture.map(|it| it.ports.clone()).unwrap_or_default();
    Traffic {
        incomplete: all.len() - entries.len() - beyond_the_limit,
        beyond_the_limit,
        entries,
        foreign,
        ports,
    }
}

/// Adds the length of its bodies to `bytes`.
fn entry(one: &Overheard, host: &str, date_ms: &dyn Fn(usize) -> u64, bytes: &mut usize) -> Option<Value> {
    let (request, answer) = (one.request.as_ref()?, one.answer.as_ref()?);
    let url =
        if one.target.starts_with('/') { format!("http://{host}{}", one.target) } else { one.target.clone() };
    let media_type = String::from_utf8_lossy(answer.headers("content-type").next().unwrap_or_default());
    let sent = request.decoded().ok()?;
    let received = if is_asset_type(&media_type) { None } else { answer.decoded().ok() }.unwrap_or_default();
    *bytes += sent.len() + received.len();
    let data = json!({"text": BASE64.encode(&sent), "encoding": "base64", "_isUnpacked": true});
    let content = json!({"text": String::from_utf8_lossy(&received), "mimeType": media_type});
    let messages = one.messages.iter().map(|it| {
        let data = if it.is_binary { BASE64.encode(&it.bytes) } else { String::from_utf8_lossy(&it.bytes).into() };
        let kind = if it.is_from_client { "send" } else { "receive" };
        json!({"type": kind, "time": date_ms(it.chunk) as f64 / 1000.0, "opcode": 1 + u8::from(it.is_binary), "data": data})
    });
    let [start_ms, end_ms] = one.chunks.map(date_ms);
    Some(json!({
        "startedDateTime": humantime::format_rfc3339_millis(UNIX_EPOCH + Duration::from_millis(start_ms)).to_string(),
        "time": end_ms.saturating_sub(start_ms),
        "request": {"method": one.method, "url": url, "headers": headers(request), "postData": data},
        "response": {"status": answer.status, "headers": headers(answer), "content": content},
        "_hasEnded": true,
        "_closedAtMs": one.closed.map(date_ms),
        "_webSocketMessages": Vec::from_iter(messages),
    }))
}

fn headers(message: &Answer) -> Value {
    let header = |(name, value): (&[u8], &[u8])| {
        let name = String::from_utf8_lossy(name);
        match str::from_utf8(value) {
            Ok(value) => json!({"name": name, "value": value}),
            Err(_) => {
                let letters = String::from_iter(value.iter().copied().map(char::from));
                json!({"name": name, "value": letters, "_isLatin1": true})
            }
        }
    };
    message.fields().map(header).collect()
}
