//! The directories in which programs and libraries are found: from the caller's shell, or from a case.

use super::STANDARD_PATH;
use super::text::words_of;
use crate::system::System;
use std::collections::BTreeSet;
use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// Canonical directories of the host, but for those of libraries that are relative.
#[derive(Clone, Default, PartialEq, Eq)]
pub(crate) struct Search {
    /// They come before the standard ones.
    pub(crate) programs: Vec<PathBuf>,
    pub(crate) libraries: Vec<PathBuf>,
}

impl Search {
    pub(crate) const NAMES: [&str; 2] = ["PATH", "LD_LIBRARY_PATH"];

    pub(crate) fn of_shell(system: &System) -> Self {
        let [programs, libraries] = Search::NAMES.map(listed_in);
        Search { programs: used(system, &programs), libraries: filled(libraries) }
    }

    /// The shell has a say only where a recorded directory is gone, or the file has come to name another program.
    pub(crate) fn or_of_shell(self, system: &System) -> Self {
        let [programs, libraries] = Search::NAMES.map(listed_in);
        let is_whole = |directories: &[PathBuf]| directories.iter().all(|it| it.is_relative() || it.is_dir());
        let known = [&self.programs[..], &STANDARD_PATH.map(PathBuf::from)].concat();
        let first_words = system.commands().into_iter().map(|words| words[0].as_str());
        let lacking = first_words.filter(|word| home_of(word, &known).is_none());
        let more =
            Vec::from_iter(lacking.filter_map(|word| Some(programs[home_of(word, &programs)?].clone())));
        Search {
            programs: match is_whole(&self.programs) {
                true => filled([self.programs, more].concat()),
                false => used(system, &[self.programs, programs].concat()),
            },
            libraries: match is_whole(&self.libraries) {
                true => filled(self.libraries),
                false => filled([self.libraries, libraries].concat()),
            },
        }
    }

    pub(super) fn env(&self) -> Vec<(&'static str, OsString)> {
        let programs = self.programs.iter().map(PathBuf::as_path).chain(STANDARD_PATH.map(Path::new));
        let values = [env::join_paths(programs), env::join_paths(&self.libraries)];
        let set =
            |(name, value): (_, Result<OsString, _>)| Some((name, value.ok().filter(|it| !it.is_empty())?));
        Search::NAMES.into_iter().zip(values).filter_map(set).collect()
    }
}

fn listed_in(variable: &str) -> Vec<PathBuf> {
    env::var_os(variable).iter().flat_map(env::split_paths).filter(|it| !it.as_os_str().is_empty()).collect()
}

/// The index of the first directory that has a program of this name.
fn home_of(word: &str, directories: &[PathBuf]) -> Option<usize> {
    directories.iter().position(|it| it.is_absolute() && !word.contains('/') && it.join(word).is_file())
}

/// Only those in which a word of the file is found first. Searching takes system calls, so each of the others would
/// change the run.
fn used(system: &System, directories: &[PathBuf]) -> Vec<PathBuf> {
    let commands = system.commands();
    let texts =
        commands.iter().flat_map(|words| if words[0].ends_with("sh") { &words[..] } else { &words[..1] });
    let words: BTreeSet<&str> = texts.flat_map(|text| words_of(text)).collect();
    let homes: BTreeSet<usize> = words.into_iter().filter_map(|word| home_of(word, directories)).collect();
    let homes = homes.into_iter().map(|index| directories[index].clone());
    filled(homes.filter(|home| !STANDARD_PATH.map(Path::new).contains(&home.as_path())).collect())
}

/// Without those that have nothing to be found in them, and each once.
fn filled(directories: Vec<PathBuf>) -> Vec<PathBuf> {
    let has_entries =
        |directory: &PathBuf| directory.read_dir().is_ok_and(|mut entries| entries.next().is_some());
    let real = |directory: PathBuf| match directory.is_relative() {
        true => Some(directory),
        false => directory.canonicalize().ok().filter(has_entries),
    };
    let mut seen = BTreeSet::new();
    directories.into_iter().filter_map(real).filter(|directory| seen.insert(directory.clone())).collect()
}
