//! The screen fits, says what matters, and stays in its bounds with hostile data.

use super::*;
use crate::model::{FaultCount, LoadFault, LoadReport, SmallestCase};
use crate::model::{SeedResult, SeedVerdict};
use crate::sample;

fn plain_screen(report: &Report) -> String {
    let page = Some("target/seedstorm/report.html".to_owned());
    screen(report, &Options { colour: false, page })
}

#[test]
fn fits_on_one_screen() {
    let text = plain_screen(&sample::report());
    assert!(text.lines().count() <= 46, "{} lines", text.lines().count());
    for line in text.lines() {
        assert!(line.chars().count() <= WIDTH, "{} columns: {line}", line.chars().count());
    }
}

#[test]
fn latencies_are_explained_before_any_is_shown() {
    let text = plain_screen(&sample::report());
    let lines: Vec<&str> = text.lines().map(str::trim).collect();
    let note = lines.iter().position(|line| *line == DUE).expect("the note");
    assert!(
        lines[note - 1].starts_with("Load ") && lines[note + 1].starts_with("intended latency"),
        "{text}"
    );
    assert!(!plain_screen(&Report::default()).contains(DUE));
}

#[test]
fn ends_with_the_page_and_the_next_command() {
    let text = plain_screen(&sample::report());
    let tail: Vec<&str> = text.lines().rev().take(3).collect();
    let tail = tail.join("\n");
    assert!(tail.contains("page: target/seedstorm/report.html"));
    assert!(tail.contains("next: cargo storm replay --scenario cluster --seed 18"));
}

#[test]
fn colour_changes_no_letter() {
    let report = sample::report();
    let painted = screen(&report, &Options { colour: true, ..Options::default() });
    let bare = screen(&report, &Options::default());
    assert!(painted.contains("\u{1b}[1;31m"));
    assert!(!bare.contains('\u{1b}'));
    let mut stripped = String::new();
    let mut escape = false;
    for letter in painted.chars() {
        match letter {
            '\u{1b}' => escape = true,
            'm' if escape => escape = false,
            _ if escape => {}
            _ => stripped.push(letter),
        }
    }
    assert_eq!(stripped, bare);
}

#[test]
fn text_of_the_run_cannot_steer_the_terminal() {
    let mut report = sample::report();
    let simulation = report.simulation.as_mut().unwrap();
    simulation.scenario = "\u{1b}[2Jgone".to_owned();
    simulation.seeds[17].violations[0].evidence = "a\u{1b}]0;title\u{7}b ".repeat(200);
    report.load.as_mut().unwrap().target = "\u{1b}[31mred".to_owned();
    let text = plain_screen(&report);
    assert!(!text.contains('\u{1b}'));
    assert!(text.lines().count() <= 46);
}

#[test]
fn many_seeds_and_steps_are_cut_and_say_so() {
    let mut report = sample::report();
    for seed in &mut report.simulation.as_mut().unwrap().seeds {
        seed.verdict = SeedVerdict::Violated;
    }
    let load = report.load.as_mut().unwrap();
    load.steps = std::iter::repeat_n(load.steps.clone(), 5).flatten().collect();
    let text = plain_screen(&report);
    assert!(text.contains("more failures: seeds 4, 5, 6, 7, 8, 9, 10, 11 and 89 more"), "{text}");
    assert!(text.contains("20 earlier steps are not shown"));
    assert!(text.lines().count() <= 46, "{} lines", text.lines().count());
}

#[test]
fn the_smallest_case_goes_before_the_seed_that_it_comes_from() {
    let mut report = sample::report();
    let seeds = &mut report.simulation.as_mut().unwrap().seeds;
    let replay = "cargo storm replay out/seed-18/smallest.toml".to_owned();
    let explain = "cargo storm explain out/seed-18/smallest.toml".to_owned();
    seeds[17].smallest = Some(SmallestCase {
        faults: vec!["crash".into()],
        faults_before: 12,
        decided_by: None,
        replay,
        explain,
    });
    seeds[29] = SeedResult { smallest: None, ..seeds[17].clone() };
    seeds[29].seed = 30;
    seeds[29].faults = vec![FaultCount { kind: "crash".into(), ..FaultCount::default() }];
    let text = plain_screen(&report);
    let lines = [
        "minimized to 1 of 12 faults: crash",
        "cargo storm replay out/seed-18/smallest.toml",
        "cargo storm replay --scenario cluster --seed 18",
        "1 more seed fails the same check, perhaps for another cause: 30",
    ];
    assert!(text.contains(&lines.join("\n    ")), "{text}");
    assert!(text.contains("next: cargo storm explain out/seed-18/smallest.toml"), "{text}");
    assert!(!text.contains("seed 30 failed"), "{text}");
}

#[test]
fn faults_under_load_have_a_line_each() {
    let mut load = LoadReport::default();
    let fault = LoadFault {
        kind: "crash".to_owned(),
        nodes: vec!["worker-2".to_owned()],
        from_seconds: 10.0,
        to_seconds: 12.1,
        silence_seconds: 0.871,
        next_success_seconds: Some(0.874),
        new_leader: Some(crate::model::NewLeader::AfterUs(850_000)),
        failed: 12,
        p99_us: Some(880_000),
        carried_again_seconds: None,
    };
    load.faults = vec![fault.clone(), LoadFault { nodes: vec!["a".repeat(200)], ..fault }];
    let text = plain_screen(&Report { load: Some(load), ..Report::default() });
    let line = text.lines().find(|line| line.contains("crash worker-2")).expect("a line");
    let words: Vec<&str> = line.split_whitespace().skip(2).collect();
    assert_eq!(words.join(" "), "10.0 s 2.10 s 871 ms 874 ms 880 ms 12 never");
    assert!(text.contains("time to a new leader: 850 ms"), "{text}");
    assert!(text.lines().all(|line| line.chars().count() <= WIDTH), "{text}");
}

#[test]
fn the_same_fault_in_both_worlds_is_compared() {
    let fault = |node: &str, failed| {
        let (kind, nodes) = ("crash".to_owned(), vec![node.to_owned()]);
        LoadFault { kind, nodes, failed, ..LoadFault::default() }
    };
    let text = faults_beside(&[fault("worker-1", 3), fault("control", 5)], &[fault("worker-2", 4)]);
    let lines: Vec<&str> = text.lines().collect();
    assert_eq!(lines.len(), 3, "a title, and a pair: {text}");
    assert!(lines[1].starts_with("  simulated crash worker-1 ") && lines[1].contains(" 3 "), "{text}");
    assert!(lines[2].starts_with("  real      crash worker-2 ") && lines[2].contains(" 4 "), "{text}");
}

#[test]
fn a_long_word_is_broken() {
    assert_eq!(wrap("aaaa bb", 4, 2), ["aaaa", "bb"]);
    assert_eq!(wrap("abcdefgh", 4, 2), ["abcd", "efgh"]);
    assert_eq!(wrap("a b c d", 1, 2), ["a", "…"]);
    assert_eq!(wrap("", 10, 2), [""]);
}

#[test]
fn a_half_that_was_not_asked_for_is_left_out() {
    let whole = sample::report();
    let load = Report { simulation: None, ..whole.clone() };
    let simulation = Report { load: None, ..whole };
    for (report, is_named) in
        [(load, [false, true]), (simulation, [true, false]), (Report::default(), [true; 2])]
    {
        let text = plain_screen(&report);
        let has = |name: &str| text.lines().any(|line| line.starts_with(name));
        assert_eq!([has("simulation "), has("load ")], is_named, "{text}");
    }
}
