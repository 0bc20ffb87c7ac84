//! The judge on recorded observations of specimens. `recordings/renew` makes them.

use flate2::read::GzDecoder;
use seedstorm_plan::TrialKind;
use seedstorm_trials::{Finding, LENIENCIES, Recording, columns};
use serde_json::Value;
use std::collections::BTreeSet;

/// The name of a specimen, the checker that reports its bug, and some words of that finding.
const BUGS: [(&str, &str, &str); 24] = [
    ("lost-update", "serializability", "what no serial order does"),
    // Its first injection point loses the update only by luck.
    ("second-chance", "serializability", "what no serial order does"),
    ("checked-too-early", "serializability", "one more"),
    ("half-done", "atomicity", "half done"),
    ("key-stored-first", "atomicity", "half done"),
    ("sent-again", "atomicity", "a lost reply"),
    ("acknowledged-early", "lost-write", "acknowledged"),
    ("job-twice", "atomicity", "total is 60, not 30"),
    ("error-swallowed", "atomicity", "never finished"),
    ("stale-job", "serializability", "final"),
    ("typed-callback", "idempotence", "takes effect twice"),
    ("one-seat", "serializability", "a race with a second user"),
    ("voucher", "serializability", "both users"),
    ("last-item", "serializability", "what no serial order does"),
    ("cold-cache", "serializability", "what no serial order does"),
    ("seeded-twice", "serializability", "started after the other"),
    ("lag", "lost-write", "next step is refused"),
    ("edge-value", "recovery", "no longer answered"),
    ("nested-pool", "recovery", "at once"),
    ("lost-connection", "recovery", "outages of `provider`"),
    ("no-timeout", "recovery", "unanswered"),
    ("stale-token", "recovery", "After a month"),
    ("hasty-end", "dropped-request", "gets no answer"),
    ("more-data", "n-plus-one", "For each row it sends `LINDEX lines`"),
];

#[allow(clippy::disallowed_methods, reason = "no simulation runs")]
fn recording(name: &str) -> Value {
    let path = format!("{}/tests/recordings/{}.json.gz", env!("CARGO_MANIFEST_DIR"), name.replace(' ', "-"));
    let packed = std::fs::read(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    serde_json::from_str(&std::io::read_to_string(GzDecoder::new(&packed[..])).unwrap()).unwrap()
}

fn judged(recording: Value) -> Option<Vec<Finding>> {
    serde_json::from_value::<Recording>(recording).unwrap().findings()
}

fn findings(name: &str) -> Vec<Finding> {
    judged(recording(name)).unwrap_or_else(|| {
        panic!("the judge asks for new scenes: run recordings/renew {}", name.replace(' ', "-"))
    })
}

fn sentences(findings: &[Finding]) -> Vec<&String> {
    findings.iter().map(|finding| &finding.sentence).collect()
}

#[test]
fn each_bug_is_found_and_its_correct_twin_passes() {
    for (name, checker, words) in BUGS {
        let all = findings(name);
        let found = all.iter().find(|finding| finding.checker == checker);
        let found = found.unwrap_or_else(|| panic!("{name} is missed: {:?}", sentences(&all)));
        let text = format!("{}\n{}", found.sentence, found.text());
        assert!(text.contains(words), "{name}: {text}");
        assert_eq!(found.fails, !["hasty-end", "more-data"].contains(&name), "{name}");
        let twin = findings(&format!("{name}-twin"));
        assert!(twin.is_empty(), "{name}: {:?}", sentences(&twin));
    }
}

#[test]
fn each_kind_of_trial_has_such_a_bug() {
    let kind = |name| serde_json::from_value::<TrialKind>(recording(name)[1]["kind"].take()).unwrap();
    let recorded = BTreeSet::from_iter(BUGS.map(|(name, ..)| kind(name)));
    assert_eq!(recorded, BTreeSet::from_iter(columns().iter().map(|column| column.kind)));
}

#[test]
fn each_leniency_warns_of_its_specimen_and_stands_in_the_manual() {
    let manual = include_str!("../../../docs/flows.md");
    for rule in &LENIENCIES {
        let [flawed, twin] =
            [rule.name.to_owned(), format!("{} twin", rule.name)].map(|name| findings(&name));
        let warns = |all: &[Finding]| all.iter().any(|finding| finding.checker == rule.warning);
        assert!(
            warns(&flawed) && !warns(&twin),
            "{}: {:?}",
            rule.name,
            [sentences(&flawed), sentences(&twin)]
        );
        assert!(flawed.iter().chain(&twin).all(|finding| !finding.fails), "{}", rule.name);
        let row = format!("| {} | `{}` | {} |", rule.name, rule.warning, rule.reason);
        assert!(manual.contains(&row), "docs/flows.md lacks this row: {row}");
    }
}

#[test]
fn there_is_no_verdict_without_the_observations_that_it_rests_on() {
    let mut bug = recording("lost-update");
    bug[2].as_array_mut().unwrap().pop();
    assert!(judged(bug).is_none());
}
