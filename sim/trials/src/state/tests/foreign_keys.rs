//! Declared foreign keys count by the rows that they join.

use super::NOW_MS;
use super::ids::{places, tables};
use crate::state::{ForeignKeys, Location, Masks, Permutation, State, Table, Turns};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Lines refer to orders, orders to customers, and the entries of a log to each other.
fn masks_after(before: &State) -> Masks {
    let column =
        |table, name: &str| (Location::new(&Table::stored("db", table), String::new()), name.to_owned());
    let keys =
        [("lines", "order", "orders"), ("orders", "customer", "customers"), ("log", "previous", "log")];
    let mut masks = Masks::new(before, NOW_MS);
    masks.foreign_keys =
        ForeignKeys::from(keys.map(|(table, name, target)| (column(table, name), column(target, "id"))))
            .into();
    masks
}

fn masks() -> Masks {
    masks_after(&State::default())
}

/// Each array has an id for Ann, and one for Bob. Only their customers tell the two orders apart.
fn shop(customers: [u32; 2], orders: [u32; 2], lines: [u32; 2]) -> State {
    let both = |row: &dyn Fn(usize) -> Value| json!([row(0), row(1)]);
    let (names, items) = (["Ann", "Bob"], ["pen", "lamp"]);
    tables(&[
        ("customers", both(&|who| json!({ "id": customers[who], "name": names[who] }))),
        ("orders", both(&|who| json!({ "id": orders[who], "customer": customers[who] }))),
        ("lines", both(&|who| json!({ "order": lines[who], "item": items[who] }))),
    ])
}

fn is_excused(masks: &Masks, states: [&State; 2], turns: &Turns<'_>) -> bool {
    let (shown, stored): (Vec<_>, Vec<_>) =
        masks.difference(states[0], states[1]).into_iter().partition(|change| change.source().is_shown());
    match masks.permutation(&Vec::from_iter(&stored), states, |_| false) {
        Some(Permutation::InDoubt(ids)) => masks.differ_only_in_ids(&ids, &shown, states, turns),
        permutation => permutation.is_some(),
    }
}

/// As if the requests alone had shown nothing.
fn is_excused_without_turns(masks: &Masks, states: [&State; 2]) -> bool {
    is_excused(masks, states, &Turns { before: &State::default(), orders: Vec::new() })
}

fn is_harmless(states: [&State; 2]) -> bool {
    is_excused_without_turns(&masks(), states)
}

/// As if masks had hidden all other differences.
fn misdirected(states: [&State; 2]) -> Vec<String> {
    let mut changes = Vec::new();
    masks().add_wrong_foreign_keys(&mut changes, states);
    places(&changes)
}

#[test]
fn rows_may_get_any_ids_if_their_foreign_keys_follow() {
    let usual = shop([1, 2], [1, 2], [1, 2]);
    for (customers, orders) in [([2, 1], [1, 2]), ([1, 2], [2, 1]), ([2, 3], [7, 1]), ([3, 1], [2, 3])] {
        let got = shop(customers, orders, orders);
        assert!(is_harmless([&got, &usual]), "{customers:?} {orders:?}");
        assert_eq!(misdirected([&got, &usual]), [""; 0]);
    }
}

#[test]
fn a_foreign_key_that_is_crossed_shared_or_left_behind_is_named() {
    let usual = shop([1, 2], [1, 2], [1, 2]);
    for (orders, lines) in [([1, 2], [2, 1]), ([1, 2], [2, 2]), ([2, 1], [1, 2]), ([4, 5], [5, 4])] {
        let got = shop([1, 2], orders, lines);
        assert!(!is_harmless([&got, &usual]), "{orders:?} {lines:?}");
        assert!(misdirected([&got, &usual]).contains(&"db: lines order".to_owned()), "{orders:?} {lines:?}");
    }
}

