//! Distributed Analytics: values under a partition key, averaged over all partitions.
//!
//! Beside the four files of every app: [`wire`] (bincode, Protobuf or JSON, by content type), [`gather`]
//! (all partitions asked at once, with a deadline), and `feed` (rows on their way to the column store, where
//! DuckDB is compiled in).

pub mod command;
#[cfg(feature = "duckdb")]
pub mod feed;
pub mod gather;
pub mod query;
pub mod routes;
mod state;
pub mod wire;

#[cfg(test)]
mod tests;

use platform::app::{App, Home};
use platform::column_store;
pub use state::State;

/// Distributed Analytics. A static, because its own futures name it.
pub static APP: App = App {
    name: "analytics",
    number: 1,
    home: Home::Partitions,
    machine: |sizes| Box::new(State::new(sizes.chunk_rows)),
    routes: routes::routes,
    budget_bytes: None,
    measure: None,
    bind: None,
    service: None,
    #[cfg(feature = "duckdb")]
    parts: Some(|parts| feed::TABLE.add_to(parts)),
    #[cfg(not(feature = "duckdb"))]
    parts: None,
    check_settings: Some(column_store::settings::check),
    openapi: Some(include_str!("openapi.json")),
};
