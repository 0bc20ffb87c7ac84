//! `[[job]]`, and the `first_start` of a machine.

use super::machine::{Files, MachineSpec, OnExit};
use schemars::JsonSchema;
use seedstorm_workloads::spec::{CommandLine, List, Text};
use serde::Deserialize;
use std::collections::BTreeMap;

/// A command that runs once, to its end, before the workload. It has a machine of its own, which no fault hits.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a table [[job]]")]
pub(crate) struct JobSpec {
    /// What it prints is ${output:NAME}.
    pub(crate) name: String,
    /// It must exit with 0. By default what its image runs.
    pub(crate) command: Option<CommandLine>,
    /// In place of the image's command, behind its entry point.
    pub(crate) arguments: Option<Vec<Text>>,
    /// Machines that must be ready, jobs that must have ended, and ports such as "db:5432" that must be open.
    #[serde(default)]
    pub(crate) after: List<String>,
    /// Its environment.
    #[serde(default)]
    pub(crate) env: BTreeMap<String, Text>,
    pub(crate) files: Option<Files>,
    /// Paths on its machine, with the files or directories of yours that are shown there.
    #[serde(default)]
    pub(crate) mounts: BTreeMap<String, String>,
    /// Its image: a name such as "postgres:16", or an archive or a directory beside this file.
    pub(crate) image: Option<String>,
    /// Its working directory: that of this file, or the image's.
    pub(crate) directory: Option<String>,
    /// Its user: a number, a name in its image, or "USER:GROUP". By default 1000, or the image's.
    pub(crate) user: Option<Text>,
}

impl JobSpec {
    /// The table of the machine that it runs on.
    pub(crate) fn as_machine(&self) -> MachineSpec {
        MachineSpec {
            name: self.name.clone(),
            command: self.command.clone(),
            after: self.after.clone(),
            env: self.env.clone(),
            files: self.files.clone(),
            mounts: self.mounts.clone(),
            image: self.image.clone(),
            directory: self.directory.clone(),
            user: self.user.clone(),
            arguments: self.arguments.clone(),
            was_container: false,
            on_exit: OnExit::Done,
            count: None,
            spare: None,
            aliases: List::default(),
            first_start: None,
            after_start: None,
            upgrade: None,
            ready: None,
            setup: None,
            cores: None,
            memory_mib: None,
            max_processes: None,
            max_open_files: None,
            compute_limit: None,
            host_processor: None,
            stop_signal: None,
            external: false,
        }
    }
}

/// What a command gets until its machine has been ready once, such as the flag that founds a cluster.
#[derive(Clone, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, expecting = "a table such as { words = [\"--bootstrap\"] }")]
pub(crate) struct FirstStartSpec {
    /// They follow the command.
    pub(crate) words: Vec<Text>,
    /// Variables that are added or changed.
    pub(crate) env: BTreeMap<String, Text>,
    /// The one machine of the group that gets them; by default all do.
    pub(crate) machine: Option<String>,
}
