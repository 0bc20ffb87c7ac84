//! What has to fail, and how little an excuse covers.

use super::{Flawed, SET, entry, violated, visits};
use crate::system::several::CRASH;
use reports::model::SeedVerdict;
use reports::record::{CaseOutcome, Excuse, Obstacle};

#[test]
fn the_entry_for_one_crash_does_not_cover_another_function() {
    let server = Flawed::new();
    let file = format!("{SET}{}", server.run("session", SET, "").offers[0]);
    assert_eq!(server.run("session", &file, "").verdict(), SeedVerdict::Held);
    assert_eq!(
        violated(&server.run("lease", &file, "")),
        ["no-stop in renew_lease (flawed.c): crashed with SIGSEGV"]
    );
}

#[test]
fn one_exception_in_two_functions_has_two_signatures() {
    let server = Flawed::new();
    for name in ["find", "renew"] {
        server.0.write("job.py", format!("import time\ndef {name}(): {{}}[7]\ntime.sleep(3)\n{name}()"));
        let job = "[[machine]]\nname = 'job'\ncommand = ['/usr/bin/python3', '-S', 'job.py']\n";
        let record = server.run("", &format!("{job}{SET}machines = 'web'"), "");
        assert_eq!(violated(&record), [format!("no-stop in {name} (job.py): KeyError:")]);
    }
}

#[test]
fn a_child_that_crashes_fails_although_its_parent_goes_on() {
    let record = Flawed::new().run("noisy worker", SET, "");
    assert_eq!(violated(&record), ["no-crash in renew_lease (flawed.c): crashed with SIGSEGV"]);
    assert_eq!((&*record.ends[0].program, record.ends[0].count), ("flawed", 1));
}

