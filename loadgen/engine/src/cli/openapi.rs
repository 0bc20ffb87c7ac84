//! Drafts a scenario from an OpenAPI document in a file or at a URL.

use crate::connection::{Address, Connections, Wire, reach};
use anyhow::{Context, anyhow, ensure};
use data_encoding::BASE64;
use percent_encoding::percent_decode_str;
use reqwest::Url;
use seedstorm_load_inputs::import::{Draft, from_openapi, read_beside, read_input};
use std::path::Path;
use std::time::{Duration, Instant};

/// How long one file of a document may take to arrive.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Drafts from the document in a file or at a URL.
pub(super) fn draft_openapi(place: &str, insecure: bool) -> anyhow::Result<Draft> {
    if !place.starts_with("http://") && !place.starts_with("https://") {
        let text = read_input(Path::new(place)).with_context(|| format!("cannot read {place}"))?;
        let directory = Path::new(place).parent().unwrap_or(Path::new(""));
        let mut read = |name: &str| read_beside(directory, name).map_err(|error| format!("{error:#}"));
        return from_openapi(&text, &mut read).with_context(|| place.to_owned());
    }
    let url = Url::parse(place).context("--openapi: not a valid URL")?;
    // Credentials and the query may be secrets.
    let shown = url.origin().ascii_serialization() + url.path();
    let text = fetch(&url, insecure).with_context(|| format!("cannot read {shown}"))?;
    let mut read = |name: &str| match url.join(name) {
        Ok(other) if other.origin() == url.origin() => {
            fetch(&other, insecure).map_err(|error| format!("{error:#}"))
        }
        _ => Err("it is on another server than the document".to_owned()),
    };
    from_openapi(&text, &mut read).with_context(|| shown.clone())
}

fn fetch(url: &Url, insecure: bool) -> anyhow::Result<String> {
    let origin = Url::parse(&url.origin().ascii_serialization())?;
    let Address { target, host, .. } = Address::new(0, &origin, Wire { insecure, ..Wire::default() })?;
    let query = url.query().map(|query| format!("?{query}")).unwrap_or_default();
    let mut request = format!("GET {}{query} HTTP/1.1\r\nhost: {host}\r\n", url.path());
    if !url.username().is_empty() || url.password().is_some() {
        let credentials = format!("{}:{}", url.username(), url.password().unwrap_or_default());
        let credentials: Vec<u8> = percent_decode_str(&credentials).collect();
        request += &format!("authorization: Basic {}\r\n", BASE64.encode(&credentials));
    }
    request += "accept: application/json, */*\r\n\r\n";
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let answer = runtime.block_on(async {
        reach(&target).await.map_err(anyhow::Error::msg)?;
        let answer = Connections::new(TIMEOUT).ask(&target, request.as_bytes(), Instant::now()).await;
        answer.map_err(|failure| anyhow!("{failure}"))
    })?;
    ensure!(
        answer.status == 200,
        "it returned status {}; download the document and name the file",
        answer.status
    );
    String::from_utf8(answer.body).context("it is not UTF-8 text")
}
