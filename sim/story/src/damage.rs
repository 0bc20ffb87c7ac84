//! The files that power losses have damaged, and what runs that spared some of them have shown.
//!
//! Internal: it may change in any release.

use crate::facts::{Facts, What};
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// Of the lines after a power loss, so many are searched for the names of files.
const MOST_LINES: usize = 2000;

/// The name of a machine, and a path.
pub type File = (String, String);

/// What the power losses of one moment have done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Damage {
    /// When.
    pub at_ns: u64,
    /// Those that a program mentions afterwards come first, and then those that are left empty.
    pub files: Vec<File>,
}

/// Which damage a violation is due to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Blame {
    /// It also comes when all files are spared.
    Nothing,
    /// That of one file.
    File {
        /// The moment of its power loss.
        at_ns: u64,
        /// Which.
        file: File,
        /// How that is known.
        proof: Proof,
    },
    /// That of several files together.
    Several,
    /// The search has ended before it could tell.
    Unfinished,
}

/// What shows that the damage of a file matters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Proof {
    /// The run passes if it alone is spared.
    Necessary,
    /// The violation comes if it alone is damaged, and not if no file is.
    Sufficient,
}

/// The path of a file whose content or name a power loss has changed.
pub(crate) fn lost_path(what: &What) -> Option<&str> {
    match what {
        What::LosesData { path, .. } | What::LosesName { path, .. } => Some(path),
        _ => None,
    }
}

/// Whether a text has a path, or its last part if that is no ordinary word or small number.
pub(crate) fn mentions(text: &str, path: &str) -> bool {
    let name = path.rsplit('/').next().filter(|it| it.len() > 5 && !it.chars().all(char::is_alphabetic));
    let name = name.unwrap_or(path);
    text.match_indices(name).any(|(place, _)| !text[place + name.len()..].starts_with(char::is_alphanumeric))
}

impl Damage {
    /// In order of time.
    pub fn all_in(facts: &Facts) -> Vec<Damage> {
        let mut moments = BTreeMap::<u64, BTreeMap<(&str, &str), bool>>::new();
        for fact in &facts.facts {
            if let Some((machine, path)) = facts.machines.get(fact.machine).zip(lost_path(&fact.what)) {
                let is_empty = matches!(fact.what, What::LosesData { lengths: (_, 0), .. });
                moments.entry(fact.at_ns).or_default().insert((&machine.name, path), is_empty);
            }
        }
        moments.into_iter().map(|(at_ns, files)| Damage::of(facts, at_ns, &files)).collect()
    }

    fn of(facts: &Facts, at_ns: u64, emptied: &BTreeMap<(&str, &str), bool>) -> Damage {
        let printed = facts.facts.iter().filter_map(|fact| match &fact.what {
            What::Prints(line) if fact.at_ns >= at_ns => Some(line.as_str()),
            _ => None,
        });
        let printed = Vec::from_iter(printed.take(MOST_LINES)).join("\n");
        // A directory goes with what is in it.
        let parents =
            BTreeSet::from_iter(emptied.keys().map(|(machine, path)| (*machine, Path::new(path).parent())));
        let mut files = Vec::from_iter(
            emptied.keys().filter(|(machine, path)| !parents.contains(&(*machine, Some(Path::new(path))))),
        );
        files.sort_by_cached_key(|file| Reverse((mentions(&printed, file.1), emptied[*file])));
        Damage {
            at_ns,
            files: files.into_iter().map(|&(machine, path)| (machine.into(), path.into())).collect(),
        }
    }
}
