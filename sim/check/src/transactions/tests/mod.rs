//! Each anomaly by its textbook example, and random histories against trying every execution.

mod every_execution;

use super::Isolation::{self, *};
use crate::jepsen::Log;
use crate::workload::{Analysis, Checker, Model};

fn analyse(text: &str) -> Analysis {
    let history = Log::read(text).unwrap().operations;
    let checker = Checker { has_every_write: true, ..Checker::new(Model::guess(&history)) };
    checker.check(&history, &|at| at.to_string()).unwrap()
}

/// Transactions between `|`, which all overlap. One that begins with `!` aborts, and one with `?` gets no answer.
fn concurrent(all: &str) -> Analysis {
    let (mut calls, mut answers) = (String::new(), String::new());
    for (process, accesses) in all.replace(":a ", ":append ").split('|').map(str::trim).enumerate() {
        let end = [("!", "fail"), ("?", "info"), ("", "ok")]
            .into_iter()
            .find(|it| accesses.starts_with(it.0))
            .unwrap();
        calls += &format!("{process} :invoke :txn [{}]\n", &accesses[end.0.len()..]);
        answers += &format!("{process} :{} :txn [{}]\n", end.1, &accesses[end.0.len()..]);
    }
    analyse(&(calls + &answers))
}

fn gravest(found: &Analysis) -> Option<(&str, Isolation)> {
    Some((&found.anomalies.first()?.kind, found.ruled_out[0]))
}

#[test]
fn each_anomaly_has_its_name_and_the_weakest_level_that_forbids_it() {
    let table = [
        ("[:a x 1] [:a y 1] | [:a x 2] [:a y 2] | [:r x [1 2]] [:r y [2 1]]", "G0", ReadUncommitted),
        ("[:w x 5] [:r x 50] [:w x 6] | [:r x 5] [:w x 50]", "G0", ReadUncommitted),
        ("[:w x 1] [:r x 2] | [:w x 2] [:r x 1]", "G0", ReadUncommitted),
        ("[:w x 1] [:w y 1] | [:w x 2] [:w y 2] | [:r x 1] [:r y 2]", "fractured-read", SnapshotIsolation),
        (
            "[:w x 1] [:w y 1] | [:w y 2] [:w z 2] | [:w z 3] [:w x 3] | [:r x 1] [:r y 2] [:r z 3]",
            "incompatible-order",
            SnapshotIsolation,
        ),
        ("![:a x 1] | [:r x [1]]", "G1a", ReadCommitted),
        ("![:w x 1] | [:r x 1]", "G1a", ReadCommitted),
        ("[:a x 1] [:a x 2] | [:r x [1]]", "G1b", ReadCommitted),
        ("[:w x 1] [:w x 2] | [:r x 1]", "G1b", ReadCommitted),
        ("[:a x 1] [:r y [1]] | [:a y 1] [:r x [1]]", "G1c", ReadCommitted),
        ("[:w x 1] [:r y 1] | [:w y 1] [:r x 1]", "G1c", ReadCommitted),
        ("?[:a x 1] [:a y 1] | [:r x nil] [:r y [1]]", "G-single", SnapshotIsolation),
        ("[:w x 1] [:w y 1] | [:r x nil] [:r y 1]", "G-single", SnapshotIsolation),
        (
            "[:a x 1] | [:a y 1] | [:r x [1]] [:r y []] | [:r x []] [:r y [1]]",
            "G-nonadjacent",
            SnapshotIsolation,
        ),
        ("[:r x []] [:a y 1] | [:r y []] [:a x 1]", "G2-item", RepeatableRead),
        ("[:r x nil] [:w y 1] | [:r y nil] [:w x 1]", "G2-item", RepeatableRead),
        ("[:r x []] [:a x 1] | [:r x []] [:a x 2]", "lost-update", SnapshotIsolation),
        ("[:w x 1] | [:r x 1] [:w x 2] | [:r x 1] [:w x 3]", "lost-update", SnapshotIsolation),
        ("[:a x 1] [:r x []]", "internal", ReadUncommitted),
        ("[:w x 1] [:r x nil]", "internal", ReadUncommitted),
        ("[:r x [1]] [:a x 1]", "internal", ReadUncommitted),
        ("[:a x 1] | [:r x []] [:r x [1]]", "internal", SnapshotIsolation),
        ("[:a x 1] | [:r x [1 1]]", "duplicate-elements", ReadUncommitted),
        ("[:a x 1] | [:r x [9]]", "garbage-read", ReadUncommitted),
        ("[:w x 1] | [:r x 9]", "garbage-read", ReadUncommitted),
        ("[:a x 1] | [:a x 2] | [:r x [1]] | [:r x [2]]", "incompatible-order", ReadCommitted),
    ];
    for (history, kind, level) in table {
        assert_eq!(gravest(&concurrent(history)), Some((kind, level)), "{history}");
    }
}

#[test]
fn a_stale_read_breaks_only_the_levels_that_know_time() {
    let in_turn = |all: &[(u32, &str)]| {
        analyse(
            &all.iter()
                .map(|(by, it)| format!("{by} :invoke :txn [{it}]\n{by} :ok :txn [{it}]\n"))
                .collect::<String>(),
        )
    };
    let by_another = in_turn(&[(0, "[:append x 1]"), (2, "[:r y nil]"), (1, "[:r x nil]")]);
    assert_eq!(by_another.ruled_out, [StrongSnapshotIsolation, StrictSerializable]);
    let words = "T1 would have to come before itself: T1 had committed when T5 began; T5 did not see T1's append of 1 \
                 to key x.";
    assert_eq!(by_another.anomalies[0].explanation, words);
    let by_itself = in_turn(&[(0, "[:append x 1]"), (0, "[:r x nil]")]);
    assert_eq!(gravest(&by_itself), Some(("G-single-process", StrongSessionSnapshotIsolation)));
    let overwritten = in_turn(&[(0, "[:w x 1]"), (1, "[:w x 2]"), (2, "[:r x 1]")]);
    assert_eq!(overwritten.ruled_out, by_another.ruled_out);
}

#[test]
fn the_shortest_cycle_is_shown() {
    let ring = |keys: std::ops::Range<u32>| {
        let pairs = keys.clone().zip(keys.cycle().skip(1));
        pairs.map(|(key, next)| format!("[:r {key} []] [:a {next} 1]")).collect::<Vec<_>>().join("|")
    };
    let found = concurrent(&[ring(0..9), ring(10..13), ring(20..25)].join("|"));
    assert_eq!(found.anomalies.iter().map(|it| &it.operations[..]).collect::<Vec<_>>(), [[10, 12, 11]]);
    // Neither the stack nor the search's budget limits what is found.
    assert_eq!(concurrent(&ring(0..20_000)).anomalies[0].cycle.len(), 20_000);
}

#[test]
fn a_fractured_read_is_found_in_a_history_that_is_too_long_to_search() {
    let others: String = (0..100).map(|key| format!(" | [:w {key} 1]")).collect();
    let found = concurrent(&format!("[:w x 1] [:w y 1] | [:w x 2] [:w y 2] | [:r x 1] [:r y 2]{others}"));
    assert_eq!(gravest(&found), Some(("fractured-read", SnapshotIsolation)));
}

#[test]
fn a_value_may_be_written_again_only_after_an_abort() {
    assert!(concurrent("[:a x 1] | [:a x 1]").undecided[0].contains("operations 1 and 2"));
    let retried = concurrent("![:a x 1] | [:a x 1] | [:r x [1]]");
    assert!(retried.undecided.is_empty() && retried.anomalies.is_empty());
}
