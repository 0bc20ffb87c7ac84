//! The temporary directory that holds the disks of all hosts.

use super::helper::Role;
use std::io;
use std::path::PathBuf;
use std::process::{Child, Stdio};

/// A process of its own removes it, so that this also happens when the run is killed. That process sees none of the
/// hosts' mounts, and so cannot reach the user's files through them.
pub(in crate::real) struct Scratch {
    pub(in crate::real) path: PathBuf,
    janitor: Child,
}

impl Scratch {
    pub(in crate::real) fn new() -> io::Result<Self> {
        let directory = tempfile::Builder::new().prefix("seedstorm-load-").tempdir()?;
        let path = directory.path().canonicalize()?;
        let janitor = Role::Janitor.command().arg(&path).stdin(Stdio::piped()).spawn()?;
        let _ = directory.keep();
        Ok(Scratch { path, janitor })
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        // Waiting closes its input first.
        let _ = self.janitor.wait();
    }
}
