//! `shrink`.

use super::one::{read_plan, warn};
use crate::job::endless_bar;
use anyhow::Context;
use clap::Args;
use seedstorm::Plan;
use seedstorm::campaign::failure_files::{SMALLEST, write_complete_case};
use seedstorm::campaign::shrink::shrink;
use seedstorm::campaign::{SweepOptions, Task, run_all};
use seedstorm::scenario::{Program, is_open};
use seedstorm_console::{CancelToken, println};
use std::path::{Path, PathBuf};
use std::time::Duration;

#[derive(Args)]
pub(super) struct ShrinkCase {
    /// A case file that fails.
    case: PathBuf,
    /// Wall time for the search.
    #[arg(long = "for", value_name = "TIME", default_value = "60s", value_parser = humantime::parse_duration)]
    lasts: Duration,
    /// The file for the smallest plan [default: smallest.toml beside the case file].
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
}

/// The plan of a case file, and options that run its variations on all processors until Ctrl-C.
pub(super) fn read_case(program: &Program, file: &Path) -> anyhow::Result<(Plan, SweepOptions)> {
    let (scenario, plan, record) = read_plan(program, file)?;
    warn(program, &record);
    let plan = if is_open(&plan) { scenario.written_plan(plan.seed)? } else { plan };
    Ok((plan, SweepOptions { cancel: CancelToken::on_ctrl_c().flag(), ..SweepOptions::new(scenario) }))
}

/// What to say of a case that does not fail only because its findings are known.
pub(super) fn set_aside(options: &SweepOptions, plan: &Plan) -> Option<String> {
    options.scenario.program.system_file.as_ref()?;
    let result = run_all(options, &[Task::bare(options, plan.clone())]).into_values().next()?;
    let entries = result.is_set_aside().then(|| result.set_aside().join("; "))?;
    Some(format!(
        "has only findings that [[known]] sets aside ({entries}); remove that entry to look into them"
    ))
}

impl ShrinkCase {
    pub(super) fn run(self, program: &Program) -> anyhow::Result<u8> {
        let (plan, options) = read_case(program, &self.case)?;
        let bar = endless_bar("plans");
        let found = shrink(&options, &plan, self.lasts, || bar.inc(1));
        bar.finish_and_clear();
        let (smallest, result) = found.with_context(|| {
            let why = set_aside(&options, &plan)
                .unwrap_or_else(|| "does not fail: there is nothing to shrink".into());
            format!("{} {why}", self.case.display())
        })?;
        let file = self.out.unwrap_or_else(|| self.case.with_file_name(SMALLEST));
        write_complete_case(&file, &smallest.plan, &result, &options)
            .with_context(|| format!("cannot write {}", file.display()))?;
        let (left, before) = (smallest.plan.faults.len(), plan.faults.len());
        println!("{}: {left} of {before} faults are left after {} runs", smallest.law, smallest.tries);
        if !smallest.is_complete {
            println!("The search ended early: there may be a smaller plan.");
        }
        println!("saved {}\nreplay: {}", file.display(), program.replay_case_line(&file, &options.build));
        Ok(0)
    }
}
