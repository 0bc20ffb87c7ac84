//! `renew`.

use super::payloads::Payloads;
use super::seeds::WallLimit;
use super::shrink::{case_beside, read_case};
use crate::job::endless_bar;
use anyhow::{Context, bail};
use clap::Args;
use seedstorm::campaign::failure_files::write_case;
use seedstorm::campaign::renew::{Renewal, renew};
use seedstorm::campaign::{Limits, SweepOptions, Workers};
use seedstorm::scenario::Program;
use seedstorm_console::{eprintln, println};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The flags of `renew`.
#[derive(Args)]
pub struct RenewCase {
    /// A case file that has failed once.
    case: PathBuf,
    /// The checker that is to fail [default: the one that the case names, or any].
    #[arg(long, value_name = "NAME")]
    checker: Option<String>,
    /// Wall time after which no other plan is begun.
    #[arg(long = "for", value_name = "TIME", default_value = "10m", value_parser = humantime::parse_duration)]
    lasts: Duration,
    /// Plans that are run at most.
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: u64,
    /// Plans at a time [default: one for each processor].
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    jobs: Option<u16>,
    #[command(flatten)]
    wall: WallLimit<true>,
    /// The file for the new case, which may be the old one [default: renewed.toml beside it].
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    payloads: Payloads,
}

impl super::NamesCase for RenewCase {
    fn case(&self) -> Option<&Path> {
        Some(&self.case)
    }
}

impl RenewCase {
    /// Does it, and returns the exit code.
    ///
    /// # Errors
    /// Wrong usage that only shows now, or a fault of the harness.
    pub fn run(self, program: &Program) -> anyhow::Result<u8> {
        let program = &self.payloads.applied_to(program);
        let (plan, usual) = read_case(program, &self.case)?;
        let options = SweepOptions {
            seeds: self.seeds,
            lasts: Some(self.lasts),
            jobs: self.jobs.map_or(usual.jobs, usize::from),
            workers: Workers::here(Limits { wall: self.wall.limit(), ..Limits::default() }),
            ..usual
        };
        let checker = self.checker.or(crate::cases::read(&self.case)?.checker);
        let bar = endless_bar("plans");
        let renewal = renew(&options, &plan, checker.as_deref(), || bar.inc(1));
        let Renewal { found, tries, others, other_cases, .. } = &renewal;
        bar.finish_and_clear();
        others.iter().for_each(|(words, count)| println!("{count} of {tries} runs {words}"));
        let file = self.out.unwrap_or_else(|| self.case.with_file_name("renewed.toml"));
        for (checker, (plan, result)) in other_cases {
            let other = case_beside(&file, checker);
            match write_case(&other, plan, result, program, &options.build) {
                Ok(()) => println!("The first run that violated {checker} is saved as {}", other.display()),
                Err(error) => eprintln!("warning: cannot write {}: {error}", other.display()),
            }
        }
        let Some((found, result)) = found else {
            let (what, case) = (checker.as_deref().unwrap_or("anything"), self.case.display());
            bail!(
                "none of {tries} runs near {case} violated {what}: the bug is fixed, or it takes more --seeds and --for"
            );
        };
        renewal.write_case(&file, &options).with_context(|| format!("cannot write {}", file.display()))?;
        match *found == plan {
            true => println!("The case fails as it is."),
            false => println!("Found again with seed {}, after {tries} runs.", found.seed),
        }
        result.violations.iter().for_each(|it| println!("  violated {}: {}", it.judge, it.evidence));
        println!("saved {}\nreplay: {}", file.display(), program.replay_case_line(&file, &options.build));
        Ok(0)
    }
}
