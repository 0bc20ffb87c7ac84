//! What the arrivals of a run send.

use crate::ScenarioSource;
use crate::browsing::shown_path;
use crate::measurement::Driver;
use goose::goose::Scenario;
use http::Method;
use std::fmt;
use std::sync::Arc;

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
    /// Scenarios that were written for goose: each arrival runs one transaction.
    Goose(GooseScenarios),
    /// Whatever a caller's own users do, in any protocol. It needs no targets.
    Driver(Arc<dyn Driver>),
}

impl Workload {
    /// What reports call the writes of [`Workload::Metrics`].
    pub(crate) const METRICS_REQUEST: &str = "POST /metrics";
}

/// The scenarios that would be registered with a `GooseAttack`.
#[derive(Clone)]
pub struct GooseScenarios(pub Vec<Scenario>);

impl fmt::Debug for GooseScenarios {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.0.iter().map(|scenario| &scenario.name)).finish()
    }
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

impl SingleRequest {
    /// What reports call it.
    pub(crate) fn name(&self) -> String {
        format!("{} /{}", self.method, shown_path(self.path.strip_prefix('/').unwrap_or(&self.path)))
    }
}
