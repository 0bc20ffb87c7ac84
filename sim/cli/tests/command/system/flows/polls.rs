//! The time in which a visit waits for a result does not count against `recovery`.

use crate::Sandbox;

/// The visit orders so many `reports`, and waits for each.
fn test(reports: usize, (seconds, way): (u32, &str), faults: &str, code: i32) -> String {
    let steps = "[[flow.step]]\nmethod = 'POST'\npath = '/reports'\n\
                 [[flow.step]]\npath = '/latest'\ncontains = 'ready'\nwait = '2m'\nevery = '5s'\n";
    let sandbox = Sandbox::new();
    sandbox.write("server.py", include_str!("polls.py"));
    sandbox.write("visit.toml", format!("[[flow]]\n{}", steps.repeat(reports)));
    let file = format!(
        "faults.kinds = ['{faults}']\n\
         [[machine]]\nname = 'api'\nready.tcp = 8080\n\
         command = ['/usr/bin/python3', '-S', '-B', 'server.py', '{seconds}', '{way}']\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nport = 8080\nscenario = 'visit.toml'\n"
    );
    sandbox.test(&file, 4, code)
}

#[test]
fn a_visit_that_waits_for_longer_than_recovery_gets_its_trials_and_recovers_from_faults() {
    assert!(test(1, (100, "answers"), "races", 0).contains("nothing failed"));
    for (reports, seconds) in [(1, 100), (3, 40)] {
        test(reports, (seconds, "answers"), "crash", 0);
    }
}

#[test]
fn a_server_that_answers_no_poll_after_a_crash_gets_no_more_time() {
    let screen = test(1, (40, "hangs after a restart"), "crash", 1);
    assert!(screen.contains("recovery"), "{screen}");
}
