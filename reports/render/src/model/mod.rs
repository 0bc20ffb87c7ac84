//! What a report is made of: plain data, no behaviour. Writers fill it, renderers read it.
//! The JSON form of [`Report`] is `report.json`. [`SCHEMA_VERSION`] rises if a reader of an older file would notice.

mod breakdown;
mod judged;
mod knee;
mod load;
mod load_detail;
mod slo;

pub use breakdown::{ByteCount, LimitResult, LoadResults, RequestFigures, StepBreakdown, Transfer};
pub use judged::Judged;
pub use knee::{Knee, KneeRule};
pub use load::*;
pub use load_detail::*;
pub use slo::{SloFigure, SloLimit};

pub use crate::smallest::SmallestCase;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Version of the JSON form of [`Report`].
pub const SCHEMA_VERSION: u32 = 1;

/// One run of the main job, or the half of it that was asked for.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// [`SCHEMA_VERSION`] of the program that wrote it.
    pub schema_version: u32,
    /// Where and from what the figures come.
    pub build: BuildInfo,
    /// When the run began, RFC 3339 in UTC.
    pub started_at: String,
    /// Wall time of the whole run.
    pub elapsed_seconds: f64,
    /// True when the run was interrupted, so that the halves hold only what ran.
    pub interrupted: bool,
    /// Does it stay correct? `None` when this half was not asked for.
    pub simulation: Option<SimulationReport>,
    /// How fast is it? `None` when this half was not asked for.
    pub load: Option<LoadReport>,
}

/// The program and the machine behind a figure.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BuildInfo {
    /// Commit the program was built from, short form, or `unknown`.
    pub commit: String,
    /// True when the work tree had changes at build time.
    pub dirty: bool,
    /// `release` or `debug`.
    pub profile: String,
    /// Cargo features that change what is measured, for example `sim`.
    pub features: Vec<String>,
    /// Number of processors the run could use.
    pub cpus: usize,
    /// Operating system and architecture, for example `linux x86_64`.
    pub platform: String,
}

/// Result of a sweep over seeds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SimulationReport {
    /// Name of the scenario.
    pub scenario: String,
    /// First seed of the sweep.
    pub first_seed: u64,
    /// Seeds that were asked for.
    pub seeds_requested: u64,
    /// One entry for each seed that ran, in seed order.
    pub seeds: Vec<SeedResult>,
    /// Wall time of the sweep.
    pub elapsed_seconds: f64,
    /// Seeds that ran at a time.
    pub jobs: usize,
    /// Which faults were drawn: `swarm`, `disk`, …; empty where a scenario has none to choose from.
    #[serde(default)]
    pub profile: String,
    /// What a campaign of this kind has to show, or it shows nothing.
    #[serde(default)]
    pub expected: Expected,
    /// Seeds of a long campaign that held and are only summed up here, not in `seeds`.
    #[serde(default)]
    pub folded: Option<Folded>,
    /// Memory that the campaign took, where it was watched.
    #[serde(default)]
    pub memory: Option<MemoryUse>,
    /// The part of a campaign that this is; `None` for a whole one.
    #[serde(default)]
    pub shard: Option<Shard>,
    /// Shards of a merged campaign that nothing came from, or that did not come to their end.
    #[serde(default)]
    pub missing_shards: Vec<u64>,
    /// Which known bugs the simulation finds, if the campaign was told.
    #[serde(default)]
    pub score: Option<DetectionScore>,
}

/// What campaigns keep of a `mutants.json`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DetectionScore {
    /// Commit at which it was measured, which need not be the campaign's.
    pub commit: String,
    /// By name of a known bug, whether it was found.
    pub bugs: BTreeMap<String, bool>,
}

/// Seeds that held, summed up.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Folded {
    /// How many.
    pub seeds: u64,
    /// Their simulated time.
    pub simulated_seconds: f64,
    /// Their events.
    pub events: u64,
    /// Their operations.
    pub operations: OperationCounts,
    /// Their elections.
    pub elections: u64,
    /// Their faults, by kind.
    pub faults: BTreeMap<String, FoldedFault>,
    /// States that they reached: how often, and in how many seeds.
    pub reached: BTreeMap<String, (u64, u64)>,
    /// The worst of them.
    #[serde(default)]
    pub extremes: Extremes,
}

