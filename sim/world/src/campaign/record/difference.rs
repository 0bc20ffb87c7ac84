//! One input in which a replay differs from the recorded run.

use serde::Serialize;
use std::path::PathBuf;

/// Its JSON is part of the report of a replay.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Difference {
    /// What differs.
    pub kind: DifferenceKind,
    /// The file or directory, if it is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// A phrase for people.
    pub text: String,
}

/// What a run depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum DifferenceKind {
    /// The plan was edited.
    Plan,
    /// The binary that holds Seedstorm, or the known bug that it runs with.
    Build,
    /// The model of the host's processor.
    Processor,
    /// A variable or an image.
    Environment,
    /// A file, or one below a directory.
    Changed,
    /// A file is gone.
    Missing,
    /// A file that the recorded run has not met.
    New,
    /// A directory, of which the run has met other files.
    Other,
    /// A secret, which may differ.
    Secret,
}

impl DifferenceKind {
    pub(super) fn saying(self, text: String) -> Difference {
        Difference { kind: self, path: None, text }
    }

    pub(super) fn at(self, words: &str, path: PathBuf) -> Difference {
        let path = path.display().to_string();
        Difference { kind: self, text: format!("{words} {}", path.escape_debug()), path: Some(path) }
    }
}
