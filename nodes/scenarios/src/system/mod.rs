//! The systems, each in a directory with all that its scenario needs: its knobs, what nodes are started with, its
//! clients, and its checkers.
//!
//! | module | what its clients do | what is checked |
//! |---|---|---|
//! | [`raftmetrics`] | append to series, read values and aggregates | durability, exactly once, conservation, real-time reads, append order |
//! | [`metricstream`] | post batches, count, read windows and statistics | durability, exactly once, conservation, real-time reads |
//! | [`raft3d`] | open shops, print jobs, move the leadership | linearizability of each shop, conservation of weights, durability |
//! | [`distri`] | fill collections with documents, change and delete them, by ranges too; encrypt | linearizability of each collection, durability, exactly once, conservation |
//! | [`analytics`] | insert in three forms, ask for averages | durability, exactly once, conservation, real-time reads |
//!
//! A new one is a directory here, and its two lines below.

pub mod analytics;
mod cut;
pub mod distri;
pub mod metricstream;
pub mod raft3d;
pub mod raftmetrics;
mod tries;

use crate::scenario::System;

/// All systems. The first one is that of the scenarios that are not called after a system.
pub const SYSTEMS: &[&dyn System] = &[
    &raftmetrics::RaftMetrics,
    &metricstream::MetricStream,
    &raft3d::Raft3d,
    &analytics::Analytics,
    &distri::Distri,
];