/// A fault kind over folded seeds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FoldedFault {
    /// How often it was planned.
    pub armed: u64,
    /// How often it was injected.
    pub fired: u64,
    /// How often a machine could notice it.
    pub bit: u64,
    /// Seeds in which it fired.
    pub seeds: u64,
}

/// Resident memory of a campaign's processes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemoryUse {
    /// The campaign's own process, at most.
    pub own_peak_bytes: u64,
    /// The campaign's own process, at the end.
    pub own_last_bytes: u64,
    /// A worker process with its programs and snapshots, at most; 0 where seeds ran on threads.
    pub worker_peak_bytes: u64,
    /// A worker process after its last seed.
    pub worker_last_bytes: u64,
    /// Worker processes that died or were killed.
    pub worker_deaths: u64,
}

/// What must have happened in a campaign at least once.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Expected {
    /// Fault kinds that must have bitten.
    pub faults: Vec<String>,
    /// States that must have been reached, as `sometimes!` and `reachable!` in the code name them; and the
    /// campaign's [gaps](Expected::gaps).
    pub states: Vec<String>,
    /// Where coverage points stand, by name. Those that are not among `states` are reported, and need not be reached.
    #[serde(default)]
    pub places: BTreeMap<String, CodePlace>,
}

/// A line of the sources.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct CodePlace {
    /// Path from the repository's root.
    pub file: String,
    /// Counted from 1.
    pub line: u32,
}

/// What one seed did.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SeedResult {
    /// Decides everything that is random in the run.
    pub seed: u64,
    /// How it ended.
    pub verdict: SeedVerdict,
    /// Simulated time that passed.
    pub simulated_seconds: f64,
    /// Wall time it took.
    pub wall_seconds: f64,
    /// Hash over every event of the run, hexadecimal: one seed, one hash.
    pub event_hash: String,
    /// Events behind the hash.
    pub events: u64,
    /// Client operations by outcome.
    pub operations: OperationCounts,
    /// Leaders elected.
    pub elections: u64,
    /// By kind of operation (`reads`, `writes`), the longest time without a success.
    #[serde(default)]
    pub outages: BTreeMap<String, Outage>,
    /// By kind of fault, the longest time without a write during one such fault and the recovery from it.
    #[serde(default)]
    pub outage_seconds: BTreeMap<String, f64>,
    /// What was injected, by fault kind.
    pub faults: Vec<FaultCount>,
    /// States of `sometimes!` and `reachable!` that were reached, and how often.
    #[serde(default)]
    pub reached: BTreeMap<String, u64>,
    /// `buggify!` sites that fired, and how often.
    #[serde(default)]
    pub buggified: BTreeMap<String, u64>,
    /// What nodes logged, and how often; only where an explanation asks for it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub logged: BTreeMap<String, u64>,
    /// Violations found, the first one first. Empty unless the verdict is `Violated`.
    pub violations: Vec<ViolationReport>,
    /// The law that was broken first, more exactly than its judge's name says it: a panic's place is part of it. Empty
    /// where that is not known.
    #[serde(default)]
    pub law: String,
    /// The smallest plan that breaks the same law, if one was looked for.
    #[serde(default)]
    pub smallest: Option<SmallestCase>,
    /// Why the harness itself failed. Only with `HarnessFault`.
    pub harness_fault: Option<String>,
    /// The command that replays this seed.
    pub replay: String,
    /// Files saved for a failing seed (event log, history, plan).
    pub artifacts: Vec<String>,
    /// What happened when, for the timeline. Kept for failing seeds and for the first seed only.
    pub timeline: Option<Timeline>,
}

/// How a seed ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SeedVerdict {
    /// Every judge is content.
    #[default]
    Held,
    /// A judge found a broken law.
    Violated,
    /// The harness failed; says nothing about the cluster.
    HarnessFault,
}

