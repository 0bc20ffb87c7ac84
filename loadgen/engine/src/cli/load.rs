//! `seedstorm load`: load on one URL, or a scenario against a base URL.

use super::rates::Rates;
use super::request::RequestArguments;
use super::{Pace, Reporting};
use crate::schedule::RPS_MAX;
use crate::{CancelToken, GooseScenarios, Options, ScenarioSource, Workload};
use anyhow::{Context, bail, ensure};
use reqwest::Url;
use seedstorm_console::{check_writable, eprintln, error_line};
use std::process::ExitCode;

/// Examples and exit codes, for the end of `--help`.
pub const LOAD_EXAMPLES: &str = "Examples:
  seedstorm load http://127.0.0.1:8080/health --rps 500 --duration 10s
  seedstorm load http://127.0.0.1:8080/orders -H \"authorization: Bearer $TOKEN\" -d @order.json
  seedstorm load http://127.0.0.1:8080/ --slo 'p99<50ms,errors<0.1%' --page load.html
  seedstorm load http://127.0.0.1:8080 --scenario shop.toml --rps 300
  seedstorm load http://127.0.0.1:8080/ --rps 200..10000
  seedstorm load http://127.0.0.1:8080/ --highest --slo 'p99<50ms'
  seedstorm load http://127.0.0.1:8080/news --events 5 --traceparent --page load.html
  seedstorm load http://127.0.0.1:8080/ -n 1000 --rps 200 --allow-late
  seedstorm load http://127.0.0.1:8080/ -c 20 -z 30s -u \"ann:$PASSWORD\"
  seedstorm load http://127.0.0.1:8080/ --schedule spike:200..2000,at=4s,for=2s
      also ramp:200..2000, stairs:200,500,900, sine:200..900,every=5s, poisson:500, replay:FILE

Exit codes:
  0  PASS: the rate was sustained
  1  a checker or a scenario's [[verify]] found a violation, such as a lost write
  2  usage error, harness error, or interrupted before there was a result
  3  the rate or an --slo limit was missed, the result is worse than --baseline, or the generator
     could not keep its schedule or send a step that writes (INVALID: no verdict on the target)";

/// Send open-loop HTTP load to a URL and report latencies and errors
#[derive(Clone, Debug, clap::Args)]
pub struct LoadCommand {
    #[command(flatten)]
    request: RequestArguments,

    /// Another server for the same requests, as SCHEME://HOST:PORT; they take turns. Repeatable
    #[arg(long = "target", value_name = "URL")]
    more_targets: Vec<String>,

    /// Arrivals per second: requests, or whole flows; 200..10000 or 200,500,900 runs a step for each rate [default: 50]
    #[arg(long, value_name = "RATE", value_parser = Rates::parse, conflicts_with = "schedule")]
    rps: Option<Rates>,

    /// Go on from there, doubling the rate, to find the highest that is sustained and what limits it
    #[arg(long, conflicts_with_all = ["schedule", "shard", "abort_on_breach"])]
    highest: bool,

    /// A fixed number of users in place of a rate; each goes on when it has its answer
    #[arg(short, long, value_name = "USERS")]
    #[arg(conflicts_with_all = ["rps", "highest", "schedule", "users", "shard", "abort_on_breach"])]
    concurrency: Option<usize>,

    /// Send so many requests, or flows, in place of --duration and without a warm-up
    #[arg(short = 'n', long = "requests", alias = "iterations", value_name = "COUNT")]
    #[arg(conflicts_with_all = ["duration", "settle", "schedule", "highest"])]
    count: Option<u64>,

    /// Give a verdict even if the generator was late, as on a shared runner; the report says so
    #[arg(long)]
    allow_late: bool,

    #[command(flatten)]
    pace: Pace,

    #[command(flatten)]
    reporting: Reporting,
}

impl LoadCommand {
    /// The id of the positional argument, for a command that takes more than URLs there.
    pub const TARGET: &str = "url";

    /// Runs the load, writes and prints its report, and returns the exit code. Ctrl-C ends it early, with a report.
    ///
    /// # Errors
    /// If the arguments are invalid or the run could not be made; the exit code for that is 2.
    pub fn run(&self) -> anyhow::Result<u8> {
        self.drive(&self.options()?)
    }

