//! What `shrink` and `renew` keep of a failure, and what cases and shards say of their inputs.

use crate::{Outcome, Sandbox};

/// Two bugs that end it without a word: a crash while it has moved `a` away, and a power loss before `b` is synced.
const TWO_BUGS: &str = r#"
faults = { recovery = '3s' }
[[machine]]
name = 'box'
ready.log = 'is up'
command = '''cd /data
if [ -e born ]; then [ -e a ] && [ -s b ] || exit 1; sync; else : > born; : > a; : > b; sync; echo 1 > b; fi
echo is up; sleep 1; mv a c; sleep 1; mv c a; exec sleep 9999'''
[[invariant]]
name = 'true'
command = 'true'
"#;

fn with_case(faults: &[(u32, &str)]) -> Sandbox {
    let fault = |(ms, kind): &(u32, &str)| {
        format!("[[fault]]\nat_ms = {ms}\nfor_ms = 50\nkind = '{kind}'\nnodes = ['box']\n")
    };
    let (sandbox, faults) = (Sandbox::new(), String::from_iter(faults.iter().map(fault)));
    sandbox.write("seedstorm.toml", TWO_BUGS);
    sandbox.write("case.toml", format!("scenario = 'box'\nseed = 0\nduration_ms = 5000\n{faults}"));
    sandbox
}

#[test]
#[cfg(feature = "second-tier")]
fn a_smaller_case_keeps_its_cause_and_another_one_is_saved() {
    // Its start after the first crash syncs `b`, so the power loss does no harm.
    let sandbox = with_case(&[(100, "crash"), (1050, "power_loss"), (2500, "crash")]);
    let screen = sandbox.line("shrink case.toml --for 1h", 0);
    assert!(screen.contains("Without the crash of box, the run passes"), "{screen}");
    assert!(
        screen.contains("another way (power_loss), which may be another bug: see smallest-another.toml"),
        "{screen}"
    );
    sandbox.line("replay smallest-another.toml", 1);
}

#[test]
fn the_plan_without_faults_is_tried_however_short_the_time_is() {
    let sandbox = with_case(&[(4000, "crash")]);
    sandbox.write("seedstorm.toml", TWO_BUGS.replace("exec sleep 9999", "exit 1"));
    let outcome = sandbox.run(&["shrink", "case.toml", "--for", "1ms"]);
    assert!(outcome.stdout.contains("0 of 1 faults are left after 2 runs"), "{outcome:#?}");
    assert!(outcome.stderr.contains("One more records the case"), "{outcome:#?}");
}

#[test]
fn renew_keeps_a_run_that_violates_another_checker() {
    let sandbox = with_case(&[(1500, "crash")]);
    let outcome = sandbox.run(&["renew", "case.toml", "--checker", "lost-write", "--seeds", "1"]);
    assert!(
        outcome.code == Some(2) && outcome.stdout.contains("saved as renewed-no-stop.toml"),
        "{outcome:#?}"
    );
    assert!(sandbox.line("renew renewed-no-stop.toml", 0).contains("The case fails as it is."));
    assert!(sandbox.line("replay renewed.toml", 1).contains("the same run as recorded"));
}

#[test]
fn a_replay_names_few_of_many_changed_files() {
    let sandbox = with_case(&[]);
    let write = |text: &str| (0..8).for_each(|number| sandbox.write(&format!("parts/{number}"), text));
    write("");
    sandbox.write("seedstorm.toml", TWO_BUGS.replace("cd /data", "cat parts/*; cd /data"));
    sandbox.line("replay case.toml --save saved", 0);
    write("changed");
    let outcome = sandbox.run(&["replay", "saved/case.toml"]);
    assert!(outcome.stderr.contains("parts/2\n  changed: 5 more files\n"), "{outcome:#?}");
}

#[test]
fn no_drawn_fault_names_a_lone_machine_twice() {
    let sandbox = with_case(&[]);
    sandbox.write("seedstorm.toml", TWO_BUGS.replace("recovery = '3s'", "kinds = ['disks_full', 'crash']"));
    let plans = String::from_iter((0..6).map(|seed| sandbox.line(&format!("plan --seed {seed}"), 0)));
    assert!(plans.contains("disks_full") && !plans.contains("\"box\", \"box\""), "{plans}");
}

#[test]
fn merged_shards_say_that_they_had_other_programs_or_variables() {
    let sandbox = with_case(&[]);
    let machine = "[[machine]]\nname = 'box'\nready.log = 'is up'\ncommand = 'sh run.sh ${env:MODE}'\n";
    sandbox
        .write("seedstorm.toml", format!("{machine}{}", &TWO_BUGS[TWO_BUGS.find("[[invariant").unwrap()..]));
    let merged = |modes: [&str; 2]| {
        for (number, mode) in (1..).zip(modes) {
            sandbox.write("run.sh", format!("echo is up {mode}; exec sleep 999"));
            let line = format!(
                "test --seeds 2 --faults calm --seed-wall-limit 1h --shard {number}/2 --out {number}"
            );
            Outcome::of(sandbox.command(&Vec::from_iter(line.split(' '))).env("MODE", mode)).exits_with(0);
        }
        let screen = sandbox.line("merge 1/report.json 2/report.json", 0);
        Vec::from_iter(screen.split_whitespace()).join(" ")
    };
    assert!(!merged(["a", "a"]).contains("did not all run"));
    let screen = merged(["a", "b"]);
    assert!(screen.contains("did not all run the same: they differ in ${dir}/run.sh"), "{screen}");
    assert!(screen.contains("the variable MODE"), "{screen}");
}

#[test]
fn a_set_up_that_fails_is_run_for_one_seed() {
    let sandbox = with_case(&[]);
    sandbox.write("seedstorm.toml", TWO_BUGS.replace("ready.log", "setup = 'exit 1'\nready.log"));
    let screen = sandbox.line("test --seeds 5 --jobs 1 --seed-wall-limit 1h --out out", 2);
    assert!(sandbox.seeds().len() == 1 && screen.contains("the set-up failed"), "{screen}");
}
