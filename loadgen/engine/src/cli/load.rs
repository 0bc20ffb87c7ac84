//! `seedstorm load`: load on one URL, or a scenario against a base URL.

use super::request::RequestArguments;
use super::{Reporting, parse_seconds, parse_shard};
use crate::schedule::{Pattern, parse};
use crate::{CancelToken, GooseScenarios, Options, ScenarioSource, Workload};
use anyhow::{Context, bail, ensure};
use reports::shards::Shard;
use seedstorm_console::{eprintln, error_line};
use std::process::ExitCode;
use std::time::SystemTime;

/// Examples and exit codes, for the end of `--help`.
pub const LOAD_EXAMPLES: &str = "Examples:
  seedstorm load http://127.0.0.1:8080/health --rps 500 --duration 10s
  seedstorm load http://127.0.0.1:8080/orders -H \"authorization: Bearer $TOKEN\" -d @order.json
  seedstorm load http://127.0.0.1:8080/ --slo 'p99<50ms,errors<0.1%' --page load.html
  seedstorm load http://127.0.0.1:8080 --scenario shop.toml --rps 300
  seedstorm load http://127.0.0.1:8080/ -c 20 -z 30s -u \"ann:$PASSWORD\"
  seedstorm load http://127.0.0.1:8080/ --schedule spike:200..2000,at=4s,for=2s
      also ramp:200..2000, stairs:200,500,900, sine:200..900,every=5s, poisson:500, replay:FILE

Exit codes:
  0  PASS: the rate was sustained
  1  a checker or a scenario's [[verify]] found a violation, such as a lost write
  2  usage error, harness error, or interrupted before there was a result
  3  the rate or an --slo limit was missed, the result is worse than --baseline, or the generator
     could not keep its schedule (INVALID: the results then say nothing about the target)";

/// Send open-loop HTTP load to a URL and report latencies and errors
#[derive(Clone, Debug, clap::Args)]
pub struct LoadCommand {
    #[command(flatten)]
    request: RequestArguments,

    /// Arrivals per second: requests, or whole flows [default: 50]
    #[arg(long, value_name = "RATE")]
    rps: Option<f64>,

    /// A fixed number of users in place of a rate; each goes on when it has its answer
    #[arg(short, long, value_name = "USERS")]
    #[arg(conflicts_with_all = ["rps", "schedule", "users", "shard", "abort_on_breach"])]
    concurrency: Option<usize>,

    /// How long to measure, for example `10s` or `1m`
    #[arg(short = 'z', long, value_name = "TIME", default_value = "10s", value_parser = parse_seconds)]
    duration: f64,

    /// Warm-up before that, at the same rate; not measured
    #[arg(long, value_name = "TIME", default_value = "1500ms", value_parser = parse_seconds)]
    settle: f64,

    /// A rate that changes, as SHAPE:RATES; see the examples
    #[arg(long, value_name = "SCHEDULE", value_parser = parse, conflicts_with = "rps")]
    schedule: Option<Pattern>,

    /// Seed for the random choices of schedule and scenario
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    seed: u64,

    /// How long a response may take
    #[arg(long, value_name = "TIME", default_value = "5s", value_parser = parse_seconds)]
    timeout: f64,

    /// Most arrivals under way at once [default: twice the rate, 64 to 2000, and those who think]
    #[arg(long, value_name = "COUNT")]
    users: Option<usize>,

    /// Stop as soon as the limits can no longer be met
    #[arg(long, conflicts_with = "shard")]
    abort_on_breach: bool,

    /// Send only every n-th request, as one of n generators: 1/3, 2/3, 3/3
    #[arg(long, value_name = "PART", value_parser = parse_shard, requires = "start_at")]
    #[arg(conflicts_with_all = ["repeat", "baseline"])]
    shard: Option<Shard>,

    /// When all shards start, in UTC: 2027-01-31T12:00:00Z
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_rfc3339_weak, requires = "shard")]
    start_at: Option<SystemTime>,

    #[command(flatten)]
    reporting: Reporting,
}

impl LoadCommand {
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
        let host = self.target().context("no URL given; for example http://127.0.0.1:8080")?;
        let (targets, workload) = (vec![host.to_owned()], Workload::Goose(GooseScenarios(scenarios)));
        let options = Options { targets, workload, name: None, token: None, ..self.options()? };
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
        self.rps.is_some() || self.schedule.is_some() || self.concurrency.is_some()
    }

    /// The options for a workload that is not described by a URL. Ctrl-C cancels their token.
    ///
    /// # Errors
    /// If a flag is about requests to a URL.
    pub fn pacing(&self) -> anyhow::Result<Options> {
        if let Some(flag) = self.request.first_flag() {
            bail!("{flag} is for load on a URL");
        }
        Ok(self.paced(Options::default()))
    }

    /// The options for load on the URL. Ctrl-C cancels their token.
    ///
    /// # Errors
    /// If the URL, a header or the body is invalid.
    pub fn options(&self) -> anyhow::Result<Options> {
        // Ctrl-C keeps its usual meaning while a body is read from the terminal.
        let options = self.request.add_to(Options::default())?;
        Ok(self.paced(options))
    }

    /// How the load is evaluated and reported.
    pub fn reporting(&self) -> Reporting {
        self.reporting.with_source(self.request.scenarios.first().and_then(ScenarioSource::path))
    }

    fn drive(&self, options: &Options) -> anyhow::Result<u8> {
        options.check()?;
        self.reporting().run(&options.cancel, &[], |progress| crate::run_by_request(options, progress))
    }

    fn paced(&self, options: Options) -> Options {
        Options {
            rps: self.rps.unwrap_or(options.rps),
            concurrency: self.concurrency,
            step_seconds: self.duration,
            settle_seconds: self.settle,
            schedule: self.schedule.clone(),
            seed: self.seed,
            request_timeout_seconds: self.timeout,
            users: self.users,
            abort_on_breach: self.abort_on_breach,
            shard: self.shard,
            start_at: self.start_at,
            slo: self.reporting.slo(),
            cancel: CancelToken::on_ctrl_c(),
            ..options
        }
    }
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
