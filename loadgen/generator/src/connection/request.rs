//! The parts of a request that was written for HTTP/1.1. Pure.

use super::failure::Failure;
use super::fields::{self, is, is_blank, items, line};
use super::problem::Problem;
use http::header::{HeaderName, HeaderValue};
use http::{Request, Uri};
use seedstorm_template::secrets::Secrets;

/// Headers about one HTTP/1.1 connection, which no other protocol passes on.
const HOP_BY_HOP: [&str; 5] =
    ["connection", "keep-alive", "proxy-connection", "transfer-encoding", "upgrade"];

/// A request, taken apart.
pub(super) struct Parts<'a> {
    pub(super) method: &'a [u8],
    /// With the query.
    pub(super) path: &'a [u8],
    /// The header lines.
    pub(super) lines: &'a [u8],
    pub(super) body: &'a [u8],
}

impl<'a> Parts<'a> {
    pub(super) fn of(request: &'a [u8]) -> Self {
        let (first, after) = line(request).unwrap_or((request, &[]));
        let mut words = first.trim_ascii_end().split(|byte| *byte == b' ');
        let (method, path) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
        let mut rest = after;
        while let Some((_, next)) = line(rest).filter(|(line, _)| !is_blank(line)) {
            rest = next;
        }
        let body = line(rest).map(|(_, body)| body).unwrap_or_default();
        Self { method, path, lines: &after[..after.len() - rest.len()], body }
    }

    /// The head for a library, with the headers whose names are `wanted`. `host` goes into the URI.
    pub(super) fn head(&self, scheme: &str, wanted: impl Fn(&[u8]) -> bool) -> Result<Request<()>, Problem> {
        let invalid =
            |what: &str| Problem::new(Failure::Invalid, format!("the request has an invalid {what}"));
        let mut head = Request::new(());
        let mut host: &[u8] = &[];
        for (name, value) in fields::fields(self.lines) {
            let is_hop = HOP_BY_HOP.iter().any(|hop| is(name, hop)) || is(name, "te") && value != b"trailers";
            if is(name, "host") {
                host = value;
            } else if !is_hop && wanted(name) {
                let name = HeaderName::from_bytes(name).map_err(|_| invalid("header name"))?;
                let value = HeaderValue::from_bytes(value).map_err(|_| invalid("header value"))?;
                head.headers_mut().try_append(name, value).map_err(|_| invalid("number of headers"))?;
            }
        }
        *head.method_mut() = self.method.try_into().map_err(|_| invalid("method"))?;
        let uri = Uri::builder().scheme(scheme).authority(host).path_and_query(self.path).build();
        *head.uri_mut() = uri.map_err(|_| invalid("host or path"))?;
        Ok(head)
    }
}

/// Whether the request says `connection: close`.
pub(super) fn wants_close(request: &[u8]) -> bool {
    values(request, "connection").flat_map(items).any(|item| is(item, "close"))
}

/// Whether the request does no harm if it arrives twice: a read, or a write with an idempotency key.
///
/// PUT and DELETE are idempotent only for a client that is alone. Among other users' writes, a second one shows.
pub(super) fn is_repeatable(request: &[u8]) -> bool {
    matches!(Parts::of(request).method, b"GET" | b"HEAD" | b"OPTIONS" | b"TRACE")
        || values(request, "idempotency-key").next().is_some()
}

fn values<'a>(request: &'a [u8], name: &'a str) -> impl Iterator<Item = &'a [u8]> {
    fields::values(line(request).map(|(_, lines)| lines).unwrap_or_default(), name)
}

/// A server's words without what it may have quoted from the request.
pub(super) fn without_secrets(words: &str, request: &Parts<'_>) -> String {
    let fields = fields::fields(request.lines).filter(|(name, _)| !is(name, "host"));
    let headers =
        fields.filter_map(|(name, value)| str::from_utf8(name).ok().zip(str::from_utf8(value).ok()));
    Secrets::of_request(&String::from_utf8_lossy(request.path), headers, request.body).hide(words)
}
