//! The same request for every arrival, built once for each target.

use crate::browsing::{Jar, Message, Refusal, Router, shown_path};
use crate::connection::{Answer, Target};
use crate::options::Plan;
use crate::{LoadError, SingleRequest};
use http::header::{CONTENT_TYPE, HOST, HeaderMap, HeaderValue};
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use serde::de::IgnoredAny;

/// What would end the path in a request line. Non-ASCII text is always encoded.
const ENCODED: &AsciiSet = &CONTROLS.add(b' ');

/// One request, and the bytes that go to each target.
pub(crate) struct Single {
    pub(super) name: String,
    pub(super) router: Router,
    pub(super) follows_redirects: bool,
    request: SingleRequest,
    path_shown: String,
    headers: HeaderMap,
    wire: Vec<Vec<u8>>,
}

impl Single {
    pub(super) fn new(request: &SingleRequest, plan: &Plan) -> Result<Self, LoadError> {
        let mut headers = plan.options.default_headers()?;
        headers.extend(plan.options.headers.clone());
        // The addresses have it.
        headers.remove(HOST);
        if let Some(body) = &request.body {
            let is_json = serde_json::from_slice::<IgnoredAny>(body).is_ok();
            let media_type = if is_json { "application/json" } else { "application/x-www-form-urlencoded" };
            headers.entry(CONTENT_TYPE).or_insert(HeaderValue::from_static(media_type));
        }
        let mut single = Self {
            name: request.name(),
            router: plan.router()?,
            follows_redirects: plan.options.follow_redirects,
            path_shown: shown_path(if request.path.is_empty() { "/" } else { &request.path }),
            request: request.clone(),
            headers,
            wire: Vec::new(),
        };
        let targets = 0..single.router.addresses().len() as u64;
        single.wire = targets.map(|seq| single.message(seq).bytes(&Jar::default())).collect();
        Ok(single)
    }

    /// The request of arrival `seq`, and where it goes.
    pub(crate) fn request(&self, seq: u64) -> (&Target, &[u8]) {
        (&self.router.address(seq).target, &self.wire[(seq % self.wire.len() as u64) as usize])
    }

    /// The same, in a form that can follow redirects.
    pub(super) fn message(&self, seq: u64) -> Message<'_> {
        let SingleRequest { method, path, body } = &self.request;
        let mut message = Message::new(method.as_str(), self.router.address(seq));
        message.path.push('/');
        message.path.extend(utf8_percent_encode(path.strip_prefix('/').unwrap_or(path), ENCODED));
        for (name, value) in &self.headers {
            message.add_header(name.as_str(), &String::from_utf8_lossy(value.as_bytes()));
        }
        message.body = body.as_deref().map(Into::into);
        message
    }

    /// Method and path, for goose, which refuses an empty name.
    pub(super) fn label(&self) -> (&str, &str) {
        (self.request.method.as_str(), &self.path_shown)
    }
}

/// Any 2xx is a success, unless it is a stream that ends in an error.
pub(super) fn check(answer: &Answer) -> Result<(), Refusal> {
    if (200..300).contains(&answer.status) {
        Refusal::check_the_events(answer)
    } else {
        Err(Refusal::of_status(answer))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Options;
    use crate::browsing::USER_AGENT as AGENT;
    use http::Method;

    fn sent(method: Method, path: &str, body: Option<&str>) -> String {
        let plan = Options { targets: vec!["http://shop:81/".to_owned()], ..Options::default() }.plan();
        let request = SingleRequest { method, path: path.to_owned(), body: body.map(Vec::from) };
        let single = Single::new(&request, &plan.expect("good options")).expect("a host");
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
