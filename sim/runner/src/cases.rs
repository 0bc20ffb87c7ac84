//! The kept cases of a campaign: reading a directory of them, and running them before the seeds.

use crate::progress::endless_bar;
use crate::stale::KEPT;
use anyhow::{Context, anyhow, ensure};
use reports::record::KeptCase;
use seedstorm::campaign::SweepOptions;
use seedstorm::campaign::kept::{Case, CaseError, retest};
use seedstorm::scenario::Program;
use seedstorm_console::read_text;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

/// Reads a case, and refuses it with file and line if it is none.
pub(crate) fn read(file: &Path) -> anyhow::Result<Case> {
    let name = file.display().to_string();
    let text = read_text(file).with_context(|| format!("cannot read {name}"))?;
    Case::parse(file, &text).map_err(|error| match error {
        CaseError::Plan(error) => anyhow!(error.in_file(&name, &text)),
        CaseError::Record(error) => anyhow!("{name}: {error}"),
    })
}

/// The TOML files below a directory, in the order of their paths, apart from the system file and hidden ones.
pub(crate) fn read_all(directory: &Path, program: &Program) -> anyhow::Result<Vec<Case>> {
    ensure!(
        directory.is_dir(),
        "--cases: there is no directory {}; create it, or name another",
        directory.display()
    );
    let system = program.system_file.as_ref().and_then(|file| file.canonicalize().ok());
    let mut files = below(directory)?;
    files.retain(|file| system.is_none() || file.canonicalize().ok() != system);
    files.sort();
    files
        .iter()
        .map(|file| read(file).context("--cases has a file that is no case; mend or move it"))
        .collect()
}

fn below(directory: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let (cannot, mut files) = (|| format!("cannot read {}", directory.display()), Vec::new());
    for entry in fs::read_dir(directory).with_context(cannot)? {
        let entry = entry.with_context(cannot)?;
        match entry.path() {
            _ if entry.file_name().as_encoded_bytes().starts_with(b".") => {}
            path if path.is_dir() => files.extend(below(&path)?),
            path => files.extend(path.extension().is_some_and(|it| it == "toml").then_some(path)),
        }
    }
    Ok(files)
}

/// The same campaign with what is left of its time, which has been running since `began`.
pub(crate) fn rest_of(options: &SweepOptions, began: Instant) -> SweepOptions {
    SweepOptions {
        lasts: options.lasts.map(|lasts| lasts.saturating_sub(began.elapsed())),
        ..options.clone()
    }
}

/// The same for kept cases, which leave half of the time to new seeds.
pub(crate) fn their_share(options: &SweepOptions, began: Instant) -> SweepOptions {
    rest_of(&SweepOptions { lasts: options.lasts.map(|lasts| lasts / 2), ..options.clone() }, began)
}

/// Tests a case again, with a bar on standard error. A plan near it that fails leaves its files in a directory with this
/// `number`, since it may have the seed of another failure.
pub(crate) fn run(options: &SweepOptions, case: &Case, number: usize, nearby: u64) -> KeptCase {
    let artifacts = options.artifacts.as_ref().map(|failures| failures.join(format!("{KEPT}{number}")));
    let bar = endless_bar("runs");
    bar.set_message(format!("testing {}", case.file.display()));
    let kept = retest(&SweepOptions { artifacts, ..options.clone() }, case, nearby, || bar.inc(1));
    bar.finish_and_clear();
    kept
}
