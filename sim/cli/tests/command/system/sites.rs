//! Faults by call site find windows that nobody has named, and the mix does not depend on how a campaign is run.

use crate::Sandbox;
use std::collections::BTreeSet;
use std::process::Command;

fn compiled(name: &str, source: &str) -> Sandbox {
    let (sandbox, file) = (Sandbox::new(), format!("{name}.c"));
    sandbox.write(&file, source);
    let mut cc = Command::new("cc");
    cc.args(["-w", &file, "-o", name]).current_dir(sandbox.path(""));
    assert!(cc.status().unwrap().success());
    sandbox
}

fn windows() -> Sandbox {
    compiled("windows", include_str!("windows.c"))
}

/// A machine that runs `script` at each start, and then does nothing.
fn idle_after(script: &str, keys: &str) -> String {
    let machine =
        format!("name = 'box'\nready.log = 'is up'\ncommand = '{script}; echo is up; exec sleep 999'");
    format!(
        "faults.kinds = ['sites']\n[[machine]]\n{machine}\n{keys}\n[[invariant]]\nname = 'true'\ncommand = 'true'"
    )
}

fn file(flaw: &str, faults: &str) -> String {
    let machine =
        format!("[[machine]]\nname = 'box'\ncommand = ['./windows', '{flaw}']\nready.log = 'is up'");
    format!("faults = {{ {faults} }}\n{machine}\n[[invariant]]\nname = 'true'\ncommand = 'true'\n")
}

#[test]
fn a_fault_at_a_call_site_lands_in_its_window() {
    let crash = "kind = 'crash', nodes = ['box'], at_ms = 0";
    let at = |site: &str| format!("when = {{ on = 'box', {site} }}");
    let windows_with_faults = [
        ("rare", vec![format!("{crash}, {}", at("site = 'change /data/number'"))]),
        ("recovery", vec![crash.into(), format!("{crash}, {}", at("site = 'change /data/lock'"))]),
        ("first", vec![format!("{crash}, {}", at("site = 'change /data/founded', whole_run = true"))]),
        (
            "error",
            vec![
                format!(
                    "kind = 'write_error', node = 'box', after = 1, at_ms = 50, {}",
                    at("before_site = 'write /data/new'")
                ),
                format!(
                    "kind = 'crash', nodes = ['box'], at_ms = 50, {}",
                    at("before_site = 'write /data/new', nth = 2")
                ),
            ],
        ),
        (
            "retry",
            vec![format!(
                "kind = 'failed_sync', node = 'box', at_ms = 250, {}",
                at("before_site = 'sync /data/new after a change', nth = 2")
            )],
        ),
        ("pid", vec!["kind = 'container_restart', node = 'box', at_ms = 100".into()]),
    ];
    let sandbox = windows();
    for (flaw, faults) in windows_with_faults {
        let faults = String::from_iter(faults.iter().map(|fault| format!("{{ {fault}, for_ms = 25 }},")));
        sandbox.write(
            "case.toml",
            format!("scenario = 'box'\nseed = 1\nduration_ms = 2000\nfault = [{faults}]"),
        );
        sandbox.write("seedstorm.toml", file(flaw, ""));
        let screen = sandbox.line("replay case.toml --nearby 0", 1);
        assert!(screen.contains("the number is damaged"), "{flaw}: {screen}");
    }
}