/// Client operations of a run by outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationCounts {
    /// Answered with success.
    pub ok: u64,
    /// Refused, without effect.
    pub rejected: u64,
    /// No answer: may or may not have taken effect.
    pub unknown: u64,
}

/// How often a fault kind was injected.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultCount {
    /// Kind, for example `cut_symmetric`.
    pub kind: String,
    /// How often it was planned.
    #[serde(default)]
    pub armed: u64,
    /// Started on at least one machine.
    pub fired: u64,
    /// Changed something that a node could observe (held a segment, killed a running node, lost a write).
    pub bit: u64,
}

/// One broken law.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct ViolationReport {
    /// Judge that found it, for example `durability`.
    pub judge: String,
    /// Simulated time, if the judge can tell.
    pub at_seconds: Option<f64>,
    /// What was seen and what the law asks, in one or a few sentences.
    pub evidence: String,
    /// The code that says so: a mark, a panic, or the judge. `None` if it is not known.
    #[serde(default)]
    pub place: Option<CodePlace>,
    /// Of a history that is not linearizable: the operations that no order explains, in the order of their calls.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub window: Vec<WindowOperation>,
}

/// An operation that contradicts others.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WindowOperation {
    /// Client that called.
    pub client: u32,
    /// Its number in the history.
    pub id: u64,
    /// When it was called.
    pub begin_ns: u64,
    /// When it was answered.
    pub end_ns: u64,
    /// Call and answer in words.
    pub text: String,
}

/// What happened when in one seed. All times in simulated seconds from the start of the run.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Timeline {
    /// Length of the run.
    pub end_seconds: f64,
    /// Names of the nodes, in lane order.
    pub nodes: Vec<String>,
    /// Faults as bands.
    pub faults: Vec<FaultBand>,
    /// Leaderships as bars.
    pub leaderships: Vec<Leadership>,
    /// Client operations as dots.
    pub operations: Vec<OperationDot>,
}

/// A time in which no operation of a kind succeeded.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Outage {
    /// The last success before it, or the start of the load.
    pub from_seconds: f64,
    /// The first success after it, or the end of the load.
    pub to_seconds: f64,
    /// Kinds of faults that were under way.
    pub faults: Vec<String>,
}

/// The worst of many seeds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Extremes {
    /// Seeds and their wall seconds, the slowest one first.
    pub slowest: Vec<(u64, f64)>,
    /// By kind of operation (`reads`, `writes`) the longest outage, and its seed.
    pub outages: BTreeMap<String, (u64, Outage)>,
    /// By kind of fault, the longest of [`SeedResult::outage_seconds`], and its seed.
    #[serde(default)]
    pub by_fault: BTreeMap<String, (u64, f64)>,
}

/// One of the equal parts of a campaign: every `of`th seed, beginning with the `number`th.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Shard {
    /// Which one, from 1 on.
    pub number: u64,
    /// How many there are.
    pub of: u64,
    /// Seeds of the whole campaign; `None` if each shard goes on for a time.
    pub seeds: Option<u64>,
}

/// A fault from its start to its end.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct FaultBand {
    /// Kind, for example `cut_symmetric`.
    pub kind: String,
    /// Nodes it hits.
    pub nodes: Vec<String>,
    /// When it began.
    pub from_seconds: f64,
    /// When it ended.
    pub to_seconds: f64,
}

/// A node leading a raft group.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Leadership {
    /// Node name.
    pub node: String,
    /// Raft group.
    pub group: u64,
    /// The term that it led in.
    pub term: u64,
    /// When it began.
    pub from_seconds: f64,
    /// When it ended.
    pub to_seconds: f64,
}

/// A client operation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct OperationDot {
    /// When it began.
    pub at_seconds: f64,
    /// How long it took, in milliseconds.
    pub latency_ms: f64,
    /// `ok`, `rejected` or `unknown`.
    pub outcome: String,
    /// True for a write.
    pub write: bool,
}
