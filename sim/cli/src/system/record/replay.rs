//! The visit on a fresh system, as a dry run that shows each reply.

use anyhow::Context;
use seedstorm_load::walk::{Recheck, Replayed};
use seedstorm_system::visit::{ONLY_ONCE, REPLIES};
use serde_json::Value;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::Path;
use std::process::Stdio;
use tempfile::NamedTempFile;

pub(super) struct Replay {
    /// How many steps do not repeat, or `None` if the dry run has failed in another way.
    pub(super) failed: Option<usize>,
    /// A campaign can use the visit, since no step fails that writes or that another needs.
    pub(super) is_usable: bool,
    /// Both by step.
    pub(super) names: Vec<String>,
    pub(super) replies: Vec<Replayed>,
    /// The writes that are answered in another way than in the visit, as by a refusal with a 200.
    pub(super) unlike: Vec<usize>,
}

impl Replay {
    pub(super) fn of(
        file: &Path,
        recheck: &Recheck,
        variables: &BTreeMap<&String, &String>,
    ) -> anyhow::Result<Self> {
        Self::with(file, recheck, variables.iter().map(|(name, value)| (name.as_str(), value.as_str())))
    }

    /// With stand-ins. If it fails, the user's own secrets are a likelier remedy than empty disks.
    pub(super) fn once(file: &Path, recheck: &Recheck, stand_ins: &[&str]) -> anyhow::Result<Self> {
        Self::with(file, recheck, [(ONLY_ONCE, &*stand_ins.join("\n"))])
    }

    fn with<'a>(
        file: &Path,
        recheck: &Recheck,
        variables: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> anyhow::Result<Self> {
        let (mut command, kept) = (crate::child::command()?, NamedTempFile::new()?);
        command
            .args(["test", "--dry-run", "--json", "--"])
            .arg(file)
            .envs(variables)
            .env(REPLIES, kept.path());
        let ended = command.stderr(Stdio::inherit()).output().context("cannot start the replay")?;
        let answer: Value = serde_json::from_slice(&ended.stdout).unwrap_or_default();
        let lines = answer["requests"].as_array().into_iter().flatten().filter_map(Value::as_str);
        let failed = lines.filter(|it| !it.starts_with("ok ")).count();
        // Of a dry run that has begun again, the second round counts.
        let text = std::fs::read_to_string(kept.path())?;
        let steps: BTreeMap<usize, (String, Replayed)> =
            text.lines().filter_map(|it| serde_json::from_str::<(usize, _)>(it).ok()).collect();
        let (names, replies): (_, Vec<_>) = steps.into_values().unzip();
        let is_counted = failed > 0 || ended.status.success();
        let (is_usable, unlike) = (ended.status.success(), recheck.unlike(&replies));
        Ok(Replay { failed: is_counted.then_some(failed), is_usable, names, replies, unlike })
    }

    /// Whether every step has gone as it did in the visit.
    pub(super) fn is_faithful(&self) -> bool {
        self.failed == Some(0) && self.unlike.is_empty()
    }

    pub(super) fn is_better_than(&self, other: &Replay) -> bool {
        // One that has ended early has had no chance to fail in its later steps.
        let faults = |it: &Replay| {
            (!it.is_usable, Reverse(it.replies.len()), it.failed.is_none(), it.failed, it.unlike.len())
        };
        faults(self) < faults(other)
    }
}
