//! An experiment that shows which of the files that a power loss damages matter.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The power losses of one moment spare some files, and damage the others just as they would have. Later ones spare all
/// files, since the run goes another way by then, and they would do new damage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sparing {
    /// That moment.
    pub at_ns: u64,
    /// What is spared then.
    pub files: Spared,
}

/// Files, each by the name of its machine and its path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Spared {
    /// These.
    Only(BTreeSet<(String, String)>),
    /// All others.
    AllBut(BTreeSet<(String, String)>),
}

impl Sparing {
    /// For a power loss that is not before its moment.
    pub(crate) fn spares(&self, now_ns: u64, machine: &str, path: &std::path::Path) -> bool {
        let file = (machine.to_owned(), path.display().to_string());
        now_ns > self.at_ns
            || match &self.files {
                Spared::Only(files) => files.contains(&file),
                Spared::AllBut(files) => !files.contains(&file),
            }
    }
}