#[test]
fn a_search_finds_a_window_that_only_a_recovery_opens() {
    let file = file("recovery", "kinds = ['recovery_sites'], duration = '2s'");
    windows().assert_says(&file, 20, 1, &["the number is damaged", "technique `recovery_sites`"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_window_is_found_while_serving_in_recovery_and_at_the_first_start() {
    let sandbox = windows();
    let all = [
        ("rare", "crash", "\nsite = \"change /data/number"),
        // A crash after the lock is made leaves it, and so may a power loss before its removal is synced.
        ("recovery", "crash", "site = "),
        ("first", "crash", "whole_run = true"),
        ("error", "write_error", "before_site = \"write /data/new"),
        ("retry", "failed_sync", "before_site = \"sync /data/new"),
        ("pid", "container_restart", "site = "),
    ];
    for (flaw, kind, moment) in all {
        sandbox.assert_says(&file(flaw, "kinds = ['sites']"), 50, 1, &["the number is damaged"]);
        let seed = sandbox.seeds().last().unwrap().seed;
        sandbox.line(&format!("shrink out/failures/seed-{seed}/case.toml --for 1h --out small.toml"), 0);
        let case = sandbox.read("small.toml");
        assert!(case.contains(moment), "{flaw}: {case}");
        assert!(flaw != "recovery" || case.matches("[[fault]]").count() >= 2, "{case}");
        let is_of_its_kind = case.contains(&format!("kind = \"{kind}\""));
        assert!(
            is_of_its_kind || case.contains("power_loss") || case.contains("disk_full"),
            "{flaw}: {case}"
        );
        assert!(sandbox.line("replay small.toml", 1).contains("the same run as recorded"));
    }
}

#[test]
fn a_disk_error_that_the_program_survives_is_followed_by_a_stop() {
    windows().assert_says(&file("survived", "kinds = ['sites']"), 10, 1, &["the number is damaged"]);
}

#[test]
fn a_first_start_that_always_fails_does_not_hide_what_follows_it() {
    let sandbox = Sandbox::new();
    let script = ": > /data/early; (while sleep 1; do echo 1 > /data/late; done &)";
    sandbox.write("seedstorm.toml", idle_after(script, ""));
    assert!(sandbox.plan_of("first_start_sites", &[]).steps().iter().all(|it| it.is_for_the_whole_run()));
    assert!(
        !sandbox
            .plan_of("serving_sites", &["write_error"])
            .steps()
            .iter()
            .any(|it| it.is_for_the_whole_run())
    );
}

#[test]
fn one_seed_crashes_a_caller_after_each_of_its_requests() {
    let file = "faults.kinds = ['sites']\n\
        [[machine]]\nname = 'db'\ncommand = ['./requests']\nready.log = 'is up'\n\
        [[machine]]\nname = 'app'\ncommand = ['./requests', '${host:db}']\nready.log = 'is up'\n\
        after = ['db']\non_exit = 'restart'\n\
        [[invariant]]\nname = 'true'\ncommand = 'true'";
    compiled("requests", include_str!("requests.c")).assert_says(
        file,
        7,
        1,
        &["has died after each request"],
    );
}

#[test]
fn sites_that_no_fault_can_hit_are_not_counted() {
    let sandbox = Sandbox::new();
    let counts = |names: &str, keys: &str, sites: usize| {
        let script =
            format!("for name in {names}; do [ -d /data/$name ] || mkdir /data/$name; done; echo done");
        sandbox.assert_says(&idle_after(&script, keys), 1, 0, &[&format!("of the {sites} call sites")]);
    };
    counts("1a bf log", "", 3);
    counts("1a bf log", "first_start.env.IS_NEW = '1'", 1);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_sound_program_passes_and_no_seed_depends_on_the_others() {
    let sandbox = windows();
    sandbox.write("seedstorm.toml", file("none", "duration = '3s'"));
    let hashes = |flags: &str| {
        let screen = sandbox.line(&format!("test {flags} --seed-wall-limit 1h --out out"), 0);
        (Vec::from_iter(sandbox.seeds().into_iter().map(|seed| seed.event_hash)), screen)
    };
    let (all, screen) = hashes("--seeds 25 --jobs 1");
    assert!(screen.contains("call sites that were seen"), "{screen}");
    assert_eq!(hashes("--first-seed 1 --seeds 8 --jobs 3").0, all[1..9]);
    assert!(sandbox.line("replay --seed 1", 0).contains(&all[1]));
    assert!(sandbox.line("plan --seed 1", 0).contains("site = "));
}

#[test]
#[cfg(feature = "second-tier")]
fn what_a_file_leaves_out_or_does_not_name_is_not_drawn() {
    let sandbox = windows();
    let kinds = |faults: &str| {
        sandbox.test(&file("none", &format!("duration = '2s', {faults}")), 30, 0);
        BTreeSet::from_iter(sandbox.seeds().into_iter().flat_map(|seed| seed.faults).map(|fault| fault.kind))
    };
    assert_eq!(kinds("kinds = ['pause']"), BTreeSet::from(["pause".to_owned()]));
    let rest = kinds("without = ['power_loss', 'disk', 'time']");
    let is_left_out =
        |kind: &String| ["power_loss", "_full", "_error", "clock", "time"].iter().any(|it| kind.contains(it));
    assert!(rest.contains("crash") && !rest.iter().any(is_left_out), "{rest:?}");
}

#[test]
fn a_first_start_is_over_when_the_machine_is_ready() {
    let sandbox = Sandbox::new();
    let machine = "[[machine]]\nname = 'box'\nready.log = 'is up'\n\
        command = 'echo 1 > /data/early; echo is up; sleep 2; echo 1 > /data/late; exec sleep 999'";
    sandbox.write("seedstorm.toml", format!("{machine}\n[[invariant]]\nname = 'true'\ncommand = 'true'"));
    for (file, is_hit) in [("early", true), ("late", false)] {
        let when = format!("{{ site = 'write /data/{file}', on = 'box', whole_run = true }}");
        let fault = format!("{{ kind = 'crash', nodes = ['box'], at_ms = 0, for_ms = 10, when = {when} }}");
        sandbox
            .write("case.toml", format!("scenario = 'box'\nseed = 1\nduration_ms = 4000\nfault = [{fault}]"));
        let screen = sandbox.line("replay case.toml", 0);
        assert_eq!(screen.contains("injected 1"), is_hit, "{screen}");
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn a_case_does_not_pass_because_a_new_build_has_other_stacks() {
    let sandbox = windows();
    sandbox.test(&file("rare", "kinds = ['sites']"), 50, 1);
    let case = format!("out/failures/seed-{}/case.toml", sandbox.seeds().last().unwrap().seed);
    let mut cc = Command::new("cc");
    cc.args(["-w", "-O2", "windows.c", "-o", "windows"]).current_dir(sandbox.path(""));
    assert!(cc.status().unwrap().success());
    assert!(sandbox.line(&format!("replay {case}"), 1).contains("a plan near it violates"));
    sandbox.line(&format!("renew {case} --out new.toml"), 0);
    assert!(sandbox.line("replay new.toml", 1).contains("the number is damaged"));
}

#[test]
fn a_misspelt_technique_does_not_switch_all_faults_off() {
    let sandbox = windows();
    sandbox.write("seedstorm.toml", file("none", "duration = '1s'"));
    let mut command = sandbox.command(&["test", "--seeds", "1"]);
    crate::Outcome::of(command.env("SEEDSTORM_TECHNIQUES", "cals")).assert_error("SEEDSTORM_TECHNIQUES");
}
