//! Which differences in ids count.

use super::{NOW_MS, differ, table};
use crate::state::{Change, Guesses, Masks, State, Table};
use seedstorm_protocols::pattern::MASK;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Masks that have seen a request add the first of these rows, and its repetition the second.
fn counting(rows: [Value; 2]) -> Masks {
    let (before, once, twice) = (State::default(), table(&rows[..1]), table(&rows));
    let mut masks = Masks::new(&before, NOW_MS);
    masks.learn_counters([&before, &once, &twice], None, &[]);
    masks
}

#[test]
fn a_column_that_counts_is_masked_under_any_name_and_a_running_total_is_not() {
    for (count, total) in [("id", "total"), ("total", "id")] {
        let row = |number: u32, sum: u32| json!({ count: number, total: sum, "same": 1 });
        let masks = counting([row(1, 30), row(2, 60)]);
        assert_eq!(Vec::from_iter(masks.names()), [format!("db: t {count}")]);
        assert!(!differ(&masks, &row(7, 30), &row(1, 30)));
        assert!(differ(&masks, &row(1, 60), &row(1, 30)));
    }
}

#[test]
fn a_single_value_is_no_id_unless_it_is_higher_whenever_there_are_more_rows() {
    let orders = |rows: &[[u32; 2]]| {
        table(&Vec::from_iter(rows.iter().map(|[id, items]| json!({ "id": id, "items": items }))))
    };
    for given in [&[][..], &["1"]] {
        let masked = |behind: &[[u32; 2]], later: &[[u32; 2]]| {
            let (mut masks, once) = (Masks::new(&State::default(), NOW_MS), orders(&[[1, 1]]));
            masks.learn_counters(
                [&State::default(), &once, &once],
                Some([&orders(behind), &orders(later)]),
                given,
            );
            Vec::from_iter(masks.names())
        };
        for added in 1..4 {
            assert_eq!(masked(&[[1, 1 + added]], &[[1, 1], [2, added]]), ["db: t id"], "{added} added");
        }
        assert_eq!(masked(&[[2, 2]], &[[1, 1], [3, 1]]), ["db: t id"], "two tables share a sequence");
        assert_eq!(masked(&[[1, 1], [2, 1]], &[[1, 1], [2, 1]]), ["db: t id"], "each item has a row");
        assert_eq!(
            masked(&[[1, 1]], &[[1, 1]]),
            ["db: t id", "db: t items"],
            "no second row tells them apart"
        );
    }
}

#[test]
fn two_rows_with_one_number_are_damage_and_a_skipped_number_is_a_gap() {
    let row = |number: u32| json!({ "n": format!("INV-{number}") });
    let reply = |numbers: [u32; 2]| {
        let mut state = State::default();
        state.add(Table::read("r"), [Value::from_iter(numbers.map(row)).to_string()]);
        state
    };
    let mut masks = Masks::new(&State::default(), NOW_MS);
    let mut twice = State::default();
    twice.add(Table::read("r"), [Value::from_iter([1, 2, 3, 4].map(row)).to_string()]);
    masks.learn_counters([&State::default(), &reply([1, 2]), &twice], None, &[]);
    let gaps = |numbers| {
        Vec::from_iter(masks.difference(&reply(numbers), &reply([1, 2])).iter().map(|it| it.is_a_gap))
    };
    assert_eq!([gaps([2, 1]), gaps([1, 1]), gaps([1, 3])], [vec![], vec![false], vec![true]]);
}

#[test]
fn what_refers_to_an_id_follows_it_only_if_that_has_moved() {
    let masks = counting([json!({ "k": 1 }), json!({ "k": 2 })]);
    let state = |key: u32, other: u32| {
        let mut state = table(&[json!({ "k": key })]);
        state.add(
            Table::stored("db", "u"),
            [json!({ "text": format!("order {other} was placed") }).to_string()],
        );
        state
    };
    assert_eq!(masks.difference(&state(2, 2), &state(1, 1)), []);
    assert_ne!(masks.difference(&state(1, 2), &state(1, 1)), []);
    assert_ne!(masks.difference(&state(2, 3), &state(1, 1)), []);
}

