//! What faults aim at, which of them are met, and what the report says of those that no fault aims at.

use crate::{Outcome, Sandbox};
use seedstorm::Stage;
use seedstorm::guest::Command;
use seedstorm::scenario::{Keep, Trial};
use seedstorm_plan::Plan;
use std::time::Duration;

/// A machine that runs `start`, and then `round` again and again.
fn looping(start: &str, round: &str, keys: &str) -> String {
    let command = format!("{start}; echo is up; while sleep 0.5; do {round}; done");
    format!(
        "[[machine]]\nname = 'box'\nready.log = 'is up'\ncommand = '{command}'\n{keys}\n\
        [[invariant]]\nname = 'true'\ncommand = 'true'\n"
    )
}

#[test]
#[cfg(feature = "second-tier")]
fn thousands_of_call_sites_do_not_crowd_out_those_that_come_later() {
    let flood = "all=\"g h i j k l m n o p q r s\"; [ -e /data/ggg ] || \
        for a in $all; do for b in $all; do for c in $all; do echo 1 > /data/$a$b$c; done; done; done";
    let (sandbox, file) =
        (Sandbox::new(), looping(flood, "echo 1 >> /data/log", "first_start.env.IS_NEW = '1'"));
    sandbox.assert_says(&file, 2, 0, &["of box that it had no room for", "of box in its first start"]);
    assert!(sandbox.line("plan --seed 1", 0).contains("site = \"write /data/log"));
}

#[test]
#[cfg(feature = "second-tier")]
fn a_call_site_that_is_busy_during_a_long_start_is_aimed_at_while_the_system_serves() {
    let script = "echo is up; i=0; while sleep 0.1; do i=$((i + 1)); echo 1 >> /data/log; \
        [ $i != 610 ] || echo serves; done";
    let (sandbox, file) = (Sandbox::new(), looping(script, ":", "first_start.env.IS_NEW = '1'"));
    sandbox
        .write("seedstorm.toml", format!("faults.recovery = '2m'\n{}", file.replace("'is up'", "'serves'")));
    assert!(sandbox.line("plan --seed 1", 0).contains("site = \"write /data/log"));
}

#[test]
#[cfg(feature = "second-tier")]
fn the_report_says_what_no_fault_aims_at() {
    let sandbox = Sandbox::new();
    let round = "n=x$n; : > /data/$n; : >> /data/my.lock; echo 1 > /data/$API_TOKEN; \
        for a in one two three four five six seven; do echo $a row$n; done";
    let file = looping(":", round, "env.API_TOKEN = 'opensesame'");
    let reasons = ["*.pid or *.lock", "differ at every visit", "most frequent lines", "hold a secret"];
    sandbox.assert_says(&file, 1, 0, &reasons);
    let says = |flags: &str, techniques: &str, words: &str| {
        let line = format!("test --seeds 1 --jobs 1 --seed-wall-limit 1h --out out {flags}");
        let mut command = sandbox.command(&Vec::from_iter(line.split_whitespace()));
        let screen = Outcome::of(command.env("SEEDSTORM_TECHNIQUES", techniques)).stdout;
        assert!(Vec::from_iter(screen.split_whitespace()).join(" ").contains(words), "{screen}");
    };
    says("--first-seed 1", "", reasons[0]);
    says("--strategy guided --first-seed 1", "", "call sites that were seen");
    says("--faults network", "", "call site, because of --faults");
    says("", "-time", "switched off calendar, clock_steps");
    sandbox.write("seedstorm.toml", format!("faults.at_start = true\n{file}"));
    says("", "", "call site, because of `at_start`");
}

#[test]
fn the_record_has_the_faults_that_took_effect_even_if_the_run_halts_in_them() {
    let faults = [
        ("kind = 'pause', node = 'a', at_ms = 2500, for_ms = 9000", Some(25)),
        ("kind = 'pause', node = 'a', at_ms = 3500, for_ms = 10", None),
        ("kind = 'pause', node = '@nobody', at_ms = 0, for_ms = 9000", None),
        ("kind = 'write_error', node = 'a', after = 99, at_ms = 0, for_ms = 9000", None),
        ("kind = 'write_error', node = 'b', after = 1, at_ms = 300, for_ms = 9000", Some(3)),
        ("kind = 'lost_reply', from = ['a'], at_ms = 0, for_ms = 10", None),
        ("kind = 'operation', name = 'compact', node = 'a', at_ms = 0, for_ms = 1", None),
        ("kind = 'power_loss_at_write', node = 'b', operations = 1, at_ms = 1500, for_ms = 9000", Some(15)),
        (
            "kind = 'pause', node = '@there', at_ms = 0, for_ms = 1, when = { site = 'write /data/log' }",
            Some(10),
        ),
        ("kind = 'pause', node = '@there', at_ms = 0, for_ms = 1, when = { site = 'write /data/no' }", None),
        (
            "kind = 'pause', node = 'a', at_ms = 0, for_ms = 1, when = { log = 'up', whole_run = true }",
            Some(0),
        ),
    ];
    let list = faults.map(|(fault, _)| format!("{{ {fault} }}")).join(", ");
    let plan =
        Plan::from_toml(&format!("scenario = 's'\nseed = 1\nduration_ms = 4000\nfault = [{list}]")).unwrap();
    let outcome = Trial::new(plan, Keep::default()).of_stock_programs().on_stage(async |stage: Stage| {
        for name in ["a", "b"] {
            stage.program(
                name,
                Command::new("sh").args(["-c", "echo up; while sleep 1; do echo >> /data/log; done"]),
            );
        }
        let faults = stage.inject_faults(Duration::from_secs(4));
        assert!(seedstorm::rt::time::timeout(Duration::from_secs(3), faults).await.is_err());
    });
    let record = outcome.result.record();
    let tenths = Vec::from_iter(record.faults.iter().map(|it| it.met_ns.map(|ns| ns / 100_000_000)));
    assert_eq!(tenths, faults.map(|(_, tenths)| tenths), "{record:#?}");
    assert_eq!(record.faults[6].operation.as_deref(), Some("compact"));
}

#[test]
fn the_records_of_forks_agree_with_their_counts_of_faults() {
    let sandbox = Sandbox::new();
    sandbox.test(&looping(":", "echo 1 >> /data/log", ""), 8, 0);
    for seed in sandbox.seeds() {
        let record = seed.record();
        assert!(!record.faults.is_empty(), "seed {}", seed.seed);
        for count in &seed.faults {
            let planned = || record.faults.iter().filter(|it| it.kind == count.kind);
            let found = (planned().count() as u64, planned().filter_map(|it| it.met_ns).count() as u64);
            assert_eq!(found, (count.armed, count.bit), "{} in seed {}", count.kind, seed.seed);
        }
    }
}
