//! Small histories of each model, and random ones against trying every order.

mod every_order;
mod final_reads;
mod pages;

use super::{Checker, Consistency, Model};
use crate::jepsen::Log;

/// What is found in operations that run one after the other. Each is `function value`, then `= answer`, `!` if it
/// failed, or `?` if nobody knows.
fn kinds(operations: &str, adjust: impl Fn(&mut Checker)) -> String {
    let mut text = String::new();
    for operation in operations.split(',').map(str::trim) {
        let (call, answer) = operation.split_at(operation.find(['=', '!', '?']).unwrap_or(operation.len()));
        let function = call.split(' ').next().unwrap();
        text += &match answer.split_at_checked(1) {
            None => format!("0 :invoke :{call}\n0 :ok :{call}\n"),
            Some(("=", answer)) => format!("0 :invoke :{call}\n0 :ok :{function} {answer}\n"),
            Some((mark, _)) => {
                format!("0 :invoke :{call}\n0 :{} :{call}\n", if mark == "!" { "fail" } else { "info" })
            }
        };
    }
    let history = Log::read(&text).unwrap().operations;
    let mut checker = Checker::new(Model::guess(&history));
    adjust(&mut checker);
    let Ok(found) = checker.check(&history, &|at| at.to_string()) else { return "malformed".into() };
    let mut kinds: Vec<&str> = found.anomalies.iter().map(|it| it.kind.as_str()).collect();
    kinds.extend(found.search.evidence.first().map(|_| "not-linearizable"));
    kinds.extend(found.undecided.first().map(|_| "undecided"));
    kinds.dedup();
    kinds.join(" ")
}

#[test]
fn each_model_is_guessed_and_names_its_anomalies() {
    for (operations, expected) in [
        ("add 1, add 2?, add 3?, read = #{1 3}", ""),
        ("add 1, read = [], read = [1]", ""),
        ("add 1, read = [1], read = []", "lost-write"),
        ("add [a 1], add [b 2], read [a nil] = [a [1]], read [b nil] = [b [2]]", ""),
        ("add 1!, read = [1]", "dirty-read"),
        ("read = [1], add 1", "garbage-read"),
        ("add 1, read = [1 1]", "duplicate"),
        ("read = [], add 1, add 2", "undecided"),
        ("add 1, read = [1], add 2, read!", "undecided"),
        ("add 1, read = [1], read = 5", "malformed"),
        ("add 2, add 3?, add 9!, add -1, read = 4", ""),
        ("add 2, read = 1", "counter-too-low"),
        ("add 2, add -1, read = 2", "counter-too-high"),
        ("add 1?, read = 1, read = 0", "counter-too-low"),
        ("add 1?, read = 1, add -1?, read = 0", ""),
        ("add 2?, read = 1", "not-linearizable"),
        ("enqueue 1, drain = [1], enqueue 2, drain!", "undecided"),
        ("enqueue [a 1], enqueue [b 2], dequeue [a nil] = [a 1], dequeue [a nil] = [a nil]", ""),
        ("acquire [1 nil], acquire [2 nil], release [1 nil], acquire [1 nil]", ""),
        ("acquire [1 nil], acquire [1 nil]", "two-holders"),
        ("acquire [1 1], acquire [2 1]", "two-holders"),
        ("enqueue 1, enqueue 2, dequeue = 2", ""),
        ("enqueue 1, dequeue = nil", "lost-write"),
        ("enqueue 1, dequeue = 1, dequeue = 1", "duplicate"),
        ("enqueue 1, enqueue 2, dequeue?, drain = [2 2]", ""),
        ("enqueue 1, enqueue 2, dequeue?, drain = []", "lost-write"),
        ("enqueue 1, enqueue 2, drain?", "undecided"),
        ("read = {0 5 1 5}, read = {0 1 1 9}", ""),
        ("read = {0 5 1 5}, read = {0 1 1 5}", "wrong-total"),
        ("read = {0 -1 1 5}, read = {0 nil}", "negative-balance missing-balance"),
        ("acquire, release?, acquire", ""),
        ("acquire, release!, acquire", "two-holders"),
        ("acquire 1, release 7?, acquire 2", "two-holders"),
        ("txn [[:read x 0] [:write x 1] [:write y 1]], txn [[:read x 1] [:read y 1]]", ""),
        ("txn [[:write x 1] [:write y 1]]?, txn [[:read x 1] [:read y 0]]", "not-linearizable"),
        ("read [[:r 0 1] [:r 1 nil]], read [[:r 0 nil] [:r 1 1]]", "G-nonadjacent"),
        ("write 1, write 2?, write 3, watch = [1 3], watch = [3]", ""),
        ("write 1, write 2, write 3, watch = [1 3]", "watch-gap"),
        ("write 1, write 2, watch = [2 1]", "watch-order"),
        ("write 1, write 2?, write 3, watch = [1 3], watch = [1 2]", "watch-diverged"),
        ("write 1 = [1 7], write 2 = [2 7], watch = []", "revision-fell undecided"),
        ("grant 1", "undecided"),
    ] {
        assert_eq!(kinds(operations, |_| ()), expected, "{operations}");
    }
}

#[test]
fn the_promise_decides() {
    assert_eq!(
        kinds("add 1, read = [], read = [1]", |it| it.consistency = Consistency::Linearizable),
        "stale-read"
    );
    assert_eq!(
        kinds("add 1, add 2?, read = [1 2], read = [1]", |it| it.model = Model::SetFull),
        "lost-write"
    );
    assert_eq!(kinds("add 1, read = 0, read = 1", |it| it.consistency = Consistency::Eventual), "");
    assert_eq!(kinds("read = {0 -1 1 5}", |it| it.negative_balances = true), "");
    for (from, expected) in [(None, ""), (Some(3), "lost-write")] {
        let serializable = Consistency::Isolation(crate::transactions::Isolation::Serializable);
        let adjust = |it: &mut Checker| (it.consistency, it.final_reads_from) = (serializable, from);
        assert_eq!(kinds("txn [[:append x 1]], txn [[:r x []]]", adjust), expected);
    }
    assert_eq!(kinds("read = {0 1 1 5}", |it| it.total = Some(7)), "wrong-total");
    for (operations, ttl, expected) in [
        ("acquire 1, acquire 2", 3, ""),
        ("acquire 1, acquire 2", 4, "two-holders"),
        ("grant 1, renew 1?, read 1 = nil", 4, ""),
        ("grant 1, renew 1, read 1 = nil", 4, "lease-lost"),
        ("grant 1, read 1 = nil, read 1", 1, "lease-revived"),
        ("grant 1, read 1 = nil, grant 1?, read 1", 1, ""),
    ] {
        assert_eq!(kinds(operations, |it| it.ttl = Some(ttl)), expected, "{operations}");
    }
}

#[test]
fn models_are_listed_in_their_order() {
    assert!(Model::ALL.iter().all(|(model, name, _)| model.name() == *name));
}
