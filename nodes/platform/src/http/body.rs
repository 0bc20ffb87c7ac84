//! Bodies, compressed or not, and the JSON in them, with errors that say what was wrong and where.

use super::account::Account;
use super::error::ApiError;
use super::json::Object;
use crate::cluster::Cluster;
use crate::memory::SMALL_BYTES;
use axum::body::Body;
use axum::extract::Request;
use flate2::read::MultiGzDecoder;
use http::request::Parts;
use http::{HeaderMap, StatusCode, header};
use http_body_util::BodyExt;
use rt::time::{self, Elapsed};
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::io::Read;
use std::time::Duration;

/// The largest window that a zstd frame may ask for is 8 MiB, as RFC 9659 has it for HTTP.
const ZSTD_WINDOW_LOG: u32 = 23;

/// Reads a body of at most `limit_bytes`, packed or not, for `patience` at the longest: who sends nothing more must
/// not hold a connection for ever. It takes memory of the request's account. Gives the request's headers back.
///
/// # Errors
/// [`ApiError`] if it is larger, slower, or breaks off, or if there is no memory for it.
pub async fn read(
    request: Request,
    limit_bytes: usize,
    patience: Duration,
) -> Result<(HeaderMap, Vec<u8>), ApiError> {
    match time::timeout(patience, read_whole(request, limit_bytes)).await {
        Ok(read) => read,
        Err(Elapsed) => Err(ApiError::SlowBody { patience }),
    }
}

async fn read_whole(request: Request, limit_bytes: usize) -> Result<(HeaderMap, Vec<u8>), ApiError> {
    let (Parts { headers, extensions, .. }, body) = request.into_parts();
    let declared = declared(&headers);
    if declared.is_some_and(|length| length > limit_bytes) {
        return Err(ApiError::TooLarge { limit_bytes });
    }
    let coding = coding(&headers)?;
    let account = extensions.get::<Account>().cloned();
    let room = |takes| Room { account: account.clone(), takes };
    let mut bytes = collect(body, limit_bytes, &mut room(declared.unwrap_or(limit_bytes))).await?;
    if let Some(coding) = coding {
        // Nobody has said what becomes of it. That takes its place, and all that it may need only for this moment.
        account.iter().for_each(|account| account.keep(0));
        bytes = unpacked(coding, &bytes, limit_bytes, &mut room(limit_bytes))?;
    }
    if let Some(account) = account {
        account.keep(bytes.len());
    }
    Ok((headers, bytes))
}

/// A request's head, and its body within the limits of the listener.
///
/// # Errors
/// As [`read`].
pub async fn take(cluster: &Cluster, request: Request) -> Result<(HeaderMap, Vec<u8>), ApiError> {
    let options = cluster.options();
    read(request, options.max_body_bytes, options.deadline).await
}

/// Memory that a body may need.
struct Room {
    /// Whose memory it is, until it is taken.
    account: Option<Account>,
    /// Bytes to take.
    takes: usize,
}

impl Room {
    /// Takes the memory when there are more than a few bytes: who announces much and sends nothing takes nothing.
    fn make(&mut self, bytes: usize) -> Result<(), ApiError> {
        let account = self.account.take_if(|_| bytes > SMALL_BYTES);
        account.map_or(Ok(()), |account| account.hold(self.takes))
    }
}

/// The bytes of a body.
async fn collect(mut body: Body, limit_bytes: usize, room: &mut Room) -> Result<Vec<u8>, ApiError> {
    let mut bytes = Vec::new();
    while let Some(frame) = body.frame().await {
        let frame = frame
            .map_err(|error| ApiError::invalid("body-broken", format!("the body broke off: {error}")))?;
        // Trailers say nothing here.
        let Ok(data) = frame.into_data() else { continue };
        if bytes.len() + data.len() > limit_bytes {
            return Err(ApiError::TooLarge { limit_bytes });
        }
        room.make(bytes.len() + data.len())?;
        bytes.extend_from_slice(&data);
    }
    Ok(bytes)
}

/// How a body is compressed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Coding {
    Gzip,
    Zstd,
}

impl Coding {
    fn decoder(self, packed: &[u8]) -> std::io::Result<Box<dyn Read + '_>> {
        Ok(match self {
            Coding::Gzip => Box::new(MultiGzDecoder::new(packed)),
            Coding::Zstd => {
                let mut decoder = zstd::Decoder::with_buffer(packed)?;
                decoder.window_log_max(ZSTD_WINDOW_LOG)?;
                Box::new(decoder)
            }
        })
    }

    fn broken(self, error: &std::io::Error) -> ApiError {
        let name = match self {
            Coding::Gzip => "gzip",
            Coding::Zstd => "zstd with a window of 8 MiB at most",
        };
        ApiError::invalid("body-broken", format!("the body is not {name}: {error}"))
    }
}

