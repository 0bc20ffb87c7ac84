//! All that a simulation has asked of the host, found or not. Another one does the same for as long as the host gives
//! the same answers.

use super::node::Node;
use super::on_host;
use crate::host::Identity;
use crate::inputs::{fingerprint, fingerprint_of_bytes, names};
use serde::{Deserialize, Serialize};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// A larger file, such as a dump, would be read in every boot. It counts as changed once its inode has.
const MOST_HASHED_BYTES: u64 = 256 << 20;

thread_local! {
    /// Only a set-up pays for a record.
    static RECORDING: RefCell<Option<(Answers, BTreeSet<PathBuf>)>> = const { RefCell::new(None) };
}

/// Paths are `OsString`s, since serde refuses a `Path` that is not UTF-8.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Question {
    /// Where the harness itself looks for programs.
    SearchPath,
    /// Where a path leads, also a relative one, and whether to a directory.
    Resolved(OsString),
    /// Whether this path of a machine is left out of lists.
    IsUnlisted(OsString),
    /// What is at a path, if anything: its kind, length, mode and time, or its target.
    Entry(OsString),
    /// Only its kind.
    Kind(OsString),
    /// The names in a directory, without those that are unlisted where a machine has it.
    Names { on_host: OsString, on_machine: Option<OsString> },
    /// What is in a file.
    Bytes(OsString),
}

/// A hash of each.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Answers(BTreeMap<Question, u64>);

impl Question {
    /// To be called before the host is really asked: a change in between then makes the record stale, and not wrong.
    pub(crate) fn note(question: impl FnOnce() -> Question) {
        RECORDING.with_borrow_mut(|recording| {
            if let Some((Answers(answers), unlisted)) = recording {
                answers.entry(question()).or_insert_with_key(|question| question.answer(unlisted));
            }
        });
    }

    fn answer(&self, unlisted: &BTreeSet<PathBuf>) -> u64 {
        let words = match self {
            Question::SearchPath => format!("{:?}", env::var_os("PATH")),
            Question::Resolved(path) => {
                format!("{:?}", Path::new(path).canonicalize().ok().map(|real| (real.is_dir(), real)))
            }
            Question::IsUnlisted(path) => unlisted.contains(Path::new(path)).to_string(),
            Question::Entry(path) => match on_host::inspect(path.as_ref()) {
                Some(Node::File { content, mode, modified_s }) => {
                    format!("file {} {mode} {modified_s}", content.len())
                }
                Some(Node::Link(target)) => format!("link {target:?}"),
                Some(_) => "directory".to_owned(),
                None => "nothing".to_owned(),
            },
            Question::Kind(path) => format!(
                "{:?}",
                std::fs::symlink_metadata(path).ok().map(|it| (it.is_file(), it.is_dir(), it.is_symlink()))
            ),
            Question::Names { on_host, on_machine } => {
                let is_listed = |name: &OsString| {
                    on_machine.as_ref().is_none_or(|place| !unlisted.contains(&Path::new(place).join(name)))
                };
                let listed = |all: BTreeSet<OsString>| Vec::from_iter(all.into_iter().filter(is_listed));
                format!("{:?}", names(on_host.as_ref()).ok().map(listed))
            }
            Question::Bytes(path) => match std::fs::metadata(path) {
                Ok(file) if file.len() > MOST_HASHED_BYTES => format!("{:?}", Identity::of(&file, 0)),
                _ => format!("{:?}", fingerprint(path.as_ref()).map_err(|it| it.kind())),
            },
        };
        fingerprint_of_bytes(words.as_bytes())
    }
}

impl Answers {
    /// Begins a record of this thread's simulation. No directory in it lists the paths in `unlisted`.
    pub(crate) fn record(unlisted: BTreeSet<PathBuf>) {
        RECORDING.set(Some((Answers::default(), unlisted)));
    }

    /// Ends it.
    pub(crate) fn recorded() -> Answers {
        RECORDING.take().map(|(answers, _)| answers).unwrap_or_default()
    }

    /// Adds them to the record of this thread's simulation, if it has one.
    pub(crate) fn note_again(&self) {
        RECORDING.with_borrow_mut(|it| it.iter_mut().for_each(|(all, _)| all.0.extend(self.0.clone())));
    }

    /// Asks everything again. Contents come last, since they take longest.
    pub(crate) fn still_hold(&self, unlisted: &BTreeSet<PathBuf>) -> bool {
        self.0.iter().all(|(question, answer)| question.answer(unlisted) == *answer)
    }
}
