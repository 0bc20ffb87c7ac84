//! The suite or the script that makes a visit, and all that it starts.

use anyhow::Context;
use rustix::process::{Pid, Signal, kill_process};
use std::ffi::OsString;
use std::process::{Child, Command};
use std::time::Duration;
use std::{fs, process, thread};

/// Its descendants inherit this variable, with the id of this process. A process group would take the terminal from them.
const MARK: &str = "SEEDSTORM_VISIT";
const GLANCE: Duration = Duration::from_millis(50);
/// So many are the time in which a program may end by itself.
const LAST_GLANCES: usize = 100;

/// The system is served on this `port`.
pub(super) fn start(command: &[OsString], port: u16) -> anyhow::Result<Child> {
    Command::new(&command[0])
        .args(&command[1..])
        .env("SEEDSTORM_URL", format!("http://localhost:{port}"))
        .env(MARK, process::id().to_string())
        .spawn()
        .with_context(|| format!("cannot run {}", command[0].display()))
}

/// Those that still run, whether or not their parents do.
fn descendants() -> Vec<Pid> {
    let mark = format!("{MARK}={}", process::id());
    let marked = |entry: fs::DirEntry| {
        let id = Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)?;
        let environment = fs::read(entry.path().join("environ")).ok()?;
        environment.split(|byte| *byte == 0).any(|variable| variable == mark.as_bytes()).then_some(id)
    };
    fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(marked).collect()
}

/// Asks the processes that `run` to end, and kills those that do not.
fn stop(mut run: impl FnMut() -> Vec<Pid>) {
    run().into_iter().for_each(|id| _ = kill_process(id, Signal::TERM));
    (0..LAST_GLANCES).take_while(|_| !run().is_empty()).for_each(|_| thread::sleep(GLANCE));
    run().into_iter().for_each(|id| _ = kill_process(id, Signal::KILL));
}

/// A suite that still runs is asked first, so that it closes its browsers itself.
pub(super) fn end(mut child: Child) {
    stop(|| Vec::from_iter(matches!(child.try_wait(), Ok(None)).then(|| Pid::from_child(&child))));
    drop(child.wait());
    stop(descendants);
}
