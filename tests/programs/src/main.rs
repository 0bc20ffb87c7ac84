//! `cargo programs`: stock programs under faults. It has the runner's whole command line, and two commands of its own.
//!
//! | module | what it holds |
//! |---|---|
//! | `installed` | where `.ci/programs` has put them |
//! | `workload` | clients that add keys under faults, and look for them afterwards |
//! | `stores`, `brokers`, `services`, `cluster` | the scenarios |
//! | `table` | does each seed repeat in a fresh process? |
//! | `bench`, `fixed` | what a seed costs, and the scenarios for that |
//! | `usage` | the CPU time and the memory of a process tree |

#![allow(clippy::disallowed_methods, reason = "the two commands run outside the simulation")]

mod bench;
mod brokers;
mod cluster;
mod fixed;
mod installed;
mod services;
mod stores;
mod table;
mod usage;
mod workload;

use clap::{FromArgMatches, Subcommand};
use seedstorm::Scenario;
use seedstorm::scenario::Staged;
use seedstorm_runner::cli;
use std::process::ExitCode;
use std::sync::Arc;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const FAULTS: &str = "crash, power_loss, power_loss_at_write, pause, isolate, cut_symmetric, slow_link, lossy_link, \
    reset_connections, slow_disk, clock_drift, slow_cpu";

#[derive(Subcommand)]
enum Own {
    /// Runs each seed of each program twice, in fresh processes, and prints the table of programs.
    #[command(after_help = table::EXAMPLES)]
    Table(table::Table),
    /// Measures the CPU time and the memory of fixed scenarios.
    #[command(after_help = bench::EXAMPLES)]
    Bench(bench::Bench),
}

fn scenarios() -> Result<Vec<Arc<dyn Scenario>>, String> {
    macro_rules! all {
        ($($name:literal, $body:path, $about:literal;)+) => {
            vec![$(Arc::new(Staged::new($name, FAULTS.parse()?, $body).about($about).forkable())),+]
        };
    }
    Ok(all! {
        "redis", stores::redis, "a primary and two replicas";
        "etcd", stores::etcd, "three members, dynamically linked";
        "etcd-static", stores::static_etcd, "three members, static, with TLS between them";
        "nats", brokers::nats, "JetStream on three servers";
        "postgres", stores::postgres, "a primary, a standby and psql";
        "sqlite", stores::sqlite, "several shells on one database in WAL mode";
        "axum", services::axum, "axum, reqwest, tonic and rusqlite on three machines";
        "mini-redis", brokers::mini_redis, "publish and subscribe";
        "python", services::python, "an asyncio server";
        "nodejs", services::nodejs, "a cluster of two workers";
        "jvm", services::jvm, "an HTTP server with a thread pool";
        "shell", services::shell, "bash, coreutils and curl";
        "node", cluster::node, "three replicas of the reference cluster";
        "memcached", stores::memcached, "four threads";
        "nginx", services::nginx, "two workers, and curl over TLS";
        "haproxy", services::haproxy, "in front of redis";
        "beanstalkd", brokers::beanstalkd, "with its write-ahead log";
        "mosquitto", brokers::mosquitto, "with its own clients";
        "mariadb", stores::mariadb, "InnoDB, and its own client";
    })
}

fn main() -> ExitCode {
    let mut program = seedstorm_runner::program!(scenarios().unwrap_or_else(|mistake| panic!("{mistake}")));
    (program.features, program.alias) = ("sim", Some("cargo programs"));
    let matches = match cli::parse(Own::augment_subcommands(cli::command(&program)), std::env::args_os()) {
        Ok(matches) => matches,
        Err(code) => return code,
    };
    let outcome = match Own::from_arg_matches(&matches) {
        Ok(Own::Table(table)) => table.run(&program),
        Ok(Own::Bench(bench)) => bench.run(),
        Err(_) => cli::dispatch(&program, &matches),
    };
    cli::exit_code(&program, outcome)
}
