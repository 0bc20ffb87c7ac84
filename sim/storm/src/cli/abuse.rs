//! `storm abuse`: whether a running service, or the simulated cluster, survives hostile clients.

use ::conform::abuse::{self, Finding, Options};
use clap::Args;
use scenarios::run::{Keep, run};
use scenarios::scenario;
use seedstorm_console::{print, println};
use seedstorm_runner::cli::print_outcome;
use std::time::Duration;

pub(super) const EXAMPLES: &str = "\
Examples:
  cargo run -- dev                                             a cluster to attack; then, in another terminal,
  cargo storm abuse --target http://127.0.0.1:8080             twelve attacks, in about two minutes
  cargo storm abuse --target http://127.0.0.1:8080 --connections 10000 --p99 20ms
  cargo storm abuse --target http://127.0.0.1:8080 --peer 127.0.0.1:9090 --distri 127.0.0.1:3000
  cargo storm abuse --target http://10.0.0.1:8080 --i-own-this-host --token \"$TOKEN\"
  cargo storm abuse --simulated 24h                            a day of attacks on nodes with 256 MiB

Attacks come one after the other, while a well-behaved client asks for --path over a new connection each time. Only this
machine is attacked, unless --i-own-this-host says that another one is yours. What is written has the name `abuse`.

Exit codes: 0 it survived every attack; 1 it did not; 2 wrong usage, or nobody answered.";

/// Wall time after which a simulation is given up.
const WALL_LIMIT: Duration = Duration::from_secs(30 * 60);

#[derive(Args)]
pub(super) struct Abuse {
    /// Address of the API, without TLS.
    #[arg(long, required_unless_present = "simulated")]
    target: Option<String>,
    /// Peer address of the same node: four more attacks.
    #[arg(long, value_name = "ADDRESS", conflicts_with = "simulated")]
    peer: Option<String>,
    /// Address of its byte protocol of Distri: four more attacks.
    #[arg(long, value_name = "ADDRESS", conflicts_with = "simulated")]
    distri: Option<String>,
    /// Attacks the simulated cluster instead, for 1m to 24h of simulated time, and checks its memory and p99.
    #[arg(long, value_name = "LENGTH", value_parser = length_ms)]
    #[arg(conflicts_with_all = ["target", "i_own_this_host", "path", "p99", "connections", "patience"])]
    simulated: Option<u64>,
    /// Attacks another machine too. Ask whoever owns it, and the network in between.
    #[arg(long)]
    i_own_this_host: bool,
    /// Path that the well-behaved client asks for.
    #[arg(long, default_value = "/readyz")]
    path: String,
    /// Longest 99th percentile of its answers.
    #[arg(long, default_value = "100ms", value_parser = humantime::parse_duration)]
    p99: Duration,
    /// Connections of the flood.
    #[arg(long, default_value_t = 3000, value_parser = clap::value_parser!(u32).range(1..=100_000))]
    connections: u32,
    /// How long the service may take to end a connection that gets nowhere.
    #[arg(long, default_value = "45s", value_parser = humantime::parse_duration)]
    patience: Duration,
    /// Draws the same random bytes, or the same simulation, again.
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// Bearer token.
    #[arg(long, env = "STORM_TOKEN", default_value = client::DEV_TOKEN, hide_env_values = true)]
    token: String,
}

impl Abuse {
    pub(super) fn run(self) -> anyhow::Result<u8> {
        if let Some(duration_ms) = self.simulated {
            return simulate(self.seed, duration_ms);
        }
        let options = Options {
            target: self.target.unwrap_or_default(),
            peer: self.peer,
            distri: self.distri,
            anywhere: self.i_own_this_host,
            token: self.token,
            path: self.path,
            connections: self.connections as usize,
            patience: self.patience,
            p99: self.p99,
            seed: self.seed,
        };
        let all = options.attacks();
        // The probe has a thread of its own: what it measures is not how busy the attacker is.
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(2).enable_all().build()?;
        let attacked = abuse::run(options, |finding| print!("{}", text(finding)));
        let findings = runtime.block_on(attacked).map_err(|error| match error {
            abuse::Error::Elsewhere(_) => anyhow::anyhow!("{error}: --i-own-this-host says that it is yours"),
            error => error.into(),
        })?;
        let stood = findings.iter().filter(|finding| finding.is_stood()).count();
        if findings.len() < all {
            println!("It does not answer any more: {} attacks were left out", all - findings.len());
        }
        println!("{stood} of {all} attacks survived");
        Ok(u8::from(stood < all))
    }
}

fn length_ms(text: &str) -> Result<u64, String> {
    match humantime::parse_duration(text).map_err(|error| error.to_string())?.as_secs() {
        seconds @ 60..=86_400 => Ok(seconds * 1000),
        _ => Err("not within 1m to 24h".into()),
    }
}

fn simulate(seed: u64, duration_ms: u64) -> anyhow::Result<u8> {
    let program = scenarios::program();
    let program = program.command(&program.build_info());
    let replay = format!("{program} abuse --simulated {}s --seed {seed}", duration_ms / 1000);
    let keep = Keep { wall_limit: Some(WALL_LIMIT), ..Keep::default() };
    let outcomes = run(scenario::abuse::plan(seed, duration_ms), keep, replay)?;
    let is_judged = outcomes.latency.is_some_and(|latency| latency.unjudged.is_none());
    let code = print_outcome(&outcomes.into());
    anyhow::ensure!(code != 0 || is_judged, "the p99 could not be checked");
    Ok(code)
}

fn text(finding: &Finding) -> String {
    let Finding { attack, seen, probe, .. } = finding;
    let verdict = match (finding.is_expected, finding.is_served) {
        (true, true) => "survived",
        (false, _) => "NOT AS EXPECTED",
        (true, false) => "OTHERS SUFFERED",
    };
    format!(
        "{}: {verdict}\n  done:     {}\n  expected: {}\n  seen:     {seen}\n  \
         others:   {} requests, {} not served, p99 {:.1} ms\n",
        attack.name,
        attack.done,
        attack.expected,
        probe.asked,
        probe.unserved,
        probe.p99.as_secs_f64() * 1e3,
    )
}
