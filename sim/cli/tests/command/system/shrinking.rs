//! What `shrink` and `renew` keep of a failure, and what they spend on it.

use crate::Sandbox;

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
fn a_smaller_case_keeps_its_cause_and_another_one_is_saved() {
    // Its start after the first crash syncs `b`, so the power loss does no harm.
    let sandbox = with_case(&[(100, "crash"), (1050, "power_loss"), (2500, "crash")]);
    let screen = sandbox.line("shrink case.toml --for 1h", 0);
    let smallest = sandbox.read("smallest.toml");
    assert!(smallest.contains("\"crash\"") && !smallest.contains("\"power_loss\""), "{screen}{smallest}");
    assert!(
        screen.contains("other faults (power_loss), which may be another bug: see smallest-another.toml"),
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
