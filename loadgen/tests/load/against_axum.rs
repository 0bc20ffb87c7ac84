//! The generator against a small server of known behaviour: that it sends what it says, measures what
//! happens, and blames the right side.

use crate::stub::{Behaviour, Server, once};
use crate::{LOADGEN, nobody, report_of, until_valid};
use loadgen::{CancelToken, LoadOptions, Progress, Silent, run};
use reports::model::{ErrorCount, LoadReport, LoadStep, Report, Validity};
use reports::verdict::Verdict;
use serde_json::{Value, json};
use std::cell::Cell;
use std::path::PathBuf;
use std::process::{Child, Command};
use std::time::{Duration, Instant, SystemTime};

/// A valid run in this process.
fn drive(options: impl Fn() -> LoadOptions) -> LoadReport {
    until_valid(|| run(options(), &Silent).expect("the harness works"))
}

/// A valid run of the program, against a new server.
fn drive_program(behaviour: Behaviour, words: &str, more: &[&str]) -> LoadReport {
    until_valid(|| report_of(&format!("{words} --target {}", Server::start(behaviour)), more))
}

/// 200 requests, of which 20 are refused. Without a settle window: requests may overtake each other, and a refusal
/// would cross its end.
fn a_tenth_refused(more: &[&str]) -> LoadReport {
    let behaviour = Behaviour { refuse_each: Some(10), ..Behaviour::default() };
    drive_program(behaviour, "--once --rps 200 --duration 1s --settle 0s", more)
}

/// On a busy machine the server really falls behind, and the step rightly says so. Its latencies then show that too.
#[track_caller]
fn assert_only_the_pace_may_be_missed(step: &LoadStep) {
    let is_about_the_pace =
        |reason: &str| reason.contains("backlog") || reason.contains("users were waiting");
    assert!(step.carried || step.missed.is_some() && step.intended.max_us > 10_000, "{step:?}");
    assert!(step.missed.iter().flat_map(|reasons| reasons.split("; ")).all(is_about_the_pace), "{step:?}");
}

#[test]
fn five_hundred_a_second_all_ok() {
    let report = drive(|| once(Server::start(Behaviour::default()), 500.0, 2.0));
    let step = &report.steps[0];
    assert_eq!((step.offered, step.sent, step.ok), (1_000, 1_000, 1_000));
    assert_eq!(step.errors, []);
    assert_eq!(step.validity, Validity::Valid);
    assert_only_the_pace_may_be_missed(step);
    assert_eq!((step.intended.count, step.service.count, step.queue.count), (1_000, 1_000, 1_000));
    assert!(step.intended.p50_us >= step.service.p50_us);
    let ok: u64 = report.seconds.iter().map(|second| second.ok).sum();
    let offered: u64 = report.seconds.iter().map(|second| second.offered).sum();
    assert_eq!((ok, offered), (1_100, 1_100));
    let consistency = report.consistency.expect("the server can be read");
    assert_eq!((consistency.acknowledged, consistency.stored, consistency.unknown), (1_100, 1_100, 0));
    assert!(consistency.held);
    if cfg!(target_os = "linux") {
        assert!(step.client_cpus > 0.0);
        assert!(step.cluster_cpus.is_some_and(|cpus| cpus > 0.0));
    }
}

#[test]
fn a_stall_shows_from_the_due_time_and_not_in_the_median_of_service() {
    let behaviour = Behaviour { stall_at: Some(Duration::from_millis(800)), ..Behaviour::default() };
    // So few users that most arrivals of the stall cannot even be sent: only the due time tells.
    let options = || LoadOptions { users: Some(10), ..once(Server::start(behaviour), 500.0, 2.0) };
    let step = drive(options).steps.remove(0);
    assert_eq!(step.ok, 1_000);
    assert!(step.intended.p99_us > 200_000, "{:?}", step.intended);
    assert!(step.service.p50_us < 50_000, "{:?}", step.service);
    assert!(step.service.p90_us < 50_000, "{:?}", step.service);
    // The generator kept its schedule; the server kept its users waiting.
    assert_eq!(step.validity, Validity::Valid);
    assert!(!step.carried);
    assert!(step.missed.as_ref().is_some_and(|reason| reason.contains("all 10 users")), "{:?}", step.missed);
}