fn coding(headers: &HeaderMap) -> Result<Option<Coding>, ApiError> {
    let Some(coding) = headers.get(header::CONTENT_ENCODING) else { return Ok(None) };
    let coding = coding.to_str().unwrap_or("unreadable").trim().to_ascii_lowercase();
    match coding.as_str() {
        "" | "identity" => Ok(None),
        "gzip" | "x-gzip" => Ok(Some(Coding::Gzip)),
        "zstd" => Ok(Some(Coding::Zstd)),
        _ => {
            let text =
                format!("content encoding {coding:?} is not understood here; send gzip, zstd, or none");
            let title = "Content encoding not understood";
            Err(ApiError::app(StatusCode::UNSUPPORTED_MEDIA_TYPE, "content-encoding", title, text))
        }
    }
}

/// A few bytes can become any number: no more than allowed are made, and no more than a few without room for them.
fn unpacked(coding: Coding, packed: &[u8], limit_bytes: usize, room: &mut Room) -> Result<Vec<u8>, ApiError> {
    let (mut decoder, mut bytes) =
        (coding.decoder(packed).map_err(|error| coding.broken(&error))?, Vec::new());
    for most in [limit_bytes.min(SMALL_BYTES), limit_bytes] {
        let more = most.saturating_add(1).saturating_sub(bytes.len()) as u64;
        let read = decoder.by_ref().take(more).read_to_end(&mut bytes);
        read.map_err(|error| coding.broken(&error))?;
        room.make(bytes.len())?;
    }
    if bytes.len() > limit_bytes { Err(ApiError::TooLarge { limit_bytes }) } else { Ok(bytes) }
}

/// How long the body says that it is.
fn declared(headers: &HeaderMap) -> Option<usize> {
    headers.get(header::CONTENT_LENGTH)?.to_str().ok()?.parse().ok()
}

/// The JSON in `body`.
///
/// # Errors
/// [`ApiError`] that names line, column and rule.
pub fn parse<T: DeserializeOwned>(headers: &HeaderMap, body: &[u8]) -> Result<T, ApiError> {
    check_json(headers)?;
    // A derived type takes a list of its fields as well; what is documented is an object.
    if body.trim_ascii_start().starts_with(b"[") {
        return Err(ApiError::invalid("invalid-value", "the body must be a JSON object, and is a list"));
    }
    serde_json::from_slice(body).map_err(|error| {
        let code = if error.is_data() { "invalid-value" } else { "invalid-json" };
        ApiError::invalid(code, format!("the body is not the expected JSON: {error}"))
    })
}

/// The same, for clients that send more than anybody reads: fields that are not among `known` are left out.
///
/// # Errors
/// [`ApiError`] that names line, column and rule.
pub fn parse_known<T: DeserializeOwned>(
    headers: &HeaderMap,
    body: &[u8],
    known: &[&str],
) -> Result<T, ApiError> {
    parse(headers, body).or_else(|error| {
        check_json(headers)?;
        let fields = serde_json::from_slice(body).ok().and_then(|Object(mut fields)| {
            fields.retain(|name, _| known.contains(&name.as_str()));
            serde_json::from_value(Value::Object(fields)).ok()
        });
        // If that does not help, something else is wrong.
        fields.ok_or(error)
    })
}

