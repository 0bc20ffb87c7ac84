//! The program as a system treats it: signals, limits and missing certificates.

use crate::strangers::Stranger;
use crate::stub::{Behaviour, Server};
use crate::{LOADGEN, nobody};
use reports::model::Validity;
use rustix::process::{Pid, Signal, kill_process};
use std::io::{BufRead, BufReader, Read};
use std::process::{Command, Stdio};
use std::time::Duration;

/// A load on `target`, on a system that allows so many open files.
fn load(target: &str, files: u32, arguments: &[&str]) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", &format!("ulimit -n {files}; exec \"$@\""), "sh", LOADGEN]);
    command.args(["--plain", "--once", "--target", target]).args(arguments);
    command.stdout(Stdio::null()).stderr(Stdio::piped());
    command
}

#[test]
fn sigterm_ends_a_run_with_its_report() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let json = directory.path().join("load.json");
    let target = nobody();
    let mut command = load(&target, 1_024, &["--rps", "20", "--duration", "60s", "--json"]);
    let mut program = command.arg(&json).spawn().expect("the program can be started");
    let mut said = BufReader::new(program.stderr.take().expect("it is a pipe"));
    let mut line = String::new();
    said.read_line(&mut line).expect("it says how latency counts before it begins");
    let sent = kill_process(Pid::from_child(&program), Signal::TERM);
    // A pipe that is full would stop it.
    said.read_to_string(&mut line).expect("text");
    let status = program.wait().expect("it was started");
    assert!(sent.is_ok() && status.code().is_some(), "{status}: {line}");
    let report = std::fs::read(&json).expect("the report");
    assert!(reports::json::from_bytes(&report).expect("a report").interrupted);
}

#[test]
fn users_that_the_system_does_not_allow_are_missed_aloud() {
    let target = nobody();
    let mut command =
        load(&target, 300, &["--rps", "20", "--duration", "100ms", "--settle", "0s", "--users", "500"]);
    let output = command.output().expect("the program can be started");
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(said.contains("only 112 of 500 users"), "{said}");
}

#[test]
fn plain_http_needs_no_ca_certificates() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let (none, json) = (directory.path().join("none.pem"), directory.path().join("load.json"));
    std::fs::write(&none, "").expect("written");
    let target = Server::start(Behaviour::default());
    let arguments = ["--rps", "20", "--duration", "200ms", "--settle", "0s", "--otlp", &target, "--json"];
    let mut command = load(&target, 1_024, &arguments);
    command.arg(&json).env("SSL_CERT_FILE", &none).env("SSL_CERT_DIR", directory.path());
    let output = command.env("NO_PROXY", "*").output().expect("the program can be started");
    let report = std::fs::read(&json).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    let load = reports::json::from_bytes(&report).expect("a report").load.expect("a load");
    assert_eq!(load.steps[0].ok, 4, "{output:?}");
}

#[test]
fn a_generator_that_is_short_of_files_does_not_blame_the_service() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let json = directory.path().join("load.json");
    let target = Server::start(Behaviour { delay: Duration::from_secs(1), ..Behaviour::default() });
    let arguments = ["--rps", "100", "--duration", "1s", "--settle", "0s", "--no-sampling", "--json"];
    let output = load(&target, 128, &arguments).arg(&json).output().expect("the program can be started");
    let report = std::fs::read(&json).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    let step = reports::json::from_bytes(&report).expect("a report").load.expect("a load").steps.remove(0);
    assert!(matches!(step.validity, Validity::Invalid(_)) && step.missed.is_none(), "{step:?}");
}

#[test]
fn ctrl_c_ends_a_setup_at_once_and_sends_no_teardown() {
    let (directory, stranger) = (tempfile::tempdir().expect("a temporary directory"), Stranger::start());
    let scenario = directory.path().join("s.toml");
    let text = "setup = [{ path = '/health' }, { path = '/health', think = '1h' }]\nrequest = [{ path = '/' }]\n\
                teardown = [{ path = '/' }]";
    std::fs::write(&scenario, text).expect("written");
    let mut command = load(&stranger.url, 1_024, &["--rps", "20", "--scenario"]);
    let program = command.arg(&scenario).spawn().expect("the program can be started");
    stranger.seen.recv().expect("the setup begins");
    kill_process(Pid::from_child(&program), Signal::INT).expect("it runs");
    let output = program.wait_with_output().expect("it was started");
    assert_eq!((output.status.code(), stranger.seen.try_iter().count()), (Some(2), 0), "{output:?}");
}