#[test]
fn refusals_are_counted_by_class() {
    let report = a_tenth_refused(&[]);
    let step = &report.steps[0];
    assert_eq!((step.offered, step.ok), (200, 180));
    let [class, stage, cause] = ["status 503", "answer", "shed"].map(String::from);
    assert_eq!(step.errors, [ErrorCount { class, stage, cause, count: 20 }]);
    assert!(!step.carried);
    // A 503 may have been stored, as far as anybody can tell.
    let consistency = report.consistency.expect("the server can be read");
    assert_eq!((consistency.acknowledged, consistency.unknown, consistency.stored), (180, 20, 180));
    assert!(consistency.held);
}

#[test]
fn goose_reports_the_same_requests() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = directory.path().join("goose.json");
    let behaviour = Behaviour { refuse_each: Some(10), ..Behaviour::default() };
    let more = ["--goose-report", path.to_str().expect("a name in UTF-8")];
    let load = drive_program(behaviour, "--once --rps 200 --duration 1s --settle 200ms", &more);
    let found = load.consistency.expect("the server can be read");
    assert_eq!(found.acknowledged, 216);
    let report = std::fs::read(path).expect("goose wrote its report");
    let report: Value = serde_json::from_slice(&report).expect("goose's report is JSON");
    let requests = &report["raw_metrics"]["requests"]["POST /metrics"];
    // The settle window is in both.
    assert_eq!((&requests["success_count"], &requests["fail_count"]), (&json!(216), &json!(24)), "{report}");
}

#[test]
fn a_lost_write_breaks_consistency() {
    let behaviour = Behaviour { lose_each: Some(40), ..Behaviour::default() };
    let report = drive_program(behaviour, "--once --rps 200 --duration 500ms --settle 200ms", &[]);
    let consistency = report.consistency.expect("the server can be read");
    assert_eq!((consistency.acknowledged, consistency.stored), (140, 137));
    assert!(!consistency.held);
}

#[test]
fn writes_that_nobody_can_read_do_not_hold() {
    let behaviour = Behaviour { unreadable: true, ..Behaviour::default() };
    let report = drive_program(behaviour, "--once --rps 200 --duration 500ms --settle 200ms", &[]);
    assert_only_the_pace_may_be_missed(&report.steps[0]);
    assert!(report.unchecked.as_ref().is_some_and(|reason| reason.contains("status 500")), "{report:?}");
    let report = Report { load: Some(report), ..Report::default() };
    assert_eq!(Verdict::of(&report).exit_code(), 2);
}

#[test]
fn nobody_there_fails_every_request_and_ends_in_time() {
    let target = nobody();
    let begin = Cell::new(Instant::now());
    let report = until_valid(|| {
        begin.set(Instant::now());
        report_of("--once --rps 500 --duration 1s --settle 200ms --target", &[&target])
    });
    let step = &report.steps[0];
    assert_eq!((step.offered, step.ok), (500, 0));
    let [class, stage, cause] = ["connect", "connect", "unreachable"].map(String::from);
    assert_eq!(step.errors, [ErrorCount { class, stage, cause, count: 500 }]);
    assert!(step.missed.as_ref().is_some_and(|reason| reason.contains("connect")), "{:?}", step.missed);
    assert_eq!((report.consistency, report.unchecked), (None, None));
    assert!(begin.get().elapsed() < Duration::from_secs(10), "{:?}", begin.get().elapsed());
}

