//! Known bugs, put back one at a time: which of them does a scenario find, and after how many seeds?
//!
//! A mutant is a patch file with a few lines before the patch:
//!
//! ```text
//! bug: a vote is answered before the hard state is on the disk
//! seen: etcd#10000
//! judge: election-safety
//! scenario: storm
//!
//! diff --git a/src/vote.rs b/src/vote.rs
//! ```
//!
//! Most patches are *switches*: they put the bug behind `if rt::mutant("NAME")`, so that many are compiled at once and
//! the environment variable [`MUTANT`] turns one on. A patch without such a line is compiled alone.
//!
//! [`Hunt`] takes a folder of them and a test that sweeps seeds, and gives a table. For a runner of your own,
//! [`Mutant::read_all`] reads the folder, and [`Tree`] is a copy of the sources that they are applied to.
#![allow(
    clippy::disallowed_methods,
    reason = "runs around simulations, on files and processes of the real machine"
)]

mod hunt;
mod manifest;
mod tree;
mod workshop;

pub use hunt::{Found, Hunt, Hunted, Score};
pub use manifest::anchored;
pub use rt::sim::mutants::MUTANT;
use std::path::{Path, PathBuf};
pub use tree::Tree;
pub use workshop::{Ended, Workshop};

/// Why mutants cannot be run.
#[derive(Debug, thiserror::Error)]
pub enum MutantError {
    /// A file or folder cannot be read or written.
    #[error("{}: {source}", path.display())]
    File {
        /// Which one.
        path: PathBuf,
        /// What the system says.
        source: std::io::Error,
    },
    /// A folder without patches, in which no hunt could fail.
    #[error("{}: this directory has no file NAME.patch", .0.display())]
    Empty(PathBuf),
    /// A patch does not say what it is.
    #[error("{}: there is no line `{missing}: …` before the patch", path.display())]
    Header {
        /// The patch.
        path: PathBuf,
        /// What it does not say.
        missing: &'static str,
    },
    /// A patch that fits the sources no longer.
    #[error("the patch {name} does not apply: {text}")]
    Stale {
        /// The mutant.
        name: String,
        /// What git says.
        text: String,
    },
    /// A test that says nothing about a bug.
    #[error("the test of {name} {what}:\n{said}")]
    Test {
        /// The mutant.
        name: String,
        /// What is wrong with the test.
        what: &'static str,
        /// What cargo and the test print.
        said: String,
    },
    /// git does not run, or refuses to list files.
    #[error("git: {0}")]
    Git(String),
}

/// A known bug as a patch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mutant {
    /// The file's name without `.patch`.
    pub name: String,
    /// What is wrong, in a sentence.
    pub bug: String,
    /// Where it was seen: an issue's number, a commit that mended it.
    pub seen: String,
    /// The judge that ought to find it.
    pub judge: String,
    /// The scenario that it is hunted with, in the caller's terms.
    pub scenario: String,
    /// What is missing for it to be found, where that is known.
    pub missing: Option<String>,
    /// The patch file.
    pub patch: PathBuf,
    is_switch: bool,
}

impl Mutant {
    /// True if the bug is only there where [`MUTANT`] names it.
    pub fn is_switch(&self) -> bool {
        self.is_switch
    }

    /// Reads a patch file.
    ///
    /// # Errors
    /// If it cannot be read, or does not say what it is.
    pub fn read(path: &Path) -> Result<Mutant, MutantError> {
        let failed = |source| MutantError::File { path: path.into(), source };
        let text = std::fs::read_to_string(path).map_err(failed)?;
        let name = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let head = || text.lines().take_while(|line| !line.starts_with("diff "));
        let said = |key: &str| {
            head()
                .find_map(|line| line.strip_prefix(key)?.strip_prefix(':'))
                .map(|value| value.trim().to_owned())
        };
        let must = |key| said(key).ok_or(MutantError::Header { path: path.into(), missing: key });
        Ok(Mutant {
            bug: must("bug")?,
            seen: must("seen")?,
            judge: must("judge")?,
            scenario: must("scenario")?,
            missing: said("missing"),
            is_switch: text.contains(&format!("mutant(\"{name}\")")),
            patch: path.into(),
            name,
        })
    }

    /// Reads all `*.patch` of a folder, in the order of their names.
    ///
    /// # Errors
    /// If the folder or one of them cannot be read, or there is none.
    pub fn read_all(folder: &Path) -> Result<Vec<Mutant>, MutantError> {
        let failed = |source| MutantError::File { path: folder.into(), source };
        let mut patches = Vec::new();
        for entry in std::fs::read_dir(folder).map_err(failed)? {
            let path = entry.map_err(failed)?.path();
            if path.extension().is_some_and(|extension| extension == "patch") {
                patches.push(path);
            }
        }
        if patches.is_empty() {
            return Err(MutantError::Empty(folder.into()));
        }
        patches.sort();
        patches.iter().map(|path| Mutant::read(path)).collect()
    }
}

/// Takes out of `waiting` those that can be compiled together, and applies them to `tree`, which is fresh before.
///
/// # Errors
/// If a patch applies not even alone.
pub fn next_batch(tree: &Tree, waiting: &mut Vec<Mutant>) -> Result<Vec<Mutant>, MutantError> {
    let before = tree.files()?;
    tree.refresh()?;
    let mut batch: Vec<Mutant> = Vec::new();
    let mut rest = Vec::new();
    for mutant in std::mem::take(waiting) {
        let fits = batch.iter().chain([&mutant]).all(|it| it.is_switch) || batch.is_empty();
        match fits.then(|| tree.apply(&mutant)) {
            Some(Ok(())) => batch.push(mutant),
            Some(Err(stale)) if batch.is_empty() => return Err(stale),
            Some(Err(_)) | None => rest.push(mutant),
        }
    }
    *waiting = rest;
    tree.keep_times(&before)?;
    Ok(batch)
}
