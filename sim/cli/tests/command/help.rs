//! `--help`, `--version` and wrong usage.

use crate::Sandbox;

const SUBCOMMANDS: [&str; 23] = [
    "init",
    "record",
    "test",
    "replay",
    "load",
    "docs",
    "shrink",
    "explain",
    "shell",
    "debug",
    "export",
    "renew",
    "campaign",
    "merge",
    "crash-points",
    "check-determinism",
    "exec",
    "check",
    "scenario",
    "plan",
    "list",
    "doctor",
    "completions",
];

fn help(subcommand: Option<&str>) -> String {
    let arguments: Vec<&str> = subcommand.into_iter().chain(["--help"]).collect();
    let text = Sandbox::new().run(&arguments).exits_with(0);
    assert!(text.contains("\nExamples:\n") && text.contains("\nExit codes:"), "{text}");
    text
}

#[test]
fn the_command_lists_its_subcommands() {
    let text = help(None);
    let listed = text.lines().take_while(|line| *line != "Options:");
    let listed = Vec::from_iter(listed.filter_map(|line| line.strip_prefix("  ")?.split(' ').next()));
    assert_eq!(listed, SUBCOMMANDS, "each subcommand needs a snapshot");
    insta::assert_snapshot!("seedstorm", text);
}

#[test]
fn each_subcommand_has_examples_and_exit_codes() {
    for subcommand in SUBCOMMANDS {
        insta::assert_snapshot!(subcommand, help(Some(subcommand)));
    }
}

#[test]
fn the_version_is_the_package_version() {
    let version = Sandbox::new().run(&["--version"]).exits_with(0);
    assert_eq!(version, format!("seedstorm {}\n", env!("CARGO_PKG_VERSION")));
}

#[test]
fn wrong_usage_is_exit_code_two() {
    let sandbox = Sandbox::new();
    sandbox.run(&["lode"]).assert_error("'load'");
    for subcommand in SUBCOMMANDS {
        sandbox.run(&[subcommand, "--no-such-flag"]).assert_error("--no-such-flag");
    }
    let bare = sandbox.run(&[]);
    assert!(bare.code == Some(2) && bare.stderr.contains("Usage: seedstorm"), "{bare:#?}");
}
