//! `coverage`.

use super::seeds::{WallLimit, Which};
use crate::coverage::{Excuses, measure, page};
use crate::report_files::{prepare, put};
use anyhow::{Context, ensure};
use clap::Args;
use seedstorm::Strategy;
use seedstorm::campaign::SweepOptions;
use seedstorm::scenario::Program;
use seedstorm_console::{CancelToken, println, read_text};
use std::path::{Path, PathBuf};

#[derive(Args)]
pub(super) struct Coverage {
    /// A package whose code counts; may be repeated [default: the program's own].
    #[arg(long = "package", value_name = "NAME")]
    packages: Vec<String>,
    /// The number of seeds.
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u64).range(1..))]
    seeds: u64,
    /// The seed to begin with; the others follow it.
    #[arg(long, default_value_t = 0)]
    first_seed: u64,
    #[command(flatten)]
    wall: WallLimit<false>,
    #[command(flatten)]
    which: Which<false>,
    /// A TOML file that lists code which cannot run in a simulation, with the reasons.
    #[arg(long, value_name = "FILE")]
    unreachable: Option<PathBuf>,
    /// The directory for coverage.html and coverage.json.
    #[arg(long, value_name = "DIR", default_value = "reports/out")]
    out: PathBuf,
}

impl Coverage {
    pub(super) fn run(mut self, program: &Program) -> anyhow::Result<u8> {
        ensure!(
            self.which.strategy != Strategy::Guided,
            "only plans that their seeds draw are measured: leave out --strategy guided"
        );
        let excuses = self.unreachable.as_deref().map(read_excuses).transpose()?.unwrap_or_default();
        if self.packages.is_empty() {
            self.packages.push(program.package.into());
        }
        let (seeds, first_seed, cancel) = (self.seeds, self.first_seed, CancelToken::on_ctrl_c().flag());
        let options =
            SweepOptions { seeds, first_seed, cancel, ..SweepOptions::new(self.which.select(program)?) };
        prepare(&self.out)?;
        let report = measure(
            &options,
            &humantime::format_duration(self.wall.limit()).to_string(),
            &self.packages,
            &excuses,
        )?;
        println!("{} under {} seeds of {}", report.packages.join(", "), report.seeds, report.scenario);
        for (name, figure) in report.figures() {
            println!("  {name}: {figure}");
        }
        if let Some(first) = report.failed_seeds.first() {
            println!(
                "{} seeds did not pass; `replay --seed {first}` shows the first",
                report.failed_seeds.len()
            );
        }
        let file = self.out.join("coverage.html");
        put(&self.out.join("coverage.json"), &serde_json::to_vec_pretty(&report)?)?;
        put(&file, page(&report).as_bytes())?;
        println!("page: {}", file.display());
        Ok(if report.seeds as u64 == seeds { 0 } else { 2 })
    }
}

fn read_excuses(path: &Path) -> anyhow::Result<Excuses> {
    let text = read_text(path).with_context(|| format!("cannot read {}", path.display()))?;
    toml::from_str(&text).with_context(|| format!("cannot use {}", path.display()))
}
