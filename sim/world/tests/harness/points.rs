//! A test is told of its own coverage points, and of no other test's.

use super::cargo_test;
use seedstorm::prelude::*;

async fn server() -> Result<(), String> {
    if std::hint::black_box(false) {
        rt::reachable!("one: the server recovers");
    }
    Ok(())
}

fn helper_of_the_other() {
    rt::sometimes!(false, "other: in a helper");
}

#[seedstorm::test(seeds = 2)]
async fn one(stage: Stage) {
    stage.machine("server", server);
    rt::sometimes!(stage.seed() > 100, "one: a seed is large");
    rt::sometimes!(stage.seed() == 1, "one: a seed is odd");
    if stage.seed() > 100 {
        rt::reachable!("one: a branch is taken");
    }
}

#[seedstorm::test(seeds = 2)]
async fn one_other(stage: Stage) {
    helper_of_the_other();
    if stage.seed() > 100 {
        rt::reachable!("other: a branch is taken");
    }
}

mod alone {
    fn helper(seed: u64) {
        if seed > 100 {
            rt::reachable!("alone: in a helper");
        }
    }

    #[seedstorm::test(seeds = 2)]
    async fn test(stage: seedstorm::Stage) {
        helper(stage.seed());
    }
}

#[test]
fn a_passing_test_shows_its_own_unreached_points_without_nocapture() {
    let unreached = |test: &str| {
        let (passed, said) = cargo_test(test, &[]);
        assert!(passed, "{said}");
        let points = said.lines().filter_map(|line| line.split_once("never reached: "));
        points.map(|(_, point)| point.to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(
        unreached("points::one"),
        ["one: a branch is taken", "one: a seed is large", "one: the server recovers"]
    );
    assert_eq!(unreached("points::one_other"), ["other: a branch is taken", "other: in a helper"]);
    assert_eq!(unreached("points::alone::test"), ["alone: in a helper"]);
}

#[test]
fn a_sweep_has_the_points_of_what_it_runs() {
    let sweep = sweep(0..2, async |stage: Stage| {
        stage.machine("server", server);
    });
    assert_eq!(sweep.unreached(), ["one: the server recovers"]);
}
