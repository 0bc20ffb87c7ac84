//! `seedstorm scenario` and `loadgen scenario`: what a scenario would send, or the draft of one.

use super::openapi::draft_openapi;
use crate::ScenarioSource;
use anyhow::Context;
use seedstorm_console::{eprintln, print};
use seedstorm_load_inputs::import::{Draft, Selection, from_curl, from_har_in, from_postman, read_input};
use std::fmt;
use std::path::{Path, PathBuf};

/// What `--help` ends with, for the program `seedstorm` or `loadgen`.
#[macro_export]
#[doc(hidden)]
macro_rules! scenario_examples {
    ($program:literal) => {
        concat!(
            "Examples:\n  ",
            $program,
            " scenario shop.toml\n      each of its requests once, as it would be sent\n  ",
            $program,
            " scenario --openapi http://127.0.0.1:3000/openapi.json > shop.toml\n",
            "      a draft from the service's OpenAPI document\n  ",
            $program,
            " scenario --curl - > order.toml\n      a draft from a curl command that you paste\n  ",
            $program,
            " scenario --har visit.har > visit.toml\n      a flow from a browser's recording\n\n",
            "Exit codes: 0; 2 if the scenario or the source of the draft is invalid."
        )
    };
}

/// The arguments of `scenario`.
#[derive(Clone, clap::Args)]
#[command(group = clap::ArgGroup::new("source").required(true))]
pub struct ScenarioCommand {
    /// The scenario to check; nothing is sent
    #[arg(value_name = "FILE", group = "source")]
    file: Option<PathBuf>,

    /// Draft a scenario from OpenAPI 3 or Swagger 2: a URL or a file, JSON or YAML
    #[arg(long, value_name = "URL", group = "source")]
    openapi: Option<String>,

    /// Draft one from curl commands: the text itself, a file, or - for standard input
    #[arg(long, value_name = "COMMAND", group = "source")]
    curl: Option<String>,

    /// Draft a flow from a HAR file, or - for standard input
    #[arg(long, value_name = "FILE", group = "source")]
    har: Option<PathBuf>,

    /// Draft a flow from a Postman collection, or - for standard input
    #[arg(long, value_name = "FILE", group = "source", conflicts_with = "assets")]
    postman: Option<PathBuf>,

    #[command(flatten)]
    selection: Selection,

    /// Accept any TLS certificate from the server of the OpenAPI document
    #[arg(short = 'k', long, conflicts_with_all = ["file", "curl", "har", "postman"])]
    insecure: bool,
}

/// A command or a URL may hold secrets.
impl fmt::Debug for ScenarioCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ScenarioCommand").field("file", &self.file).finish_non_exhaustive()
    }
}

impl ScenarioCommand {
    /// Prints the requests of a scenario, or a draft that suggests running it with `load`, such as `seedstorm load`.
    ///
    /// # Errors
    /// If the scenario or the source of the draft cannot be read or is invalid.
    pub fn run(&self, load: &str) -> anyhow::Result<u8> {
        if let Some(file) = &self.file {
            print!("{}", ScenarioSource::from(file.clone()).preview()?);
        }
        if let Some(draft) = self.draft()? {
            print!("{}", draft.to_toml(load));
            // The draft usually goes to a file, so what needs attention is said here too.
            eprintln!("requests drafted: {}", draft.requests());
            let variables: Vec<&str> = draft.variables().collect();
            if !variables.is_empty() {
                eprintln!("set before running it: {}", variables.join(", "));
            }
            if !draft.left_out().is_empty() {
                eprintln!("the end of the draft lists what is left out");
            }
        }
        Ok(0)
    }

    /// The draft that the arguments ask for; `None` if they name a scenario.
    ///
    /// # Errors
    /// If its source cannot be read or is invalid.
    pub fn draft(&self) -> anyhow::Result<Option<Draft>> {
        if let Some(path) = self.har.as_ref().or(self.postman.as_ref()) {
            let text = read_input(path).with_context(|| format!("cannot read {}", path.display()))?;
            let draft = match self.har {
                Some(_) => from_har_in(&text, &path.with_file_name(""), &self.selection),
                None => from_postman(&text, &self.selection),
            };
            return draft.with_context(|| path.display().to_string()).map(Some);
        }
        if let Some(argument) = &self.curl {
            let path = Path::new(argument);
            let is_command = argument.trim().contains(char::is_whitespace) && !path.exists();
            // The argument is not quoted: it may be a URL with a password.
            let unreadable = "--curl: expected a command in quotes, a readable file, or -";
            let text = if is_command { argument.clone() } else { read_input(path).context(unreadable)? };
            return from_curl(&text, &self.selection).context("--curl").map(Some);
        }
        self.openapi.as_ref().map(|place| draft_openapi(place, self.insecure)).transpose()
    }
}
