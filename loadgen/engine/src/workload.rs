//! What the arrivals of a run send.

use crate::ScenarioSource;
use http::Method;

/// What the arrivals of a run send; by default `GET /`.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Workload {
    /// The same request every time. Any 2xx is a success.
    Request(SingleRequest),
    /// Scenarios, mixed by weight.
    Scenarios(Vec<ScenarioSource>),
    /// Writes to the API of RaftMetrics, which are read back after the load.
    Metrics {
        /// How many series the writes are spread over.
        series: usize,
    },
}

impl Default for Workload {
    fn default() -> Self {
        Self::Request(SingleRequest::default())
    }
}

/// A request that is sent as it is: unlike in a scenario, `${…}` is plain text.
#[derive(Clone, Debug, Default)]
pub struct SingleRequest {
    /// `GET` by default.
    pub method: Method,
    /// Path and query, below the target's own path. Only spaces, control characters and non-ASCII text are
    /// percent-encoded.
    pub path: String,
    /// Unless a header sets the content type, it is JSON if the body parses as JSON, and a form otherwise.
    pub body: Option<Vec<u8>>,
}
