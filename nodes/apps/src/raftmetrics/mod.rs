//! RaftMetrics: named series of numbers, their values in insertion order and their aggregates.
//!
//! Beside the four files of every app: [`sketch`] (quantiles from logarithmic buckets), [`series`] (one
//! metric), [`exposition`] (Prometheus text).

pub mod command;
pub mod exposition;
pub mod query;
pub mod routes;
pub mod series;
pub mod sketch;
mod state;

use platform::app::{App, Home};
pub use state::State;

/// RaftMetrics, the founder of the partitions. A static, because its own futures name it.
pub static APP: App = App {
    name: "raftmetrics",
    number: 0,
    home: Home::Partitions,
    machine: |_| Box::new(State::default()),
    routes: routes::routes,
    budget_bytes: Some(command::MAX_HELD_BYTES),
    measure: Some(|cluster, registry| Box::pin(exposition::measure(cluster, registry))),
    bind: None,
    service: None,
    parts: None,
    check_settings: None,
    openapi: Some(include_str!("openapi.json")),
};
