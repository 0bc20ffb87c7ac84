//! What was seen over the time of a load beside rates and percentiles. How it is kept small is in `slices`.

use super::Leadership;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A run in slices of equal length, which grow longer as it does, so that their number is bounded.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LoadDetail {
    /// A slice is 2 to this power seconds long.
    pub doublings: u8,
    /// From the beginning of the load, without gaps.
    pub slices: Vec<LoadSlice>,
    /// From the first to the last time that a node said it led; of each group, the earliest first.
    pub leaderships: Vec<Leadership>,
}

/// Some seconds of a load.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoadSlice {
    /// Successes by their intended latency: key `k` counts those from 2^k to below 2^(k+1) microseconds.
    pub latencies: BTreeMap<u8, u64>,
    /// The highest reading of each series. What was not measured is missing.
    pub gauges: BTreeMap<Gauge, BTreeMap<String, u64>>,
}

/// What is read once a second.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Gauge {
    /// Requests `in flight` and `queued`.
    Requests,
    /// Failures in a second, by cause.
    Errors,
    /// Processor use of the generator and the nodes; 100 is one processor.
    CpuPercent,
    /// How late the pacer woke, at worst.
    PacerLagUs,
    /// Mean time from proposing an entry to its commit, by node.
    CommitUs,
    /// Mean time to write and sync the log, by node.
    FsyncUs,
}

/// What became of a group whose leader a fault hit, from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NewLeader {
    /// Its leader outlasted the fault.
    Unchanged,
    /// The leader of a later term was first seen this many microseconds after the fault began.
    AfterUs(u64),
    /// None was seen before the next fault or the end.
    NotSeen,
}
