//! A campaign without evidence, in its report and over its shards.

use super::inconclusive::wrong_port;
use seedstorm::campaign::{self, SweepOptions, Workers};
use seedstorm::reports::model::{BuildInfo, Report};
use seedstorm::reports::shards::{self, Shard};
use seedstorm::reports::verdict::{HalfVerdict, Verdict};
use seedstorm::reports::{bundle, json};
use seedstorm::scenario::{Choice, Program, Staged, Target};
use std::sync::Arc;
use std::time::SystemTime;

/// Six seeds on threads.
pub fn options(scenario: Staged) -> SweepOptions {
    let program = Program::new("mine", ".", Target::Example("storm"), vec![Arc::new(scenario)]);
    let usual = SweepOptions::new(program.select(None, Choice::default()).unwrap());
    SweepOptions { seeds: 6, workers: Workers::Threads, ..usual }
}

fn report(lucky: Option<u64>, change: impl FnOnce(&mut SweepOptions)) -> Report {
    let mut options =
        options(Staged::new("port", "crash".parse().unwrap(), move |stage| wrong_port(stage, lucky)));
    change(&mut options);
    let build = BuildInfo { commit: "4f0c2d9".into(), ..BuildInfo::default() };
    let report = campaign::report(build, SystemTime::now(), campaign::sweep(&options, |_| ()));
    json::from_bytes(&json::to_bytes(&report).unwrap()).unwrap()
}

#[test]
fn every_form_of_the_report_says_what_was_not_shown() {
    let report = report(None, |_| ());
    let verdict = Verdict::of(&report);
    assert_eq!((verdict.overall(), verdict.exit_code()), (HalfVerdict::Vacuous, 2));
    for (name, bytes) in bundle::files(&report, None, &|_| false).unwrap() {
        let text = String::from_utf8(bytes).unwrap();
        if ["index.html", "junit.xml", "summary.md"].contains(&name) {
            assert!(text.contains("no operation succeeded"), "{name}: {text}");
        }
        assert!(name != "index.html" || text.contains("a client got through"), "{text}");
    }
}

#[test]
fn a_single_seed_is_a_replay() {
    assert_eq!(Verdict::of(&report(None, |options| options.seeds = 1)).exit_code(), 0);
}

#[test]
fn shards_are_judged_together() {
    for (lucky, code) in [(Some(0), 0), (Some(1), 0), (None, 2)] {
        let shard = |number| {
            let shard = Some(Shard { number, of: 2, seeds: Some(6) });
            let report = report(lucky, |options| (options.shard, options.seeds) = (shard, 3));
            assert_eq!(Verdict::of(&report).exit_code(), 0, "another shard may have the evidence");
            (number.to_string(), report)
        };
        let merged = shards::merge(vec![shard(1), shard(2)], 1).unwrap();
        assert_eq!(Verdict::of(&merged).exit_code(), code, "{lucky:?}");
    }
}
