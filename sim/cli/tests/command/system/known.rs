//! `[[known]]`: the entry that a report prints works, and no entry hides another failure.

use super::{STORE, forgetful};
use crate::{Outcome, Sandbox};
use std::collections::BTreeSet;

const SET: &str =
    "[workload]\nkind = 'set'\nprotocol = 'http'\nadd = 'PUT /items/${value}'\nread = '/items'\n";
const TRUE: &str = "[[invariant]]\nname = 'true'\ncommand = 'true'\n";
const HEAD: &str = "name = 'box'\nfaults = { kinds = ['crash'], duration = '1s', recovery = '3s' }\n";
const NO_SNAPSHOT: &str = "echo \"$$ fatal: no snapshot found\"; exit 1";

/// A machine that comes up at its first start, and runs `again` at each later one.
fn machine(name: &str, again: &str) -> String {
    format!(
        "[[machine]]\nname = '{name}'\nready.log = 'is up'\n\
         command = '''if [ -e /data/was ]; then {again}; fi; : > /data/was; echo is up; exec sleep 9999'''\n"
    )
}

fn entry(checker: &str, keys: &str) -> String {
    format!("[[known]]\nchecker = '{checker}'\n{keys}\nreason = 'issue 7'\n")
}

impl Sandbox {
    /// Replays a plan with these faults, one a second, each a kind and its machines.
    #[track_caller]
    fn strike(&self, file: &str, faults: &[(&str, &str)], code: i32) -> String {
        let fault = |(second, (kind, nodes)): (u32, &(&str, &str))| {
            format!("[[fault]]\nat_ms = {second}900\nfor_ms = 50\nkind = '{kind}'\nnodes = [{nodes}]\n")
        };
        let (length, faults) = (faults.len() * 1000, String::from_iter((1..).zip(faults).map(fault)));
        self.write(
            "plan.toml",
            format!("scenario = 'box'\nseed = 0\nduration_ms = {}\n{faults}", length + 1000),
        );
        self.write("seedstorm.toml", format!("{HEAD}{file}"));
        self.line("replay plan.toml --seed-wall-limit 1h", code)
    }

    fn campaign(&self, file: &str, code: i32) -> String {
        self.write("seedstorm.toml", file);
        self.line("test --seeds 4 --jobs 1 --no-shrink --seed-wall-limit 1h --out out", code)
    }
}

/// The entries that a screen offers.
fn offered(screen: &str) -> String {
    let is_entry =
        |line: &&str| line.starts_with("      ") && (line.contains("[[known]]") || line.contains(" = \""));
    String::from_iter(screen.lines().filter(is_entry).map(|line| format!("{line}\n")))
}

#[test]
fn a_printed_entry_sets_its_cause_aside_in_every_seed_and_on_every_machine() {
    let sandbox = Sandbox::new();
    let replicas = machine("db", NO_SNAPSHOT).replace("ready.log", "count = 2\nready.log");
    let file = format!("{HEAD}{replicas}{TRUE}{}", entry("recovery", ""));
    let screen = sandbox.campaign(&file, 1);
    let failed = Vec::from_iter(sandbox.seeds().into_iter().filter(|seed| !seed.violations.is_empty()));
    let laws = BTreeSet::from_iter(failed.iter().map(|seed| &*seed.law));
    assert!(failed.len() > 1 && laws == ["no-stop: fatal: no snapshot found"].into(), "{screen}");
    assert_eq!(screen.matches("[[known]]").count(), 1, "{screen}");
    assert!(screen.contains("matched no run; remove it if its bug is fixed: recovery"), "{screen}");

    sandbox.write("base.toml", file);
    sandbox.write("seedstorm.toml", format!("extends = 'base.toml'\n{}", offered(&screen)));
    let again =
        sandbox.run(&["test", "--seeds", "4", "--jobs", "1", "--seed-wall-limit", "1h", "--out", "out"]);
    let seeds = sandbox.seeds();
    assert!(
        seeds.iter().all(|seed| seed.is_set_aside() == failed.iter().any(|it| it.seed == seed.seed)),
        "{again:?}"
    );
    // A machine that stays down is never read, so only a seed without a crash can show anything.
    assert_eq!(
        again.code,
        Some(if seeds.iter().all(|seed| seed.is_set_aside()) { 2 } else { 0 }),
        "{again:?}"
    );
    assert!(
        again.stdout.contains("Set aside as known in") && !again.stdout.contains("coverage"),
        "{again:?}"
    );
}

#[test]
fn a_case_that_is_set_aside_says_so_to_every_command() {
    let sandbox = Sandbox::new();
    let file = machine("a", NO_SNAPSHOT) + TRUE + &entry("starts-again", "log = 'no snapshot'");
    let screen = sandbox.strike(&file, &[("crash", "'a'")], 0);
    for words in ["SET ASIDE", "set aside as known (issue 7): no-stop: a was restarted", "cut short"] {
        assert!(screen.contains(words), "{words}: {screen}");
    }
    for command in ["shrink", "explain"] {
        sandbox.run(&[command, "plan.toml", "--for", "1h"]).assert_error("remove that entry");
    }
}

#[test]
fn an_entry_hides_no_other_machine_and_no_other_line() {
    let (sandbox, both) = (Sandbox::new(), [("crash", "'a', 'b'")]);
    for (checker, end) in [("no-stop", "exit 1"), ("starts-again", "exec sleep 9999")] {
        let (a, b) = (format!("echo no snapshot; {end}"), format!("sleep 0.3; echo bad checksum; {end}"));
        let file = machine("a", &a) + &machine("b", &b) + TRUE + &entry(checker, "log = 'no snapshot'");
        let screen = sandbox.strike(&file, &both, 1);
        assert!(
            screen.contains(&format!("violated {checker}: b ")) && screen.contains("(issue 7)"),
            "{screen}"
        );
        sandbox.strike(&(file + &entry(checker, "machine = 'b'")), &both, 0);
    }
    // The line is of an earlier life.
    let file = machine("a", "exit 1") + TRUE + &entry("no-stop", "log = 'is up'");
    sandbox.strike(&file, &[("crash", "'a'")], 1);
}

