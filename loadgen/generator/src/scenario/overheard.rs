//! The bytes that a test suite was seen to send and receive, as the entries of a HAR file.

use crate::connection::{Answer, Overheard, overhear};
use data_encoding::BASE64;
use seedstorm_load_inputs::import::{ImportError, Traffic, is_asset_type};
use serde_json::{Value, json};

/// Of all bodies together, once they are decompressed.
const BYTES_MAX: usize = 256 << 20;

pub(super) fn traffic(chunks: &[(u64, bool, Vec<u8>)]) -> Result<Traffic, ImportError> {
    let (all, foreign) = overhear(chunks);
    // All of them reached the application, by whichever name.
    let mut hosts = all.iter().filter_map(|one| one.request.as_ref()?.headers("host").next());
    let host = String::from_utf8_lossy(hosts.next().unwrap_or(b"localhost"));
    let (mut entries, mut bytes) = (Vec::new(), 0);
    for one in &all {
        entries.extend(entry(one, &host, &mut bytes));
        if bytes > BYTES_MAX {
            return Err(ImportError::Invalid(format!(
                "its bodies have more than {} MiB; run fewer tests",
                BYTES_MAX >> 20
            )));
        }
    }
    Ok(Traffic { incomplete: all.len() - entries.len(), entries, foreign })
}

/// Adds the length of its bodies to `bytes`.
fn entry(one: &Overheard, host: &str, bytes: &mut usize) -> Option<Value> {
    let (request, answer) = (one.request.as_ref()?, one.answer.as_ref()?);
    let url =
        if one.target.starts_with('/') { format!("http://{host}{}", one.target) } else { one.target.clone() };
    let media_type = String::from_utf8_lossy(answer.headers("content-type").next().unwrap_or_default());
    let sent = request.decoded().ok()?;
    let received = if is_asset_type(&media_type) { None } else { answer.decoded().ok() }.unwrap_or_default();
    *bytes += sent.len() + received.len();
    let data = json!({"text": BASE64.encode(&sent), "encoding": "base64"});
    let content = json!({"text": String::from_utf8_lossy(&received), "mimeType": media_type});
    Some(json!({
        "request": {"method": one.method, "url": url, "headers": headers(request), "postData": data},
        "response": {"status": answer.status, "headers": headers(answer), "content": content},
    }))
}

fn headers(message: &Answer) -> Value {
    let kept = message.fields().filter(|(name, _)| !name.eq_ignore_ascii_case(b"content-encoding"));
    let text = String::from_utf8_lossy;
    kept.map(|(name, value)| json!({"name": text(name), "value": text(value)})).collect()
}
