//! A Compose project, read as the Compose Specification says. What becomes of it in a system file is not decided here.
//!
//! | file | holds |
//! |---|---|
//! | `yaml`, `node` | a file as a tree that knows its lines |
//! | `variables`, `dotenv` | interpolation, and the files that variables come from |
//! | `long_form`, `merge` | one spelling of each key, and how one file overrides another |
//! | `load` | `include` and `extends` |
//! | `project` | which files and profiles count |
//! | `service`, `container`, `storage`, `words` | the keys of a service |
//!
//! The libraries for Compose and for `.env` neither interpolate as Compose does nor know lines.

mod container;
mod dotenv;
mod load;
mod long_form;
mod merge;
mod node;
mod project;
mod service;
mod storage;
#[cfg(test)]
mod tests;
mod variables;
mod words;
mod yaml;

use super::stand_ins::StandIns;
use crate::FileError;
use crate::file::read_small;
pub(super) use node::normalized;
pub(crate) use project::{Project, is_here};
pub(super) use service::{Build, Condition, Health, Restart, Service};
use std::collections::BTreeSet;
use std::path::Path;
pub(super) use storage::{Mount, Named, Source};

/// Bytes of text and of bookkeeping for a whole project, once every alias, variable, `include` and `extends` is
/// written out.
const MOST_BYTES: usize = 32 << 20;
/// What opening a file counts as, so that small ones cannot be included without end.
const BYTES_OF_A_FILE: usize = 16 << 10;
/// Of nesting, of defaults within defaults, and of files or services that build on each other.
const MOST_DEPTH: usize = 32;

/// What is wrong with a text. It never quotes a value, which may be a secret.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
enum Flaw {
    #[error(
        "with its aliases, variables, `include` and `extends` written out, the project is larger than 32 MiB"
    )]
    TooLarge,
    #[error("it is nested more than {MOST_DEPTH} deep")]
    TooDeep,
    #[error("expected ${{NAME}} or a form such as ${{NAME:-default}}; a plain dollar sign is written $$")]
    Interpolation,
    #[error("the variable {name} needs a value{reason}; export it, or set it in .env")]
    Required { name: String, reason: String },
    #[error("expected NAME=value, with no space in the name")]
    Assignment,
    #[error("a quote is not closed")]
    OpenQuote,
}

/// What all files of a project share.
#[derive(Default)]
struct Reader {
    bytes: usize,
    stand_ins: StandIns,
    /// Variables that were used without a value or a default.
    unset: BTreeSet<String>,
    notes: Vec<String>,
}

impl Reader {
    fn spend(&mut self, bytes: usize) -> Result<(), Flaw> {
        self.bytes += bytes;
        if self.bytes > MOST_BYTES { Err(Flaw::TooLarge) } else { Ok(()) }
    }

    fn read(&mut self, path: &Path) -> Result<String, FileError> {
        let text = read_small(path)?;
        self.spend(BYTES_OF_A_FILE + text.len()).map_err(|flaw| FileError::of(path, &flaw))?;
        Ok(text)
    }
}

fn at_line(path: &Path, line: usize, cause: &dyn std::fmt::Display) -> FileError {
    FileError { line: Some(line), ..FileError::of(path, &cause.to_string().replace(char::is_control, " ")) }
}
