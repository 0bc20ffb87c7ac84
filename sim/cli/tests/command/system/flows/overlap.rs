//! A race has passed only if the application lets its two requests overlap.

use crate::Sandbox;
use reports::record::Outcome;

const VISIT: &str = "[[flow]]\n[[flow.step]]\nmethod = 'POST'\npath = '/add'\n[[flow.step]]\npath = '/'";
const ADVICE: &str = "as many workers or threads as in production";

fn counter() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("overlap.py", include_str!("overlap.py"));
    sandbox.write("visit.toml", VISIT);
    sandbox
}

fn file(server: &str) -> String {
    format!(
        "faults.without = ['interruptions', 'durability', 'pools', 'lifetimes', 'more_data']\n\
         [[machine]]\nname = 'api'\nready.tcp = 8080\n\
         command = ['/usr/bin/python3', '-S', '-B', 'overlap.py', '{server}']\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nport = 8080\nscenario = 'visit.toml'\n"
    )
}

/// What has come of the one race, and the screen.
#[track_caller]
fn race_on(server: &str, code: i32) -> (Outcome, String) {
    let sandbox = counter();
    let screen = sandbox.test(&file(server), 2, code);
    let cells = sandbox.report("out/report.json").simulation.unwrap().record().grid.cells;
    (cells.iter().find(|cell| cell.kind == "race").unwrap().outcome, screen)
}

#[test]
fn a_server_that_takes_one_request_at_a_time_has_no_races() {
    for server in ["one-worker", "one-worker-behind-a-proxy", "blocking-event-loop"] {
        let (outcome, screen) = race_on(server, 0);
        assert_eq!(outcome, Outcome::NotPossible, "{server}: {screen}");
        assert!(screen.contains("0 of the sweep's"), "{screen}");
        assert!(
            screen.contains("requests could not overlap in 1 race") && screen.contains(ADVICE),
            "{screen}"
        );
    }
}

#[test]
fn a_rival_that_waits_for_a_lock_has_raced() {
    for server in ["threads-with-a-mutex", "threads-with-a-transaction"] {
        let (outcome, screen) = race_on(server, 0);
        assert!(outcome == Outcome::Passed && !screen.contains(ADVICE), "{server}: {screen}");
    }
}

#[test]
fn the_same_code_fails_where_its_requests_overlap() {
    for server in ["two-workers", "yielding-event-loop"] {
        let (outcome, screen) = race_on(server, 1);
        assert!(outcome == Outcome::Failed && !screen.contains(ADVICE), "{server}: {screen}");
        assert!(!screen.contains("could not overlap"), "{server}: {screen}");
    }
}

#[test]
fn a_confirmation_that_would_outlast_the_time_of_its_campaign_is_broken_off() {
    let sandbox = counter();
    sandbox.write("seedstorm.toml", file("yielding-event-loop-that-starts-only-once"));
    let screen = sandbox.sweep("test --jobs 1 --for 12s", 2);
    assert!(!screen.contains("FAIL") && !screen.contains("PASS"), "{screen}");
    assert!(!(screen.contains("unconfirmed: seed") && screen.contains("nothing failed")), "{screen}");
}

#[test]
fn the_next_campaign_does_not_take_a_race_without_overlap_for_passed() {
    for (server, passed) in [("one-worker", 0), ("threads-with-a-mutex", 1)] {
        let sandbox = counter();
        sandbox.test(&file(server), 2, 0);
        let line =
            "test --baseline out/report.json --seeds 2 --jobs 1 --seed-wall-limit 1h --all-notes --out next";
        let screen = Vec::from_iter(sandbox.line(line, 0).split_whitespace()).join(" ");
        assert!(screen.contains(&format!("had not passed before; {passed} had")), "{server}: {screen}");
    }
}
