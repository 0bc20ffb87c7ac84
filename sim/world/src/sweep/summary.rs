//! What a sweep has found, for the process that has started its test.
#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "runs after the simulations, on a file of the real machine"
)]

use super::Sweep;
use crate::verdict::Verdict;
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

/// Names a file to which each sweep appends its summary, as a line of JSON.
pub(crate) const SUMMARIES: &str = "SEEDSTORM_SWEEP_SUMMARIES";

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Summary {
    pub(crate) has_held: bool,
    pub(crate) seeds: usize,
    pub(crate) failed: usize,
    /// The first seed that has one, with the first line of its evidence.
    pub(crate) violation: Option<(u64, String)>,
}

impl Summary {
    pub(crate) fn of(sweep: &Sweep) -> Self {
        let violation = sweep.runs.iter().find_map(|run| {
            let Verdict::Violated(evidence) = &run.verdict else { return None };
            Some((run.seed, evidence.first()?.to_string().lines().next()?.trim().to_owned()))
        });
        Summary {
            has_held: sweep.held(),
            seeds: sweep.runs.len(),
            failed: sweep.failures().count(),
            violation,
        }
    }

    /// In one write, because tests run side by side.
    pub(crate) fn append_to(&self, file: &Path) -> io::Result<()> {
        File::options().append(true).open(file)?.write_all((serde_json::to_string(self)? + "\n").as_bytes())
    }

    pub(crate) fn read_all(file: &Path) -> io::Result<Vec<Self>> {
        fs::read_to_string(file)?.lines().map(|line| Ok(serde_json::from_str(line)?)).collect()
    }
}

/// Tells of the sweep if [`SUMMARIES`] asks for that.
pub(super) fn publish(sweep: &Sweep) {
    if let Some(file) = std::env::var_os(SUMMARIES)
        && let Err(error) = Summary::of(sweep).append_to(file.as_ref())
    {
        eprintln!("warning: cannot write to {}, which {SUMMARIES} names: {error}", file.display());
    }
}
