//! The suite or the script that makes a visit, and all that it starts.

use anyhow::Context;
use rustix::process::{Pid, Signal, getpid, kill_process, set_child_subreaper};
use std::ffi::OsString;
use std::process::{Child, Command};
use std::time::Duration;
use std::{fs, thread};

const GLANCE: Duration = Duration::from_millis(50);
/// So many are the time in which a program may end by itself.
const LAST_GLANCES: usize = 100;

pub(super) struct Script {
    pub(super) child: Child,
    /// The children that this process has had before, such as a `tee` that its shell has started.
    others: Vec<Pid>,
}

/// The system is served on this `port`.
pub(super) fn start(command: &[OsString], port: u16) -> anyhow::Result<Script> {
    let others = descendants(&[]);
    // Its orphans become children of this process. A process group would take the terminal from them.
    set_child_subreaper(Some(getpid())).context("cannot watch over the command's processes")?;
    let child = Command::new(&command[0])
        .args(&command[1..])
        .env("SEEDSTORM_URL", format!("http://localhost:{port}"))
        .spawn()
        .with_context(|| format!("cannot run {}", command[0].display()))?;
    Ok(Script { child, others })
}

/// Those of this process that still run, apart from its own helpers, the `others`, and all below these.
fn descendants(others: &[Pid]) -> Vec<Pid> {
    let own = fs::read_link("/proc/self/exe").ok();
    let with_its_parent = |entry: fs::DirEntry| {
        let (status, program) = (
            fs::read_to_string(entry.path().join("status")).ok()?,
            fs::read_link(entry.path().join("exe")).ok()?,
        );
        let parent =
            Pid::from_raw(status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim().parse().ok()?)?;
        let is_a_helper = parent == getpid() && Some(program) == own;
        Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)
            .filter(|id| !is_a_helper && !others.contains(id))
            .map(|id| (id, parent))
    };
    let all =
        Vec::from_iter(fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(with_its_parent));
    let (mut found, mut parents) = (Vec::new(), vec![getpid()]);
    while !parents.is_empty() {
        parents = all.iter().filter(|(_, parent)| parents.contains(parent)).map(|(id, _)| *id).collect();
        found.extend(&parents);
    }
    found
}

/// Asks the processes that `run` to end, and kills those that do not.
fn stop(mut run: impl FnMut() -> Vec<Pid>) {
    run().into_iter().for_each(|id| _ = kill_process(id, Signal::TERM));
    (0..LAST_GLANCES).take_while(|_| !run().is_empty()).for_each(|_| thread::sleep(GLANCE));
    run().into_iter().for_each(|id| _ = kill_process(id, Signal::KILL));
}

/// A suite that still runs is asked first, so that it closes its browsers itself.
pub(super) fn end(Script { mut child, others }: Script) {
    stop(|| Vec::from_iter(matches!(child.try_wait(), Ok(None)).then(|| Pid::from_child(&child))));
    drop(child.wait());
    stop(|| descendants(&others));
}
