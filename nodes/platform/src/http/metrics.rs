//! What a node measures about itself.

use axum::extract::{MatchedPath, Request};
use http::StatusCode;
use prometheus_client::encoding::{EncodeLabelSet, EncodeLabelValue, LabelValueEncoder};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::histogram::{Histogram, exponential_buckets};
use prometheus_client::registry::Registry;
use rt::time::Instant;
use std::fmt;
use std::hash::{Hash, Hasher};

/// What `seedstorm_http_requests` counts by.
#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RequestLabels {
    route: Pattern,
    method: &'static str,
    status: u16,
}

/// A route's pattern, shared with the router: no label grows with what users send.
#[derive(Clone, Debug)]
struct Pattern(Option<MatchedPath>);

impl Pattern {
    fn as_str(&self) -> &str {
        self.0.as_ref().map_or("unmatched", MatchedPath::as_str)
    }
}

impl PartialEq for Pattern {
    fn eq(&self, other: &Self) -> bool {
        self.as_str() == other.as_str()
    }
}

impl Eq for Pattern {}

impl Hash for Pattern {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.as_str().hash(state);
    }
}

impl EncodeLabelValue for Pattern {
    fn encode(&self, encoder: &mut LabelValueEncoder<'_>) -> fmt::Result {
        EncodeLabelValue::encode(&self.as_str(), encoder)
    }
}

/// A node's own measurements.
#[derive(Clone, Debug)]
pub struct NodeMetrics {
    requests: Family<RequestLabels, Counter>,
    request_seconds: Histogram,
}

impl Default for NodeMetrics {
    fn default() -> Self {
        // 100 µs to 6.5 s.
        let buckets = exponential_buckets(0.0001, 2.0, 17);
        NodeMetrics { requests: Family::default(), request_seconds: Histogram::new(buckets) }
    }
}

impl NodeMetrics {
    /// Puts them into a registry, to be encoded.
    pub fn register(&self, registry: &mut Registry) {
        registry.register("seedstorm_http_requests", "HTTP requests answered", self.requests.clone());
        let help = "Time from headers read to answer ready";
        registry.register("seedstorm_http_request_seconds", help, self.request_seconds.clone());
    }

    /// Counts a request that was answered.
    pub(super) fn observe(&self, measured: Measured, status: StatusCode) {
        let Measured { began, route, method } = measured;
        self.requests.get_or_create(&RequestLabels { route, method, status: status.as_u16() }).inc();
        self.request_seconds.observe(began.elapsed().as_secs_f64());
    }
}

/// A request that is under way.
pub(super) struct Measured {
    began: Instant,
    route: Pattern,
    method: &'static str,
}

impl Measured {
    /// Begins now, and takes the pattern out of the request: nobody else needs it, and the next extension finds room.
    pub(super) fn begin(request: &mut Request) -> Self {
        let route = Pattern(request.extensions_mut().remove::<MatchedPath>());
        // A label must not grow with what users send.
        let known = ["GET", "POST", "PUT", "DELETE", "HEAD", "OPTIONS", "PATCH"];
        let method = known.into_iter().find(|known| *known == request.method().as_str()).unwrap_or("other");
        Measured { began: Instant::now(), route, method }
    }
}
