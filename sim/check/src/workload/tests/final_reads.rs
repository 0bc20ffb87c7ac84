//! Late, lost, or on some machines only: what the end of a history says.

use crate::jepsen::Log;
use crate::transactions::Isolation;
use crate::workload::{Analysis, Checker, Consistency, Model};

const SERIALIZABLE: Consistency = Consistency::Isolation(Isolation::Serializable);

/// Operations that run in turn, each `machine function value`, then `= answer`. `-` is no machine, and the operations
/// after a `|` are marked as final.
fn analyse(model: Model, consistency: Consistency, operations: &str) -> Analysis {
    let mut text = String::new();
    for (part, is_final) in operations.split('|').zip([false, true]) {
        for operation in part.split(',') {
            let (call, answer) = operation.split_once('=').unzip();
            let mut words = call.unwrap_or(operation).trim().splitn(3, ' ');
            let (node, f) = (words.next().unwrap().replace('-', "nil"), words.next().unwrap());
            let value = words.next().unwrap_or("nil");
            for (kind, value) in [("invoke", value), ("ok", answer.unwrap_or(value))] {
                text += &format!(
                    "{{:process 7 :type :{kind} :f :{f} :value {value} :node {node} :final? {is_final}}}\n"
                );
            }
        }
    }
    let log = Log::read(&text).unwrap();
    let checker = Checker { consistency, final_reads_from: log.final_reads_from(), ..Checker::new(model) };
    checker.check_on_machines(&log.operations, &|at| log.moment(at), &|id| log.machine(id)).unwrap()
}

#[track_caller]
fn assert_verdicts(model: Model, consistency: Consistency, table: &[(&str, &str)]) {
    for (operations, expected) in table {
        let found = analyse(model, consistency, operations);
        let mut words: Vec<&str> = found.anomalies.iter().map(|it| it.kind.as_str()).collect();
        words.extend(
            found.undecided.first().map(|it| if it.contains("are late") { "late" } else { "undecided" }),
        );
        words.dedup();
        assert_eq!(words.join(" "), *expected, "{operations}: {found:?}");
        assert!(
            found.is_behind || !["late", "lost-write", "replicas-differ"].contains(expected),
            "{operations}"
        );
    }
}

#[test]
fn every_machine_must_end_with_every_element() {
    let table = [
        ("a add 1 | a read = [], b read = [1]", "replicas-differ"),
        ("a add 1 | a read = [1], b read = []", "replicas-differ"),
        ("a add 1, a read = [], b read = [1]", "replicas-differ"),
        ("- add 1 | - read = [], - read = [1]", "replicas-differ"),
        ("- add 1, - read = [1], - read = [] | - read = [1], - read = []", "replicas-differ"),
        ("a add 1 | a read = [], b read = []", "lost-write"),
        ("a add 1 | a read = [], b read = [1], a read = [1]", ""),
        ("a add 1, c read = [] | a read = [1]", ""),
        ("a add 1, c read = [], a add 2, a read = [1 2]", ""),
        ("a add 1, a read = [], a add 2", "undecided"),
        ("a add 1, a add 2, a read = [] | a read = [1]", "late"),
        ("a add 1, a add 2, a read = [], a read = [1]", "late"),
        ("a add 1, a add 2, a read = [], a read = [1] | a read = [1]", "lost-write"),
    ];
    assert_verdicts(Model::Set, Consistency::Eventual, &table);
    let draining = ("a add 1, a add 2, a read = [] | a read = [1]", "stale-read");
    assert_verdicts(Model::Set, Consistency::Linearizable, &[draining, table[1], table[5]]);
}

#[test]
fn counters_queues_and_transactions_end_alike() {
    let counters = [
        ("a add 1 | a read = 0, b read = 1", "replicas-differ"),
        ("a add 1, a read = 0, b read = 1", "replicas-differ"),
        ("a add 1 | a read = 0, b read = 0", "counter-too-low"),
        ("a add 1, a add 1, a read = 0 | a read = 1", "late"),
        ("- add 1, - read = 0, - add 1", "undecided"),
    ];
    assert_verdicts(Model::Counter, Consistency::Eventual, &counters);
    let queues = [
        ("a enqueue 1, a enqueue 2, a dequeue | a dequeue = 1, a dequeue", "late"),
        ("a enqueue 1, a enqueue 2, a dequeue, a dequeue = 1 | a dequeue", "lost-write"),
    ];
    assert_verdicts(Model::TotalQueue, Consistency::AtLeastOnce, &queues);
    let lists = [
        // A loss is named, whatever else it looks like.
        ("a txn [[:append x 1] [:append y 1]] | a txn [[:r x []] [:r y [1]]]", "G-single lost-write"),
        ("a txn [[:append x 1]] | a txn [[:r x []]], b txn [[:r x [1]]]", "replicas-differ"),
        (
            "a txn [[:append x 1]], a txn [[:append y 1]], a txn [[:r x []]] | a txn [[:r x [1]] [:r y []]]",
            "late",
        ),
    ];
    assert_verdicts(Model::ListAppend, SERIALIZABLE, &lists);
    assert_verdicts(
        Model::RwRegister,
        SERIALIZABLE,
        &[("a txn [[:w x 1]] | a txn [[:r x nil]]", "lost-write")],
    );
}

#[test]
fn a_loss_is_dated_at_the_first_read_that_was_wrong_and_names_its_machine() {
    let operations = "a add 1, a read = [] | b read = []";
    let eventual = &analyse(Model::Set, Consistency::Eventual, operations).anomalies[0];
    assert_eq!(eventual.at, 6);
    let words = "operation 5 on b (read, line 5 to line 6) lacks it. Reads have lacked it since line 3.";
    assert!(eventual.explanation.ends_with(words), "{eventual:?}");
    assert_eq!(analyse(Model::Set, Consistency::Linearizable, operations).anomalies[0].at, 4);
    let queue = analyse(Model::TotalQueue, Consistency::AtLeastOnce, "a enqueue 1, a dequeue | a dequeue");
    assert_eq!(queue.anomalies[0].at, 6);
}