/// Lets JSON pass, nothing, and what curl sends when nobody told it the type.
///
/// # Errors
/// [`ApiError::ContentType`].
pub fn check_json(headers: &HeaderMap) -> Result<(), ApiError> {
    let Some(value) = headers.get(header::CONTENT_TYPE) else { return Ok(()) };
    let text = value.to_str().unwrap_or("unreadable");
    let essence = text.split(';').next().unwrap_or_default().trim();
    let is = |name: &str| essence.eq_ignore_ascii_case(name);
    let is_json = is("application/json") || essence.to_ascii_lowercase().ends_with("+json");
    if is_json || is("application/x-www-form-urlencoded") || essence.is_empty() {
        return Ok(());
    }
    Err(ApiError::ContentType { found: text.to_owned() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::memory::Memory;
    use flate2::Compression;
    use flate2::write::GzEncoder;
    use futures::{FutureExt, StreamExt, stream};
    use http::HeaderValue;
    use std::io::Write;
    use std::net::IpAddr;
    use std::sync::Arc;

    fn packed(coding: Coding, bytes: &[u8]) -> Vec<u8> {
        if coding == Coding::Zstd {
            return zstd::encode_all(bytes, 1).unwrap();
        }
        let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
        encoder.write_all(bytes).unwrap();
        encoder.finish().unwrap()
    }

    #[test]
    fn what_is_unpacked_takes_memory() {
        let memory = Arc::new(Memory::default());
        let unpack = |count: usize| {
            let account = Account::new(memory.clone(), IpAddr::from([127, 0, 0, 1]));
            let mut room = Room { account: Some(account.clone()), takes: 48 << 20 };
            let bytes =
                unpacked(Coding::Gzip, &packed(Coding::Gzip, &vec![b' '; count]), 48 << 20, &mut room);
            (bytes.map(|bytes| bytes.len()), account)
        };
        let (small, _account) = unpack(SMALL_BYTES);
        assert_eq!((small, memory.taken_bytes()), (Ok(SMALL_BYTES), 0));
        let (large, _account) = unpack(1 << 20);
        assert_eq!(large, Ok(1 << 20));
        assert!(memory.taken_bytes() > 47 << 20, "a few packed bytes took much");
        let busy = ApiError::Write(replica::WriteError::Busy);
        assert_eq!(unpack(1 << 20).0, Err(busy), "and no more than there is");
    }

    #[test]
    fn packed_bodies_on_their_way_take_what_they_say() {
        let memory = Arc::new(Memory::default());
        let part = stream::iter([Ok::<_, std::io::Error>(vec![0; 20 << 10])]);
        let mut request = Request::new(Body::from_stream(part.chain(stream::pending())));
        request.headers_mut().insert(header::CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        request.headers_mut().insert(header::CONTENT_LENGTH, HeaderValue::from_static("32768"));
        request.extensions_mut().insert(Account::new(memory.clone(), IpAddr::from([127, 0, 0, 1])));
        let mut reading = Box::pin(read_whole(request, 2 << 20));
        assert!(reading.as_mut().now_or_never().is_none());
        assert!((1..=128 << 10).contains(&memory.taken_bytes()), "{}", memory.taken_bytes());
    }

    #[test]
    fn packed_bodies_are_unpacked_within_the_limit() {
        for coding in [Coding::Gzip, Coding::Zstd] {
            let packed = |bytes: &[u8]| packed(coding, bytes);
            let unpacked = |packed: &[u8], limit_bytes: usize| {
                unpacked(coding, packed, limit_bytes, &mut Room { account: None, takes: limit_bytes })
            };
            assert_eq!(unpacked(&packed(b"{}"), 2), Ok(b"{}".to_vec()));
            let bomb = packed(&vec![b' '; 8 << 20]);
            assert!(bomb.len() < 16 << 10);
            assert_eq!(unpacked(&bomb, 64 << 10), Err(ApiError::TooLarge { limit_bytes: 64 << 10 }));
            let whole = packed(b"{\"a\":1}");
            for broken in [&whole[..whole.len() - 9], b"{}"] {
                assert!(matches!(unpacked(broken, 100), Err(ApiError::Invalid { code: "body-broken", .. })));
            }
        }
    }

    #[test]
    fn a_frame_cannot_ask_for_a_large_window() {
        let unpack = |window_log: u32| {
            let mut encoder = zstd::Encoder::new(Vec::new(), 1).unwrap();
            encoder.window_log(window_log).unwrap();
            encoder.write_all(b"{}").unwrap();
            unpacked(Coding::Zstd, &encoder.finish().unwrap(), 100, &mut Room { account: None, takes: 100 })
        };
        assert_eq!(unpack(ZSTD_WINDOW_LOG), Ok(b"{}".to_vec()));
        assert!(matches!(unpack(ZSTD_WINDOW_LOG + 1), Err(ApiError::Invalid { code: "body-broken", .. })));
    }

    #[test]
    fn more_than_is_known_is_left_out() {
        let read = |body: &str| {
            parse_known::<client::raftmetrics::Record>(
                &HeaderMap::new(),
                body.as_bytes(),
                &["metric_name", "value", "tags"],
            )
        };
        assert_eq!(read(r#"{"metric_name":"m","value":1,"node":{"id":1}}"#).unwrap().value, 1.0);
        for wrong in [
            r#"{"metric_name":"m","node":1}"#,
            r#"{"metric_name":"m","value":1,"value":1,"node":1}"#,
            r#"{"metric_name":"m","value":1,"tags":{}}"#,
            r#"{"metric_name":"m","value":1,"node":1"#,
        ] {
            read(wrong).unwrap_err();
        }
        let text =
            HeaderMap::from_iter([(header::CONTENT_TYPE, http::HeaderValue::from_static("text/plain"))]);
        let other =
            parse_known::<client::raftmetrics::Record>(&text, br#"{"metric_name":"m","value":1}"#, &[]);
        assert_eq!(other.unwrap_err().to_problem().status, 415);
    }

    #[test]
    fn other_codings_are_refused() {
        let coding = |value: &'static str| {
            coding(&HeaderMap::from_iter([(header::CONTENT_ENCODING, http::HeaderValue::from_static(value))]))
        };
        assert_eq!((coding("GZIP"), coding("identity")), (Ok(Some(Coding::Gzip)), Ok(None)));
        assert_eq!(coding("zstd"), Ok(Some(Coding::Zstd)));
        assert_eq!(coding("br").unwrap_err().to_problem().status, 415);
    }
}
