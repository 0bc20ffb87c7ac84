//! The sweep of a flow: it runs to its end, confirms each cause once, and the next campaign goes on from it.

use crate::{Outcome, Sandbox};
use reports::model::SeedVerdict;
use reports::record::Outcome as Tried;
#[cfg(feature = "second-tier")]
use std::collections::BTreeSet;

const FILE: &str = "faults.without = ['interruptions', 'durability', 'edge_values', 'pools', 'lifetimes', 'more_data']\n\
    [[machine]]\nname = 'api'\ncommand = ['/usr/bin/python3', '-S', '-B', 'counters.py']\nready.tcp = 8080\nenv.RACY = '-'\n\
    [workload]\nkind = 'flows'\nprotocol = 'http'\nmachines = 'api'\nport = 8080\nscenario = 'visit.toml'\n";

fn counters(racy: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    let step = |name| format!("[[flow.step]]\nname = 'add-{name}'\nmethod = 'POST'\npath = '/{name}'\n");
    sandbox.write(
        "visit.toml",
        format!("[[flow]]\n{}[[flow.step]]\npath = '/'", ["a", "b", "c"].map(step).concat()),
    );
    sandbox.write("counters.py", include_str!("counters.py"));
    sandbox.write("seedstorm.toml", FILE.replace("'-'", &format!("'{racy}'")));
    sandbox
}

impl Sandbox {
    /// Both streams, with their lines joined.
    #[track_caller]
    pub(super) fn sweep(&self, line: &str, code: i32) -> String {
        let line = format!("{line} --no-shrink --all-notes --seed-wall-limit 1h --out out");
        let outcome = Outcome::of(&mut self.command(&Vec::from_iter(line.split(' '))));
        let screen = outcome.stderr.clone() + &outcome.exits_with(code);
        Vec::from_iter(screen.split_whitespace()).join(" ")
    }

    pub(super) fn failed_seeds(&self) -> Vec<(u64, String)> {
        let failed = self.seeds().into_iter().filter(|it| it.verdict == SeedVerdict::Violated);
        failed.map(|it| (it.seed, it.event_hash)).collect()
    }
}

#[test]
#[cfg(feature = "second-tier")]
fn one_aim_of_a_cause_is_confirmed_with_any_number_of_jobs_and_the_others_are_named() {
    let sandbox = counters("bc");
    let screen = sandbox.sweep("test --jobs 1", 1);
    for words in [
        "unconfirmed: seed 2 may have violated serializability: Two `POST /b` at once",
        "All 6 trials ran, on all 3 steps that write",
        "it fails in `add-b`, `add-c`",
    ] {
        assert!(screen.contains(words), "{words}: {screen}");
    }
    let failed = sandbox.failed_seeds();
    assert_eq!((failed.len(), sandbox.seeds().len()), (1, 10));
    assert!(!sandbox.path("out/failures/seed-3").exists());
    assert!(sandbox.line("replay out/failures/seed-2/case.toml", 1).contains(&failed[0].1));
    sandbox.line("replay --seed 3", 1);
    sandbox.line("check-determinism --seeds 4 --seed-wall-limit 1h", 0);
    sandbox.sweep("test --jobs 2", 1);
    assert_eq!(sandbox.failed_seeds(), failed);
}

#[test]
#[cfg(feature = "second-tier")]
fn the_next_campaign_begins_with_the_step_that_has_changed() {
    let sandbox = counters("-");
    assert!(sandbox.line("test --dry-run", 0).contains("The sweep has up to 9 trials"));
    sandbox.sweep("campaign --state state --jobs 1", 0);
    sandbox.write("before.json", sandbox.read("out/report.json"));
    sandbox.write("seedstorm.toml", FILE.replace("'-'", "'c'"));
    let screen = sandbox.sweep("test --baseline before.json --jobs 1 --fail-fast", 1);
    assert!(screen.contains("Since the last campaign, 1 of the steps"), "{screen}");
    assert_eq!(Vec::from_iter(sandbox.seeds().iter().map(|it| it.seed)), [0, 3]);
    let screen = sandbox.sweep("campaign --state state --no-bisect --jobs 1", 1);
    assert!(screen.contains("Since the last campaign, 1 of the steps"), "{screen}");
}

#[test]
#[cfg(feature = "second-tier")]
fn each_seed_of_a_known_cause_is_set_aside_by_its_own_confirmation() {
    let sandbox = counters("bc");
    sandbox.write(
        "seedstorm.toml",
        sandbox.read("seedstorm.toml") + "[[known]]\nchecker = 'serializability'\nreason = 'soon'\n",
    );
    sandbox.sweep("test --jobs 1", 0);
    assert_eq!(sandbox.seeds().iter().filter(|it| it.is_set_aside()).count(), 2);
}

#[test]
#[cfg(feature = "second-tier")]
fn a_verdict_says_how_much_was_tried_and_needs_a_trial_or_if_asked_the_whole_sweep() {
    let sandbox = counters("-");
    assert!(sandbox.sweep("test --seeds 1", 2).contains("No step of the flow was put on trial"));
    let screen = sandbox.sweep("test --seeds 3 --jobs 1", 0);
    assert!(screen.contains("2 of the sweep's 9 trials ran, on 2 of 3 steps that write"), "{screen}");
    let cells = sandbox.report("out/report.json").simulation.unwrap().record().grid.cells;
    let count = |outcome| cells.iter().filter(|it| it.outcome == outcome).count();
    assert_eq!([Tried::Passed, Tried::NotReached].map(count), [2, 7]);
    assert!(cells.iter().all(|it| it.outcome != Tried::NotPossible || !it.why.is_empty()), "{cells:?}");
    assert!(sandbox.sweep("test --seeds 3 --jobs 1 --require-sweep", 2).contains("sweep is not finished"));
    sandbox.sweep("test --jobs 1 --require-sweep", 0);
    assert!(
        sandbox.sweep("test --seeds 1 --faults calm --require-sweep", 2).contains("sweep has run, which")
    );
}

#[test]
#[cfg(feature = "second-tier")]
fn shards_share_a_sweep() {
    let sandbox = counters("-");
    for number in 1..=2 {
        let line = format!("test --shard {number}/2 --jobs 1 --seed-wall-limit 1h --out part-{number}");
        Outcome::of(sandbox.command(&Vec::from_iter(line.split(' '))).env("SEEDSTORM_COMMIT", "abc"))
            .exits_with(0);
    }
    let [one, other] = [1, 2].map(|number| {
        let grid = sandbox.report(&format!("part-{number}/report.json")).simulation.unwrap().record().grid;
        BTreeSet::from_iter(grid.cells.into_iter().filter(|it| !it.seeds.is_empty()).map(|it| it.step))
    });
    assert!((&one & &other).len() <= 1, "{one:?} {other:?}");
    sandbox.line("merge part-1/report.json part-2/report.json --out out", 0);
    assert_eq!(Vec::from_iter(sandbox.seeds().iter().map(|it| it.seed)), Vec::from_iter(0..10));
}
