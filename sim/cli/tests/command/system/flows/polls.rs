//! The time in which a visit waits for a result does not count against `recovery`.

use crate::Sandbox;

/// The visit orders so many `reports`, and waits for each. A restart of the server leaves something `broken`.
#[track_caller]
fn test(reports: usize, (seconds, broken): (u32, &str), faults: &str, code: i32) -> String {
    let steps = "[[flow.step]]\nmethod = 'POST'\npath = '/reports'\n\
                 [[flow.step]]\npath = '/latest'\ncontains = 'ready'\nwait = '2m'\nevery = '5s'\n";
    let sandbox = Sandbox::new();
    sandbox.write("server.py", include_str!("polls.py"));
    sandbox.write("visit.toml", format!("[[flow]]\n{}[[flow.step]]\npath = '/home'", steps.repeat(reports)));
    let file = format!(
        "faults.kinds = ['{faults}']\n\
         [[machine]]\nname = 'api'\nready.tcp = 8080\n\
         command = ['/usr/bin/python3', '-S', '-B', 'server.py', '{seconds}', '{broken}']\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nport = 8080\nscenario = 'visit.toml'\ntimeout = '30s'\n"
    );
    sandbox.test(&file, 4, code)
}

#[test]
fn a_visit_that_waits_for_longer_than_recovery_gets_its_trials_and_recovers_from_faults() {
    assert!(test(1, (100, "nothing"), "races", 0).contains("nothing failed"));
    for (reports, seconds) in [(1, 100), (4, 25)] {
        test(reports, (seconds, "nothing"), "crash", 0);
    }
}

#[test]
fn the_waits_of_a_visit_do_not_excuse_what_a_restart_has_broken() {
    for broken in ["the polls", "the worker", "the home page"] {
        let screen = test(1, (40, broken), "crash", 1);
        assert!(screen.contains("recovery at GET /"), "{broken}: {screen}");
    }
}
