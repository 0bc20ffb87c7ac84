//! What programs get of this host.
//!
//! | module | what it holds |
//! |---|---|
//! | `search` | the directories in which programs and libraries are found |
//! | `places` | where a simulated machine has those, and the directory of the file |
//! | `outputs` | what Seedstorm itself has written there |
//! | `text` | paths within commands |

#![allow(clippy::disallowed_methods, reason = "it looks at the host before any run begins")]

mod outputs;
mod places;
mod search;
pub(crate) mod text;

use crate::system::System;
pub(crate) use places::Places;
pub(crate) use search::Search;
use std::ffi::OsString;

pub(crate) const STANDARD_PATH: [&str; 6] =
    ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/// What the programs of a system need of this host.
pub(crate) struct Launcher {
    pub(crate) search: Search,
    /// For real processes, which have the host's files where the host has them.
    pub(crate) env: Vec<(&'static str, OsString)>,
    pub(crate) places: Places,
}

impl Launcher {
    pub(crate) fn new(system: &System) -> Self {
        Launcher::searching(system, Search::of_shell(system))
    }

    pub(crate) fn searching(system: &System, search: Search) -> Self {
        Launcher { env: search.env(), places: Places::new(system, &search), search }
    }
}
