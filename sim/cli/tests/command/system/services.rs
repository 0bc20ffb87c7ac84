//! Overload, leaks and deploys.

use super::STORE;
use crate::Sandbox;
use reports::record::{Excuse, RunRecord};

const PAUSE: &str = "{ kind = 'pause', node = 'back', at_ms = 3500, for_ms = 2000 }";
const REPETITION: &str = "{ kind = 'repetition', at_ms = 0, for_ms = 1 }";

fn service(habits: &str, requests: &str, more: &str) -> Sandbox {
    let machine = |name| {
        format!(
            "[[machine]]\nname = '{name}'\nenv.HABIT = '{habits}'\n\
             command = ['/usr/bin/python3', '-S', '-B', 'services.py', '{name}', '${{host}}']\n"
        )
    };
    let workload = format!("kind = 'availability'\nprotocol = 'http'\nrate = 20\nrequests = [{requests}]");
    let (sandbox, machines) = (Sandbox::new(), machine("back") + &machine("front"));
    sandbox.write("services.py", include_str!("services.py"));
    sandbox.write("seedstorm.toml", format!("{machines}ready.tcp = 80\n{more}\n[workload]\n{workload}\n"));
    sandbox
}

impl Sandbox {
    /// `faults` may be followed by knobs.
    #[track_caller]
    fn record_of(&self, name: &str, faults: &str, code: i32) -> RunRecord {
        self.write(
            "case.toml",
            format!("scenario = '{name}'\nseed = 1\nduration_ms = 4000\nfault = {faults}\n"),
        );
        self.line(
            "replay case.toml --file seedstorm.toml --nearby 0 --seed-wall-limit 1h --json run.json",
            code,
        );
        self.report("run.json").simulation.unwrap().seeds[0].record()
    }
}

fn warnings(record: &RunRecord) -> String {
    Vec::from_iter(record.warnings.iter().map(|it| format!("{}: {}", it.signature.checker, it.text)))
        .join("\n")
}

fn under_load(busy: &str, answer_us: u64) -> String {
    let load = format!("kind = 'open_load', percent = 100, busy = [{busy}], busy_percent = 60");
    format!("[{{ {load}, at_ms = 0, for_ms = 1 }}, {PAUSE}]\nknobs.answer_us = {answer_us}")
}