#[test]
fn skipped_ids_explain_each_other_in_any_rank_and_no_other_number() {
    let masks = counting([json!({ "k": 1 }), json!({ "k": 2 })]);
    let state = |ids: [u32; 2]| table(&ids.map(|id| json!({ "k": id })));
    let skipped = masks.skipped_ids([&state([2, 5]), &state([1, 2])]);
    for values in [["5", "1"], ["page-5", "page-2"], [MASK, "1"], ["5", MASK]] {
        assert!(skipped.explain(values), "{values:?}");
    }
    for values in [["1", "5"], ["4", "1"], ["page-5", "line-1"], [MASK, "5"]] {
        assert!(!skipped.explain(values), "{values:?}");
    }
    assert!(masks.skipped_ids([&state([2, 1]), &state([1, 2])]).is_empty());
}

#[test]
fn a_skipped_id_does_not_explain_places_that_have_moved_twice() {
    let state = |receipts: &[u32], places: &[u32]| {
        let mut state = table(&Vec::from_iter(receipts.iter().map(|id| json!({ "k": id }))));
        let queue = ["bob", "ann", "cy", "dee"].into_iter().zip(places);
        let queue = Value::from_iter(queue.map(|(name, place)| json!({ "name": name, "place": place })));
        state.add(Table::read("r"), [queue.to_string()]);
        state
    };
    let (before, once) = (state(&[1], &[2, 1]), state(&[1, 2], &[3, 2, 1]));
    let mut masks = Masks::new(&before, NOW_MS);
    masks.learn_counters([&before, &once, &state(&[1, 2, 3], &[4, 3, 2, 1])], None, &[]);
    let is_damaged = |places| masks.difference(&state(&[1, 3], places), &once).iter().any(|it| !it.is_a_gap);
    assert!(is_damaged(&[4, 3, 1]) && !is_damaged(&[3, 2, 1]));
}

/// Each table has its name and its rows.
pub(super) fn tables(all: &[(&str, Value)]) -> State {
    let mut state = State::default();
    for (name, rows) in all {
        state.add(Table::stored("db", name), rows.as_array().unwrap().iter().map(Value::to_string));
    }
    state
}

pub(super) fn places(changes: &[Change]) -> Vec<String> {
    let columns = |change: &Change| Vec::from_iter(change.columns().into_iter().cloned()).join(" ");
    changes.iter().map(|change| format!("{} {}", change.location, columns(change))).collect()
}

#[test]
fn an_id_that_is_used_again_is_masked_and_a_count_with_the_same_numbers_is_not() {
    let state = |ids: &[u32], latest: u32, size: u32| {
        let items = Value::from_iter(ids.iter().map(|id| json!({ "id": id })));
        tables(&[("items", items), ("cart", json!([{ "latest": latest, "size": size }]))])
    };
    let (before, alone, last) = (state(&[1], 1, 1), state(&[1, 2], 2, 2), state(&[1], 1, 1));
    let mut masks = Masks::new(&before, NOW_MS);
    masks.learn_counters([&before, &alone, &state(&[1, 2, 3], 3, 3)], None, &[]);
    assert_eq!(masks.difference(&state(&[2], 2, 1), &last).len(), 2);
    masks.learn_reused_ids([&alone, &state(&[], 1, 0), &state(&[], 2, 0), &last]);
    assert_eq!(masks.difference(&state(&[2], 2, 1), &last), []);
    assert_eq!(places(&masks.difference(&state(&[2], 2, 2), &last)), ["db: cart size"]);
}