#[test]
fn no_other_number_may_follow_the_ids() {
    let state = |[ann, bob]: [u32; 2], count: u32| {
        let orders = json!([{ "id": ann, "name": "Ann" }, { "id": bob, "name": "Bob" }]);
        tables(&[("orders", orders), ("lines", json!([{ "order": ann, "count": count }]))])
    };
    assert!(is_harmless([&state([2, 1], 1), &state([1, 2], 1)]));
    assert!(!is_harmless([&state([2, 1], 2), &state([1, 2], 1)]));
}

#[test]
fn new_ids_do_not_excuse_an_old_row_that_only_one_run_has_deleted() {
    let orders = |old: &[u32], new: &[u32]| {
        let order = |id: &u32, note| json!({ "id": id, "customer": 1, "note": note });
        let rows = old.iter().map(|id| order(id, "old")).chain(new.iter().map(|id| order(id, "new")));
        tables(&[("orders", Value::from_iter(rows))])
    };
    let masks = masks_after(&orders(&[1, 2, 3], &[]));
    let usual = orders(&[3], &[4, 5]);
    for (old, is_harmless) in [(&[3][..], true), (&[2, 3], false), (&[2], false), (&[], false)] {
        for new in [[4, 5], [5, 6]].into_iter().filter(|new| !is_harmless || *new != [4, 5]) {
            let got = orders(old, &new);
            assert_eq!(is_excused_without_turns(&masks, [&got, &usual]), is_harmless, "{old:?} {new:?}");
        }
    }
}

#[test]
fn a_new_row_may_get_the_id_of_a_deleted_one_unless_a_read_shows_what_it_inherits() {
    let customer = |id: u32, name: &str, credit: Option<u32>| {
        let mut state = tables(&[("customers", json!([{ "id": id, "name": name }]))]);
        state.add(Table::read("GET /"), [json!({ "id": id, "credit": credit }).to_string()]);
        state
    };
    let mut masks = masks_after(&customer(1, "Ann", Some(500)));
    masks.declared_ids = BTreeSet::from([(Table::stored("db", "customers"), "id".to_owned())]).into();
    for (credit, is_harmless) in [(None, true), (Some(500), false), (Some(1), false)] {
        let (got, usual) = (customer(1, "Bob", credit), customer(2, "Bob", None));
        assert_eq!(is_excused_without_turns(&masks, [&got, &usual]), is_harmless);
    }
}

#[test]
fn a_replaced_row_may_skip_an_id_unless_a_read_then_misses_what_points_to_it() {
    let cart = |id: u32, coupon: Option<&str>| {
        let mut state = tables(&[("carts", json!([{ "id": id, "name": "Ann" }]))]);
        state.add(Table::read("GET /"), [json!({ "id": id, "coupon": coupon }).to_string()]);
        state
    };
    let mut masks = masks_after(&cart(1, None));
    masks.declared_ids = BTreeSet::from([(Table::stored("db", "carts"), "id".to_owned())]).into();
    // A lower number may be a count that has lost an update.
    for (id, coupon, is_harmless) in [(4, Some("gift"), true), (4, None, false), (2, Some("gift"), false)] {
        let (got, usual) = (cart(id, coupon), cart(3, Some("gift")));
        assert_eq!(is_excused_without_turns(&masks, [&got, &usual]), is_harmless, "{id} {coupon:?}");
    }
}

#[test]
fn the_entries_of_a_chain_may_interleave_and_those_of_a_tree_may_not_change_parents() {
    let log = |texts: [&str; 4], previous: [Option<u32>; 4]| {
        let entry =
            |place: usize| json!({ "id": place + 1, "text": texts[place], "previous": previous[place] });
        tables(&[("log", Value::from_iter((0..4).map(entry)))])
    };
    let (in_turn, interleaved) = (["a", "a+", "b", "b+"], ["a", "b", "a+", "b+"]);
    let (chain, trees) = ([None, Some(1), Some(2), Some(3)], [None, Some(1), None, Some(3)]);
    assert!(is_harmless([&log(interleaved, chain), &log(in_turn, chain)]));
    assert!(!is_harmless([&log(interleaved, trees), &log(in_turn, trees)]));
    assert_eq!(
        misdirected([&log(in_turn, [None, Some(1), Some(1), Some(3)]), &log(in_turn, chain)]),
        ["db: log previous"]
    );
    assert_eq!(
        misdirected([&log(interleaved, [None, None, Some(2), Some(3)]), &log(in_turn, trees)]),
        ["db: log previous"]
    );
}

