//! `storm explain`.

use super::one::read_plan;
use super::shrink::case_options;
use crate::artifacts::write_case;
use crate::build_info::replay_case_line;
use crate::diagnosis::explain::{explain, timeline};
use crate::diagnosis::shrink::shrink;
use crate::job::endless_bar;
use anyhow::Context;
use clap::Args;
use server::{print, println};
use std::fs;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

pub(super) const EXAMPLES: &str = "\
Examples:
  cargo storm explain reports/out/failures/seed-17/smallest.toml       one screen of text
  cargo storm explain my-case.toml --for 10m                           takes its time
  cargo storm explain my-case.toml --no-shrink                         with all of its faults
  cargo storm explain my-case.toml --json > why.json                   for programs

It runs the case some hundred times, with other latencies and without one of its faults. Ctrl-C ends that with what is
known until then.
Exit codes: 0 it is explained; 2 wrong usage, or the case breaks no law.";

#[derive(Args)]
pub(super) struct ExplainCase {
    /// A case file that fails.
    case: PathBuf,
    /// Wall time; a third of it is for a smaller plan.
    #[arg(long = "for", default_value = "90s", value_parser = humantime::parse_duration)]
    lasts: Duration,
    /// Explains the plan as it is, instead of looking for a smaller one first.
    #[arg(long)]
    no_shrink: bool,
    /// File for the timeline, with marks at what decides; without it, explained.html beside the case file. If a
    /// smaller plan is explained, it goes beside that, as explained.toml.
    #[arg(long)]
    timeline: Option<PathBuf>,
    /// Prints JSON.
    #[arg(long)]
    json: bool,
}

impl ExplainCase {
    pub(super) fn run(self) -> anyhow::Result<ExitCode> {
        let given = read_plan(&self.case)?;
        let (options, bar) = (case_options(&given)?, endless_bar("runs"));
        let holds =
            || format!("{} breaks no law, or not in time: nothing is to be explained", self.case.display());
        let page = self.timeline.unwrap_or_else(|| self.case.with_file_name("explained.html"));
        let (mut plan, mut case, mut left) = (given.clone(), self.case.clone(), self.lasts);
        if !self.no_shrink {
            bar.set_message("leaving out what is not needed");
            left -= self.lasts / 3;
            let found = shrink(&options, &given, self.lasts / 3, || bar.inc(1));
            let (smaller, result) = found.with_context(holds)?;
            if smaller.plan != given {
                (plan, case) = (smaller.plan, page.with_extension("toml"));
                write_case(&case, &plan, &result, &options.build)
                    .with_context(|| format!("cannot write {}", case.display()))?;
            }
        }
        bar.set_message("looking for what decides");
        let explanation = explain(&options, &plan, left, || bar.inc(1));
        bar.finish_and_clear();
        let explanation = explanation.with_context(holds)?;
        let (drawn, result) = timeline(&plan, &explanation, replay_case_line(&case, &options.build))?;
        fs::write(&page, drawn).with_context(|| format!("cannot write {}", page.display()))?;
        if self.json {
            println!("{}", serde_json::to_string_pretty(&explanation)?);
            return Ok(ExitCode::SUCCESS);
        }
        print!("{explanation}");
        if let Some(found) = result.violations.iter().find(|found| !found.window.is_empty()) {
            print!("\n{}", reports::window::text(&found.window));
        }
        if plan != given {
            println!("\nThis is about a smaller plan: {}", case.display());
        }
        println!(
            "\nTimes and machines are those of this plan, and may differ from the run that it was shrunk from."
        );
        println!("Timeline of this plan: {}", page.display());
        Ok(ExitCode::SUCCESS)
    }
}
