//! MetricStream: batches of tagged metrics, queries over them, and windows of time.
//!
//! Beside the four files of every app: [`ingest`] (from a batch's bytes to commands), [`columns`] (points on the
//! disk), [`index`] (series by name and tags), `definitions` (series by what they are), [`accumulator`] (what
//! points sum up to), [`rollup`] (panes of time), [`ages`] (what is too old, or too far in the future), `read` and
//! `sums` (answers from blocks), [`front`] (what a node keeps for its listener: limits and counts), `follow`
//! (points as they come, for copies), `export` and [`export_files`] (`metrics.jsonl`), [`queue`] (message queues in
//! and out), `sources` (how far those are), `slice` and `feed` (points on their way to the column store),
//! [`search`] (queries over HTTP), `send` (a batch's parts on their way to their groups), [`settings`],
//! `restore` (the state from its rows), `expiry` (series whose points are gone), `answers` (long ones over HTTP).

pub mod accumulator;
pub mod ages;
mod answers;
pub mod columns;
pub mod command;
mod definitions;
mod expiry;
mod export;
pub mod export_files;
#[cfg(feature = "duckdb")]
pub mod feed;
mod follow;
pub mod front;
pub mod index;
pub mod ingest;
pub mod query;
pub mod queue;
mod read;
mod restore;
pub mod rollup;
pub mod routes;
pub mod search;
mod send;
pub mod settings;
mod slice;
mod sources;
mod state;
mod sums;

#[cfg(test)]
mod tests;
mod windows;

use platform::app::{App, Home};
pub use state::{BLOCK, State};

/// MetricStream. A static, because its own futures name it.
pub static APP: App = App {
    name: "metricstream",
    number: 2,
    home: Home::Partitions,
    machine: |sizes| Box::new(State::new(sizes.block_points)),
    routes: search::routes,
    budget_bytes: Some(command::MAX_HELD_BYTES),
    measure: Some(|cluster, registry| Box::pin(routes::measure(cluster, registry))),
    bind: None,
    service: Some(|cluster| Box::pin(front::serve(cluster))),
    #[cfg(feature = "duckdb")]
    parts: Some(|parts| feed::TABLE.add_to(parts)),
    #[cfg(not(feature = "duckdb"))]
    parts: None,
    check_settings: Some(settings::completed),
    openapi: Some(include_str!("openapi.json")),
};