#[test]
fn a_campaign_finds_a_storm_and_says_how_to_try_it_for_real() {
    let sandbox = service("queues waits", "'GET /'", "");
    let file =
        sandbox.read("seedstorm.toml").replace("rate = 20", "rate = 5") + "[faults]\nkinds = ['overload']";
    let line = "seedstorm load seedstorm.toml --duration 54s --rps 10 --fault 'at 8s pause back for 11s'";
    sandbox.write("seedstorm.toml", file);
    sandbox.line("test --seeds 1 --jobs 1 --no-shrink --seed-wall-limit 1h --out out", 1);
    let record = sandbox.seeds()[0].record();
    let curve = record.findings[0].clues.curve.as_ref().unwrap();
    assert_eq!(
        (curve.hop.clone().unwrap(), curve.command.as_deref()),
        (["front", "back"].map(String::from), Some(line))
    );
    assert!(
        curve.seconds[2].served >= 9
            && curve.seconds.last().is_some_and(|it| it.served == 0 && it.calls > 35)
    );
    assert!(sandbox.read("out/index.html").contains("Calls for each request"));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_server_that_drops_old_work_recovers_at_any_cost() {
    for (habits, busy) in [("waits", ""), ("", "'back'")] {
        let record = service(habits, "'GET /'", "").record_of("back", &under_load(busy, 30_000), 0);
        assert!(record.findings.is_empty() && record.warnings.is_empty(), "{record:?}");
        assert!(record.checks.iter().any(|it| it.checker == "overload"), "{record:?}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_storm_that_needs_costs_counts_only_if_those_are_near_the_measured_ones() {
    let sandbox = service("queues", "'GET /'", "");
    let record = sandbox.record_of("back", &under_load("'back'", 10_000), 1);
    assert!(format!("{:?}", record.findings[0].clues.curve).contains("--rps 60 "), "{record:?}");
    let record = sandbox.record_of("back", &under_load("'back'", 100), 0);
    assert!(
        record.findings[0].excuse == Some(Excuse::Unconfirmed) && warnings(&record).starts_with("overload")
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn a_load_that_was_never_carried_is_not_asked_for() {
    let faults = under_load("", 0).replace("percent = 100", "percent = 400");
    let record = service("waits", "'GET /'", "").record_of("back", &faults, 0);
    assert!(record.omissions.iter().any(|it| it.contains("was not carried")), "{record:?}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_leak_that_reaches_its_limit_fails_with_its_request_and_its_place() {
    let sandbox = service("descriptors", "'GET /', 'GET /page'", "max_open_files = 700");
    let record = sandbox.record_of("back", &format!("[{REPETITION}]"), 1);
    let evidence = &record.findings[0].violation.evidence;
    for words in
        ["front leaks descriptors with each `GET /page`", "That is its limit", "services.py", "render"]
    {
        assert!(evidence.contains(words), "{words}: {evidence}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_leak_fails_however_quick_it_is_and_beside_a_request_that_often_fails() {
    for limit in [60, 250] {
        let sandbox =
            service("descriptors", "'GET /flaky', 'GET /page'", &format!("max_open_files = {limit}"));
        let record = sandbox.record_of("back", &format!("[{REPETITION}]"), 1);
        assert_eq!(record.findings[0].signature.error.as_deref(), Some("descriptors"));
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn other_leaks_warn_and_a_pool_does_not() {
    let found =
        |habits, faults| warnings(&service(habits, "'GET /', 'GET /page'", "").record_of("back", faults, 0));
    let requests = format!("[{REPETITION}]");
    assert_eq!(found("pool", &requests), "");
    let files = found("files", &requests);
    assert!(files.starts_with("leak: front leaks temporary files with each `GET /page`"), "{files}");
    let outages = "[{ kind = 'repetition', nodes = ['back'], at_ms = 0, for_ms = 2000 }]";
    let memory = found("keeps_failures", outages);
    assert!(memory.starts_with("leak: front leaks memory with each outage of back"), "{memory}");
    assert_eq!(found("", outages), "");
}

#[test]
#[cfg(feature = "second-tier")]
fn memory_leaks_in_the_arena_of_a_thread_and_under_any_method() {
    for request in ["'GET /page'", "{ method = 'POST', path = '/page' }"] {
        let found =
            warnings(&service("memory", request, "").record_of("back", &format!("[{REPETITION}]"), 0));
        assert!(found.starts_with("leak: front leaks memory"), "{request}: {found}");
    }
}

#[test]
fn a_program_that_ends_after_many_outages_fails() {
    let outages = "[{ kind = 'repetition', nodes = ['back'], at_ms = 0, for_ms = 2000 }]";
    let record = service("counts_failures", "'GET /'", "").record_of("back", outages, 1);
    assert_eq!(record.findings[0].signature.checker, "no-stop");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_name_has_to_be_looked_up_again() {
    let faults = "[{ kind = 'new_address', node = 'back', at_ms = 500, for_ms = 300 }]";
    service("", "'GET /'", "").record_of("back", faults, 0);
    let record = service("resolves_once", "'GET /'", "").record_of("back", faults, 1);
    assert_eq!(record.findings[0].signature.checker, "recovery");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_request_that_a_stop_drops_is_a_warning() {
    let when = "when = { message = true, on = 'back' }";
    let stop = format!("[{{ kind = 'terminate', nodes = ['front'], at_ms = 500, for_ms = 300, {when} }}]");
    let found = |habits| warnings(&service(habits, "'GET /'", "").record_of("back", &stop, 0));
    assert!(found("waits").starts_with("dropped-request: front had read a request"));
    assert_eq!(found("waits drains"), "");
}

#[test]
fn a_machine_whose_largest_process_is_killed_serves_again() {
    let faults = "[{ kind = 'oom_kill', node = 'front', at_ms = 500, for_ms = 500 }]";
    let record = service("", "'GET /'", "").record_of("back", faults, 0);
    assert!(record.faults[0].met_ns.is_some() && record.warnings.is_empty(), "{record:?}");
}

#[test]
#[cfg(feature = "second-tier")]
fn open_arrivals_keep_a_rate_that_waiting_clients_miss() {
    let sandbox = Sandbox::new();
    let run = |arrivals| {
        let workload = "kind = 'availability'\nprotocol = 'http'\nread = '/items'\nclients = 1\nrate = 2000";
        sandbox.write("seedstorm.toml", format!("{STORE}[workload]\n{workload}\narrivals = '{arrivals}'"));
        sandbox.record_of("store", "[{ kind = 'pause', node = 'store', at_ms = 1000, for_ms = 1 }]", 0)
    };
    let (open, closed) = (run("open"), run("closed"));
    assert!(open.rates[0].delivered.abs_diff(2000) <= 20 && open.omissions.is_empty(), "{open:?}");
    assert!(closed.rates[0].delivered < 1600 && closed.omissions.iter().any(|it| it.contains("far less")));
}

#[test]
fn a_search_finds_a_leak() {
    let sandbox = service("descriptors", "'GET /page'", "max_open_files = 250");
    let file = format!("faults.recovery = '3s'\n{}", sandbox.read("seedstorm.toml"));
    sandbox.assert_finds_at_once("growth", &file, "front leaks descriptors");
}

#[test]
fn a_search_finds_a_name_that_is_looked_up_only_once() {
    let sandbox = service("resolves_once", "'GET /'", "");
    sandbox.assert_finds_at_once("deploys", &sandbox.read("seedstorm.toml"), "after new_address");
}
