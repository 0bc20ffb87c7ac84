//! What `--json` prints. One shape serves `init`, `test`, `replay` and `shrink`, and their errors.

use anyhow::Context;
use schemars::JsonSchema;
use seedstorm_console::{eprintln, error_line, print_result, reserve_output};
use serde::Serialize;

/// The result of `seedstorm init`, `test`, `replay` or `shrink` with `--json`. Later versions may add keys.
#[derive(Default, Serialize, JsonSchema)]
#[schemars(title = "seedstorm --json")]
pub(crate) struct Answer {
    /// That of the command: 0 PASS or done, 1 FAIL, 2 an error or no verdict.
    pub(crate) exit_code: u8,
    /// `PASS`, `FAIL`, `INCONCLUSIVE`, `HARNESS FAULT` or `NO VERDICT`. It is null if nothing was judged.
    pub(crate) verdict: Option<&'static str>,
    /// What has come of the command, in words.
    pub(crate) summary: String,
    /// Why the command could not do its work.
    pub(crate) error: Option<String>,
    /// What has failed or has had no result, one entry for each cause, the worst first.
    pub(crate) causes: Vec<Cause>,
    /// What is suspicious, and not proven.
    pub(crate) warnings: Vec<Warning>,
    /// What has come of each case of `--cases`, or of a replayed case that passes.
    pub(crate) kept_cases: Vec<KeptCase>,
    /// Of a dry run, a line for each request. It begins with `ok`, `FAILED` or `skipped`.
    pub(crate) requests: Vec<String>,
    /// What was guessed, left out or not checked, and how much of a flow was tried.
    pub(crate) notes: Vec<String>,
    /// The main files that were written.
    pub(crate) files: Vec<String>,
    /// Of a replay, whether it was the very run that its case records.
    pub(crate) is_recorded_run: Option<bool>,
    /// The command to go on with.
    pub(crate) next: Option<String>,
}

/// Runs that have failed for one reason, as it seems.
#[derive(Default, Serialize, JsonSchema)]
pub(crate) struct Cause {
    /// Who has found it, such as `atomicity`. It is null for runs without a result.
    pub(crate) checker: Option<String>,
    /// One line that it is known by.
    pub(crate) title: String,
    /// Of a flow, the damage in one sentence.
    pub(crate) headline: Option<String>,
    /// Of a flow, the lines of the application that cause it, as far as they are known. The deciding one is first.
    pub(crate) sources: Vec<Source>,
    /// Of a flow, what usually mends it.
    pub(crate) fix: Option<String>,
    /// What shows it, or why there is no result.
    pub(crate) evidence: String,
    /// The events that lead to it, in order of time.
    pub(crate) story: Vec<String>,
    pub(crate) seeds: Vec<u64>,
    /// The smallest case file that shows it.
    pub(crate) case: Option<String>,
    /// The command that runs it again.
    pub(crate) replay: String,
    /// The TOML that would set it aside in the system file.
    pub(crate) known_entry: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Source {
    /// The part that its statement has in the damage, such as `The write`.
    pub(crate) role: String,
    /// From the root of the repository if it is there, and else as the program has it.
    pub(crate) file: String,
    pub(crate) line: u32,
    pub(crate) function: String,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Warning {
    /// Such as `hidden-damage`.
    pub(crate) checker: String,
    pub(crate) text: String,
    /// In a campaign, the command that runs its first seed again.
    pub(crate) replay: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct KeptCase {
    pub(crate) file: String,
    /// `fails`, `unproven`, `outdated`, `set_aside` or `fixed`.
    pub(crate) outcome: String,
    pub(crate) reason: String,
}

/// The flag `--json`.
#[derive(clap::Args, Clone, Copy)]
#[command(about = None, long_about = None)]
pub(crate) struct Json {
    /// Prints the result as JSON, and all text to standard error. `seedstorm docs schema` describes it
    #[arg(long)]
    pub(crate) json: bool,
}

impl Json {
    /// Runs a command, and gives its exit code.
    pub(crate) fn of(self, command: impl FnOnce() -> anyhow::Result<Answer>) -> anyhow::Result<u8> {
        if !self.json {
            return Ok(command()?.exit_code);
        }
        reserve_output();
        let answer = command().unwrap_or_else(|error| {
            let error = error_line(&error);
            eprintln!("error: {error}");
            Answer {
                exit_code: crate::ERROR,
                summary: error.clone(),
                error: Some(error),
                ..Answer::default()
            }
        });
        let text = serde_json::to_string_pretty(&answer)? + "\n";
        print_result(text.as_bytes()).context("cannot print the result")?;
        Ok(answer.exit_code)
    }
}

pub(crate) fn schema() -> String {
    let settings = schemars::generate::SchemaSettings::draft07().for_serialize();
    format!("{:#}\n", settings.into_generator().into_root_schema_for::<Answer>().to_value())
}