#[test]
fn a_line_that_a_good_start_prints_too_is_never_the_reason() {
    let banner = "echo error: no config, so pid $$ takes defaults; echo Starting the agent...; if [";
    for ready in ["ready.log = 'is up'", "ready.command = 'test -e /data/was'", ""] {
        let screen = |again: &str| {
            let file = machine("a", again).replace("if [", banner).replace("ready.log = 'is up'", ready);
            Sandbox::new().strike(&(file + TRUE), &[("crash", "'a'")], 1)
        };
        let (silent, telling) = (screen("exit 1"), screen("echo the lock is held; exit 1"));
        assert!(silent.contains("violated no-stop") && !silent.contains("Its reason"), "{silent}");
        assert!(telling.contains("seems to be: the lock is held"), "{telling}");
    }
}

#[test]
fn what_may_follow_from_a_machine_that_is_down_is_named_and_not_counted() {
    let file = machine("a", NO_SNAPSHOT) + &machine("b", "exec sleep 9999") + TRUE + &entry("no-stop", "");
    let screen = Sandbox::new().strike(&file, &[("crash", "'a', 'b'")], 0);
    assert!(screen.contains("which may be why `starts-again` failed too"), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_run_goes_on_to_its_final_reads_and_its_invariants() {
    let (sandbox, faults) = (Sandbox::new(), [("crash", "'a'"), ("power_loss", "'store'")]);
    let file =
        format!("{STORE}{}{SET}{}", machine("a", NO_SNAPSHOT), entry("no-stop", "log = 'no snapshot'"));
    assert!(!sandbox.strike(&file, &faults, 0).contains("cut short"));
    assert!(sandbox.strike(&forgetful(&file), &faults, 1).contains("violated lost-write"));
    let after = |kind: &str| forgetful(&file) + &entry("lost-write", &format!("fault = '{kind}'"));
    sandbox.strike(&after("power_loss"), &faults, 0);
    sandbox.strike(&after("pause"), &faults, 1);

    let rule =
        |name: &str| format!("[[invariant]]\nname = '{name}'\ncommand = 'echo {name} is off; false'\n");
    let file =
        machine("a", ":") + &rule("one") + &rule("two") + &entry("invariant one", "evidence = 'is off'");
    let screen = sandbox.strike(&file, &[], 1);
    assert!(
        screen.contains("violated invariant two") && !screen.contains("violated invariant one"),
        "{screen}"
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn an_entry_is_offered_with_its_fault_and_covers_the_variants_of_that() {
    let sandbox = Sandbox::new();
    let file = machine("a", NO_SNAPSHOT) + TRUE + &entry("no-stop", "fault = 'crash'");
    sandbox.strike(&file, &[("power_loss", "'a'")], 1);
    let plan = sandbox.read("plan.toml").replace("power_loss", "container_restart");
    sandbox.write("plan.toml", plan.replace("nodes = ['a']", "node = 'a'"));
    assert!(sandbox.line("replay plan.toml --seed-wall-limit 1h", 0).contains("SET ASIDE"));

    let file = format!("{}{}{SET}", HEAD.replace("crash", "power_loss"), forgetful(STORE));
    sandbox.assert_says(&file, 8, 1, &["checker = \"lost-write\" fault = \"power_loss\""]);
}

#[test]
fn a_known_assertion_does_not_stand_for_a_later_one() {
    let assertion = |details: &str| {
        format!(
            r#"echo '{{"antithesis_assert":{{"assert_type":"always","hit":true,"message":"sums","details":"{details}"}}}}' >> $ANTITHESIS_SDK_LOCAL_OUTPUT"#
        )
    };
    let (sandbox, known) = (Sandbox::new(), entry("always: sums", "evidence = 'rounding'"));
    let file = |again: String| machine("a", &again) + TRUE + &known;
    sandbox.strike(&file(assertion("rounding")), &[("crash", "'a'")], 0);
    let both = format!("{}; {}", assertion("rounding"), assertion("overflow"));
    assert!(sandbox.strike(&file(both), &[("crash", "'a'")], 1).contains("overflow"));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_real_run_sets_aside_what_a_simulated_one_does() {
    let sandbox = Sandbox::new();
    let once = "if [ ! -e /data/again ]; then : > /data/again; echo fatal: no snapshot; exit 1; fi";
    let file = format!("{STORE}{}{SET}", machine("a", once));
    let known = entry("no-stop", "log = 'no snapshot'");
    assert!(!sandbox.strike(&format!("{file}{known}"), &[("crash", "'a'")], 0).contains("cut short"));
    let load = |file: String| {
        sandbox.write("seedstorm.toml", file);
        let mut command = sandbox.command(&[
            "load",
            "--duration",
            "1s",
            "--settle",
            "100ms",
            "--fault",
            "at 200ms crash a for 100ms",
        ]);
        Outcome::of(command.env("PATH", "/usr/bin:/bin"))
    };
    let failed = load(file.clone());
    assert!(failed.code == Some(1) && failed.stderr.contains("error = \"fatal: no snapshot\""), "{failed:?}");
    let outcome = load(file + &known);
    outcome.assert_load_ran();
    assert!(outcome.stdout.contains("Set aside as known: no-stop"), "{outcome:?}");
}
