//! Known findings, ages and notes in every form of a report.

use crate::causes::causes;
use crate::marks::{Age, Needs, known_entry};
use crate::model::{
    FaultCount, Report, SeedResult, SeedVerdict, Shard, SimulationReport, SmallestCase, ViolationReport,
};
use crate::verdict::{HalfVerdict, Verdict};
use crate::{annotations, html, json, junit, markdown, sarif, shards, terminal};

const ENTRY: &str = "[[known]]\nchecker = \"lost-write\"\nreason = \"why\"";

fn passed(seed: u64, age: Age) -> SeedResult {
    let mut result = SeedResult { seed, replay: format!("replay --seed {seed}"), ..SeedResult::default() };
    result.set_age(age);
    result
}

fn known(seed: u64, is_cut_short: bool) -> SeedResult {
    let mut result = passed(seed, Age::FirstStart);
    result.add_set_aside("no-stop");
    if is_cut_short {
        result.set_cut_short("a machine stayed down");
    }
    result
}

fn failed(seed: u64, age: Age, needs: Option<Needs>) -> SeedResult {
    let (judge, evidence) = ("lost-write".to_owned(), "it is gone".to_owned());
    let mut result = SeedResult {
        verdict: SeedVerdict::Violated,
        violations: vec![ViolationReport { judge, evidence, ..ViolationReport::default() }],
        faults: vec![FaultCount { kind: "crash".into(), armed: 1, fired: 1, bit: 1 }],
        ..passed(seed, age)
    };
    result.offer_entry(ENTRY, true);
    if let Some(needs) = needs {
        let (faults, decided_by) = (vec!["crash".into()], Some("crash".into()));
        result.smallest = Some(SmallestCase { faults, decided_by, ..SmallestCase::default() });
        result.set_needs(needs);
    }
    result
}

/// It keeps one passing seed, and folds the others.
fn report(seeds: impl IntoIterator<Item = SeedResult>) -> Report {
    let mut simulation = SimulationReport::default();
    seeds.into_iter().for_each(|seed| simulation.add(seed, 1));
    simulation.seeds_requested = simulation.ran();
    simulation.expected.states =
        vec![known_entry("no-stop", "issue <7>"), known_entry("recovery", "issue 8")];
    let mut report = Report { simulation: Some(simulation), ..crate::sample::report() };
    report.load = None;
    report
}

/// Terminal, summary, page, JUnit, SARIF and annotations, each with single spaces.
fn forms(report: &Report) -> [String; 6] {
    let text = |bytes| String::from_utf8(bytes).unwrap();
    [
        terminal::screen(report, &terminal::Options::default()),
        markdown::summary(report, None),
        html::page(report),
        text(junit::to_bytes(report).unwrap()),
        text(sarif::to_bytes(report).unwrap()),
        annotations::lines(report),
    ]
    .map(|form| Vec::from_iter(form.split_whitespace()).join(" "))
}

fn grouped(seeds: Vec<SeedResult>) -> Vec<Vec<u64>> {
    causes(&SimulationReport { seeds, ..SimulationReport::default() })
        .iter()
        .map(|cause| cause.seeds())
        .collect()
}

#[test]
fn every_form_says_ages_notes_and_entries_and_none_shows_a_mark() {
    let mut report =
        report([known(0, true), known(1, false), passed(2, Age::GrownUp), passed(3, Age::Survivor)]);
    report.simulation.as_mut().unwrap().expected.add_note("The worlds were not forked.");
    assert_eq!(json::from_bytes(&json::to_bytes(&report).unwrap()).unwrap(), report);
    let verdict = Verdict::of(&report).simulation;
    assert_eq!(
        (verdict.verdict, &*verdict.sentence),
        (HalfVerdict::Held, "2 of 4 seeds passed; 2 set aside as known.")
    );
    let forms = forms(&report);
    for form in &forms[..4] {
        for words in [
            "2 began at the first start, 1 on a warmed-up system, 1 after earlier faults",
            "Set aside as known in 2 runs (such as seed 0): no-stop",
            "matched no run; remove it if its bug is fixed: recovery",
            "cut 1 run short: a machine stayed down",
            "The worlds were not forked.",
        ] {
            assert!(form.contains(words), "{words}: {form}");
        }
    }
    assert!(
        forms[3].contains("<skipped") && forms[5].starts_with("::warning") && forms[5].contains("recovery")
    );
    assert!(forms[1..].iter().all(|form| !form.contains("<7>")));
    assert!(
        forms
            .iter()
            .all(|form| !form.contains("(seedstorm)") && !form.to_lowercase().contains("coverage point"))
    );
}

