//! The timeline of one run: self-contained, bounded, and what the script reads is what was written.

use super::data::name;
use super::*;
use crate::model::{Timeline, ViolationReport};
use crate::recording::{Event, MessageKind, MomentKind, ReplicaState, What};
use crate::sample;
use serde_json::{Value, json};

fn failing() -> SeedResult {
    let seeds = sample::report().simulation.unwrap().seeds;
    seeds.into_iter().find(|seed| seed.seed == 18).unwrap()
}

/// What the script reads.
fn data(page: &str) -> Value {
    let (_, rest) = page.split_once(r#"type="application/json">"#).unwrap();
    serde_json::from_str(rest.split("</script>").next().unwrap()).unwrap()
}

#[test]
fn is_one_file_that_loads_nothing_and_is_bounded() {
    let page = page(&failing(), &sample::recording::of(18, 60_000));
    for reference in ["http://", "https://", "src=", "url(", "@import", "<link"] {
        assert!(!page.contains(reference), "{reference}");
    }
    assert!(page.contains("default-src 'none'"));
    assert!(SCRIPTS.iter().chain([&STYLE]).all(|part| !part.contains("</")));
    assert!(page.len() < 3_000_000, "{} bytes", page.len());
    assert!(page.contains("This page shows 50,000 of 60,000 events: those before the violation"));
}

#[test]
fn text_of_the_run_ends_no_script() {
    let hostile = "</script><script>alert(1)</script>";
    let mut seed = failing();
    (seed.violations[0].judge, seed.violations[0].evidence) = (hostile.to_owned(), hostile.to_owned());
    seed.replay = hostile.to_owned();
    let what = What::Moment { kind: MomentKind::Mark, text: hostile.to_owned() };
    let recording = Recording {
        machines: vec![hostile.into()],
        events: vec![Event { at_ns: 1, machine: 0, what }],
        turning_points: vec![(1, hostile.into())],
    };
    let page = page(&seed, &recording);
    assert_eq!(page.matches("<script").count(), 2, "the data and the script");
    assert_eq!(data(&page)["texts"], json!([hostile]));
    assert_eq!(data(&page)["machines"], json!([hostile]));
}

#[test]
fn events_are_columns() {
    let state = |last| ReplicaState { term: 2, last, commit: 4, applied: 3 };
    let event = |at_ns, machine, what| Event { at_ns, machine, what };
    let sent = |arrives_ns| What::Message { kind: MessageKind::Data, to: 1, arrives_ns, bytes: 62 };
    let sync = || What::Moment { kind: MomentKind::Sync, text: "/log".into() };
    let events = vec![
        event(100, 0, sent(Some(130))),
        event(110, 0, sent(None)),
        event(110, 1, What::Replica { group: 3, state: state(7) }),
        event(200, 1, sync()),
        event(250, 0, sync()),
    ];
    let turning_points = vec![(110, "what decides: crash".to_owned())];
    let recording = Recording { machines: vec!["control".into(), "worker-1".into()], events, turning_points };
    let seed = SeedResult {
        violations: vec![ViolationReport {
            judge: "law".into(),
            evidence: "seen".into(),
            ..ViolationReport::default()
        }],
        timeline: Some(Timeline { end_seconds: 1e-6, ..Timeline::default() }),
        ..SeedResult::default()
    };
    let data = data(&page(&seed, &recording));
    let expected = json!({
        "machines": ["control", "worker-1"],
        "kinds": ["data", "replica", "sync"],
        "end": 1000,
        "shown": [100, 250],
        "is_part": false,
        "violations": [[null, "law", "seen"]],
        "turns": [[110, "what decides: crash"]],
        "faults": [],
        "leaders": [],
        "at": [100, 10, 0, 90, 50],
        "kind": [0, 0, 1, 2, 2],
        "machine": [0, 0, 1, 1, 0],
        "span": [30, -1, 0, 0, 0],
        "other": [1, 1, 3, 0, 0],
        "note": [62, 62, 0, 0, 0],
        "states": [[2, 7, 4, 3]],
        "texts": ["/log"],
    });
    assert_eq!(data, expected);
}

#[test]
fn what_led_to_the_violation_comes_first() {
    let what = || What::Moment { kind: MomentKind::Mark, text: String::new() };
    let events: Vec<Event> = (0..1000).map(|at_ns| Event { at_ns, machine: 0, what: what() }).collect();
    let range = |violation_ns, most| Chosen::of(&events, violation_ns, most).range;
    assert_eq!(range(Some(500), 100), 411..511, "one in ten follows it");
    assert_eq!(range(Some(3), 100), 0..100);
    assert_eq!(range(Some(998), 100), 900..1000);
    assert_eq!(range(None, 100), 900..1000, "nobody knows when it was");
    assert_eq!(range(Some(500), 1000), 0..1000);
    assert!(!Chosen::of(&events, None, 5000).is_part());
}

#[test]
fn replicas_are_known_where_the_events_begin() {
    let state = |last| ReplicaState { last, ..ReplicaState::default() };
    let replica =
        |at_ns, group| Event { at_ns, machine: 0, what: What::Replica { group, state: state(at_ns) } };
    let events = vec![replica(1, 1), replica(2, 2), replica(3, 1), replica(4, 2), replica(5, 2)];
    let recording = Recording { machines: vec!["control".into()], events, ..Recording::default() };
    let chosen = Chosen { range: 4..5, all: 5 };
    let seed = SeedResult::default();
    let data: Value = serde_json::from_str(&Data::new(&seed, &recording, &chosen).to_json()).unwrap();
    assert_eq!((&data["at"], &data["other"]), (&json!([3, 1, 1]), &json!([1, 2, 2])));
    assert_eq!(data["shown"], json!([5, 5]));
}

#[test]
fn the_script_knows_every_kind() {
    for Event { what, .. } in &sample::recording::of(18, 60_000).events {
        let kind = format!("\"{}\"", name(what));
        assert!(SCRIPTS[0].contains(&kind), "{kind}");
    }
    for kind in [MomentKind::DiskError, MomentKind::BrokenLaw] {
        let kind = format!("\"{}\"", name(&What::Moment { kind, text: String::new() }));
        assert!(SCRIPTS[0].contains(&kind), "{kind}");
    }
}

#[test]
fn only_an_explained_run_has_a_way_to_its_cause() {
    let mut recording = sample::recording::of(18, 100);
    assert!(page(&failing(), &recording).contains(r#"data-key="c""#));
    recording.turning_points.clear();
    assert!(!page(&failing(), &recording).contains(r#"data-key="c""#));
}

#[test]
fn only_a_violation_with_a_time_can_be_jumped_to() {
    let (mut seed, recording) = (failing(), sample::recording::of(18, 100));
    assert!(page(&seed, &recording).contains(r#"data-key="v""#));
    seed.violations.iter_mut().for_each(|violation| violation.at_seconds = None);
    assert!(!page(&seed, &recording).contains(r#"data-key="v""#));
}

#[test]
fn nothing_may_have_happened() {
    let data = data(&page(&SeedResult::default(), &Recording::default()));
    assert_eq!((&data["at"], &data["end"]), (&json!([]), &json!(1)));
}
