//! `[faults]`.

use super::machine::ProbeSpec;
use schemars::JsonSchema;
use seedstorm_workloads::spec::{List, Time};
use serde::Deserialize;

/// What goes wrong.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, expecting = "a table [faults]")]
pub(crate) struct FaultsSpec {
    /// Kinds of faults, and the groups network, process, slow, partition, disk, clock and damage, and techniques or
    /// their classes, such as sites, calls, time, upgrades and operations. By default all but clock and damage.
    pub(crate) kinds: Option<List<String>>,
    /// Kinds, groups and techniques that are never drawn, such as `time` or `disk`.
    pub(crate) without: Option<List<String>>,
    /// For how long faults begin; by default as long as each technique needs, up to 20s.
    pub(crate) duration: Option<Time>,
    /// The longest time that one fault lasts, or that a clock is set back by; 10m by default.
    pub(crate) longest: Option<Time>,
    /// How long the system may take to start, and to serve again after the faults; 60s by default.
    pub(crate) recovery: Option<Time>,
    /// Holds for the machine that leads, at which half of the faults then aim. A command may print its name instead.
    pub(crate) leader: Option<ProbeSpec>,
    /// Injects the faults while the machines first start, and runs the workload afterwards.
    pub(crate) at_start: bool,
    /// Whether most seeds spare a program that starts again the work of its first start; true by default.
    pub(crate) reuse_starts: Option<bool>,
    /// Whether most seeds boot from the disks that jobs and entry scripts have once left; true by default.
    pub(crate) keep_disks: Option<bool>,
    pub(crate) file_system: FileSystem,
    /// Faults at a moment that a program's own doing marks.
    pub(crate) trigger: Vec<TriggerSpec>,
}

/// What survives a power loss.
#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum FileSystem {
    /// As in its ordered mode.
    #[default]
    Ext4,
    /// The least that POSIX promises.
    Posix,
}

/// A fault of one second, right after one of write, sync, rename and log.
#[derive(Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a table [[faults.trigger]]")]
pub(crate) struct TriggerSpec {
    pub(crate) kind: TriggeredFault,
    /// The machines to watch; all by default.
    pub(crate) machine: Option<String>,
    /// A write to a matching path, such as "*.wal".
    pub(crate) write: Option<String>,
    /// A sync of a matching path.
    pub(crate) sync: Option<String>,
    /// A rename from or to a matching path.
    pub(crate) rename: Option<String>,
    /// A line of output that contains this.
    pub(crate) log: Option<String>,
    /// The seed picks one of so many first occurrences; 5 by default.
    pub(crate) among: Option<u64>,
}

#[derive(Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum TriggeredFault {
    Crash,
    PowerLoss,
    Pause,
}
