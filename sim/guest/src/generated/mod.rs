//! Files that describe the simulated machine and never the host: `/proc`, `/sys`, `/dev`, and a few in `/etc`.
//!
//! | module | what it holds |
//! |---|---|
//! | `machine` | those that are the same for all processes |
//! | `process`, `status` | `/proc/PID`; what `ps` reads there |
//! | `net` | `/proc/PID/net` |

mod machine;
mod net;
mod process;
mod status;

pub(crate) use machine::RELEASE;

use crate::abi::Result;
use crate::fs::{Found, Generated, Node};
use crate::tasks::Thread;
use crate::tasks::start::Aspect;
use std::ffi::OsString;
use std::path::Path;

/// The first component of `path` below `directory`.
fn name_below<'a>(path: &'a str, directory: &str) -> Option<&'a str> {
    path.strip_prefix(directory.trim_end_matches('/'))?.strip_prefix('/')?.split('/').next()
}

/// For `/proc/PID/rest`, the components of the path from the number on.
fn in_process(path: &str) -> Option<Vec<&str>> {
    let rest =
        path.strip_prefix("/proc/").filter(|rest| rest.starts_with(|first: char| first.is_ascii_digit()))?;
    Some(rest.split('/').collect())
}

impl Generated for Thread {
    fn generate(&self, path: &Path) -> Option<Node> {
        let path = path
            .to_str()
            .filter(|path| ["/proc", "/sys", "/dev", "/etc"].iter().any(|top| path.starts_with(top)))?;
        if let Some(parts) = in_process(path) {
            return process::generate(&self.system, &parts);
        }
        machine::generate(self, path).or_else(|| {
            let is_directory = |known: &str| name_below(known, path).is_some();
            (machine::paths().any(is_directory) || machine::cores(self).any(|core| core == path))
                .then_some(Node::Directory)
        })
    }

    /// Chromium tells by those of `task` whether it has other threads.
    fn links(&self, directory: &Path) -> Option<u32> {
        let [pid, "task"] = in_process(directory.to_str()?)?[..] else { return None };
        Some(2 + self.system.process(pid.parse().ok()?).ok()?.threads().len() as u32)
    }

    fn pass(&self, place: &Found) -> Result<()> {
        self.note_look(place, Aspect::Entry)
    }

    fn names_in(&self, directory: &Path) -> Vec<OsString> {
        let directory = directory.to_string_lossy();
        let names = in_process(&directory).map_or_else(
            || {
                let processes = self.system.processes.borrow();
                let numbered = processes.keys().map(|pid| format!("/proc/{pid}")).chain(machine::cores(self));
                let all = machine::paths().map(str::to_owned).chain(numbered);
                all.filter_map(|path| name_below(&path, &directory).map(str::to_owned)).collect()
            },
            |parts| process::names_in(&self.system, &parts).unwrap_or_default(),
        );
        names.into_iter().map(OsString::from).collect()
    }
}
