//! Counts, steps and bytes, which are the same however slow the machine is.

use crate::server::Server;
use crate::{Outcome, Sandbox};
use reports::model::{LoadStep, StepBreakdown, Validity};
use rustix::process::{Pid, Signal, kill_process};
use std::process::Stdio;
use std::time::Duration;

/// What the server answers with: its status line, `content-length` and `ok`.
const RESPONSE_BYTES: u64 = 38;

fn arguments<'a>(server: &'a Server, line: &'a str) -> Vec<&'a str> {
    ["load", &server.url, "--json", "load.json", "--timeout", "1m"]
        .into_iter()
        .chain(line.split(' '))
        .collect()
}

fn steps(sandbox: &Sandbox) -> (Vec<LoadStep>, Vec<StepBreakdown>) {
    let bytes = std::fs::read(sandbox.path("load.json")).unwrap();
    let (report, breakdowns) = reports::json::from_bytes_by_request(&bytes).unwrap();
    (report.load.unwrap().steps, breakdowns)
}

#[test]
fn a_count_is_sent_exactly_and_its_bytes_are_in_every_report() {
    for pace in ["--rps 70", "-c 3", "-c 20"] {
        let (sandbox, server) = (Sandbox::new(), Server::start());
        let line = format!("-n 11 {pace} --csv load.csv --page load.html");
        let outcome = sandbox.run(&arguments(&server, &line));
        outcome.assert_load_ran();
        let (received, (steps, breakdowns)) = (server.received(), steps(&sandbox));
        assert_eq!((received.len(), steps[0].offered, steps[0].ok), (11, 11, 11), "{pace}");

        let lines = received.iter().flat_map(|request| request.headers.iter().chain([&request.line]));
        let sent = lines.map(|line| line.len() as u64 + 2).sum::<u64>() + 11 * 2;
        let transfer = breakdowns[0].transfer.unwrap();
        assert_eq!((transfer.sent_bytes, transfer.received_bytes), (sent, 11 * RESPONSE_BYTES), "{pace}");
        assert!(
            transfer.received_bytes_per_second > 0.0 && outcome.stdout.contains("B/s received"),
            "{outcome:#?}"
        );

        let read = |name| std::fs::read_to_string(sandbox.path(name)).unwrap();
        let csv = read("load.csv");
        let last = csv.lines().map(|line| line.rsplit(',').next().unwrap());
        assert_eq!(last.clone().next(), Some("received_bytes"));
        assert_eq!(last.skip(1).map(|cell| cell.parse::<u64>().unwrap()).sum::<u64>(), 11 * RESPONSE_BYTES);
        assert!(read("load.html").contains("Data received"));
    }
}

#[test]
fn each_rate_has_its_step_and_servers_take_turns() {
    for (rates, expected) in [("20..100", &[20.0, 50.0, 100.0][..]), ("30,40", &[30.0, 40.0])] {
        let (sandbox, server, other) = (Sandbox::new(), Server::start(), Server::start());
        let line = format!("--rps {rates} -z 200ms --settle 0s --target {}", other.url);
        sandbox.run(&arguments(&server, &line)).assert_load_ran();
        assert_eq!(steps(&sandbox).0.iter().map(|step| step.target_rps).collect::<Vec<_>>(), expected);
        assert!(server.received().len().abs_diff(other.received().len()) <= 1);

        sandbox.run(&["load", "trend", "load.json", "--page", "trend.html"]).exits_with(0);
        assert!(std::fs::read_to_string(sandbox.path("trend.html")).unwrap().contains("</html>"));
    }
}

#[test]
fn a_search_does_not_go_beyond_a_rate_that_is_missed() {
    let (sandbox, server) = (Sandbox::new(), Server::start());
    sandbox
        .run(&arguments(&server, "--highest --slo max<1us -z 100ms --settle 0s --allow-late"))
        .exits_with(3);
    assert_eq!(
        steps(&sandbox).0.iter().map(|step| step.target_rps).collect::<Vec<_>>(),
        [50.0, 50.0, 13.0, 3.0, 1.0]
    );
    assert_eq!(sandbox.report("load.json").load.unwrap().knees[0].rps, None);
}

/// Stops the generator for a while as soon as it has begun.
fn late(sandbox: &Sandbox, line: &str) -> Outcome {
    let server = Server::start();
    let child = sandbox.command(&arguments(&server, line)).stdout(Stdio::piped()).spawn().unwrap();
    assert!(
        (0..60_000)
            .map(|_| std::thread::sleep(Duration::from_millis(1)))
            .any(|()| !server.received().is_empty())
    );
    for signal in [Signal::STOP, Signal::CONT] {
        kill_process(Pid::from_child(&child), signal).unwrap();
        std::thread::sleep(Duration::from_millis(300));
    }
    let output = child.wait_with_output().unwrap();
    Outcome {
        code: output.status.code(),
        stdout: String::from_utf8(output.stdout).unwrap(),
        stderr: String::new(),
    }
}

#[test]
fn a_late_generator_is_invalid_unless_that_is_allowed_and_is_named_either_way() {
    let sandbox = Sandbox::new();
    assert!(late(&sandbox, "-n 40 --rps 20").exits_with(3).contains("LOAD INVALID"));

    let allowed = late(&sandbox, "-n 40 --rps 20 --allow-late");
    allowed.assert_load_ran();
    let (steps, breakdowns) = steps(&sandbox);
    assert_eq!((&steps[0].validity, breakdowns[0].generator_late.is_some()), (&Validity::Valid, true));
    let words = allowed.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.contains("load generator was late"), "{allowed:#?}");
}

#[test]
fn a_path_is_text_in_the_report_of_goose() {
    let (sandbox, server) = (Sandbox::new(), Server::start());
    let url = format!("{}/<script>alert(1)</script>", server.url);
    sandbox.run(&["load", &url, "-n", "2", "--goose-report", "goose.html"]).assert_load_ran();
    let page = std::fs::read_to_string(sandbox.path("goose.html")).unwrap();
    assert!(page.contains("%3Cscript%3Ealert(1)") && !page.contains("<script>alert"));
}
