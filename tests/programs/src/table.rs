//! `table`: each seed of each program twice, in fresh processes, with all cores busy; and forks of one run.

use crate::installed::is_installed;
use crate::usage::{self, Finished};
use anyhow::{Context, ensure};
use seedstorm::campaign::determinism::check_forks;
use seedstorm::campaign::{Limits, SweepOptions, Workers, in_parallel_while};
use seedstorm::scenario::{Choice, Program, Selection};
use seedstorm_console::{eprintln, println};
use serde_json::Value;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::time::Duration;

pub(crate) const EXAMPLES: &str = "\
Examples:
  .ci/programs && cargo programs table
  cargo programs table redis --seeds 200
  cargo programs table --again-as 65534     as root: the second run of each seed is nobody's

Exit codes: 0 every seed passes and repeats; 1 one does not; 2 wrong usage, or a program is not installed.";

#[derive(clap::Args)]
pub(crate) struct Table {
    /// The programs [default: all].
    names: Vec<String>,
    /// Seeds for each.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: u64,
    /// Moments at which the first seed of each is forked. Each fork has to replay from the start.
    #[arg(long, default_value_t = 5)]
    forks: u64,
    /// The user of each second run, who must be able to read this binary and the programs.
    #[arg(long, value_name = "UID")]
    again_as: Option<u32>,
}

fn hash(result: &Value) -> Option<&str> {
    result["event_hash"].as_str().filter(|hash| !hash.is_empty())
}

fn has_faults(result: &Value) -> bool {
    result["faults"].as_array().into_iter().flatten().any(|count| count["bit"].as_u64() > Some(0))
}

impl Table {
    pub(crate) fn run(&self, program: &Program) -> anyhow::Result<u8> {
        let named = self.names.iter().map(|name| Ok(program.select(Some(name), Choice::default())?.scenario));
        let chosen = if self.names.is_empty() {
            program.scenarios.clone()
        } else {
            named.collect::<anyhow::Result<_>>()?
        };
        let missing: Vec<_> =
            chosen.iter().map(|scenario| scenario.name()).filter(|name| !is_installed(name)).collect();
        ensure!(missing.is_empty(), "install them first: .ci/programs {}", missing.join(" "));
        println!(
            "| program | what runs | repeat | forks | pass | hit by faults | CPU s a run | MiB |\n|---|---|--:|--:|--:|--:|--:|--:|"
        );
        let select = |scenario| Selection::new(program.clone(), scenario, Choice::default());
        chosen.into_iter().map(select).try_fold(0, |code, chosen| Ok(code | u8::from(!self.row(&chosen)?)))
    }

    /// With its result in the report, which is null if it has written none.
    fn run_seed(name: &str, seed: u64, user: Option<u32>) -> anyhow::Result<(Finished, Value)> {
        let directory = tempfile::tempdir()?;
        std::os::unix::fs::chown(&directory, user, user)?;
        let report = directory.path().join("report.json");
        let mut command = Command::new(std::env::current_exe()?);
        command
            .args(["replay", "--scenario", name, "--seed", &seed.to_string(), "--seed-wall-limit", "10m"])
            .arg("--json")
            .arg(&report)
            .current_dir("/");
        // A set-up must repeat too.
        command.env("SEEDSTORM_CACHE", "off");
        user.map(|id| command.uid(id).gid(id));
        let finished = usage::run(&mut command).context("cannot start a fresh process")?;
        let report: Value =
            serde_json::from_slice(&std::fs::read(report).unwrap_or_default()).unwrap_or_default();
        Ok((finished, report["simulation"]["seeds"][0].clone()))
    }

    /// True if all is well.
    fn row(&self, chosen: &Selection) -> anyhow::Result<bool> {
        let scenario = &chosen.scenario;
        let (name, seeds, bar, mut pairs) =
            (scenario.name(), self.seeds, seedstorm_runner::job::bar(self.seeds), Vec::new());
        let twice = |seed| {
            anyhow::Ok((Self::run_seed(name, seed, None)?, Self::run_seed(name, seed, self.again_as)?))
        };
        let done = |pair| {
            pairs.push(pair);
            bar.inc(1);
        };
        let (_, cpu_s) = usage::timed(|| {
            in_parallel_while(rt::sim::processors(), 0..seeds, || (), |(), seed| Some(twice(seed)), done)
        })?;
        bar.finish_and_clear();
        let (mut repeated, mut passed, mut hit, mut peak_mib) = (0, 0, 0, 0);
        for pair in pairs {
            let ((first, result), (second, again)) = pair?;
            let repeats = hash(&result).is_some() && hash(&result) == hash(&again);
            match (repeats, first.has_passed) {
                (false, _) => eprintln!("{name} does not repeat:\n{}{}", first.printed, second.printed),
                (true, false) => eprintln!("{name}: {}", first.printed),
                (true, true) => {}
            }
            (repeated, passed) = (repeated + u64::from(repeats), passed + u64::from(first.has_passed));
            (hit, peak_mib) = (hit + u64::from(has_faults(&result)), peak_mib.max(first.peak_mib));
        }
        let (about, each_s) = (scenario.about(), cpu_s / (2 * seeds) as f64);
        let workers = Workers::here(Limits { wall: Duration::from_secs(600), ..Limits::default() });
        let forks =
            check_forks(&SweepOptions { workers, ..SweepOptions::new(chosen.clone()) }, 0, self.forks);
        let forks = forks.inspect_err(|reason| eprintln!("{name}: {reason}")).ok();
        let forked = forks.map_or("none".to_owned(), |forks| forks.to_string());
        println!(
            "| {name} | {about} | {repeated}/{seeds} | {forked} | {passed} | {hit} | {each_s:.2} | {peak_mib} |"
        );
        Ok(repeated == seeds
            && passed == seeds
            && hit > 0
            && forks.is_some_and(|forks| forks >= self.forks.min(1)))
    }
}
