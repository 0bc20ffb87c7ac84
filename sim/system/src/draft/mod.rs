//! A first `seedstorm.toml`: from a Compose project, from a Cargo package, or else on the built-in example.
//!
//! | module | holds |
//! |---|---|
//! | `options`, `compose` | a Compose project, as its specification says |
//! | `stack`, `part` | its services, and what follows from what is known of each |
//! | `image`, `dockerfile`, `known` | where that knowledge comes from |
//! | `stand_ins`, `forms`, `secrets` | what takes the place of passwords |
//! | `machine`, `mounts`, `isolation`, `host` | the table of a service |
//! | `workloads`, `flows` | what is checked |
//! | `recordings`, `openapi`, `account` | where the requests and the login of a flow come from |
//! | `cargo` | a Cargo package |
//! | `text` | lines of TOML |

#![allow(clippy::disallowed_methods, reason = "it reads the user's project")]

mod account;
mod cargo;
pub(crate) mod compose;
mod dockerfile;
mod flows;
mod forms;
mod host;
mod image;
mod isolation;
mod known;
mod machine;
mod mounts;
mod openapi;
mod options;
mod part;
mod recordings;
mod secrets;
mod stack;
mod stand_ins;
#[cfg(test)]
mod tests;
mod text;
mod workloads;

use crate::FileError;
pub(crate) use forms::stand_in;
pub use options::{Images, Options};
pub(crate) use stand_ins::is_distinct;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;
use text::comment;

/// The file beside a draft that its first line points editors to.
pub const SCHEMA_NAME: &str = "seedstorm.schema.json";

const NO_COMPOSE_FILE: &str = "there is no Compose file here. In an empty directory, `seedstorm init --demo` \
    writes a web application with two bugs to find. For one of your own, see `seedstorm docs first-application`";
const MANIFEST: &str = "Cargo.toml";

const FAULTS: &str = r#"
# Without this table, Seedstorm chooses the faults; `seedstorm docs search` says how.
# [faults]
# kinds = ["crash", "power_loss", "network", "disk", "clock"]
"#;

/// The text of a system file, and what its owner has to know about it.
#[non_exhaustive]
pub struct Draft {
    /// With comments.
    pub text: String,
    /// What it is made from.
    pub origin: String,
    /// What was guessed or left out.
    pub notes: Vec<String>,
    /// A command that has to run before it can, such as the one that builds its images.
    pub first_step: Option<String>,
    /// The one thing that would check more.
    pub next_step: Option<String>,
    files: BTreeMap<PathBuf, String>,
    /// By stand-in, the secret that it stands for.
    pub(crate) secrets: BTreeMap<String, String>,
}

/// The tables that check something, and what would check more.
struct Checks {
    tables: String,
    next_step: String,
    /// Lines of a system file.
    example: String,
}

fn write_below(directory: &Path, files: &BTreeMap<PathBuf, String>) -> std::io::Result<()> {
    files.iter().try_for_each(|(name, text)| {
        let path = directory.join(name);
        std::fs::create_dir_all(path.with_file_name(""))?;
        std::fs::write(path, text)
    })
}

impl Draft {
    fn new(origin: impl ToString, tables: &str, notes: Vec<String>) -> Self {
        let mut text =
            format!("#:schema ./{SCHEMA_NAME}\n# `seedstorm test` runs this system under faults.\n");
        text.extend(notes.iter().map(|note| comment(&format!("Note: {note}"))));
        Draft {
            text: text + tables,
            origin: origin.to_string(),
            notes,
            first_step: None,
            next_step: None,
            files: BTreeMap::new(),
            secrets: BTreeMap::new(),
        }
    }

    /// Whether its application has no visit yet, so that a campaign would have little to send.
    pub fn lacks_a_visit(&self) -> bool {
        self.next_step.as_deref() == Some(flows::HOW_TO_RECORD)
    }

    /// The workloads come last, so that the lines of the next step can belong to one.
    fn checking(mut self, Checks { tables, next_step, example }: Checks, recovery: Option<Duration>) -> Self {
        self.text += &recovery.map_or(FAULTS.to_owned(), |time| {
            format!(
                "\n[faults]\nrecovery = \"{}s\"    # as long as a health check may fail\n",
                time.as_secs()
            )
        });
        self.text += &format!("{tables}\n");
        self.text.extend(format!("To check more, {next_step}.").lines().map(comment));
        self.text.extend(example.lines().map(|line| format!("# {}\n", line.replace(char::is_control, " "))));
        Draft { next_step: Some(next_step), ..self }
    }

    /// Writes the files of images that its text names, into the directory where it stands.
    ///
    /// # Errors
    /// If one cannot be written.
    pub fn write_copies(&self, directory: &Path) -> std::io::Result<()> {
        write_below(directory, &self.files)
    }

    /// A system that needs nothing but `seedstorm` itself.
    pub fn example() -> Self {
        Draft::new("the built-in example", &(include_str!("example.toml").to_owned() + FAULTS), Vec::new())
    }

    /// From whatever a directory has.
    ///
    /// # Errors
    /// If that cannot be read.
    pub fn of_directory(directory: &Path) -> Result<Self, FileError> {
        Self::of_project(directory, &Options::of_this_process())
    }

    /// From the files that `options` names, or else from whatever the directory has. It is to stand in that directory.
    ///
    /// # Errors
    /// If they cannot be read.
    pub fn of_project(directory: &Path, options: &Options) -> Result<Self, FileError> {
        let manifest = directory.join(MANIFEST);
        let wants_compose = !options.profiles.is_empty() || !options.env_files.is_empty();
        match &options.files[..] {
            [only] if only.ends_with(MANIFEST) => cargo::draft(only),
            [] if !wants_compose && !compose::is_here(directory, options) => {
                if manifest.exists() {
                    cargo::draft(&manifest)
                } else {
                    let mut draft = Draft::example();
                    draft.notes.push(NO_COMPOSE_FILE.to_owned());
                    Ok(draft)
                }
            }
            _ => stack::draft(directory, options, None),
        }
    }

    /// From a Compose file or a `Cargo.toml`, to stand beside it.
    ///
    /// # Errors
    /// If it cannot be read.
    pub fn of_file(path: &Path) -> Result<Self, FileError> {
        Self::of_project(
            &path.with_file_name(""),
            &Options { files: vec![path.into()], ..Options::of_this_process() },
        )
    }

    /// From the text of a Compose file at `path`.
    ///
    /// # Errors
    /// If it is none.
    pub fn of_compose(path: &Path, text: &str) -> Result<Self, FileError> {
        let options = Options { files: vec![path.into()], ..Options::of_this_process() };
        stack::draft(&path.with_file_name(""), &options, Some(text))
    }
}
