//! What is said of a violation, and what it costs.

use super::{Counter, Story};
use crate::history::{Operation, Outcome};
use crate::linearizability::{Evidence, Limits, Prefix, Register, Verdict, judge, verdict};

fn evidence(story: &Story, limits: Limits) -> Evidence {
    match verdict(&Register::new(), &story.0, limits) {
        Verdict::Violated(evidence) => evidence,
        other => panic!("{other:?}"),
    }
}

fn stale_read() -> Story {
    Story::default().writes(0, 10, 1).writes(20, 30, 2).reads(24, 28, 2).reads(40, 50, 1).writes(45, 70, 3)
}

#[test]
fn a_sentence_names_what_contradicts_each_other() {
    let evidence = evidence(&stale_read(), Limits::default());
    assert_eq!(
        evidence.to_string(),
        "\"x\": no order explains operation 1 of client 1 (write 2, t=0.020 s to t=0.030 s), operation 3 of \
         client 3 (read saw 1, t=0.040 s to t=0.050 s), whichever of the 3 other operations so far took \
         effect; the earlier operations are linearizable and leave 2"
    );
    let lines = evidence.in_words(|ns| format!("line {}", ns / 1_000_000));
    assert!(lines.contains("(write 2, line 20 to line 30)"), "{lines}");
}

#[test]
fn the_same_stands_there_as_data() {
    let evidence = evidence(&stale_read(), Limits::default());
    assert_eq!(
        (evidence.object.as_str(), evidence.is_minimal, evidence.others, evidence.after),
        ("x", true, 3, 0)
    );
    assert_eq!(evidence.prefix, Prefix { answers: 3, end_ns: 30_000_000, state: "2".into() });
    let [write, read] = evidence.core.as_slice() else { panic!("{evidence}") };
    assert_eq!((write.client, write.id, write.begin_ns, write.end_ns), (1, 1, 20_000_000, 30_000_000));
    assert_eq!((read.call.as_str(), read.answer.as_str()), ("Read { key: \"x\" }", "Value(Some(1))"));
    let json = serde_json::to_string(&evidence).unwrap();
    assert_eq!(serde_json::from_str::<Evidence>(&json).unwrap(), evidence);
}

#[test]
fn it_can_be_switched_off_and_then_costs_nothing() {
    let story = stale_read();
    let cheap = Limits { explain: false, ..Limits::default() };
    let found = evidence(&story, cheap);
    assert_eq!((found.core.len(), found.core[0].id, found.after), (1, 3, 3));
    assert!(
        found.to_string().contains("(read saw 1, t=0.040 s to t=0.050 s) after the first 3 responses"),
        "{found}"
    );
    let steps = |limits| judge(&Register::new(), &story.0, limits).steps;
    assert!(steps(cheap) * 2 < steps(Limits::default()));
}

#[test]
fn moments_are_told_apart() {
    let mut story = stale_read();
    story.0.iter_mut().for_each(|operation| {
        operation.begin_ns /= 1_000_000;
        operation.end_ns = operation.end_ns.map(|end_ns| end_ns / 1_000_000);
    });
    let text = evidence(&story, Limits::default()).to_string();
    assert!(text.contains("t=20 ns to t=30 ns") && text.contains("t=40 ns to t=50 ns"), "{text}");
    story.0.iter_mut().for_each(|operation| {
        operation.begin_ns += 5_000_000_000;
        operation.end_ns = operation.end_ns.map(|end_ns| end_ns + 5_000_000_000);
    });
    let text = evidence(&story, Limits::default()).to_string();
    assert!(text.contains("t=5.00000002 s to t=5.00000003 s"), "{text}");
}

/// Additions of unique numbers, so that each subset of them leaves a state of its own: which of them do not
/// matter cannot be tried out.
#[test]
fn search_and_explanation_share_the_limits() {
    let mut history = Vec::new();
    let mut sum = 0;
    for id in 0..60 {
        sum += 1 << id;
        let outcome = Outcome::Ok(if id == 59 { 1 } else { sum });
        let (begin_ns, end_ns) = (id * 10, Some(id * 10 + 5));
        history.push(Operation { client: 0, id, begin_ns, end_ns, call: Some(1 << id), outcome });
    }
    for max_configurations in [100, 1_000, 10_000] {
        let limits = Limits { max_configurations, ..Limits::default() };
        let judgement = judge(&Counter, &history, limits);
        assert!(judgement.configurations <= max_configurations, "{}", judgement.configurations);
        assert_eq!(judgement.evidence.len(), 1);
        assert!(judgement.evidence[0].core.iter().any(|operation| operation.id == 59));
    }
}

#[test]
fn a_verdict_is_one_word() {
    let says = |story: &Story, limits| verdict(&Register::new(), &story.0, limits);
    assert_eq!(says(&Story::default().writes(0, 10, 1), Limits::default()), Verdict::Linearizable);
    // Of two objects, the one that was wrong first.
    let both = stale_read().reads(60, 70, 8).of("a").reads(5, 8, 9).of("b");
    assert_eq!(evidence(&both, Limits::default()).object, "b");
    let few = Limits { max_configurations: 1, ..Limits::default() };
    assert_eq!(says(&stale_read(), few), Verdict::Undecided { configurations: 1 });
}
