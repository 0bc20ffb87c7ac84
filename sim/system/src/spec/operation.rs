//! `[[operation]]`, and the `upgrade` of a machine.

use super::machine::Files;
use schemars::JsonSchema;
use seedstorm_workloads::spec::{CommandLine, Text};
use serde::Deserialize;
use std::collections::BTreeMap;

/// The next version of a machine. What it does not name stays as it is, and so does the disk.
#[derive(Clone, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, expecting = "a table such as { env = { VERSION = \"2\" } }")]
pub(crate) struct UpgradeSpec {
    pub(crate) command: Option<CommandLine>,
    /// In place of the image's command, behind its entry point.
    pub(crate) arguments: Option<Vec<Text>>,
    /// Variables that are added or changed.
    pub(crate) env: BTreeMap<String, Text>,
    /// Files that are added or changed.
    pub(crate) files: Option<Files>,
    pub(crate) image: Option<String>,
    /// The first version can take over again from this one.
    pub(crate) downgrade: bool,
}

/// Something that operators do. It is drawn, minimized and replayed like a fault, and other faults land inside it.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a table [[operation]]")]
pub(crate) struct OperationSpec {
    pub(crate) name: String,
    /// The seed picks one of these. Commands run there, and ${host} is its address.
    pub(crate) machine: Option<String>,
    /// Runs once, and may fail.
    pub(crate) command: Option<CommandLine>,
    /// In place of a command. One follows the other, and each command is repeated until it exits with 0.
    #[serde(default)]
    pub(crate) steps: Vec<StepSpec>,
    /// It restores a back-up, so what clients do while it runs may be undone.
    #[serde(default)]
    pub(crate) rewinds: bool,
    /// Whether it may run while another one does, or twice at once. By default it may, unless it stops or starts machines.
    pub(crate) overlap: Option<bool>,
}

/// One of command, stop, wipe and start.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, expecting = "a table such as { stop = \"${name}\" }")]
pub(crate) struct StepSpec {
    pub(crate) command: Option<CommandLine>,
    /// The machines to run the command on, one after the other; by default that of the operation.
    pub(crate) machine: Option<String>,
    /// These machines' programs are asked to end, and stay down. Commands can still run there.
    pub(crate) stop: Option<String>,
    /// The same, and their disks become empty.
    pub(crate) wipe: Option<String>,
    /// These machines' programs start.
    pub(crate) start: Option<String>,
    /// Words that follow their command from this start on.
    pub(crate) words: Vec<Text>,
    /// Variables that they have from this start on.
    pub(crate) env: BTreeMap<String, Text>,
}
