//! What `seedstorm load` sends, and where: URL, method, headers and body.
//!
//! The arguments stay plain strings until here, because clap quotes a value that it refuses, and these hold secrets.

use crate::connection::{ClientOptions, SCHEMES};
use crate::options::without_credentials;
use crate::{Options, ScenarioSource, SingleRequest, Workload};
use anyhow::{Context, bail, ensure};
use data_encoding::BASE64;
use http::Method;
use http::header::{AUTHORIZATION, HeaderMap, HeaderName, HeaderValue};
use percent_encoding::percent_decode_str;
use reqwest::Url;
use std::fmt;
use std::io::Read;
use std::path::Path;

const EXAMPLE: &str = "for example http://127.0.0.1:8080/health";

/// The flags that describe the requests.
#[derive(Clone, clap::Args)]
pub(super) struct RequestArguments {
    /// The URL to request; with --scenario, the base URL. `user:password@` is sent as Basic auth
    #[arg(value_name = "URL")]
    url: String,

    /// HTTP method [default: GET, or POST with --data]
    #[arg(short = 'X', long, alias = "request", value_name = "METHOD")]
    method: Option<String>,

    /// A header for every request, as 'name: value'; repeatable
    #[arg(short = 'H', long = "header", value_name = "HEADER")]
    headers: Vec<String>,

    /// Request body, or @FILE (@- for stdin); sent as JSON if it is JSON, otherwise as a form
    #[arg(short, long, value_name = "BODY")]
    data: Option<String>,

    /// Send the requests of a scenario file; repeat it to mix files: `FILE=WEIGHT`
    #[arg(long = "scenario", value_name = "FILE", conflicts_with_all = ["method", "data"])]
    scenarios: Vec<ScenarioSource>,

    /// The value of `${token}` in a scenario
    #[arg(long, env = "SEEDSTORM_LOAD_TOKEN", hide_env_values = true)]
    token: Option<String>,

    /// Use HTTP/2: by ALPN for https://, with prior knowledge for http://
    #[arg(long)]
    http2: bool,

    /// Accept any TLS certificate
    #[arg(short = 'k', long)]
    insecure: bool,

    #[command(flatten)]
    client: ClientOptions,
}

impl fmt::Debug for RequestArguments {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RequestArguments")
            .field("url", &without_credentials(&self.url))
            .finish_non_exhaustive()
    }
}

impl RequestArguments {
    /// Default options with this target and workload.
    pub(super) fn options(&self) -> anyhow::Result<Options> {
        let (url, path) = parse_url(&self.url)?;
        // `Url::origin` knows no gRPC.
        let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
        let origin = format!("{}://{}{port}", url.scheme(), url.host_str().unwrap_or_default());
        let mut headers = HeaderMap::new();
        for (number, text) in (1..).zip(&self.headers) {
            let (name, value) = parse_header(text).with_context(|| format!("--header number {number}"))?;
            headers.append(name, value);
        }
        if let Some(credentials) = basic_auth(&url)? {
            headers.entry(AUTHORIZATION).or_insert(credentials);
        }
        let (http2, insecure, token) = (self.http2, self.insecure, self.token.clone());
        let client = self.client.clone();
        let options = Options { headers, http2, insecure, client, token, ..Options::default() };
        if !self.scenarios.is_empty() {
            ensure!(
                url.query().is_none(),
                "with --scenario the URL is a base URL; move its query into the scenario"
            );
            let workload = Workload::Scenarios(self.scenarios.clone());
            return Ok(Options { targets: vec![origin + url.path()], workload, ..options });
        }
        let body = self.data.as_deref().map(read_body).transpose()?;
        let method = match &self.method {
            Some(text) => text.to_ascii_uppercase().parse::<Method>().ok().with_context(|| {
                format!("--method: {text:?} is not an HTTP method; for example GET, POST or DELETE")
            })?,
            None if body.is_some() => Method::POST,
            None => Method::GET,
        };
        let name = Some(format!("{method} {origin}{path}"));
        let workload = Workload::Request(SingleRequest { method, path: path.to_owned(), body });
        Ok(Options { targets: vec![origin], name, workload, ..options })
    }
}

/// The URL, and its path and query as they were typed: the parser would resolve `..` and encode braces.
fn parse_url(text: &str) -> anyhow::Result<(Url, &str)> {
    let shown = without_credentials(text);
    let Some((_, rest)) = text.split_once("://") else {
        if Path::new(text).exists() || text.ends_with(".toml") {
            bail!("`{shown}` is a path, not a URL; to run a scenario: seedstorm load URL --scenario {shown}");
        }
        bail!("`{shown}` is not a URL; it must start with http:// or https://, {EXAMPLE}");
    };
    ensure!(!text.contains(char::is_control), "the URL contains a control character; percent-encode it");
    let url = Url::parse(text)
        .map_err(|error| anyhow::anyhow!("`{shown}` is not a valid URL ({error}); {EXAMPLE}"))?;
    ensure!(SCHEMES.contains(&url.scheme()), "`{shown}` is not an http:// or https:// URL; {EXAMPLE}");
    let rest = rest.split_once('#').map_or(rest, |(before, _fragment)| before);
    let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    // The parser is more lenient here, and would find another host and path than this split.
    ensure!(!authority.is_empty() && !authority.contains('\\'), "the URL has no valid host; {EXAMPLE}");
    Ok((url, path))
}

/// Reads `name: value`. No error quotes the text: without its colon, any part of it may be the secret.
fn parse_header(text: &str) -> anyhow::Result<(HeaderName, HeaderValue)> {
    let (name, value) = text.split_once(':').context("expected 'name: value'")?;
    let name = name.trim().parse::<HeaderName>().ok().context("invalid name; expected 'name: value'")?;
    let value = secret(value.trim())
        .with_context(|| format!("the value of `{name}` contains a control character"))?;
    Ok((name, value))
}

/// The header for the URL's credentials, if it has any.
fn basic_auth(url: &Url) -> anyhow::Result<Option<HeaderValue>> {
    if url.username().is_empty() && url.password().is_none() {
        return Ok(None);
    }
    let credentials = format!("{}:{}", url.username(), url.password().unwrap_or_default());
    let credentials: Vec<u8> = percent_decode_str(&credentials).collect();
    secret(&format!("Basic {}", BASE64.encode(&credentials))).map(Some).context("invalid credentials")
}

/// A header value that `Debug` does not show.
fn secret(text: &str) -> Option<HeaderValue> {
    let mut value = HeaderValue::from_str(text).ok()?;
    value.set_sensitive(true);
    Some(value)
}

fn read_body(data: &str) -> anyhow::Result<Vec<u8>> {
    match data.strip_prefix('@') {
        None => Ok(data.into()),
        Some("-") => {
            let mut body = Vec::new();
            std::io::stdin().read_to_end(&mut body).context("--data: cannot read standard input")?;
            Ok(body)
        }
        Some(file) => std::fs::read(file).with_context(|| format!("--data: cannot read {file}")),
    }
}
