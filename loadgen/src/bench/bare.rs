//! A closed loop against nginx from `wrk`, from us, and from two bare loops, each as a whole process.
//!
//! The bare loops parse and record nothing, so they show how far any generator can get ahead of `wrk` on this machine.

use super::nginx::Nginx;
use super::rivals::{self, Extent, OfEach, Rival};
use super::table::Row;
use super::{CONNECTIONS, TURNS};
use std::path::{Path, PathBuf};
use std::process::Command;

/// Least share of what `wrk` sends to nginx with the same processor time.
const SHARE_OF_WRK: f64 = 1.25;
const OURS: &str = "a closed loop against nginx";

/// A way to compile `bare.c`.
struct Loop {
    name: &'static str,
    flags: &'static [&'static str],
}

const LOOPS: [Loop; 2] =
    [Loop { name: "epoll", flags: &[] }, Loop { name: "io_uring", flags: &["-DURING", "-luring"] }];

impl Loop {
    /// `None` without a C compiler or liburing, or where io_uring is forbidden.
    fn build(&self, nginx: &Nginx, folder: &Path) -> Option<PathBuf> {
        let program = folder.join(self.name);
        let mut compiler = Command::new("cc");
        compiler.current_dir(folder).args(["-O2", "bare.c", "-o"]).arg(&program).args(self.flags);
        rivals::run(compiler).and_then(|_| rivals::run(bare(&program, nginx, 0))).ok()?;
        Some(program)
    }
}

fn bare(program: &Path, nginx: &Nginx, seconds: u64) -> Command {
    let mut command = Command::new(program);
    command.arg(nginx.port()).args([CONNECTIONS.to_string(), seconds.to_string()]);
    command
}

fn ours(nginx: &Nginx, seconds: u64) -> anyhow::Result<Command> {
    let mut command = Command::new(std::env::current_exe()?);
    command.arg(nginx.url()).args(format!("-c {CONNECTIONS} -z {seconds}s --quiet").split(' '));
    Ok(command)
}

/// Our row, and one for each bare loop. There is no `nginx` if it or `wrk` is missing.
pub(super) fn rows(nginx: Option<&Nginx>, folder: &Path, seconds: u64) -> anyhow::Result<Vec<Row>> {
    let Some(nginx) = nginx else {
        return Ok(vec![Row::of_cost((OURS, Some(SHARE_OF_WRK)), &[], OfEach::default())]);
    };
    std::fs::write(folder.join("bare.c"), include_str!("bare.c"))?;
    let programs = LOOPS.map(|it| it.build(nginx, folder));
    let each_cpu_second = |command| -> anyhow::Result<Option<f64>> {
        Ok(nginx.cost_of(|| rivals::run(command).map(drop))?.map(f64::recip))
    };
    let extent = Extent { seconds, connections: CONNECTIONS, threads: seedstorm_load::os::worker_threads() };
    let (mut others, mut own, mut of_loops) = (OfEach::default(), Vec::new(), LOOPS.map(|_| Vec::new()));
    for _ in 0..TURNS {
        let wrk = each_cpu_second(Rival::Wrk.flat_out(&nginx.url(), extent))?;
        others[0] = wrk;
        own.extend(each_cpu_second(ours(nginx, seconds)?)?.map(|ours| (ours, wrk)));
        for (program, pairs) in programs.iter().zip(&mut of_loops) {
            let Some(program) = program else { continue };
            pairs.extend(each_cpu_second(bare(program, nginx, seconds))?.map(|bare| (bare, wrk)));
        }
    }
    let mut rows = vec![Row::of_cost((OURS, Some(SHARE_OF_WRK)), &own, others)];
    for (Loop { name, .. }, pairs) in LOOPS.iter().zip(&of_loops) {
        rows.push(Row::of_cost((&format!("  a bare {name} loop"), None), pairs, OfEach::default()));
    }
    Ok(rows)
}
