//! A node, or another server, in a process of its own. It is killed when this is dropped.

use crate::os::{self, Signal};
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// Tells a process that it was started here.
const STARTED: &str = "LOADGEN_STARTED_THIS";
/// Lines of a log that are shown.
const LAST_LINES: usize = 5;

/// Ends this process with the one that started it, if that was a run with faults: one that is killed, or interrupted a
/// second time, cannot clean up.
pub fn end_with_parent() {
    if std::env::var_os(STARTED).is_some() {
        os::end_with_parent();
    }
}

pub(crate) struct Process {
    command: Command,
    log: PathBuf,
    child: Option<Child>,
}

impl Process {
    /// Not started yet. What it writes goes to the file `log`.
    pub(crate) fn new(mut command: Command, log: &Path) -> io::Result<Self> {
        let file = File::options().create(true).append(true).open(log)?;
        command.env(STARTED, "1").stdin(Stdio::null()).stdout(file.try_clone()?).stderr(file);
        Ok(Self { command, log: log.to_owned(), child: None })
    }

    /// Adds to the environment of each start.
    pub(crate) fn set_environment(&mut self, variables: impl IntoIterator<Item = (&'static str, PathBuf)>) {
        self.command.envs(variables);
    }

    /// Starts it, unless it runs.
    pub(crate) fn start(&mut self) -> io::Result<()> {
        if self.has_ended() {
            self.child = Some(self.command.spawn()?);
        }
        Ok(())
    }

    /// True if it does not run.
    pub(crate) fn has_ended(&mut self) -> bool {
        self.child.as_mut().is_none_or(|child| !matches!(child.try_wait(), Ok(None)))
    }

    /// Sends it a signal, if it runs: another process may have its number afterwards.
    pub(crate) fn signal(&mut self, signal: Signal) -> io::Result<()> {
        if self.has_ended() {
            return Ok(());
        }
        self.child.as_ref().map_or(Ok(()), |child| os::signal(child, signal))
    }

    /// `kill -9`.
    pub(crate) fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            // It may have ended by itself; either way there is a status to fetch.
            let _killed = child.kill();
            let _status = child.wait();
        }
    }

    /// The end of what it wrote.
    pub(crate) fn last_words(&self) -> String {
        let text = std::fs::read(&self.log).unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        let lines: Vec<&str> = text.lines().collect();
        lines[lines.len().saturating_sub(LAST_LINES)..].join("\n")
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}
