//! The sweep of a long flow compares the stores, and sends the reads once for each damage.

use crate::Sandbox;

const DEFERRED: &str = "They get their own reads only after the sweep";

/// Only one `technique` runs. If the visit `shows_its_log`, it can do so only in the trials of the last step that writes it.
fn application(bug: &str, technique: &str, shows_its_log: bool) -> Sandbox {
    let post = |name: &str| {
        let extract = if name == "f" { "extract.log = '/log'\n" } else { "" };
        format!("[[flow.step]]\nmethod = 'POST'\npath = '/{name}'\n{extract}")
    };
    let get = |path: &str| format!("[[flow.step]]\npath = '/{path}'\n");
    let names = ["a", "b", "c", "d", "e", "f", "g", "h"];
    let log = if shows_its_log { get("log/${log}") } else { String::new() };
    let visit =
        ["[[flow]]\n", &names.map(post).concat(), "status = 303\n", &get(""), &names.map(get).concat(), &log];
    let mut without =
        vec!["races", "interruptions", "durability", "edge_values", "pools", "lifetimes", "more_data"];
    without.retain(|other| *other != technique);
    let file = format!(
        "faults.without = {without:?}\n\
         [[machine]]\nname = 'api'\nready.tcp = 8080\ncommand = ['/usr/bin/python3', '-S', '-B', 'long.py', '{bug}']\n\
         [workload]\nkind = 'flows'\nprotocol = 'http'\nport = 8080\nscenario = 'visit.toml'\n"
    );
    let sandbox = Sandbox::new();
    sandbox.write("long.py", include_str!("long.py"));
    sandbox.write("visit.toml", visit.concat());
    sandbox.write("seedstorm.toml", file);
    sandbox
}

#[test]
fn the_same_harmless_damage_gets_its_reads_once_with_any_number_of_jobs() {
    let sandbox = application("none", "interruptions", false);
    let aims = [1, 2].map(|jobs| {
        let screen = sandbox.sweep(&format!("test --jobs {jobs} --require-sweep"), 0);
        assert!(screen.contains("hidden-damage") && screen.contains(DEFERRED), "{screen}");
        assert!(screen.contains(" deferred"), "{screen}");
        sandbox.report("out/report.json").simulation.unwrap().record().grid.aims()
    });
    assert!(aims[0] == aims[1] && aims[0][0] < aims[0][1], "{aims:?}");
}

#[test]
fn a_scene_that_was_deferred_fails_in_the_second_pass() {
    let sandbox = application("none", "interruptions", true);
    assert!(sandbox.sweep("test --jobs 1", 0).contains(DEFERRED));
    let screen = sandbox.sweep("test --jobs 1 --seeds 20 --fail-fast", 1);
    assert!(screen.contains("atomicity") && screen.contains("POST /g"), "{screen}");
}

#[test]
fn a_divergence_that_the_reads_show_is_confirmed_and_its_case_and_its_seed_replay() {
    let sandbox = application("lost-update", "races", false);
    let screen = sandbox.sweep("test --jobs 1 --fail-fast", 1);
    assert!(screen.contains("Two `POST /c` at once"), "{screen}");
    let [(seed, hash)] = &sandbox.failed_seeds()[..] else { panic!("{screen}") };
    assert!(sandbox.line(&format!("replay out/failures/seed-{seed}/case.toml"), 1).contains(hash));
    sandbox.line(&format!("replay --seed {seed}"), 1);
}

#[test]
fn only_the_next_page_tells_a_refusal_from_a_lost_write() {
    application("none", "races", false).sweep("test --jobs 1 --seeds 9", 0);
    let screen = application("silent-conflict", "races", false).sweep("test --jobs 1 --seeds 9", 1);
    assert!(screen.contains("Two `POST /h` at once"), "{screen}");
}

#[test]
fn a_page_that_writes_a_cache_in_place_is_named_as_not_on_trial() {
    let sandbox = application("torn-cache", "interruptions", false);
    sandbox.sweep("test --jobs 1 --seeds 2", 0);
    let grid = sandbox.report("out/report.json").simulation.unwrap().record().grid;
    assert!(grid.left_out["GET /a"].contains("no fault breaks off those writes"), "{:?}", grid.left_out);
}

#[test]
fn a_dry_run_counts_the_same_trials_if_it_first_meets_a_store_in_a_read() {
    let sandbox = application("idle-write", "interruptions", false);
    let visit = sandbox.read("visit.toml").replacen("[[flow]]\n", "[[flow]]\n[[flow.step]]\npath = '/'\n", 1);
    sandbox.write("visit.toml", visit);
    let dry_run = assert_one_count(&sandbox);
    assert!(dry_run.contains("Of 18 steps, 8 change data"), "{dry_run}");
}

#[test]
fn a_dry_run_counts_the_same_trials_if_the_moment_decides_which_pages_write() {
    assert_one_count(&application("moody", "interruptions", false));
}

/// Gives the screen of the dry run.
fn assert_one_count(sandbox: &Sandbox) -> String {
    let dry_run = sandbox.line("test --dry-run", 0);
    sandbox.sweep("test --jobs 1 --seeds 2", 0);
    let cells = sandbox.report("out/report.json").simulation.unwrap().record().grid.cells;
    let trials = cells.iter().filter(|cell| cell.is_of_the_sweep).count();
    assert!(dry_run.contains(&format!("The sweep has up to {trials} trials")), "{trials}: {dry_run}");
    dry_run
}
