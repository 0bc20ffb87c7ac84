//! Every program explains itself, and refuses what it does not know.

use super::{LOADGEN, NODE};
use std::time::Duration;
use tests::process::{Finished, run};

const PATIENCE: Duration = Duration::from_secs(20);

/// The text of `--help`; it must end well, go to standard output and be short enough to read.
fn help(program: &str, subcommand: &[&str]) -> String {
    let arguments = [subcommand, &["--help"]].concat();
    let Finished { code, stdout, stderr } = run(program, &arguments, PATIENCE);
    assert_eq!((code, stderr.as_str()), (Some(0), ""), "{arguments:?}");
    assert!(stdout.contains("Usage: "), "{stdout}");
    assert!(stdout.lines().count() < 100, "{stdout}");
    stdout
}

fn assert_refused(program: &str, arguments: &[&str]) {
    let Finished { code, stdout, stderr } = run(program, arguments, PATIENCE);
    assert_eq!((code, stdout.as_str()), (Some(2), ""), "{arguments:?}: {stderr}");
    let helpful = ["--help", "not within", "for example"].iter().any(|words| stderr.contains(words));
    assert!(helpful, "{arguments:?} should say where to read on, or what is allowed: {stderr}");
}

#[test]
fn node_explains_itself() {
    for subcommand in [&[][..], &["dev"], &["run"], &["config"]] {
        let text = help(NODE, subcommand);
        assert!(text.contains("Examples:") && text.contains("node run --role control"), "{text}");
    }
    for word in ["--peers", "--config", "--allow-dev-token", "SEEDSTORM_TOKEN", "--peer-listen"] {
        assert!(help(NODE, &["run"]).contains(word), "{word}");
    }
    for subcommand in ["backup", "restore"] {
        let text = help(NODE, &[subcommand]);
        assert!(text.contains("Exit codes:") && text.contains("node restore --check"), "{text}");
    }
    let version = run(NODE, &["--version"], PATIENCE);
    assert!(version.code == Some(0) && version.stdout.contains(env!("CARGO_PKG_VERSION")), "{version:?}");
}

#[test]
fn loadgen_explains_itself() {
    let text = help(LOADGEN, &[]);
    for word in [
        "Examples:",
        "--rps",
        "--target",
        "--scenario",
        "--schedule",
        "--slo",
        "--fault",
        "--baseline",
        "loadgen path",
        "Exit codes:",
    ] {
        assert!(text.contains(word), "{word}: {text}");
    }
    for subcommand in ["bench", "journey", "merge", "scenario"] {
        assert!(text.contains(&format!("\n  {subcommand} ")), "{subcommand} is not in the overview: {text}");
        let text = help(LOADGEN, &[subcommand]);
        assert!(text.contains("Examples:") && text.contains("Exit codes:"), "{text}");
    }
    assert!(help(LOADGEN, &["journey"]).contains("--users"), "its steps advise it");
}

#[test]
fn what_is_unknown_is_refused() {
    for arguments in [
        &["--no-such-flag"][..],
        &["no-such-command"],
        &["dev", "--no-such-flag"],
        &["dev", "--workers", "0"],
        &["dev", "--workers", "many"],
        &["dev", "--profile", "tidal"],
        &["run", "--no-such-flag"],
        &["run"],
        &["config"],
        &["config", "--print", "--role", "all"],
    ] {
        assert_refused(NODE, arguments);
    }
    for arguments in [
        &["--no-such-flag"][..],
        &["--rps", "fast"],
        &["--rps", "0"],
        &["--duration", "10"],
        &["--target", "ftp://node"],
        &["--once", "--first-rps", "10"],
        &["--schedule", "tide:200"],
        &["--schedule", "500", "--rps", "500"],
        &["--slo", "p101<50ms"],
        &["--fault", "at 1s power_loss worker-1"],
        &["--fault", "at 1s crash worker-1", "--target", "http://127.0.0.1:1"],
        &["path", "--once"],
        &["bench", "--seconds", "1"],
        &["merge"],
        &["--shard", "1/2"],
        &["--rps", "500", "bench"],
        &["argument"],
    ] {
        assert_refused(LOADGEN, arguments);
    }
}

#[cfg(feature = "sim")]
#[test]
fn storm_explains_itself() {
    use super::STORM;
    let text = help(STORM, &[]);
    for word in ["Examples", "cargo storm", "Exit codes:", "--seeds", "--rps", "--no-load", "--out"] {
        assert!(text.contains(word), "{word}: {text}");
    }
    for subcommand in [
        "sweep",
        "campaign",
        "merge",
        "run",
        "replay",
        "shrink",
        "explain",
        "debug",
        "plan",
        "check-determinism",
        "bench",
        "abuse",
        "check",
        "list",
    ] {
        assert!(text.contains(&format!("\n  {subcommand} ")), "{subcommand} is not in the overview: {text}");
        help(STORM, &[subcommand]);
    }
    assert_eq!(help(STORM, &["judge"]), help(STORM, &["check"]));
    insta::assert_snapshot!("storm", text);
    for arguments in [
        &["--no-such-flag"][..],
        &["no-such-command"],
        &["run"],
        &["run", "--seed", "minus one"],
        &["run", "--seed", "1", "--scenario", "tempest"],
        &["sweep", "--seeds", "0"],
        &["sweep", "--jobs", "0"],
        &["sweep", "--shard", "3/2"],
        &["sweep", "--shard", "1/9", "--seeds", "8"],
        &["sweep", "--shard", "1/2", "--strategy", "guided"],
        &["campaign"],
        &["campaign", "--state", "/no/such", "--work"],
        &["campaign", "--queue", "nats://127.0.0.1", "--work", "--state", "/no/such"],
        &["campaign", "--queue", "nats://127.0.0.1", "--for", "1h"],
        &["merge"],
        &["merge", "/no/such/report.json"],
        &["--baseline", "/no/such/report.json"],
        &["replay"],
        &["replay", "--seed", "1", "--node", "worker-1"],
        &["replay", "/no/such/plan.toml"],
        &["shrink"],
        &["shrink", "/no/such/plan.toml"],
        &["explain"],
        &["debug", "--seed", "3"],
        &["debug", "--seed", "3", "--at", "noon"],
        &["explain", "/no/such/plan.toml"],
        &["abuse"],
        &["abuse", "--simulated", "25h"],
        &["abuse", "--target", "nowhere"],
        &["abuse", "--target", "https://127.0.0.1:1"],
        &["abuse", "--target", "http://192.0.2.1:80"],
        &["judge"],
        &["judge", "/no/such/history.edn"],
        &["bench", "--figures", "beauty"],
        &["bench", "--figures", "--node", "/no/such/node"],
        &["bench", "--rounds", "3"],
        &["--duration", "10"],
    ] {
        assert_refused(STORM, arguments);
    }
}
