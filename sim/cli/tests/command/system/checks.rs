//! What is checked beside a history, and what is inconclusive in place of an alarm.

use super::STORE;
use crate::Sandbox;
use seedstorm::{Fault, FaultKind, Plan};
use std::os::unix::fs::PermissionsExt;

const TRUE: &str = "\n[[invariant]]\nname = 'true'\ncommand = ['true']\n";
const SET: &str =
    "[workload]\nkind = 'set'\nprotocol = 'http'\nadd = 'PUT /items/${value}'\nread = '/items'\n";

/// A machine that runs `script` and then idles, under crashes. `more` goes on in its table.
fn shell(script: &str, more: &str) -> String {
    format!(
        "faults.kinds = 'crash'\n[[machine]]\nname = 'a'\nready.log = 'up'\ncommand = '''{script}\nexec sleep 999'''\n{more}"
    )
}

#[test]
#[cfg(feature = "second-tier")]
fn a_machine_that_never_serves_again_after_damage_shows_nothing() {
    let file = r#"
faults = { kinds = 'bit_rot', duration = '2s', recovery = '2s' }
[[machine]]
name = 'store'
command = 'mkdir ${data}/once && exec "${seedstorm}" example-server --listen ${host}:80 --data ${data}/once'
ready = { tcp = 80 }
"#;
    Sandbox::new().assert_says(&format!("{file}{SET}"), 4, 2, &["nothing was read back"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_file_that_does_not_work_is_inconclusive_at_once() {
    let (sandbox, store) = (Sandbox::new(), format!("faults.recovery = '2s'\n{STORE}{SET}"));
    for (file, words) in [
        (shell("echo bad flag; exit 2", TRUE), &["ended before the system was ready", "| bad flag"][..]),
        (
            store.replace("${seedstorm}", "no-such-server"),
            &["undecided: cannot find the program \"no-such-server\""],
        ),
        (
            store.replace("${host}", "127.0.0.1"),
            &["store did not become ready", "| listening on 127.0.0.1:80"],
        ),
        (store.replace("PUT /items", "PUT /itmes"), &["no `add` succeeded", "404"]),
        (store.replace("'/items'", "{ path = '/items', result = '/all' }"), &["no `read` returned anything"]),
    ] {
        sandbox.assert_says(&file, 100, 2, words);
        // A start may go otherwise in another seed.
        assert_eq!(sandbox.seeds().len(), if words[0].starts_with("no `") { 1 } else { 3 });
    }
    sandbox.assert_says(&shell("echo up", ""), 1, 2, &["no operation succeeded"]);
    sandbox.assert_says(
        &format!("faults.at_start = true\n{}", shell("echo no", TRUE)),
        1,
        2,
        &["without any fault"],
    );
    sandbox.assert_says(
        &format!("faults.leader.log = 'never'\n{}", shell("echo up", TRUE)),
        2,
        2,
        &["`leader` probe"],
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn no_process_ends_by_itself_and_each_starts_again() {
    let sandbox = Sandbox::new();
    sandbox.test(&shell("echo up", TRUE), 3, 0);
    sandbox.assert_says(&shell("echo up; sleep 0.2; exit 0", TRUE), 1, 1, &["no-stop", "exited with code 0"]);
    sandbox.test(&shell("echo up; sleep 3; exit 1", &format!("on_exit = 'restart'{TRUE}")), 3, 0);
    sandbox.assert_says(
        &shell("mkdir lock || exit 1; echo up", ""),
        1,
        1,
        &["no-stop", "was restarted", "File exists"],
    );
    sandbox.assert_says(&shell("mkdir lock && echo up", TRUE), 1, 1, &["starts-again", "File exists"]);
    let serves_once =
        shell("echo up; mkdir lock && exec '${seedstorm}' example-server --listen 0.0.0.0:80 --data .", SET);
    sandbox.assert_says(&serves_once, 1, 1, &["recovery", "no `add` succeeded"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn what_a_correct_system_may_do_raises_no_alarm() {
    let sandbox = Sandbox::new();
    let gives_up =
        "touch /dev/shm/serves; while sleep 0.1 && echo more >>/data/log; do :; done; rm /dev/shm/serves";
    let file = shell(gives_up, TRUE).replace("log = 'up'", "command = 'ls /dev/shm/serves'");
    sandbox.test(&file.replace("'crash'", "'write_error'"), 3, 0);

    // A peer may need minutes to notice this one, and it never heals.
    sandbox.write("seedstorm.toml", file.replace("'crash'", "'network'"));
    assert!(
        (0..30)
            .all(|seed| !sandbox.line(&format!("plan --seed {seed}"), 0).contains("forgotten_connections"))
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn an_invariant_runs_when_and_where_it_says() {
    let rule = |when: &str, command: &str| {
        let table =
            format!("[[invariant]]\nname = 'tidy'\nmachine = 'a'\nwhen = '{when}'\ncommand = '{command}'");
        shell("touch /data/mess; echo up; sleep 0.5; rm /data/mess", &table)
    };
    let sandbox = Sandbox::new();
    sandbox.test(&rule("finally", "! ls ${data}/mess"), 2, 0);
    sandbox.assert_says(&rule("always", "! ls ${data}/mess"), 2, 1, &["invariant tidy", "| /data/mess"]);
    sandbox.test(&rule("always", "! ls ${data}/mess || exit 75"), 2, 0);
    sandbox.assert_says(&rule("finally", "no-such-tool"), 1, 2, &["not found"]);
}

#[test]
fn faults_aim_at_the_leader() {
    let sandbox = Sandbox::new();
    let case = "scenario = 'a'\nseed = 1\nduration_ms = 2000\nfault = [{ at_ms = 1500, for_ms = 9, kind = 'crash', nodes = ['@leader'] }]";
    sandbox.write("case.toml", case);
    let cluster = shell("mkdir lock || exit 1; echo ${name} is up", &format!("count = 3{TRUE}"));
    for probe in ["command = 'test ${index} = 2'", "command = ['echo', '${host:a-2}']", "log = 'a-2 is'"] {
        sandbox.write("seedstorm.toml", format!("faults.leader.{probe}\n{cluster}"));
        assert!(sandbox.line("replay case.toml", 1).contains("a-2 was restarted"), "{probe}");
    }
    assert!((0..9).any(|seed| sandbox.line(&format!("plan --seed {seed}"), 0).contains("@leader")));
}

/// Its file `b` must not be there at a start, and is for an instant each second.
fn moving(rest: &str) -> String {
    shell("test -e b && exit 1; touch a; echo up; while sleep 1; do mv a b; mv b a; done", TRUE)
        .replace("'crash'", "[]")
        + rest
}

#[test]
#[cfg(feature = "second-tier")]
fn a_trigger_is_an_aimed_fault_in_the_plan_and_its_knob_means_the_same() {
    let sandbox = Sandbox::new();
    let file = moving("[[faults.trigger]]\nkind = 'crash'\nrename = '*/b'\namong = 1");
    sandbox.assert_says(&file, 1, 1, &["was restarted"]);
    let plan = sandbox.line("plan --seed 0", 0);
    let (head, fault) = plan.split_once("[[fault]]").unwrap();
    assert!(
        fault.contains("[fault.when]\nrename = \"*/b\"\non = \"a\"") && !head.contains("trigger"),
        "{plan}"
    );
    sandbox.write("new.toml", &plan);
    sandbox.write("old.toml", head.replace("[knobs]\n", "[knobs]\ntrigger_1 = 1\n"));
    let hash = |case: &str| {
        let said = sandbox.line(&format!("replay {case}"), 1);
        said.split_once("hash ").unwrap().1[..16].to_owned()
    };
    assert_eq!(hash("old.toml"), hash("new.toml"));
    let explained = sandbox.line("explain old.toml --for 1h", 0);
    assert!(explained.contains("What decides: crash of a, at a rename of \"*/b\" on a"), "{explained}");

    // The second rename takes the file away again.
    sandbox.write("new.toml", plan + "nth = 2\n");
    sandbox.line("replay new.toml", 0);
    let never = moving("[[faults.trigger]]\nkind = 'crash'\nrename = '*/c'");
    sandbox.assert_says(&never, 2, 2, &["trigger 1 fired in no seed"]);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_later_fault_changes_no_event_of_a_system_before_it() {
    let sandbox = Sandbox::new();
    let faults = "faults = { kinds = ['network', 'crash'], duration = '2s' }";
    sandbox.write("seedstorm.toml", format!("{faults}{STORE}{SET}"));
    for seed in 0..3 {
        let mut plan = Plan::from_toml(&sandbox.line(&format!("plan --seed {seed}"), 0)).unwrap();
        plan.faults.iter_mut().for_each(|fault| (fault.at_ms, fault.for_ms) = (fault.at_ms / 2, 200));
        let events = |name: &str, later: &[Fault]| {
            let faults = [&plan.faults, later].concat();
            sandbox.write("case.toml", Plan { faults, ..plan.clone() }.to_toml());
            sandbox.line(&format!("replay case.toml --save {name}-{seed}"), 0);
            sandbox.read(&format!("{name}-{seed}/events.log"))
        };
        let pause = Fault { at_ms: 1900, for_ms: 50, kind: FaultKind::Pause { node: "store".into() } };
        let (with, without) = (events("with", &[pause]), events("without", &[]));
        let parting = with.lines().zip(without.lines()).find(|(one, other)| one != other).unwrap();
        assert!(parting.0.contains(" pause "), "seed {seed}: {parting:?}");
    }
}

#[test]
fn no_output_has_a_secret() {
    let sandbox = Sandbox::new();
    let more = "env.DB_PASSWORD = 'hunter22'\n[[invariant]]\nname = '<b>'\nmachine = 'a'\ncommand = 'env | grep DB; false'";
    sandbox.assert_says(&shell("echo up with $DB_PASSWORD", more), 1, 1, &["DB_PASSWORD=***"]);
    let files = ["out", "out/failures/seed-0"]
        .into_iter()
        .flat_map(|it| std::fs::read_dir(sandbox.path(it)).unwrap());
    let texts = Vec::from_iter(files.filter_map(|file| std::fs::read_to_string(file.unwrap().path()).ok()));
    assert!(texts.len() > 8 && texts.iter().all(|text| !text.contains("hunter22")));
    assert!(!sandbox.read("out/index.html").contains("invariant <b>"));
}

#[test]
fn a_probe_finds_a_word_that_begins_with_a_password() {
    let file = shell("echo postgresql is ready", &format!("env.DB_PASSWORD = 'postgres'{TRUE}"));
    Sandbox::new().test(&file.replace("'up'", "'postgres'"), 1, 0);
}

fn assertion(kind: &str, message: &str, [hit, must_hit, condition]: [bool; 3]) -> String {
    let record = serde_json::json!({ "antithesis_assert": {
        "assert_type": kind, "message": message, "hit": hit, "must_hit": must_hit, "condition": condition,
        "location": { "file": "main.go", "begin_line": 7 }, "details": { "balance": -1 },
    } });
    format!(
        "truncate -s 0 $ANTITHESIS_SDK_LOCAL_OUTPUT && echo '{record}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl\n"
    )
}

#[test]
fn assertions_of_an_antithesis_sdk_are_checked_and_reported() {
    let sandbox = Sandbox::new();
    let sound = assertion("always", "solvent", [false, true, false])
        + &assertion("always", "solvent", [true; 3])
        + &assertion("sometimes", "overdrawn", [true, true, false])
        + &assertion("reachability", "panic", [false; 3])
        + "echo '{\"antithesis_setup\": {\"status\": \"complete\"}}' >$ANTITHESIS_SDK_LOCAL_OUTPUT\n";
    let file = |more: String| shell(&(more + &sound), "").replace("log = 'up'", "setup_complete = true");
    sandbox.assert_says(
        &file(String::new()),
        2,
        0,
        &["1 of 2 reached", "never reached: sometimes: overdrawn"],
    );
    sandbox.assert_says(
        &file(assertion("always", "solvent", [true, true, false])),
        1,
        1,
        &["always: solvent", "main.go:7", "-1"],
    );
    let reached = file(assertion("reachability", "panic", [true, false, false]));
    sandbox.assert_says(&reached, 1, 1, &["unreachable: panic"]);
    sandbox.test(&(reached + "[antithesis]\nignore = 'panic'"), 1, 0);
}

#[test]
#[cfg(feature = "second-tier")]
fn test_commands_run_as_their_prefixes_say() {
    let sandbox = Sandbox::new();
    let add = |name: &str, script: &str| {
        sandbox.write(&format!("v1/{name}"), format!("#!/bin/sh -e\ncd /data\n{script}"));
        std::fs::set_permissions(sandbox.path(&format!("v1/{name}")), PermissionsExt::from_mode(0o755))
            .unwrap();
    };
    add("main/first_a", "mkdir busy");
    add("main/parallel_driver_a", "test ! -e busy/serial; touch busy/$$; sleep 1; rm busy/$$");
    add("main/serial_driver_a", "rmdir busy; mkdir -p busy/serial; sleep 1; rmdir busy/serial");
    add("main/anytime_a", "sleep 2");
    add("main/finally_a", "rmdir busy");
    add("main/helper_a", "false");
    add("other/singleton_driver_a", "test ! -e busy; mkdir once");
    add("other/eventually_a", "rmdir once");
    let file = shell("echo up", "[antithesis]\ntests = 'v1'");
    sandbox.assert_says(&file, 4, 0, &["7 of 7 reached"]);
    add("other/eventually_a", "echo unbalanced; false");
    sandbox.assert_says(&file, 4, 1, &["other/eventually_a exited with code 1 | unbalanced"]);
    add("main/anytime_a", "sleep 9999");
    sandbox.assert_says(&file, 1, 2, &["main/anytime_a did not end"]);
}

#[test]
fn a_client_that_outstays_its_grace_is_named() {
    let sandbox = Sandbox::new();
    let script = r#"[ $SEEDSTORM_PHASE = final ] && exit
trap "$1" TERM
for type in invoke ok; do printf '{"type":"%s","f":"ping"}\n' $type; sleep 0.1; done
while sleep 0.5; do :; done"#;
    sandbox.write("client.sh", script);
    for (handler, is_killed) in [("exit", false), ("true", true)] {
        let workload = format!(
            "[workload]\nkind = 'availability'\nclients = 1\ncommand = ['sh', 'client.sh', '{handler}']"
        );
        let screen = sandbox.test(&shell("echo up", &workload).replace("'crash'", "[]"), 1, 0);
        assert_eq!(screen.contains("had not ended 2s after SIGTERM"), is_killed, "{screen}");
    }
}
