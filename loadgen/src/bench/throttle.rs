//! Goose as its own users run it: a closed loop through its HTTP client, capped by `--throttle-requests`.
//!
//! It is a hidden subcommand, so that its processor time is counted as that of the other rivals is.

use anyhow::anyhow;
use goose::GooseAttack;
use goose::client::GooseClientBuilder;
use goose::config::GooseConfiguration;
use goose::goose::{GooseUser, Scenario, Transaction, TransactionResult};
use seedstorm_console::println;
use seedstorm_load::os::worker_threads;
use std::sync::Arc;

/// What the command line says.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct GooseArguments {
    /// Where requests go
    url: String,

    /// Requests in flight at once
    #[arg(long)]
    users: usize,

    /// Length of the run
    #[arg(long)]
    seconds: u64,

    /// Requests a second at most
    #[arg(long)]
    throttle: Option<usize>,
}

/// Runs goose, and prints its 99th percentile as `wrk` would.
pub(crate) fn plain_goose(arguments: &GooseArguments) -> anyhow::Result<u8> {
    let mut configuration = GooseConfiguration::default();
    configuration.host = Some(arguments.url.clone());
    configuration.users = Some(arguments.users);
    configuration.increase_rate = Some("100000".to_owned());
    configuration.run_time = Some(arguments.seconds.to_string());
    configuration.throttle_requests = arguments.throttle;
    configuration.no_telnet = true;
    // The echo server speaks plain HTTP. With verification on, goose fails on a host without CA certificates.
    configuration.accept_invalid_certs = true;
    configuration.no_print_metrics = true;
    configuration.quiet = 1;
    let transaction = Transaction::new(Arc::new(|user| Box::pin(get(user))));
    let scenario = Scenario::new("echo").register_transaction(transaction);
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(worker_threads()).enable_all().build()?;
    let attack = GooseAttack::initialize_with_config(configuration)
        .and_then(|attack| {
            attack.set_client_builder_without_cookies(GooseClientBuilder::new().without_cookies())
        })
        .map_err(|error| anyhow!("goose: {error}"))?;
    let metrics = runtime.block_on(attack.register_scenario(scenario).execute());
    for request in metrics.map_err(|error| anyhow!("goose: {error}"))?.requests.values() {
        println!("99% {}us", request.raw_data.percentile_us(0.99));
    }
    Ok(0)
}

async fn get(user: &mut GooseUser) -> TransactionResult {
    user.get("/").await.map(drop)
}