#[test]
fn a_crash_is_told_with_its_request_and_hides_no_other_bug_from_the_list() {
    let server = Flawed::new();
    server.describe("worker drop", &SET.replace("linearizable", "eventual"));
    let screen = server.0.line("test --faults calm --seeds 1 --no-shrink --seed-wall-limit 1h", 1);
    for words in ["cause 1: no-crash", "after another violation: lost-write", "PUT /"] {
        assert!(screen.contains(words), "{words}: {screen}");
    }
    assert!(server.0.read("reports/out/findings.sarif").contains(r#""ruleId": "lost-write""#));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_fault_excuses_nothing_that_came_before_it() {
    let (server, file) = (Flawed::new(), SET.to_owned() + &entry("lost-write", "fault = 'crash'"));
    let at = |ms| format!("{{ kind = 'crash', nodes = ['web'], at_ms = {ms}, for_ms = 1 }}");
    for file in [&file, &file.replace("consistency = 'linearizable'", "")] {
        assert_eq!(violated(&server.run("drop", file, &at(8000))), ["lost-write"]);
    }
    assert!(matches!(server.run("drop", &file, &at(0)).findings[0].excuse, Some(Excuse::Known { .. })));
}

#[test]
#[cfg(feature = "second-tier")]
fn two_operations_are_two_causes_and_each_entry_names_its_own() {
    let server = Flawed::new();
    let operation =
        |name| format!("[[operation]]\nname = '{name}'\nmachine = 'web'\ncommand = ': > /data/items'\n");
    server.describe("", &format!("{SET}{}{}", operation("compact"), operation("reindex")));
    let file = server.0.read("seedstorm.toml").replace("{ duration", "{ kinds = 'operations', duration");
    let causes = |file: &str| {
        server.0.write("seedstorm.toml", file);
        server.0.line("test --seeds 6 --jobs 1 --seed-wall-limit 1h --out out", 1);
        let report: serde_json::Value = serde_json::from_str(&server.0.read("out/report.json")).unwrap();
        report["simulation"]["causes"].as_array().unwrap().clone()
    };
    let [one, other] = &causes(&file)[..] else { panic!("{}", server.0.read("out/summary.md")) };
    let left = causes(&(file + one["known_entry"].as_str().unwrap()));
    assert!(left.len() == 1 && left[0]["signature"] == other["signature"], "{left:?}");
}

#[test]
fn a_known_request_does_not_stand_for_another() {
    let known = entry("recovery", "request = 'GET /fragile-a'");
    let record = Flawed::new().run("", &(visits("'/ok', '/fragile-a', '/fragile-b'") + &known), CRASH);
    assert_eq!(violated(&record), ["recovery at GET /fragile-b"]);
}

#[test]
fn a_failed_step_does_not_excuse_a_server_that_never_starts_again() {
    let (server, step) = (Flawed::new(), "{ command = ': > /data/busy; sleep 1; false' }");
    for steps in [step.to_owned(), format!("{step}, {{ command = 'true' }}")] {
        let file = format!("{SET}[[operation]]\nname = 'compact'\nmachine = 'web'\nsteps = [{steps}]");
        let faults = format!(
            "{{ kind = 'operation', name = 'compact', node = 'web', at_ms = 0, for_ms = 1 }}, {CRASH}"
        );
        assert_eq!(violated(&server.run("", &file, &faults)), ["starts-again on web"]);
    }
}

#[test]
fn a_request_that_has_worked_and_hangs_fails_without_any_fault() {
    let server = Flawed::new();
    for request in ["GET /hangs", "POST /hangs-early"] {
        let record = server.run("", &visits(&format!("'/ok', '{request}'")), "");
        assert_eq!(violated(&record), [format!("recovery at {request}")]);
    }
    assert_eq!(violated(&server.run("", &visits("'/hangs-early'"), "")), ["recovery at GET /hangs-early"]);
    let never_works = SET.replace("'/items'", "'/private'");
    assert_eq!(
        server.run("", &(never_works + &visits("'/hangs-early'")), "").verdict(),
        SeedVerdict::Violated
    );
}

#[test]
fn so_does_a_step_of_a_flow_that_has_never_come_to_its_end() {
    let server = Flawed::new();
    let flow = |name, steps| format!("[[flow]]\nname = '{name}'\nstep = [{steps}]\n");
    let work = flow("work", "{ path = '/hangs-early' }, { path = '/private' }");
    server.0.write("flows.toml", flow("look", "{ path = '/ok' }") + &work);
    let file = visits("").replace("requests = []", "scenario = 'flows.toml'");
    assert_eq!(violated(&server.run("", &file, "")), ["recovery at work"]);
}

#[test]
fn a_refusal_that_breaks_the_check_of_its_step_is_no_service() {
    let server = Flawed::new();
    let after_a_crash =
        |keys| violated(&server.run("", &visits(&format!("{{ path = '/me'{keys} }}")), CRASH));
    assert_eq!(after_a_crash(", status = 200"), ["recovery at GET /me"]);
    assert!(after_a_crash("").is_empty() && after_a_crash(", status = 200, fail = 401").is_empty());
}

#[test]
fn clients_that_wait_through_an_outage_do_not_hide_it() {
    let (server, file) = (Flawed::new(), format!("{SET}timeout = '30s'\nmax_outage = '2s'"));
    assert_eq!(violated(&server.run("stall", &file, "")), ["outage"]);
    assert_eq!(server.run("slow", &file, CRASH).verdict(), SeedVerdict::Held);
}

#[test]
#[cfg(feature = "second-tier")]
fn an_invariant_that_cannot_run_is_a_mistake_of_the_file() {
    let server = Flawed::new();
    let file = format!(
        "{SET}[[invariant]]\nname = 'rule'\nmachine = 'web'\ncommand = ['/usr/bin/python3', '-S', 'audit.py']"
    );
    assert_eq!(server.run("", &file, CRASH).no_result.unwrap().kind, Obstacle::Inconclusive);
    assert_eq!(violated(&server.run("drop", &file, "")), ["lost-write"]);
    server.0.write("audit.py", "assert not open('/data/items').read()");
    assert_eq!(violated(&server.run("", &file, "")), ["invariant rule"]);
}

#[test]
fn a_line_of_an_access_log_is_not_the_reason_of_an_exit() {
    let server = Flawed::new();
    let file = format!("{SET}{}", server.run("chatty quit", SET, "").offers[0]);
    assert_eq!(server.run("chatty quit", &file, "").verdict(), SeedVerdict::Held);
    assert_eq!(violated(&server.run("chatty quit 70", &file, "")), ["no-stop on web: exited with code 70"]);
}

#[test]
fn the_entry_for_a_parent_does_not_cover_the_crash_of_its_child() {
    let server = Flawed::new();
    let file = format!("{SET}{}", server.run("full", SET, "").offers[0]);
    let crash = "no-crash in renew_lease (flawed.c): crashed with SIGSEGV";
    assert_eq!(violated(&server.run("worker full", &file, "")), [crash]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_crash_of_the_first_start_does_not_excuse_many_later_ones() {
    let found = violated(&Flawed::new().run("probe again", SET, ""));
    assert_eq!(found[..1], ["no-crash in find_session (flawed.c): crashed with SIGSEGV"]);
}

#[test]
fn a_known_finding_of_one_workload_does_not_end_the_wait_of_another() {
    let workload = |name: &str| visits(&format!("'/fragile-{name}'")).replace("visits", name);
    for (known, other) in [("a", "b"), ("b", "a")] {
        let file = workload("a") + &workload("b") + &entry("recovery", &format!("workload = '{known}'"));
        let record = Flawed::new().run("", &file, CRASH);
        let workloads = Vec::from_iter(record.violations().map(|it| it.signature.workload.as_deref()));
        assert_eq!(workloads, [Some(other)]);
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_case_is_not_fixed_by_a_change_of_the_system_file() {
    let server = Flawed::new();
    let outcome = |flaws, file: &str, later: &dyn Fn(String) -> String, code| {
        server.run(flaws, file, "");
        server.0.line("replay plan.toml --seed-wall-limit 1h --save out", 1);
        server.0.write("cases/kept.toml", server.0.read("out/case.toml"));
        server.0.write("seedstorm.toml", later(server.0.read("seedstorm.toml")));
        server.0.line(
            "test --cases cases --nearby 2 --seeds 1 --faults calm --seed-wall-limit 1h --out out",
            code,
        );
        server.0.report("out/report.json").simulation.unwrap().record().cases[0].outcome
    };
    let unchecked = |file: String| file.replace(SET, &visits("'/ok'"));
    assert_eq!(outcome("drop", SET, &unchecked, 2), CaseOutcome::Unproven);
    let supervised = |file: String| file.replace("ready.tcp", "on_exit = 'restart'\nready.tcp");
    assert_eq!(outcome("full", SET, &supervised, 0), CaseOutcome::SetAside);
}
