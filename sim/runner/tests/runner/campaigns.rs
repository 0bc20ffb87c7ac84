//! Campaigns of a user's scenarios: reports, shards, memory, determinism.

use super::{User, arguments};
use reports::model::{SeedResult, SeedVerdict};

#[test]
fn the_tests_are_the_scenarios() {
    let user = User::new();
    let listed = user.run("list", 0);
    assert!(listed.contains("sound_ledger  A ledger that syncs before it acknowledges."), "{listed}");
    let refused = user.run("--seeds 1", 2);
    assert!(refused.contains("--scenario; expected one of hasty_ledger, sound_ledger"), "{refused}");
}

#[test]
fn a_campaign_that_passes_writes_every_form() {
    let user = User::new();
    let screen = user.run("--scenario sound_ledger --seeds 20", 0);
    assert!(screen.contains("PASS") && screen.contains("reports/out/index.html"), "{screen}");
    for name in ["index.html", "junit.xml", "summary.md"] {
        assert!(
            user.read(&format!("reports/out/{name}")).replace('\\', "").contains("sound_ledger"),
            "{name}"
        );
    }
    assert!(user.read("reports/out/findings.sarif").contains("\"results\": []"));
    assert_eq!(user.seeds("reports/out/report.json").len(), 20);
    assert!(!user.path("reports/out/failures").exists());
}

#[test]
fn a_campaign_that_fails_has_page_timeline_and_smallest_case() {
    let user = User::new();
    user.run("--scenario hasty_ledger --seeds 20 --out 'my out'", 1);
    let seeds = user.seeds("my out/report.json");
    let shrunk = seeds.iter().find(|seed| seed.smallest.is_some()).unwrap();
    let case = shrunk.smallest.as_ref().unwrap();
    assert_eq!(case.faults, ["power_loss"]);
    let timeline = format!("failures/seed-{}/timeline.html", shrunk.seed);
    assert!(user.read("my out/index.html").contains(&format!("href=\"{timeline}\"")));
    assert!(user.read(&format!("my out/{timeline}")).contains("power_loss"));
    assert!(user.read("my out/junit.xml").contains("<failure"));

    assert!(user.run(arguments(&shrunk.replay), 1).contains(&shrunk.event_hash));
    assert!(user.run(arguments(&case.replay), 1).contains("  violated invariant: entry "));
}

#[test]
fn shards_merge_into_the_report_of_one_sweep() {
    let user = User::new();
    let sweep = "sweep --scenario hasty_ledger --seeds 20 --no-shrink";
    user.run(&format!("{sweep} --json whole.json"), 1);
    user.run(&format!("{sweep} --shard 1/2 --out one"), 1);
    user.run(&format!("{sweep} --shard 2/2 --out two"), 1);
    user.run("merge two/report.json one/report.json --out merged", 1);
    let runs = |report| -> Vec<_> {
        user.seeds(report).into_iter().map(|seed| (seed.seed, seed.verdict, seed.event_hash)).collect()
    };
    assert_eq!(runs("merged/report.json"), runs("whole.json"));
    let (failed, ..) = runs("whole.json").into_iter().find(|run| run.1 == SeedVerdict::Violated).unwrap();
    assert!(user.path(&format!("merged/failures/seed-{failed}/timeline.html")).is_file());
}

#[test]
fn workers_draw_the_faults_that_were_asked_for() {
    let user = User::new();
    // Without a power loss the bug stays hidden.
    user.run("--scenario hasty_ledger --seeds 20 --faults clock --strategy random", 0);
    let seeds = user.seeds("reports/out/report.json");
    let has = |kind: &str| seeds.iter().any(|seed: &SeedResult| seed.faults.iter().any(|it| it.kind == kind));
    assert!(has("clock_jump") && !has("power_loss"));
    assert!(user.run(arguments(&seeds[7].replay), 0).contains(&seeds[7].event_hash));
}

#[test]
fn a_campaign_remembers_what_failed() {
    let user = User::new();
    let campaign = "campaign --scenario hasty_ledger --state state --seeds 10 --no-bisect";
    user.run(campaign, 1);
    let screen = Vec::from_iter(user.run(campaign, 1).split_whitespace()).join(" ");
    assert!(screen.contains(".toml fails") && screen.contains("it still fails"), "{screen}");
    assert_eq!(user.seeds("reports/out/report.json")[0].seed, 10);
    assert!(user.read("state/index.html").contains("2 campaigns"));
}

#[test]
fn a_guided_campaign_finds_the_bug() {
    let user = User::new();
    user.run("sweep --scenario hasty_ledger --strategy guided --seeds 20 --no-shrink --json guided.json", 1);
    let failed = user.seeds("guided.json").into_iter().find(|seed| !seed.violations.is_empty()).unwrap();
    assert!(user.run(arguments(&failed.replay), 1).contains(&failed.event_hash));
}

#[test]
fn seeds_repeat_in_fresh_processes() {
    let checked = User::new().run("check-determinism --scenario hasty_ledger --seeds 6", 0);
    assert_eq!(checked, "6 seeds run twice, 0 differences\n");
}