#[test]
fn a_server_too_slow_for_its_users_sheds_and_is_not_sustained() {
    let behaviour = Behaviour { delay: Duration::from_millis(400), ..Behaviour::default() };
    let options = || LoadOptions {
        users: Some(20),
        request_timeout_seconds: 1.0,
        ..once(Server::start(behaviour), 3_000.0, 1.0)
    };
    let step = drive(options).steps.remove(0);
    assert_eq!(step.offered, 3_000);
    assert_eq!(step.validity, Validity::Valid);
    assert!(!step.carried);
    let failed: u64 = step.errors.iter().map(|error| error.count).sum();
    assert_eq!(step.ok + failed, step.offered);
    assert!(step.errors.iter().any(|error| error.class == "never sent"), "{:?}", step.errors);
}

#[test]
fn limits_take_the_place_of_no_errors_at_all() {
    let with = |slo: &str| a_tenth_refused(&["--slo", slo]).steps.remove(0);
    assert_only_the_pace_may_be_missed(&with("errors<10.1%,max<10s"));
    let step = with("errors<10%");
    let missed = step.missed.expect("the limit is reached");
    assert!(missed.contains("10.000 % errors (limit `errors<10%`)"), "{missed}");
}

#[test]
fn a_breach_aborts_the_step_and_the_ladder() {
    let words = "--slo max<1us --abort-on-breach --first-rps 2 --rps 4 --duration 60s --settle 200ms";
    let report = drive_program(Behaviour::default(), words, &[]);
    let [step] = &report.steps[..] else { panic!("{:?}", report.steps) };
    assert!(report.aborted && !step.carried && step.offered < 120, "{step:?}");
    assert_eq!(report.slo[0].text, "max<1us");
}

/// Cancels after the first step.
struct Impatient(CancelToken);

impl Progress for Impatient {
    fn step_done(&self, _step: &LoadStep) {
        self.0.cancel();
    }
}

#[test]
fn a_cancelled_ladder_returns_what_ran() {
    let mut options = once(Server::start(Behaviour::default()), 500.0, 0.5);
    options.ladder = true;
    let impatient = Impatient(options.cancel.clone());
    let report = run(options, &impatient).expect("the harness works");
    assert_eq!(report.steps.len(), 1);
    assert_eq!((report.steps[0].target_rps, report.target_rps), (200.0, 500.0));
    // Whether it was sustained, this machine decides.
    assert_eq!(report.steps[0].offered, 100);
}

#[test]
#[cfg(feature = "second-tier")]
fn two_generators_share_a_load() {
    let target = Server::start(Behaviour::default());
    let directory = tempfile::tempdir().expect("a temporary directory");
    // Time for both to get ready, also on a busy machine.
    let start_at = humantime::format_rfc3339_seconds(SystemTime::now() + Duration::from_secs(10)).to_string();
    let files = ["1.json", "2.json"].map(|name| directory.path().join(name));
    let start = |(file, number): (&PathBuf, u64)| {
        let mut command = Command::new(LOADGEN);
        command.args(["--once", "--quiet", "--rps", "200", "--duration", "1s", "--settle", "200ms"]);
        command.args(["--shard", &format!("{number}/2"), "--start-at", &start_at, "--target", &target]);
        command.arg("--json").arg(file).spawn().expect("the program can be started")
    };
    let generators: Vec<Child> = files.iter().zip(1..).map(start).collect();
    for mut generator in generators {
        generator.wait().expect("it was started");
    }
    let merged = directory.path().join("merged.json");
    let mut merge = Command::new(LOADGEN);
    merge.args(["merge", "--quiet", "--json"]).arg(&merged).args(&files);
    merge.status().expect("the program can be started");
    let report = std::fs::read(&merged).expect("both generators have written a report");
    let load = reports::json::from_bytes(&report).expect("a report").load.expect("a load");
    let step = &load.steps[0];
    assert_eq!((step.offered, step.ok, step.intended.count), (200, 200, 200), "{:?}", step.errors);
    let consistency = load.consistency.expect("the server can be read");
    assert!(consistency.held && consistency.acknowledged == 240, "{consistency:?}");
}
