//! `[[invariant]]`.

use schemars::JsonSchema;
use seedstorm_workloads::spec::{CommandLine, Text};
use serde::Deserialize;

/// A rule, as a command or in SQL.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a table [[invariant]]")]
pub(crate) struct InvariantSpec {
    /// The rule, for reports.
    pub(crate) name: String,
    /// Exits with 0 if the rule holds, and with 75 if it cannot tell.
    pub(crate) command: Option<CommandLine>,
    /// A query for the PostgreSQL of `machine`. The rule holds if it gives no rows.
    pub(crate) sql: Option<String>,
    #[serde(default)]
    pub(crate) when: When,
    /// The machines to run it on. By default it has one of its own, which no fault hits.
    pub(crate) machine: Option<String>,
    /// For `sql`. By default that of a postgres workload on the machine, or its PGPORT, or 5432.
    pub(crate) port: Option<u16>,
    /// For `sql`. By default that of a postgres workload on the machine, or its POSTGRES_USER or PGUSER.
    pub(crate) user: Option<String>,
    /// For `sql`. By default that of a postgres workload on the machine, or its POSTGRES_PASSWORD or PGPASSWORD.
    pub(crate) password: Option<Text>,
    /// For `sql`. By default that of a postgres workload on the machine, or its POSTGRES_DB or PGDATABASE.
    pub(crate) database: Option<String>,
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