#[test]
fn a_guessed_id_may_differ_after_a_success_only_if_another_table_bears_that_out() {
    let state = |number: u32, counter: u32| {
        tables(&[("first", json!([{ "n": number }])), ("counter", json!([{ "next": counter }]))])
    };
    let (before, once) = (tables(&[("counter", json!([{ "next": 0 }]))]), state(1, 1));
    let mut masks = Masks::new(&before, NOW_MS);
    masks.learn_counters([&before, &once, &once], None, &[]);
    let with = |masks: &Masks, got: State, has_counters: bool| {
        let guesses = Guesses::Doubted { may_be_a_counter: Box::new(|_| has_counters) };
        places(&masks.compare([&got, &once], &guesses))
    };
    let doubted = |masks: &Masks, got: State| with(masks, got, true);
    assert_eq!(with(&masks, state(2, 2), false), ["db: counter next", "db: first n"]);
    let mut declared = masks.clone();
    declared.declared_ids = BTreeSet::from([(Table::stored("db", "first"), "n".to_owned())]).into();
    assert_eq!(doubted(&declared, state(2, 1)), [""; 0]);
    assert_eq!(masks.difference(&state(2, 1), &once), []);
    assert_eq!(doubted(&masks, state(2, 1)), ["db: first n"]);
    assert_eq!(doubted(&masks, state(2, 2)), [""; 0]);
    masks.learn([&once, &state(8, 1)]);
    assert_eq!(doubted(&masks, state(2, 1)), [""; 0], "it has moved with the store's own counters");
}

#[test]
fn a_count_that_moves_with_the_time_is_a_clock_and_may_repeat() {
    let stamps = |seconds: [u32; 2]| seconds.map(|second| json!({ "made": format!("12.00.{second}") }));
    for (later, is_a_clock) in [([11, 12], true), ([11, 11], true), ([10, 11], false)] {
        let (mut masks, usual) = (counting(stamps([10, 11])), table(&stamps([10, 11])));
        masks.learn_clocks([&usual, &table(&stamps(later))]);
        assert_eq!(masks.difference(&table(&stamps([10, 10])), &usual).is_empty(), is_a_clock, "{later:?}");
    }
}

#[test]
fn two_rows_must_not_share_a_serial_number_that_looks_like_a_token() {
    let masks = Masks::new(&State::default(), NOW_MS);
    let state = |numbers: [&str; 2]| table(&numbers.map(|number| json!({ "number": number })));
    for ([first, second], is_serial) in [
        (["INV-202701090001", "INV-202701090002"], true),
        (["7F3A9C01B0000009", "7F3A9C01B0000010"], true),
        (["INV-584930271846", "INV-930571648203"], false),
    ] {
        let changes = masks.difference(&state([first, first]), &state([first, second]));
        assert_eq!(places(&changes), Vec::from_iter(is_serial.then_some("db: t number")), "{first}");
    }
}

#[test]
fn a_pointer_follows_its_row_and_an_id_that_equals_it_by_chance_need_not() {
    // The ids of the paid sale and of the gift, the sale of the payment, and the numbers of a shared counter.
    let state = |[paid, gift]: [u32; 2], sale: u32, numbers: Option<[u32; 2]>| {
        let sales = json!([{ "id": paid, "kind": "paid" }, { "id": gift, "kind": "gift" }]);
        let mut all = vec![("sales", sales), ("payments", json!([{ "id": 1, "sale": sale }]))];
        for (name, number) in ["invoices", "notes"].into_iter().zip(numbers.into_iter().flatten()) {
            all.push((name, json!([{ "number": number }])));
        }
        tables(&all)
    };
    let mut masks = Masks::new(&State::default(), NOW_MS);
    let once = tables(&[("sales", json!([{ "id": 1, "kind": "paid" }]))]);
    masks.learn_counters([&State::default(), &once, &state([1, 2], 1, None)], None, &[]);
    let wrong = |states: [State; 3]| {
        let mut changes = Vec::new();
        masks.add_wrong_pointers(&mut changes, states.map(|state| masks.ids(&state)).each_ref());
        places(&changes)
    };
    let of = |got| wrong([got, state([1, 2], 1, None), state([2, 1], 2, None)]);
    assert_eq!(of(state([1, 2], 2, None)), ["db: payments sale"]);
    assert_eq!([of(state([2, 1], 2, None)), of(state([3, 2], 3, None))], [[""; 0]; 2]);
    let numbered = [([1, 2], [2, 1]), ([1, 2], [1, 2]), ([2, 1], [2, 1])];
    assert_eq!(wrong(numbered.map(|(ids, numbers)| state(ids, ids[0], Some(numbers)))), [""; 0]);
}
