//! What programs get of this host's environment.

use crate::system::System;
use std::collections::BTreeSet;
use std::env;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

pub(crate) const STANDARD_PATH: [&str; 6] =
    ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/// What the programs of a system need of this host's environment.
pub(crate) struct Launcher {
    pub(crate) env: Vec<(&'static str, OsString)>,
}

impl Launcher {
    /// Guests get only those directories of `PATH` in which a word of the file is found. Searching takes system calls,
    /// so with all of it a case would not replay from another shell.
    pub(crate) fn new(system: &System) -> Self {
        let own: Vec<PathBuf> =
            env::var_os("PATH").iter().flat_map(env::split_paths).filter(|it| it.is_absolute()).collect();
        let commands = system.commands();
        let words =
            commands.iter().flat_map(|words| if words[0].ends_with("sh") { &words[..] } else { &words[..1] });
        let words: BTreeSet<&str> = words
            .flat_map(|text| text.split(|it: char| it.is_whitespace() || ";|&()`\"'".contains(it)))
            .collect();
        let home = |word: &str| {
            own.iter().position(|directory| !word.contains('/') && directory.join(word).is_file())
        };
        let used = words
            .into_iter()
            .filter_map(home)
            .collect::<BTreeSet<usize>>()
            .into_iter()
            .map(|index| own[index].as_path());
        let standard = STANDARD_PATH.map(Path::new);
        let path = env::join_paths(used.filter(|directory| !standard.contains(directory)).chain(standard));
        let libraries = env::var_os("LD_LIBRARY_PATH").map(|value| ("LD_LIBRARY_PATH", value));
        Launcher { env: path.map(|path| ("PATH", path)).into_iter().chain(libraries).collect() }
    }
}
