//! An application's own lock has to be held from the read until the write.

use crate::Sandbox;

const VISIT: &str = "[[flow]]\n[[flow.step]]\nmethod = 'POST'\npath = '/add'\n[[flow.step]]\npath = '/'";

/// Runs the one race, and gives the screen as one line.
#[track_caller]
fn race_on([lock, store, usage]: [&str; 3], code: i32) -> String {
    let sandbox = Sandbox::new();
    sandbox.write("lock_gap.py", include_str!("lock_gap.py"));
    sandbox.write("visit.toml", VISIT);
    let file = format!(
        "faults.without = ['interruptions', 'durability', 'pools', 'lifetimes', 'more_data']\n\
         [[machine]]\nname = 'api'\nready.tcp = 8080\n\
         command = ['/usr/bin/python3', '-S', '-B', 'lock_gap.py', '{lock}', '{store}', '{usage}']\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nport = 8080\nscenario = 'visit.toml'\n"
    );
    Vec::from_iter(sandbox.test(&file, 2, code).split_whitespace()).join(" ")
}

#[test]
fn a_lock_of_any_kind_that_is_released_before_the_write_loses_an_update() {
    for [lock, store] in [
        ["mutex", "log"],
        ["condition", "journal"],
        ["semaphore", "file"],
        ["token", "log"],
        ["impatient", "file"],
    ] {
        let screen = race_on([lock, store, "released"], 1);
        assert!(screen.contains("[gets each lock that the other releases]"), "{lock}, {store}: {screen}");
        assert!(screen.contains("hold the application's lock from the read"), "{lock}, {store}: {screen}");
    }
}

#[test]
fn a_lock_that_is_held_throughout_passes_and_so_does_a_write_that_checks_again() {
    for server in [
        ["condition", "log", "held"],
        ["mutex", "file", "held"],
        ["semaphore", "journal", "checked"],
        ["impatient", "log", "held"],
    ] {
        let screen = race_on(server, 0);
        assert!(screen.contains("race 1 passed"), "{server:?}: {screen}");
    }
}
