//! What `seedstorm load` sends, and where: URL, method, headers and body.
//!
//! The arguments stay plain strings until here, because clap quotes a value that it refuses, and these hold secrets.

use crate::connection::{ClientOptions, SCHEMES};
use crate::{Options, ScenarioSource, SingleRequest, Workload};
use anyhow::{Context, bail, ensure};
use http::Method;
use http::header::{self, HeaderMap, HeaderName, HeaderValue};
use reqwest::Url;
use seedstorm_load_generator::internal::{
    Multipart, PartHead, basic_auth, read_body, shown_path, url_credentials, without_credentials,
};
use std::fmt;
use std::fs::File;
use std::path::Path;

const EXAMPLE: &str = "for example http://127.0.0.1:8080/health";

/// The flags that describe the requests.
#[derive(Clone, clap::Args)]
pub(super) struct RequestArguments {
    /// The URL to request; with --scenario, the base URL. `user:password@` is sent as Basic auth
    #[arg(value_name = "URL")]
    pub(super) url: Option<String>,

    /// HTTP method [default: GET, or POST with a body]
    #[arg(short = 'X', long, alias = "request", short_alias = 'm', value_name = "METHOD")]
    method: Option<String>,

    /// A header for every request, as 'name: value'; repeatable
    #[arg(short = 'H', long = "header", value_name = "HEADER")]
    headers: Vec<String>,

    /// Request body, or @FILE (@- for stdin); sent as JSON if it is JSON, otherwise as a form
    #[arg(short, long, aliases = ["data-binary"], value_name = "BODY")]
    data: Vec<String>,

    /// A part of a multipart body, as NAME=VALUE or NAME=@FILE[;type=TYPE]; repeatable
    #[arg(short = 'F', long, value_name = "PART", conflicts_with = "data")]
    form: Vec<String>,

    /// Basic authentication
    #[arg(short, long, short_alias = 'a', value_name = "USER:PASSWORD")]
    user: Option<String>,

    /// Cookies, as 'name=value; name=value'
    #[arg(short = 'b', long, value_name = "COOKIES")]
    cookie: Vec<String>,

    /// The user-agent header
    #[arg(short = 'A', long, value_name = "NAME")]
    user_agent: Option<String>,

    /// Ask for compressed responses
    #[arg(long)]
    compressed: bool,

    /// Follow redirects
    #[arg(short = 'L', long)]
    location: bool,

    /// Close a stream of server-sent events after so many, as a success [default: wait for its end]
    #[arg(long, value_name = "COUNT")]
    events: Option<std::num::NonZeroUsize>,

    /// Give each request a W3C traceparent header, and list the trace ids of the slowest
    #[arg(long)]
    traceparent: bool,

    /// Send the requests of a scenario file; repeat it to mix files: `FILE=WEIGHT`
    #[arg(long = "scenario", value_name = "FILE", conflicts_with_all = ["method", "data", "form", "location"])]
    pub(super) scenarios: Vec<ScenarioSource>,

    /// The value of `${token}` in a scenario
    #[arg(long, env = "SEEDSTORM_LOAD_TOKEN", hide_env_values = true)]
    token: Option<String>,

    /// Use HTTP/2: by ALPN for https://, with prior knowledge for http://
    #[arg(long, alias = "http2-prior-knowledge")]
    http2: bool,

    /// Accept any TLS certificate
    #[arg(short = 'k', long)]
    insecure: bool,

    #[command(flatten)]
    client: ClientOptions,
}

impl fmt::Debug for RequestArguments {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("RequestArguments").finish_non_exhaustive()
    }
}

