//! The levels by their operational definitions: some order of commits, and a snapshot for each transaction.

use crate::transactions::Isolation::{self, *};
use crate::transactions::{Access, Object, Status, Transaction, check};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use std::collections::BTreeSet;

type State = [Vec<i64>; 2];

fn write(object: Object, state: &mut State, access: &Access) {
    if let Access::Write(key, value) = *access {
        state[key as usize].retain(|_| object == Object::List);
        state[key as usize].push(value);
    }
}

fn after(object: Object, committed: &[&Transaction]) -> State {
    let mut state = State::default();
    committed.iter().flat_map(|it| &it.accesses).for_each(|access| write(object, &mut state, access));
    state
}

/// Its accesses as they turn out on `state`.
fn run(object: Object, transaction: &Transaction, mut state: State) -> Vec<Access> {
    let turn_out = |access: &Access| {
        write(object, &mut state, access);
        if let Access::Read(key, _) = *access {
            Access::Read(key, state[key as usize].clone())
        } else {
            access.clone()
        }
    };
    transaction.accesses.iter().map(turn_out).collect()
}

fn can_go_on<'a>(
    object: Object,
    level: Isolation,
    done: &[&'a Transaction],
    left: &[&'a Transaction],
) -> bool {
    let precedes = |one: &Transaction, next: &Transaction| {
        one.end().is_some_and(|end| end < next.begin)
            && (level >= StrongSnapshotIsolation || level > Serializable && one.process == next.process)
    };
    let keys = |it: &Transaction| -> BTreeSet<u32> {
        it.accesses
            .iter()
            .filter_map(|access| if let Access::Write(key, _) = access { Some(*key) } else { None })
            .collect()
    };
    let may_commit = |next: &Transaction, snapshot: usize| {
        done[snapshot..].iter().all(|missed| !precedes(missed, next) && keys(missed).is_disjoint(&keys(next)))
            && left.iter().all(|later| !precedes(later, next))
            && (next.end().is_none() || run(object, next, after(object, &done[..snapshot])) == next.accesses)
    };
    let oldest = if level.name().contains("snapshot") { 0 } else { done.len() };
    left.iter().all(|it| it.end().is_none())
        || (0..left.len()).any(|index| {
            let (done_then, left_then) =
                ([done, &[left[index]]].concat(), [&left[..index], &left[index + 1..]].concat());
            (oldest..=done.len()).any(|snapshot| may_commit(left[index], snapshot))
                && can_go_on(object, level, &done_then, &left_then)
        })
}

/// From a database that reads from any subset of what came before. A last transaction may read everything.
fn history(object: Object, seed: u64, reads_all: bool) -> Vec<Transaction> {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let mut below = |end: u64| random.next_u64() % end;
    let (mut all, mut applied, mut idle) = (Vec::new(), Vec::<Transaction>::new(), [0; 3]);
    for id in 0..2 + below(5) {
        let access = |number| match below(4) as u32 {
            key @ 0..2 => Access::Read(key, Vec::new()),
            key => Access::Write(key - 2, (id * 10 + number) as i64),
        };
        let accesses = (0..=(seed + id) % 3).map(access).collect();
        let process = below(3) as usize;
        let begin = idle[process] + 1 + below(4);
        idle[process] = begin + below(9);
        let status = *[Status::Aborted, Status::Unknown]
            .get(below(9) as usize)
            .unwrap_or(&Status::Committed(idle[process]));
        let mut transaction = Transaction { id, process: process as u32, begin, status, accesses };
        let visible: Vec<&Transaction> = applied.iter().filter(|_| below(5) > 0).collect();
        transaction.accesses = run(object, &transaction, after(object, &visible));
        applied.extend((transaction.end().is_some() || below(3) == 0).then(|| transaction.clone()));
        all.push(transaction);
    }
    let accesses =
        (0..).zip(after(object, &Vec::from_iter(&applied))).map(|(key, seen)| Access::Read(key, seen));
    let last = Transaction {
        id: 9,
        process: 9,
        begin: 99,
        status: Status::Committed(99),
        accesses: accesses.collect(),
    };
    all.extend(reads_all.then_some(last));
    all.sort_by_key(|it| it.begin);
    all
}

/// No false alarm; gives the share of impossible histories that are caught.
fn compare(object: Object, reads_all: bool) -> f64 {
    let (mut impossible, mut caught) = (0, 0);
    for seed in 0..4000 {
        let history = history(object, seed, reads_all);
        let found = check(object, &history, &()).unwrap();
        let candidates: Vec<&Transaction> =
            history.iter().filter(|it| it.status != Status::Aborted).collect();
        for level in Isolation::ALL.into_iter().filter(|level| *level > ReadCommitted) {
            let (is_possible, alarm) =
                (can_go_on(object, level, &[], &candidates), found.forbidden_by(level).next());
            assert!(!is_possible || alarm.is_none(), "seed {seed}, {level}: {alarm:?}\n{history:?}");
            impossible += u32::from(!is_possible);
            caught += u32::from(alarm.is_some());
        }
    }
    assert!((2000..26_000).contains(&impossible), "both verdicts are common: {impossible}");
    f64::from(caught) / f64::from(impossible)
}

#[test]
#[cfg(feature = "second-tier")]
fn lists_that_are_read_at_the_end_get_the_exact_verdict() {
    assert_eq!(compare(Object::List, true), 1.0);
}

#[test]
#[cfg(feature = "second-tier")]
fn so_do_small_histories_of_registers() {
    assert_eq!([true, false].map(|reads_all| compare(Object::Register, reads_all)), [1.0; 2]);
}

#[test]
fn other_histories_get_no_false_alarm_and_few_misses() {
    let caught = compare(Object::List, false);
    assert!(caught > 0.8, "{caught}");
}
