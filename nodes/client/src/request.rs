//! A request to the cluster's API, and when it is sent again. What its answer means is in [`crate::session`].

use crate::IDEMPOTENCY_KEY;
use crate::session::CallError;
use bytes::Bytes;
use http::{Method, Request};
use rt::time::{self, Instant};
use std::time::Duration;

/// A request of any system, without the token.
#[derive(Clone, Debug)]
pub struct ApiRequest<'a> {
    /// `GET` or `POST`.
    pub method: Method,
    /// With the query, percent-encoded.
    pub path: &'a str,
    /// Media type of the body.
    pub content_type: &'a str,
    /// Empty for most reads.
    pub body: Bytes,
    /// Value of [`IDEMPOTENCY_KEY`]; `None` leaves the header out.
    pub key: Option<&'a str>,
}

impl<'a> ApiRequest<'a> {
    /// A read without a body, as most are.
    pub fn get(path: &'a str) -> Self {
        let content_type = "application/json";
        ApiRequest { method: Method::GET, path, content_type, body: Bytes::new(), key: None }
    }

    /// A write in JSON.
    pub fn post(path: &'a str, body: Bytes, key: Option<&'a str>) -> Self {
        ApiRequest { method: Method::POST, body, key, ..ApiRequest::get(path) }
    }

    pub(crate) fn to_http(&self, token: &str) -> Result<Request<Bytes>, http::Error> {
        let mut request = Request::builder()
            .method(self.method.clone())
            .uri(self.path)
            .header(http::header::CONTENT_TYPE, self.content_type)
            .header(http::header::AUTHORIZATION, format!("Bearer {token}").into_bytes());
        if let Some(key) = self.key {
            request = request.header(IDEMPOTENCY_KEY, key.as_bytes());
        }
        request.body(self.body.clone())
    }
}

const PAUSE: Duration = Duration::from_millis(20);

/// The tries of one write: many until a deadline if it has an idempotency key, a single one without.
#[derive(Debug)]
pub struct Retries {
    keyed: bool,
    deadline: Instant,
    /// The outcome of some try is unknown.
    maybe_done: bool,
}

impl Retries {
    /// For a write with this key. A try that fails after `patience` is the last one.
    pub fn new(key: Option<&str>, patience: Duration) -> Self {
        Retries { keyed: key.is_some(), deadline: Instant::now() + patience, maybe_done: false }
    }

    /// Time until the deadline.
    pub fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }

    /// Takes the error of a try, and returns when the next one is due.
    ///
    /// # Errors
    /// [`CallError`] if there is no next one. It is [`CallError::Unknown`] if any try was, whatever the last
    /// one says.
    pub async fn wait_after(&mut self, error: CallError) -> Result<(), CallError> {
        self.maybe_done |= matches!(error, CallError::Unknown(_));
        if !self.keyed || Instant::now() >= self.deadline {
            let doubtful = self.maybe_done && matches!(error, CallError::Rejected { .. });
            return Err(if doubtful { CallError::Unknown(error.to_string()) } else { error });
        }
        time::sleep(PAUSE).await;
        Ok(())
    }
}