/// A log of two payments, each with its fee, of which a read has `shown` something.
fn payments(texts: &[&str], shown: impl Fn(&[Value], &Value) -> Value) -> State {
    let entry = |(place, text): (usize, &str)| {
        let amount = if text.starts_with('a') { 1 } else { 2 };
        json!({ "id": place + 1, "previous": (place > 0).then_some(place), "text": text, "amount": amount })
    };
    let log = Vec::from_iter(texts.iter().copied().enumerate().map(entry));
    let fees = log.iter().filter(|entry| entry["text"].as_str().is_some_and(|text| text.ends_with('+')));
    let read = json!({ "fees": Vec::from_iter(fees.map(|fee| shown(&log, fee))) });
    let mut state = tables(&[("log", log.into())]);
    state.add(Table::read("GET /"), [read.to_string()]);
    state
}

#[test]
fn a_number_that_a_read_takes_from_the_previous_entry_is_no_id_however_small_it_is() {
    let is_excused = |shown: &dyn Fn(&[Value], &Value) -> Value| {
        let got = payments(&["a", "b", "a+", "b+"], shown);
        let orders = [["a", "a+", "b", "b+"], ["b", "b+", "a", "a+"]]
            .map(|texts| [payments(&texts[..2], shown), payments(&texts, shown)]);
        let usual = &orders[0][1];
        assert!(masks().difference(&got, usual).iter().any(|change| change.source().is_shown()));
        let orders = orders.iter().map(|states| states.each_ref()).collect();
        is_excused(&masks(), [&got, usual], &Turns { before: &payments(&[], shown), orders })
    };
    assert!(is_excused(&|_, fee| fee.clone()));
    assert!(is_excused(&|_, fee| json!({ "of": fee["previous"].to_string(), "name": fee["text"] })));
    assert!(is_excused(&|_, fee| json!({ "of": fee["previous"], "sum": fee["amount"] })));
    let parent =
        |log: &[Value], fee: &Value| log.iter().find(|entry| entry["id"] == fee["previous"]).unwrap().clone();
    let next = |log: &[Value], fee: &Value| log.iter().find(|entry| entry["previous"] == fee["id"]).cloned();
    assert!(is_excused(
        &|log, fee| json!({ "id": fee["id"], "name": fee["text"], "next": next(log, fee).unwrap_or_default()["id"] })
    ));
    let label = |fee: &Value| format!("Fee {}", fee["text"]);
    assert!(is_excused(&|_, fee| json!({ "label": label(fee), "of": fee["previous"] })));
    assert!(is_excused(&|_, fee| fee["id"].clone()));
    for extra in 0..3 {
        let total = |log: &[Value], fee: &Value| parent(log, fee)["amount"].as_u64().unwrap() + extra;
        assert!(!is_excused(&|log, fee| json!({ "name": fee["text"], "total": total(log, fee) })), "{extra}");
        assert!(!is_excused(&|log, fee| json!({ "label": label(fee), "total": total(log, fee) })), "{extra}");
    }
}

#[test]
fn a_read_shows_a_crossed_key_only_if_it_has_that_key() {
    let read = |lines: [u32; 2]| {
        let mut state = shop([1, 2], [1, 2], lines);
        let items = json!([{ "of": lines[0], "item": "pen" }, { "of": lines[1], "item": "lamp" }]);
        let orders = json!([{ "id": 1, "name": "Ann" }, { "id": 2, "name": "Bob" }]);
        state.add(Table::read("GET /"), [json!({ "items": items, "orders": orders }).to_string()]);
        state
    };
    let mut shown = misdirected([&read([2, 1]), &read([1, 2])]);
    shown.retain(|place| place.starts_with("GET"));
    assert_eq!(shown, ["GET / items[] of"]);
}
