//! `seedstorm merge`, with the shards of a campaign and of a load test.

use crate::server::Server;
use crate::{Outcome, Sandbox};
use reports::model::{BuildInfo, LoadReport, Report, SCHEMA_VERSION, SeedResult, SeedVerdict};
use reports::model::{Shard, SimulationReport};
use std::time::{Duration, SystemTime};

fn write(sandbox: &Sandbox, name: &str, report: Report) {
    let build = BuildInfo { commit: "4f0c2d9".into(), ..BuildInfo::default() };
    let report = Report { schema_version: SCHEMA_VERSION, build, ..report };
    sandbox.write(name, reports::json::to_bytes(&report).unwrap());
}

/// Writes 1/report.json and 2/report.json, with one seed each.
fn campaign(verdicts: [SeedVerdict; 2]) -> Sandbox {
    let sandbox = Sandbox::new();
    for (number, verdict) in (1..).zip(verdicts) {
        let simulation = Some(SimulationReport {
            seeds_requested: 1,
            seeds: vec![SeedResult { seed: number - 1, verdict, ..SeedResult::default() }],
            shard: Some(Shard { number, of: 2, seeds: Some(2) }),
            ..SimulationReport::default()
        });
        write(&sandbox, &format!("{number}/report.json"), Report { simulation, ..Report::default() });
    }
    sandbox
}

#[test]
fn the_shards_of_a_campaign_become_one_report() {
    for (second, code) in [(SeedVerdict::Held, 0), (SeedVerdict::Violated, 1)] {
        let sandbox = campaign([SeedVerdict::Held, second]);
        sandbox.run(&["merge", "2/report.json", "1/report.json", "--out", "all"]).exits_with(code);
        let seeds = sandbox.report("all/report.json").simulation.unwrap().seeds;
        let seeds: Vec<_> = seeds.iter().map(|result| (result.seed, result.verdict)).collect();
        assert_eq!(seeds, [(0, SeedVerdict::Held), (1, second)]);
        for name in ["index.html", "summary.md", "junit.xml", "findings.sarif"] {
            assert!(sandbox.path("all").join(name).is_file(), "{name}");
        }
    }
}

#[test]
fn a_campaign_with_a_missing_shard_does_not_pass() {
    let sandbox = campaign([SeedVerdict::Held; 2]);
    sandbox.run(&["merge", "1/report.json", "--out", "all"]).exits_with(2);
    assert_eq!(sandbox.report("all/report.json").simulation.unwrap().missing_shards, [2]);
}

/// Runs both shards of a load test side by side, into 1.json and 2.json.
fn run_shards(sandbox: &Sandbox, url: &str, lead: Duration) -> [Outcome; 2] {
    let start = humantime::format_rfc3339_millis(SystemTime::now() + lead).to_string();
    let run = |shard, file| {
        let rate = ["load", url, "--rps", "40", "--duration", "1s", "--settle", "100ms"];
        sandbox.run(&[&rate[..], &["--shard", shard, "--start-at", &start, "--json", file]].concat())
    };
    std::thread::scope(|scope| {
        let first = scope.spawn(|| run("1/2", "1.json"));
        let second = run("2/2", "2.json");
        [first.join().unwrap(), second]
    })
}

#[test]
fn the_shards_of_a_load_test_become_one_report() {
    let (sandbox, server) = (Sandbox::new(), Server::start());
    // A shard refuses a start time that it has missed, so a busy machine gets more time.
    let was_in_time = |shards: &[Outcome; 2]| shards.iter().all(|shard| !shard.stderr.contains("--start-at"));
    let attempts = [2, 10, 60].into_iter().map(Duration::from_secs);
    let shards = attempts.map(|lead| run_shards(&sandbox, &server.url, lead)).find(was_in_time);
    shards.expect("both shards start within a minute").iter().for_each(Outcome::assert_load_ran);

    sandbox.run(&["merge", "1.json", "2.json", "--out", "all"]).assert_load_ran();
    let [first, second, all] = ["1.json", "2.json", "all/report.json"]
        .map(|name| sandbox.report(name).load.unwrap().steps.remove(0));
    assert_eq!((all.offered, all.ok), (40, first.ok + second.ok));
    assert!(sandbox.path("all/index.html").is_file());
    sandbox.run(&["merge", "1.json", "--out", "all"]).assert_error("1/2");
}

#[test]
fn reports_that_do_not_belong_together_are_refused() {
    let sandbox = campaign([SeedVerdict::Held; 2]);
    let load = LoadReport { shard: Some(Shard { number: 1, of: 1, seeds: None }), ..LoadReport::default() };
    write(&sandbox, "load.json", Report { load: Some(load), ..Report::default() });
    sandbox.write("notes.txt", "not a report");
    let mixed = "1/report.json is from a campaign and load.json from a load test";
    for (arguments, words) in [
        (&["1/report.json", "load.json"][..], mixed),
        (&["load.json", "1/report.json"], mixed),
        (&["load.json", "--baseline", "load.json"], "--baseline applies only to campaigns"),
        (&["load.json", "--score", "score.json"], "--score applies only to campaigns"),
        (&["1/report.json", "missing.json"], "missing.json"),
        (&["notes.txt"], "notes.txt"),
    ] {
        sandbox.run(&[&["merge", "--out", "all"][..], arguments].concat()).assert_error(words);
    }
    assert!(!sandbox.path("all").exists());
}
