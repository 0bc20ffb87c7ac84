//! The same request for every arrival, built once for each target.

use crate::SingleRequest;
use crate::connection::{Address, Answer, Failure, Target};
use http::Method;
use http::header::{CONTENT_TYPE, HOST, HeaderMap, HeaderValue, USER_AGENT};
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use serde::de::IgnoredAny;

/// What would end the path in a request line. Non-ASCII text is always encoded.
const ENCODED: &AsciiSet = &CONTROLS.add(b' ');
/// Many gateways refuse a request without one.
const AGENT: &str = concat!("seedstorm/", env!("CARGO_PKG_VERSION"));

/// One request, as the bytes that go to each target.
pub(crate) struct Single {
    request: SingleRequest,
    wire: Vec<(Target, Vec<u8>)>,
}

impl Single {
    pub(super) fn new(request: &SingleRequest, headers: &HeaderMap, addresses: Vec<Address>) -> Self {
        let mut headers = headers.clone();
        // The addresses have it.
        headers.remove(HOST);
        headers.entry(USER_AGENT).or_insert(HeaderValue::from_static(AGENT));
        if let Some(body) = &request.body {
            let is_json = serde_json::from_slice::<IgnoredAny>(body).is_ok();
            let media_type = if is_json { "application/json" } else { "application/x-www-form-urlencoded" };
            headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static(media_type));
        }
        let build = |address: Address| (address.target.clone(), bytes(request, &headers, &address));
        Self { request: request.clone(), wire: addresses.into_iter().map(build).collect() }
    }

    /// The request of arrival `seq`, and where it goes.
    pub(crate) fn request(&self, seq: u64) -> (&Target, &[u8]) {
        let (target, bytes) = &self.wire[(seq % self.wire.len() as u64) as usize];
        (target, bytes)
    }

    /// Method and path, for goose, which refuses an empty name.
    pub(super) fn label(&self) -> (&str, &str) {
        let SingleRequest { method, path, .. } = &self.request;
        (method.as_str(), if path.is_empty() { "/" } else { path })
    }
}

fn bytes(SingleRequest { method, path, body }: &SingleRequest, headers: &HeaderMap, to: &Address) -> Vec<u8> {
    // The base ends in a slash.
    let path = utf8_percent_encode(path.strip_prefix('/').unwrap_or(path), ENCODED);
    let mut out = format!("{method} {}{path} HTTP/1.1\r\nhost: {}\r\n", to.base, to.host).into_bytes();
    for (name, value) in headers {
        out.extend([name.as_str().as_bytes(), b": ", value.as_bytes(), b"\r\n"].concat());
    }
    if body.is_some() || ![Method::GET, Method::HEAD].contains(method) {
        out.extend(format!("content-length: {}\r\n", body.as_ref().map_or(0, Vec::len)).bytes());
    }
    out.extend(b"\r\n".iter().chain(body.iter().flatten()));
    out
}

/// Any 2xx is a success.
pub(super) fn check(answer: &Answer) -> Result<(), Failure> {
    if (200..300).contains(&answer.status) { Ok(()) } else { Err(Failure::of_status(answer)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::connection::Wire;

    fn sent(method: Method, path: &str, body: Option<&str>) -> String {
        let url = "http://shop:81/".parse().expect("a URL");
        let addresses = Address::all(&[url], Wire::default()).expect("a host");
        let request = SingleRequest { method, path: path.to_owned(), body: body.map(Vec::from) };
        let single = Single::new(&request, &HeaderMap::new(), addresses);
        String::from_utf8_lossy(single.request(7).1).into_owned()
    }

    #[test]
    fn a_path_cannot_break_out_of_the_request_line() {
        let expected = format!(
            "GET /a%20b%0D%0A/%C3%BC/../${{x}}?%41 HTTP/1.1\r\nhost: shop:81\r\nuser-agent: {AGENT}\r\n\r\n"
        );
        assert_eq!(sent(Method::GET, "/a b\r\n/ü/../${x}?%41", None), expected);
    }

    #[test]
    fn a_body_brings_its_type_and_length() {
        assert!(
            sent(Method::POST, "", Some("{}")).ends_with("application/json\r\ncontent-length: 2\r\n\r\n{}")
        );
        assert!(
            sent(Method::POST, "", Some("a=1")).ends_with("form-urlencoded\r\ncontent-length: 3\r\n\r\na=1")
        );
        assert!(sent(Method::DELETE, "?a", None).starts_with("DELETE /?a HTTP/1.1\r\n"));
        assert!(sent(Method::DELETE, "?a", None).ends_with("content-length: 0\r\n\r\n"));
    }
}