    /// The same, with goose scenarios against the URL.
    ///
    /// # Errors
    /// As [`LoadCommand::run`].
    pub fn run_goose(&self, scenarios: Vec<goose::goose::Scenario>) -> anyhow::Result<u8> {
        if let Some(flag) = self.request.first_flag().filter(|flag| *flag != "--insecure") {
            bail!("{flag}: goose scenarios make their own requests");
        }
        ensure!(self.more_targets.is_empty(), "--target: goose scenarios have one host");
        let host = self.target().context("no URL given; for example http://127.0.0.1:8080")?;
        let mut options = self.options()?;
        options.targets = vec![host.to_owned()];
        options.workload = Workload::Goose(GooseScenarios(scenarios));
        (options.name, options.token) = (None, None);
        ensure!(
            options.credentials()?.is_none(),
            "goose scenarios send their own credentials; leave them out of the URL"
        );
        self.drive(&options)
    }

    /// The positional argument, as it was typed.
    pub fn target(&self) -> Option<&str> {
        self.request.url.as_deref()
    }

    /// Whether the command line says how much load there is.
    pub fn has_rate(&self) -> bool {
        self.rps.is_some() || self.pace.schedule.is_some() || self.concurrency.is_some()
    }

    /// The options for a workload that is not described by a URL. Ctrl-C cancels their token.
    ///
    /// # Errors
    /// If a flag is about requests to a URL.
    pub fn pacing(&self) -> anyhow::Result<Options> {
        if let Some(flag) = self.request.first_flag() {
            bail!("{flag} is for load on a URL");
        }
        ensure!(self.more_targets.is_empty(), "--target is for load on a URL");
        self.paced(Options::default())
    }

    /// The options for load on the URL. Ctrl-C cancels their token.
    ///
    /// # Errors
    /// If the URL, a header or the body is invalid.
    pub fn options(&self) -> anyhow::Result<Options> {
        // Ctrl-C keeps its usual meaning while a body is read from the terminal.
        let mut options = self.request.add_to(Options::default())?;
        let base = options.targets.first().and_then(|first| Url::parse(first).ok());
        for target in &self.more_targets {
            let mut url = Url::parse(target).ok().filter(is_origin).context(
                "--target: expected SCHEME://HOST:PORT; the path and any credentials are those of the first URL",
            )?;
            options.name.iter_mut().for_each(|name| *name += &format!(", {}", target.trim_end_matches('/')));
            url.set_path(base.as_ref().map_or("/", Url::path));
            options.targets.push(url.into());
        }
        self.paced(options)
    }

    /// How the load is evaluated and reported.
    pub fn reporting(&self) -> Reporting {
        self.reporting.with_source(self.request.scenarios.first().and_then(ScenarioSource::path))
    }

    fn drive(&self, options: &Options) -> anyhow::Result<u8> {
        options.check()?;
        self.reporting().run(&options.cancel, &[], |progress| crate::run_by_request(options, progress))
    }

    fn paced(&self, mut options: Options) -> anyhow::Result<Options> {
        let pace = self.pace.clone();
        pace.goose_report.as_deref().map_or(Ok(()), check_writable)?;
        let lower = self.rps.as_ref().map(|rates| rates.lower.clone()).unwrap_or_default();
        options.rps = self.rps.as_ref().map_or(options.rps, |rates| rates.target);
        options.lower_rates = (self.highest || !lower.is_empty()).then_some(lower);
        options.knee = self.highest;
        options.knee_up_to_rps = self.highest.then_some(RPS_MAX);
        options.concurrency = self.concurrency;
        options.count = self.count;
        options.allow_late = self.allow_late;
        options.step_seconds = pace.step_seconds(self.highest);
        options.settle_seconds = pace.settle;
        options.schedule = pace.schedule;
        options.seed = pace.seed;
        options.request_timeout_seconds = pace.timeout;
        options.users = pace.users;
        options.abort_on_breach = pace.abort_on_breach;
        options.shard = pace.shard;
        options.start_at = pace.start_at;
        options.goose_report = pace.goose_report;
        options.slo = self.reporting.slo();
        options.cancel = CancelToken::on_ctrl_c();
        Ok(options)
    }
}

fn is_origin(url: &Url) -> bool {
    let has_credentials = !url.username().is_empty() || url.password().is_some();
    url.has_host()
        && matches!(url.path(), "" | "/")
        && url.query().or(url.fragment()).is_none()
        && !has_credentials
}

/// The whole `main` of a program that has goose scenarios: the flags, reports and exit codes of `seedstorm load`.
///
/// Call it outside any runtime, in place of `GooseAttack::initialize()?…execute()`.
pub fn goose_main(scenarios: Vec<goose::goose::Scenario>) -> ExitCode {
    /// Run goose scenarios at a fixed rate, and report latencies and errors
    #[derive(clap::Parser)]
    struct Arguments {
        #[command(flatten)]
        load: LoadCommand,
    }
    let code = <Arguments as clap::Parser>::parse().load.run_goose(scenarios);
    ExitCode::from(code.unwrap_or_else(|error| {
        eprintln!("error: {}", error_line(&error));
        2
    }))
}
