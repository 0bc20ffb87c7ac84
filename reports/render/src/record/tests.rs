//! The laws of the verdict, over campaigns that are drawn from a fixed seed.

use super::*;
use crate::model::{BuildInfo, Report, SCHEMA_VERSION, SeedResult, Shard, SimulationReport, ViolationReport};
use crate::verdict::Verdict;
use crate::{html, json, junit, markdown, sarif, shards, terminal};
use proptest::collection::vec;
use proptest::option::weighted;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::Value;

fn signature() -> impl Strategy<Value = Signature> {
    (select(&["no-stop", "lost-write"][..]), weighted(0.5, "[f<\"]"))
        .prop_map(|(checker, function)| Signature { function, ..Signature::of(checker) })
}

fn finding() -> impl Strategy<Value = Finding> {
    let excuse = select(vec![Excuse::Expired, Excuse::Known { entries: vec!["old".into()] }]);
    (signature(), weighted(0.85, excuse)).prop_map(|(signature, excuse)| {
        let violation = ViolationReport {
            judge: signature.checker.clone(),
            evidence: "seen".into(),
            ..Default::default()
        };
        Finding { signature, violation, excuse, ..Finding::default() }
    })
}

fn run() -> impl Strategy<Value = RunRecord> {
    let warning = signature().prop_map(|signature| Warning { signature, text: "odd".into() });
    let obstacle = select(&[Obstacle::Inconclusive, Obstacle::OutOfTime, Obstacle::Harness][..]);
    let parts =
        (vec(finding(), 0..3), weighted(0.2, warning), weighted(0.1, obstacle), weighted(0.2, "down"));
    parts.prop_map(|(mut findings, warning, obstacle, cut_short)| {
        findings.sort_by_key(|it| it.excuse.is_some());
        let no_result = obstacle.map(|kind| NoResult { kind, reason: "why".into() });
        RunRecord {
            findings,
            warnings: Vec::from_iter(warning),
            no_result,
            cut_short,
            ..RunRecord::default()
        }
    })
}

fn campaign() -> impl Strategy<Value = CampaignRecord> {
    use CaseOutcome::{Fails, Fixed, Outdated, SetAside, Unproven};
    let case =
        (select(&[Fails, Fixed, Outdated, SetAside, Unproven][..]), run()).prop_map(|(outcome, run)| {
            KeptCase { file: "a.toml".into(), outcome, reason: "so".into(), result: Some(result(0, &run)) }
        });
    (weighted(0.4, case), any::<bool>()).prop_map(|(case, denies_warnings)| CampaignRecord {
        cases: Vec::from_iter(case),
        denies_warnings,
        ..Default::default()
    })
}

fn result(seed: u64, record: &RunRecord) -> SeedResult {
    let mut result = SeedResult { seed, ..SeedResult::default() };
    result.set_record(record.clone());
    result
}

/// All but one of its passing seeds are folded.
fn report(runs: &[RunRecord], record: &CampaignRecord, shard: Option<Shard>) -> Report {
    let mut simulation = SimulationReport { shard, ..SimulationReport::default() };
    let own = (0..).zip(runs).filter(|(seed, _)| shard.is_none_or(|it| seed % it.of == it.number - 1));
    own.for_each(|(seed, run)| simulation.add(result(seed, run), 1));
    simulation.seeds_requested = simulation.ran();
    simulation.amend(|own| *own = record.clone());
    let build = BuildInfo { commit: "abc".into(), ..BuildInfo::default() };
    Report { schema_version: SCHEMA_VERSION, build, simulation: Some(simulation), ..Report::default() }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 96,
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn records_come_back_from_the_frozen_types_and_from_json(runs in vec(run(), 1..4), record in campaign()) {
        prop_assert_eq!(&result(0, &runs[0]).record(), &runs[0]);
        let report = report(&runs, &record, None);
        prop_assert_eq!(json::from_bytes(&json::to_bytes(&report)?)?, report);
    }

    #[test]
    fn all_outputs_agree(runs in vec(run(), 1..4), record in campaign()) {
        let report = report(&runs, &record, None);
        let (label, code) = (Verdict::of(&report).overall().label(), Verdict::of(&report).exit_code());
        let screen = terminal::screen(&report, &terminal::Options::default());
        let expected = [
            (screen.clone(), format!("simulation  {label}")),
            (screen, format!("exit code {code}")),
            (markdown::summary(&report, None), format!("# Seedstorm: {label}")),
            (html::page(&report), format!("<title>{label} ")),
        ];
        for (text, part) in expected {
            prop_assert!(text.contains(&part), "{} lacks {}", text, part);
        }
        let xml = String::from_utf8(junit::to_bytes(&report)?)?;
        let of_junit = if xml.contains("<failure") { 1 } else { 2 * u8::from(xml.contains("<error")) };
        prop_assert_eq!(of_junit, code);
        let data: Value = serde_json::from_slice(&json::to_bytes(&report)?)?;
        prop_assert_eq!(&data["verdict"]["exit_code"], code);
        let log: Value = serde_json::from_slice(&sarif::to_bytes(&report)?)?;
        let has_error = log["runs"][0]["results"].as_array().unwrap().iter().any(|it| it["level"] == "error");
        prop_assert_eq!(&log["runs"][0]["invocations"][0]["exitCode"], code);
        prop_assert!(code == 2 || has_error == (code == 1));
    }

    #[test]
    fn merged_shards_have_the_verdict_of_the_whole(runs in vec(run(), 2..6), record in campaign()) {
        let shard = |number| Some(Shard { number, of: 2, seeds: Some(runs.len() as u64) });
        let parts = [1, 2].map(|number| (number.to_string(), report(&runs, &record, shard(number))));
        let merged = shards::merge(parts.into(), 1)?;
        prop_assert_eq!(Verdict::of(&merged), Verdict::of(&report(&runs, &record, None)));
    }

    #[test]
    fn nothing_further_outweighs_a_violation(
        mut runs in vec(run(), 1..4),
        record in campaign(),
        found in finding(),
    ) {
        runs[0].findings.push(Finding { excuse: None, ..found });
        prop_assert_eq!(Verdict::of(&report(&runs, &record, None)).exit_code(), 1);
    }
}
