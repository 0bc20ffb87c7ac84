//! What a caller implements to serve arrivals itself, in any protocol.

use super::Arrival;
use futures::future::BoxFuture;
use std::fmt::Debug;
use std::time::Duration;

/// A workload of the caller's own; see [`Workload::Driver`](crate::Workload::Driver).
pub trait Driver: Debug + Send + Sync {
    /// A new user. Called on the run's runtime, when the user takes its first arrival.
    fn user(&self, number: usize) -> Box<dyn User>;

    /// Whether requests of this name write. Only writes count for the outage of a fault.
    fn is_write(&self, _request: &str) -> bool {
        true
    }

    /// How long the end of a step waits for arrivals that are under way. Users enforce timeouts themselves.
    fn longest_arrival(&self, request_timeout: Duration) -> Duration {
        request_timeout
    }
}

/// Serves one arrival at a time.
pub trait User: Send {
    /// Sends the arrival's requests, and records each with [`Arrival::record`].
    fn serve<'a>(&'a mut self, arrival: &'a mut Arrival<'_>) -> BoxFuture<'a, ()>;

    /// The load is over.
    fn finish(&mut self) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }
}
