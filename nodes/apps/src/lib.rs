//! The replicated state machines and their routes, one folder each, all folders shaped alike:
//! `command` (what the log holds), `state` (what applying it does), `query`, `routes`, and in `mod` the
//! [`App`] that ties them together.
//!
//! | module | what it holds |
//! |---|---|
//! | [`distri`] | Distri (group 0) |
//! | [`raft3d`] | Raft3D (group 0) |
//! | [`raftmetrics`] | RaftMetrics (groups 1 and up) |
//! | [`analytics`] | Distributed Analytics (groups 1 and up) |
//! | [`metricstream`] | MetricStream (groups 1 and up) |
//! | [`metrics_path`] | `/metrics`, which two of them share |

pub mod analytics;
pub mod distri;
pub mod metrics_path;
pub mod metricstream;
pub mod raft3d;
pub mod raftmetrics;

use platform::{App, Catalogue, Parts};

/// All apps. A new one is a folder, and a line here.
pub const APPS: &[&App] =
    &[&raftmetrics::APP, &analytics::APP, &metricstream::APP, &raft3d::APP, &distri::APP];

/// What a node serves.
pub static CATALOGUE: Catalogue = Catalogue {
    apps: APPS,
    shared_routes: metrics_path::routes,
    shared_openapi: include_str!("metrics_path/openapi.json"),
};

/// What the apps are started with where nobody says more.
pub fn parts() -> Parts {
    APPS.iter().filter_map(|app| app.parts).fold(Parts::default(), |parts, add| add(parts))
}

#[cfg(test)]
mod tests;
