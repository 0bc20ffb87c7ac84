//! Raft3D: printers, rolls of filament, and print jobs that use them up.
//!
//! All of it is state of group 0, because jobs refer to printers and filaments. Beside the four files of
//! every app: [`admin`] (who leads, and moving that), [`snapshots`] (readable copies of the state in the
//! data folder), [`exposition`] (measurements).

pub mod admin;
pub mod command;
pub mod exposition;
mod given;
pub mod query;
mod reads;
pub mod routes;
pub mod snapshots;
mod state;

use platform::app::{App, Home};
use prometheus_client::metrics::counter::Counter;
pub use state::State;

/// The entry of Raft3D in [`crate::APPS`].
pub static APP: App = App {
    name: "raft3d",
    number: 1,
    home: Home::Meta,
    machine: |_| Box::new(State::default()),
    routes: routes::routes,
    budget_bytes: Some(command::MAX_HELD_BYTES),
    measure: Some(|cluster, registry| Box::pin(exposition::measure(cluster, registry))),
    bind: None,
    service: Some(|cluster| Box::pin(snapshots::run(cluster))),
    parts: None,
    check_settings: Some(snapshots::check_settings),
    openapi: Some(include_str!("openapi.json")),
};

/// What a node counts of Raft3D.
#[derive(Default)]
pub struct Counts {
    /// Requests to its routes.
    pub requests: Counter,
    /// Readable snapshots written.
    pub snapshots: Counter,
}
