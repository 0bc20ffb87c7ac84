//! `max_outage` and `max_latency` count only the time in which the system could serve.

use super::several::CRASH;
use crate::Sandbox;

const BOUNDS: &str = "max_outage = '2s'\nmax_latency = '500ms'\n";

#[test]
fn neither_the_time_of_a_fault_nor_time_that_passes_is_an_outage() {
    let sandbox = Sandbox::new();
    let faults = format!("{CRASH}, {{ kind = 'time_passes', ms = 3600000, at_ms = 3600, for_ms = 1 }}");
    sandbox.assert_after(&sandbox.web(1, &format!("{BOUNDS}read = '/'")), &faults, 0, &[]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_slow_start_is_an_outage_and_is_minimized() {
    let sandbox = Sandbox::new();
    let file = sandbox.web(1, "max_outage = '2s'\nclients = 2\nread = '/warm'");
    let faults = format!("{{ kind = 'pause', node = 'web', at_ms = 100, for_ms = 100 }}, {CRASH}");
    let words = ["outage", "no `read` was served for 3.", "The last fault, `crash` of web, had ended at"];
    sandbox.assert_after(&file, &faults, 1, &words);
    sandbox.line("shrink case.toml --for 1h --out small.toml", 0);
    let case = sandbox.read("small.toml");
    assert!(case.contains("\"crash\"") && !case.contains("\"pause\""), "{case}");
}

#[test]
fn two_of_three_must_do_without_the_third() {
    let sandbox = Sandbox::new();
    let (file, crash) =
        (sandbox.web(3, "max_outage = '1s'\nread = '/led'"), CRASH.replace("'web'", "'web-1'"));
    sandbox.assert_after(&file, &crash, 1, &["Only a minority was away, through `crash` of web-1"]);
    sandbox.assert_after(&file, &crash.replace("'web-1'", "'web-1', 'web-2'"), 0, &[]);
}

#[test]
fn redirects_to_a_leader_that_is_down_are_an_outage() {
    let sandbox = Sandbox::new();
    let file = sandbox.web(3, "max_outage = '1s'\ntimeout = '500ms'\nread = '/sent'");
    let words = ["Only a minority was away, through `crash` of web-1"];
    sandbox.assert_after(&file, &CRASH.replace("'web'", "'web-1'"), 1, &words);
}

#[test]
fn a_slowness_that_outlasts_the_faults_is_found() {
    let sandbox = Sandbox::new();
    let file = sandbox.web(1, &format!("{BOUNDS}clients = 1\nread = '/slow'"));
    sandbox.assert_after(&file, CRASH, 1, &["latency", "a `read` took 0.7", "`max_latency` is 500ms"]);
}
