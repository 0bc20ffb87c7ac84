//! `[[invariant]]`.

use schemars::JsonSchema;
use seedstorm_workloads::spec::CommandLine;
use serde::Deserialize;

/// A command that exits with 0 if a rule holds, and with 75 if it cannot tell.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a table [[invariant]]")]
pub(crate) struct InvariantSpec {
    /// The rule, for reports.
    pub(crate) name: String,
    pub(crate) command: CommandLine,
    #[serde(default)]
    pub(crate) when: When,
    /// The machines to run it on. By default it has one of its own, which no fault hits.
    pub(crate) machine: Option<String>,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum When {
    /// Every second while faults last, and at the end.
    Always,
    /// At the end, when the system has recovered.
    #[default]
    Finally,
}
