//! Numbers that a program draws in memory. Forks share its generators, so only a restart shows that they are noise.

use crate::Sandbox;

const NOISE: &str = "two earlier runs of them";

/// The `read` names the columns that it shows.
fn tickets(write: &str, read: &str, generators: u8) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.write("draws.py", include_str!("draws.py"));
    sandbox.write(
        "visit.toml",
        format!("[[flow]]\n[[flow.step]]\npath = '/open'\n[[flow.step]]\nmethod = 'POST'\npath = '{write}'\n[[flow.step]]\npath = '{read}'"),
    );
    let file = format!(
        "faults.kinds = ['races']\n[[machine]]\nname = 'api'\nready.tcp = 8080\n\
         command = ['/usr/bin/python3', '-S', '-B', 'draws.py']\nenv.GENERATORS = '{generators}'\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nmachines = 'api'\nport = 8080\nscenario = 'visit.toml'\n"
    );
    sandbox.write("seedstorm.toml", file);
    sandbox
}

#[track_caller]
fn race(write: &str, read: &str, generators: u8, seeds: u32, code: i32) -> String {
    let sandbox = tickets(write, read, generators);
    sandbox.test(&sandbox.read("seedstorm.toml"), seeds, code)
}

#[test]
#[cfg(feature = "second-tier")]
fn a_small_number_that_racing_requests_draw_is_no_damage() {
    for (write, generators) in [("/sound", 2), ("/again", 1)] {
        for read in ["/kind-weight", "/kind"] {
            let screen = race(write, read, generators, 2, 0);
            assert!(!screen.contains("damage"), "{write}, {read}: {screen}");
        }
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn such_a_number_hides_no_damage_beside_it() {
    assert!(race("/racy", "/kind-weight", 2, 2, 1).contains("tickets.kind"));
    assert!(race("/racy", "/name", 2, 2, 0).contains("hidden-damage"));
}

#[test]
#[cfg(feature = "second-tier")]
fn thorough_trials_that_see_only_noise_pass_and_are_not_confirmed_for_ever() {
    let screen = race("/again", "/kind-weight", 1, 10, 0);
    assert!(screen.contains(NOISE), "{screen}");
}

/// The next time, it may last.
#[test]
#[cfg(feature = "second-tier")]
fn damage_that_did_not_last_is_confirmed_in_each_thorough_trial() {
    let screen = race("/mended", "/kind-weight", 2, 10, 0);
    assert!(screen.contains("passing-damage") && !screen.contains(NOISE), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_thorough_trial_that_fails_is_in_the_grid() {
    let screen =
        tickets("/racy", "/kind-weight", 2).line("test --first-seed 7 --seeds 4 --no-shrink --fail-fast", 1);
    let screen = Vec::from_iter(screen.split_whitespace()).join(" ");
    assert!(screen.contains("1 failed") && !screen.contains("no step of the flow"), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_counter_that_a_restart_resets_is_not_drawn() {
    assert!(race("/count", "/kind-weight", 2, 2, 1).contains("tickets.weight"));
    assert!(race("/count", "/kind", 2, 2, 0).contains("hidden-damage"));
}

/// A restart loses the links of a `forgetful` application, so that its restarted runs keep their codes.
#[test]
#[cfg(feature = "second-tier")]
fn a_drawn_code_that_every_order_resets_is_damage() {
    let visit = "[[flow]]\n\
                 [[flow.step]]\nmethod = 'POST'\npath = '/book'\nextract.link = '/link'\n\
                 [[flow.step]]\nmethod = 'POST'\npath = '/code'\n\
                 [[flow.step]]\nmethod = 'POST'\npath = '/cancel/${link}'\n\
                 [[flow.step]]\npath = '/door'\n";
    for (traits, code) in [("", 1), ("default", 1), ("forgetful", 1), ("forgetful default", 1), ("sound", 0)]
    {
        let screen = super::races_of(include_str!("door.py"), traits, visit, code);
        assert_eq!(screen.contains("`door.code`"), code == 1, "{traits}: {screen}");
    }
}