impl RequestArguments {
    /// The first flag that says what a request to a URL is like.
    pub(super) fn first_flag(&self) -> Option<&'static str> {
        let client = &self.client;
        let flags = [
            ("--method", self.method.is_some()),
            ("--header", !self.headers.is_empty()),
            ("--data", !self.data.is_empty()),
            ("--form", !self.form.is_empty()),
            ("--user", self.user.is_some()),
            ("--cookie", !self.cookie.is_empty()),
            ("--user-agent", self.user_agent.is_some()),
            ("--compressed", self.compressed),
            ("--location", self.location),
            ("--scenario", !self.scenarios.is_empty()),
            ("--events", self.events.is_some()),
            ("--traceparent", self.traceparent),
            ("--http2", self.http2),
            ("--cacert", client.cacert.is_some()),
            ("--cert", client.cert.is_some()),
            ("--streams", client.streams.is_some()),
            ("--protoset", client.protoset.is_some()),
            ("--insecure", self.insecure),
        ];
        flags.into_iter().find_map(|(flag, is_given)| is_given.then_some(flag))
    }

    /// `options` with this target and workload.
    pub(super) fn add_to(&self, mut options: Options) -> anyhow::Result<Options> {
        let (url, path) =
            parse_url(self.url.as_deref().with_context(|| format!("no URL given; {EXAMPLE}"))?)?;
        // `Url::origin` knows no gRPC.
        let port = url.port().map(|port| format!(":{port}")).unwrap_or_default();
        let origin = format!("{}://{}{port}", url.scheme(), url.host_str().unwrap_or_default());
        options.headers = self.headers(&url)?;
        options.http2 = self.http2;
        options.insecure = self.insecure;
        options.client = self.client.clone();
        options.token = self.token.clone();
        options.follow_redirects = self.location;
        (options.events, options.traceparent) = (self.events, self.traceparent);

        if !self.scenarios.is_empty() {
            ensure!(
                url.query().is_none(),
                "with --scenario the URL is a base URL; move its query into the scenario"
            );
            options.workload = Workload::Scenarios(self.scenarios.clone());
            options.targets = vec![origin + url.path()];
            return Ok(options);
        }
        let body = self.body()?;
        if !self.form.is_empty() {
            options.headers.insert(header::CONTENT_TYPE, Multipart::content_type().try_into()?);
        }
        let method = match &self.method {
            Some(text) => text.to_ascii_uppercase().parse::<Method>().ok().with_context(|| {
                format!("--method: {text:?} is not an HTTP method; for example GET, POST or DELETE")
            })?,
            None if body.is_some() => Method::POST,
            None => Method::GET,
        };
        let name = Some(format!("{method} {origin}{}", shown_path(path)));
        options.workload = Workload::Request(SingleRequest { method, path: path.to_owned(), body });
        (options.targets, options.name) = (vec![origin], name);
        Ok(options)
    }

    /// Those of `--header`, and those that other flags and the URL stand for.
    fn headers(&self, url: &Url) -> anyhow::Result<HeaderMap> {
        let mut headers = HeaderMap::new();
        for (number, text) in (1..).zip(&self.headers) {
            let (name, value) = parse_header(text).with_context(|| format!("--header number {number}"))?;
            headers.append(name, value);
        }
        for cookie in &self.cookie {
            ensure!(cookie.contains('='), "--cookie: expected 'name=value'; files of cookies are not read");
            headers.append(header::COOKIE, secret(cookie).context("--cookie contains a control character")?);
        }
        ensure!(self.user.as_ref().is_none_or(|user| user.contains(':')), "--user: expected USER:PASSWORD");
        let credentials = self.user.as_ref().map(|user| basic_auth(user.as_bytes()));
        let implied = [
            (header::AUTHORIZATION, credentials.or_else(|| url_credentials(url))),
            (header::USER_AGENT, self.user_agent.clone()),
            (header::ACCEPT_ENCODING, self.compressed.then(|| "gzip, deflate, br, zstd".to_owned())),
        ];
        for (name, text) in implied.into_iter().filter_map(|(name, text)| Some((name, text?))) {
            let value = secret(&text)
                .with_context(|| format!("the value of `{name}` contains a control character"))?;
            headers.entry(name).or_insert(value);
        }
        Ok(headers)
    }

    /// Several of `--data` are joined as curl joins them.
    fn body(&self) -> anyhow::Result<Option<Vec<u8>>> {
        if let ([data], None) = (&self.data[..], &self.method) {
            // To wrk and k6, `-d` is the duration.
            ensure!(
                !data.ends_with(char::is_alphabetic) || humantime::parse_duration(data).is_err(),
                "-d is the request's body, as in curl. For a duration write --duration {data} or -z {data}; \
                 to send this body, add -X POST"
            );
        }
        if self.form.is_empty() {
            let pieces = self.data.iter().map(|data| contents(data).context("--data"));
            let pieces = pieces.collect::<anyhow::Result<Vec<_>>>()?;
            return Ok((!pieces.is_empty()).then(|| pieces.join(&b'&')));
        }
        let mut body = Multipart::default();
        for part in &self.form {
            let (name, value) = part.split_once('=').context("--form: expected NAME=VALUE or NAME=@FILE")?;
            let typed = value.rsplit_once(";type=").map(|(value, media_type)| (value, Some(media_type)));
            let (value, media_type) = typed.unwrap_or((value, None));
            let filename = value.strip_prefix('@').and_then(|file| Path::new(file).file_name()?.to_str());
            body.add(&PartHead::new(name, filename, media_type), &contents(value).context("--form")?);
        }
        Ok(Some(body.finish()))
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

/// A header value that `Debug` does not show.
fn secret(text: &str) -> Option<HeaderValue> {
    let mut value = HeaderValue::from_bytes(text.as_bytes()).ok()?;
    value.set_sensitive(true);
    Some(value)
}

/// The text itself, or what `@FILE` or `@-` holds.
fn contents(text: &str) -> anyhow::Result<Vec<u8>> {
    match text.strip_prefix('@') {
        None => Ok(text.into()),
        Some("-") => read_body(Ok(std::io::stdin())).context("cannot read standard input"),
        Some(file) => read_body(File::open(file)).with_context(|| format!("cannot read {file}")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_value_of_a_header_may_be_any_text_without_control_characters() {
        assert_eq!(parse_header("x-name: größe").unwrap().1.as_bytes(), "größe".as_bytes());
        assert!(parse_header("x-name: one\nx-other: two").is_err());
    }
}