#[test]
fn a_run_with_another_finding_fails_and_its_entry_has_matched() {
    let mut seed = failed(0, Age::GrownUp, None);
    seed.add_set_aside("no-stop");
    let report = report([seed]);
    assert_eq!(Verdict::of(&report).simulation.sentence, "0 of 1 seeds passed; 1 failed (0).");
    assert!(forms(&report)[0].contains("in 1 run (seed 0), of which 1 failed for another reason"));
}

#[test]
fn a_campaign_is_inconclusive_if_every_run_was_cut_short() {
    let verdict = |seeds| Verdict::of(&report(seeds)).overall();
    assert_eq!(verdict([known(0, true), known(1, true)]), HalfVerdict::Vacuous);
    assert_eq!(verdict([known(0, true), known(1, false)]), HalfVerdict::Held);
}

#[test]
fn an_entry_that_one_shard_has_matched_is_not_idle() {
    let shard = |number: u64, seed: SeedResult, note: &str| {
        let mut report = report([seed]);
        let simulation = report.simulation.as_mut().unwrap();
        simulation.shard = Some(Shard { number, of: 2, seeds: Some(2) });
        simulation.expected.add_note("1 seed was left out.");
        simulation.expected.add_note(note);
        assert_eq!(Verdict::of(&report).exit_code(), 0, "only the whole is judged");
        (note.to_owned(), report)
    };
    let parts = vec![shard(1, passed(0, Age::GrownUp), "One."), shard(2, known(1, true), "Two.")];
    let merged = shards::merge(parts, 1).unwrap().simulation.unwrap();
    let idle = Vec::from_iter(merged.remarks().into_iter().filter(|it| it.is_warning).map(|it| it.text));
    assert!(matches!(&idle[..], [text] if text.contains("recovery")), "{idle:?}");
    let notes = ["In each shard: 1 seed was left out.", "In shard 1: One.", "In shard 2: Two."];
    assert_eq!(Vec::from_iter(merged.expected.notes()), notes);
}

#[test]
fn a_cause_explains_only_seeds_of_the_age_that_it_needs() {
    let with = |needs| {
        let others = Age::ALL.into_iter().zip(1..).map(|(age, seed)| failed(seed, age, None));
        grouped([failed(0, Age::Survivor, Some(needs))].into_iter().chain(others).collect())
    };
    assert_eq!(with(Needs::FirstStart), [vec![0, 1], vec![2, 3]]);
    assert_eq!(with(Needs::GrownUp), [vec![0, 2, 3], vec![1]]);
    assert_eq!(with(Needs::EarlierFaults), [vec![0, 3], vec![1, 2]]);
    assert_eq!(with(Needs::AnyAge), [vec![0, 1, 2, 3]]);
    let needs = [Needs::GrownUp, Needs::AnyAge, Needs::GrownUp];
    let seeds = needs.into_iter().zip(0..).map(|(needs, seed)| failed(seed, Age::GrownUp, Some(needs)));
    assert_eq!(grouped(seeds.collect()), [vec![0, 2], vec![1]]);
}

#[test]
fn the_seed_that_is_shown_has_files() {
    let mut seeds = Vec::from_iter((0..3).map(|seed| failed(seed, Age::GrownUp, None)));
    seeds[2].artifacts.push("failures/seed-2/case.toml".into());
    assert_eq!(grouped(seeds), [vec![2, 0, 1]]);
}

#[test]
fn a_cause_comes_once_with_what_it_needed_and_its_entry() {
    let mut report =
        report([failed(0, Age::FirstStart, None), failed(1, Age::FirstStart, Some(Needs::FirstStart))]);
    for (number, form) in forms(&report).iter().enumerate() {
        assert_eq!(form.matches("the same faults passed on a warmed-up system").count(), 1, "{form}");
        assert_eq!(form.matches("[[known]]").count(), usize::from(number < 4), "{form}");
    }
    assert_eq!(annotations::lines(&report).matches("::error").count(), 1);
    let simulation = report.simulation.as_mut().unwrap();
    assert_eq!(causes(simulation)[0].entry().unwrap(), ENTRY.replace("reason", "fault = \"crash\"\nreason"));
    simulation.seeds[0].faults[0].bit = 0;
    assert_eq!(causes(simulation)[0].entry().unwrap(), ENTRY, "it has to fit every seed of the cause");
}
