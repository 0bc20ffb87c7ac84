//! An unmodified axum service, tried on the example `stock`: its bugs are caught, shrunk and replayed.

use super::User;
use reports::model::SeedVerdict;

/// A user whose sweep has failed, and the directory of a failing seed.
fn caught(scenario: &str) -> (User, String) {
    let user = User::of("stock");
    let printed = user
        .run(&format!("sweep --scenario {scenario} --seeds 16 --no-shrink --out . --json report.json"), 1);
    assert!(printed.contains("was given twice"), "{printed}");
    let failed =
        user.seeds("report.json").into_iter().find(|seed| seed.verdict == SeedVerdict::Violated).unwrap();
    let directory = format!("failures/seed-{}", failed.seed);
    assert!(user.run(&format!("replay {directory}/case.toml"), 1).contains(&failed.event_hash));
    user.run(&format!("shrink {directory}/case.toml --for 10m --out smallest.toml"), 0);
    assert!(user.run("replay smallest.toml", 1).contains("was given twice"));
    (user, directory)
}

fn kinds(user: &User) -> Vec<&'static str> {
    seedstorm::Plan::from_toml(&user.read("smallest.toml"))
        .unwrap()
        .faults
        .iter()
        .map(|it| it.kind.name())
        .collect()
}

#[test]
#[cfg(feature = "second-tier")]
fn a_removed_fsync_is_caught_and_shrinks_to_a_power_loss() {
    let (user, directory) = caught("no_fsync");
    assert_eq!(kinds(&user), ["power_loss"]);
    assert!(user.read(&format!("{directory}/output.log")).contains(" server listening on 0.0.0.0:80\n"));
    assert!(user.read(&format!("{directory}/timeline.html")).contains("\"listening on 0.0.0.0:80\""));

    let case = user.read("smallest.toml");
    assert!(user.run("replay smallest.toml", 1).contains("the same run as recorded"));
    // As if another binary had run, and gone another way.
    let line =
        |words: &str| case.lines().find(|line| line.starts_with("#:") && line.contains(words)).unwrap();
    let spoiled = |case: String, line: &str| case.replace(line, &line.replace("= \"", "= \"0"));
    let other = [line("/tickets\" = "), line(" hash = ")].into_iter().fold(case.clone(), spoiled);
    std::fs::write(user.path("smallest.toml"), other).unwrap();
    let warned = user.run("replay smallest.toml", 1);
    assert!(warned.matches("changed: ").count() == 1 && warned.contains("/tickets\n"), "{warned}");
}

#[test]
#[cfg(feature = "second-tier")]
fn a_race_between_two_threads_is_caught_and_needs_no_fault() {
    let (user, _) = caught("race");
    // The seed that was shrunk may keep a fault, because its schedule depends on it.
    let calm = user.run("sweep --scenario race --seeds 16 --faults calm --no-shrink --out calm", 1);
    assert!(calm.contains("was given twice"), "{calm}");
}

#[test]
fn the_mended_service_passes_and_repeats() {
    let user = User::of("stock");
    user.run("sweep --scenario sound --seeds 16", 0);
    user.run("check-determinism --scenario sound --seeds 4", 0);
}

#[test]
#[cfg(feature = "second-tier")]
fn every_crash_point_is_tried() {
    let (user, which) = (User::of("stock"), "--seed 1 --faults calm --node server");
    let passed = user.run(&format!("crash-points --scenario sound {which}"), 0);
    assert!(passed.contains("PASS: 100 of 100 crash points tried"), "{passed}");
    let failed = user.run(&format!("crash-points --scenario no_fsync {which}"), 1);
    let (point, replay) =
        (failed.lines().next().unwrap(), failed.split(" -- ").nth(1).unwrap().lines().next().unwrap());
    assert!(point.ends_with("write /data/counter") && user.run(replay, 1).contains(point), "{failed}");
}

#[test]
fn a_replay_shows_calls_output_and_files() {
    let (user, seed) = (User::of("stock"), "replay --scenario sound --seed 1 --faults calm");
    let shown =
        user.run(&format!("{seed} --strace --trace --node server --until 1s --copy-out then --at 2s"), 0);
    for words in ["</data/counter>) = 0", "0.0.0.0:80, 16) = 0", "server: listening on"] {
        assert!(shown.contains(words), "{words}: {shown}");
    }
    user.run(&format!("{seed} --copy-out end"), 0);
    let [then, end] =
        ["then", "end"].map(|when| user.read(&format!("{when}/server/data/counter")).as_bytes()[0]);
    assert!(0 < then && then < end && end == 48, "{then} {end}");
    assert!(user.run(&format!("{seed} --copy-out end"), 2).contains("not empty"));
}
