//! Reads what a draft is made from, within limits: files, standard input, and OpenAPI documents at a URL.

use super::{Draft, from_openapi};
use crate::connection::{Address, Connections, Wire, reach};
use anyhow::{Context, anyhow, bail, ensure};
use data_encoding::BASE64;
use percent_encoding::percent_decode_str;
use reqwest::Url;
use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::time::{Duration, Instant};

/// The largest input. Browsers put every image of a recording into its HAR file.
const BYTES_MAX: u64 = 256 << 20;
/// How long one file of a document may take to arrive.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The text of a file, or of standard input for `-`: UTF-8, or UTF-16 with a byte order mark.
pub(crate) fn read_input(path: &Path) -> anyhow::Result<String> {
    let too_large = format!("it is larger than {} MiB", BYTES_MAX >> 20);
    let input: Box<dyn Read> = if path == Path::new("-") {
        Box::new(std::io::stdin())
    } else {
        let file = File::open(path)?;
        ensure!(file.metadata()?.len() <= BYTES_MAX, too_large);
        Box::new(file)
    };
    let mut bytes = Vec::new();
    ensure!(input.take(BYTES_MAX + 1).read_to_end(&mut bytes)? as u64 <= BYTES_MAX, too_large);
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(&bytes);
    if is_malformed {
        let line = text.split('\u{fffd}').next().unwrap_or_default().matches('\n').count() + 1;
        bail!("line {line} is not UTF-8; save the file in that encoding");
    }
    Ok(text.into_owned())
}

/// Drafts from the document in a file or at a URL.
pub(crate) fn draft_openapi(place: &str, insecure: bool) -> anyhow::Result<Draft> {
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

/// A file that a document refers to. Somebody else may have written the document, so it cannot name just any file.
pub(super) fn read_beside(directory: &Path, reference: &str) -> anyhow::Result<String> {
    ensure!(!reference.contains("://"), "a file's references to URLs are not followed; download it");
    let name = percent_decode_str(reference).decode_utf8_lossy();
    let path = Path::new(&*name);
    let extension = path.extension().unwrap_or_default().to_ascii_lowercase();
    ensure!(
        path.is_relative() && ["json", "yaml", "yml"].iter().any(|known| extension == *known),
        "only relative paths that end in .json, .yaml or .yml are followed"
    );
    let path = directory.join(path);
    ensure!(path.metadata()?.is_file(), "it is not a regular file");
    read_input(&path)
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
