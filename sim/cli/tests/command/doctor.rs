//! `seedstorm doctor`: each test changes something about the host, and expects the finding to follow.

use crate::{Outcome, Sandbox};
use serde_json::Value;
use std::path::Path;
use std::process::Command;

/// The findings of all areas, from the output of `--json`.
struct Findings(Vec<Value>);

impl Findings {
    fn of(command: &mut Command) -> Self {
        let json: Value = serde_json::from_str(&Outcome::of(command).exits_with(0)).unwrap();
        let areas = json["areas"].as_array().unwrap();
        let names: Vec<&Value> = areas.iter().map(|area| &area["name"]).collect();
        assert_eq!(names, ["load", "simulation", "debugger", "programs"]);
        let findings: Vec<Value> =
            areas.iter().flat_map(|area| area["findings"].as_array().unwrap().clone()).collect();
        for finding in &findings {
            let is_problem = finding["status"] == "warn" || finding["status"] == "fail";
            assert_eq!(finding["fix"].is_string(), is_problem, "{finding}");
        }
        Self(findings)
    }

    #[track_caller]
    fn assert(&self, check: &str, status: &str, words: &str) {
        let finding = self.0.iter().find(|finding| finding["check"] == check).unwrap();
        assert!(
            finding["status"] == status && finding["detail"].as_str().unwrap().contains(words),
            "{finding}"
        );
    }
}

/// `doctor` with the toolchain that built this test, and none of the user's cargo configuration.
fn with_toolchain(sandbox: &Sandbox) -> Command {
    let toolchain = Path::new(env!("CARGO")).parent().unwrap().to_owned();
    let path = std::env::var_os("PATH").unwrap();
    let path = std::env::join_paths([toolchain].into_iter().chain(std::env::split_paths(&path))).unwrap();
    let mut command = sandbox.command(&["doctor", "--json"]);
    command.env("PATH", path).env("CARGO_HOME", sandbox.path("cargo-home"));
    command
}

#[test]
fn a_host_without_tools_gets_fixes_and_exit_code_zero() {
    let sandbox = Sandbox::new();
    let bare = |arguments: &[&str]| {
        let mut command = sandbox.command(arguments);
        command.env("PATH", sandbox.path("bin")).env("SSL_CERT_FILE", "missing.pem");
        command
    };
    let findings = Findings::of(&mut bare(&["doctor", "--json"]));
    for check in ["cargo", "rustc", "c-compiler", "gdb"] {
        findings.assert(check, "fail", "is not on PATH");
    }
    findings.assert("git", "warn", "is not on PATH");
    findings.assert("trial-run", "ok", "same trace");
    findings.assert("namespaces", "ok", "for real");
    findings.assert("ca-certificates", "warn", "missing.pem");
    let text = Outcome::of(&mut bare(&["doctor"])).exits_with(0);
    assert!(text.contains("Simulation of Rust services: not ready\n") && text.contains("fix:"), "{text}");
}

#[test]
fn the_hard_limit_of_open_files_is_what_counts() {
    let mut shell = Command::new("sh");
    let script = r#"ulimit -S -n 64 && ulimit -H -n 200 && exec "$0" doctor --json"#;
    shell.args(["-c", script, env!("CARGO_BIN_EXE_seedstorm")]);
    Findings::of(&mut shell).assert("open-files", "warn", "up to 200:");
}

#[test]
#[cfg(feature = "second-tier")]
fn cargo_is_asked_whether_the_flag_reaches_the_compiler() {
    let sandbox = Sandbox::new();
    sandbox.write("Cargo.toml", "[workspace]\n");
    let findings = Findings::of(&mut with_toolchain(&sandbox));
    findings.assert("rustc", "ok", "rustc 1.");
    findings.assert("c-compiler", "ok", "`cc`");
    findings.assert("cfg-madsim", "fail", "does not set");

    sandbox.write(".cargo/config.toml", "[build]\nrustflags = ['--cfg', 'madsim']\n");
    let findings = Findings::of(&mut with_toolchain(&sandbox));
    findings.assert("cfg-madsim", "ok", "sets");
    findings.assert("rustflags", "ok", "not set");

    for (flags, status) in [("", "fail"), ("-D warnings", "fail"), ("-D warnings --cfg=madsim", "ok")] {
        let findings = Findings::of(with_toolchain(&sandbox).env("RUSTFLAGS", flags));
        findings.assert("cfg-madsim", "ok", "sets");
        findings.assert("rustflags", status, "RUSTFLAGS");
    }

    // Flags for a target, in any of cargo's files, replace those of `[build]`.
    sandbox.write("cargo-home/config.toml", "[target.'cfg(unix)']\nrustflags = ['-g']\n");
    Findings::of(&mut with_toolchain(&sandbox)).assert("cfg-madsim", "fail", "does not set");
    assert!(!sandbox.path("target").exists() && !sandbox.path("Cargo.lock").exists());
}
