//! `explain`.

use super::one::print_story;
use super::payloads::Payloads;
use super::shrink::{read_case, set_aside, shortfall, tell_of_another};
use crate::job::endless_bar;
use anyhow::Context;
use clap::Args;
use seedstorm::campaign::explain::{search, told};
use seedstorm::campaign::failure_files::write_complete_case;
use seedstorm::campaign::shrink::{Smaller, smaller};
use seedstorm::scenario::Program;
use seedstorm_console::{print, println};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The flags of `explain`.
#[derive(Args)]
pub struct ExplainCase {
    /// A case file that fails.
    case: PathBuf,
    /// Wall time; a third of it goes to shrinking.
    #[arg(long = "for", value_name = "TIME", default_value = "90s", value_parser = humantime::parse_duration)]
    lasts: Duration,
    /// Explains the plan as it is, instead of looking for a smaller one first.
    #[arg(long)]
    no_shrink: bool,
    /// The file for the timeline, which marks the deciding moments [default: explained.html beside the case file]. If
    /// a smaller plan is explained, it is saved beside it.
    #[arg(long, value_name = "FILE")]
    timeline: Option<PathBuf>,
    /// Prints JSON.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    payloads: Payloads,
}

impl super::NamesCase for ExplainCase {
    fn case(&self) -> Option<&Path> {
        Some(&self.case)
    }
}

impl ExplainCase {
    /// Does it, and returns the exit code.
    ///
    /// # Errors
    /// Wrong usage that only shows now, or a fault of the harness.
    pub fn run(self, program: &Program) -> anyhow::Result<u8> {
        let program = &self.payloads.applied_to(program);
        let (given, options) = read_case(program, &self.case)?;
        let bar = endless_bar("runs");
        let passes = || {
            let why = set_aside(&options, &given);
            let why = why.as_deref().unwrap_or("does not fail, or not in time: there is nothing to explain");
            format!("{} {why}", self.case.display())
        };
        let page = self.timeline.unwrap_or_else(|| self.case.with_file_name("explained.html"));
        let (mut plan, mut case, mut left) = (given.clone(), self.case.clone(), self.lasts);
        let mut of_shrinking = Vec::new();
        if !self.no_shrink {
            bar.set_message("shrinking");
            left -= self.lasts / 3;
            let found = smaller(&options, &given, self.lasts / 3, 0, || bar.inc(1));
            let Smaller { shrunk: smaller, result, another, .. } = found.with_context(passes)?;
            of_shrinking.extend(shortfall(&given, &smaller, &options).filter(|_| !smaller.is_complete));
            of_shrinking.extend(tell_of_another(another.as_ref(), &page, &result, &options));
            if smaller.plan != given {
                (plan, case) = (smaller.plan, page.with_extension("toml"));
                write_complete_case(&case, &plan, &result, &options)
                    .with_context(|| format!("cannot write {}", case.display()))?;
            }
        }
        bar.set_message("looking for the deciding fault");
        let explanation = search(&options, &plan, left, || bar.inc(1));
        bar.finish_and_clear();
        let explanation = explanation.with_context(passes)?;
        let told = told(&options, &plan, &explanation, program.replay_case_line(&case, &options.build))?;
        fs::write(&page, told.page()).with_context(|| format!("cannot write {}", page.display()))?;
        if self.json {
            println!("{}", serde_json::to_string_pretty(&explanation)?);
            return Ok(0);
        }
        print!("{explanation}");
        if explanation.is_out_of_time {
            println!("`--for` gives it more.");
        }
        print_story(&told.account.story);
        if let Some(found) = told.outcome.result.violations.iter().find(|found| !found.window.is_empty()) {
            print!("\n{}", reports::window::text(&found.window));
        }
        of_shrinking.iter().for_each(|sentence| println!("\n{sentence}"));
        if plan != given {
            println!("\nThis is about a smaller plan: {}", case.display());
        }
        println!(
            "\nTimes and machines are those of this plan, and may differ from the run that it was shrunk from."
        );
        println!("Timeline of this plan: {}", page.display());
        Ok(0)
    }
}
