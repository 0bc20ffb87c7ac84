//! Which states count as the same.

use super::{Change, Guesses, Masks, State, Table, of_body};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use seedstorm_protocols::pattern::MASK;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// 1 January 2022.
const NOW_MS: u64 = 1_640_995_200_000;

fn table(rows: &[Value]) -> State {
    let mut state = State::default();
    state.add(Table::stored("db", "t"), rows.iter().map(Value::to_string));
    state
}

fn differ(masks: &Masks, one: &Value, other: &Value) -> bool {
    let [one, other] = [one, other].map(|row| table(std::slice::from_ref(row)));
    !masks.difference(&one, &other).is_empty()
}

#[test]
fn a_row_too_many_is_a_tombstone_only_if_it_lacks_the_amount_of_a_usual_one() {
    let (masks, id) = (Masks::new(&table(&[]), NOW_MS), "0f8fad5b-d9cb-469f-a165-70867728950e");
    let added = |row: Value| masks.difference(&table(&[row]), &table(&[])).remove(0);
    let is_one = |row, usual| added(row).is_a_tombstone_of(&added(usual));
    let at = "2022-01-01T00:00:01Z";
    assert!(is_one(json!({ "id": id, "amount": 0, "at": at }), json!({ "id": id, "amount": 3, "at": at })));
    assert!(is_one(json!({ "item": "lamp", "amount": 0 }), json!({ "item": "lamp", "amount": 3 })));
    assert!(!is_one(json!({ "id": id, "amount": 3 }), json!({ "id": id, "amount": 3 })));
    assert!(!is_one(json!({ "order": id, "sent_at": null }), json!({ "order": id, "sent_at": at })));
}

#[test]
fn a_packet_of_socket_io_has_the_columns_of_its_list() {
    assert_eq!(of_body(br#"431[{"ok":true}]"#), json!({ "packet": "431", "data": [{ "ok": true }] }));
    assert_eq!([of_body(b"40"), of_body(b"3 apples")], [json!(40), json!(["3 apples"])]);
}

#[test]
fn times_and_tokens_are_masked_unasked() {
    let masks = Masks::new(&table(&[json!({ "id": 1 })]), NOW_MS);
    for (one, other) in [
        (json!({ "at": "2022-01-01T10:00:00Z" }), json!({ "at": "2022-01-01T10:00:07.25Z" })),
        (json!({ "at": NOW_MS }), json!({ "at": NOW_MS + 9 })),
        (json!({ "until": "2022-01-30T23:59:59Z" }), json!({ "until": "2022-01-31 00:03:07.25+00" })),
        (json!({ "url": "/orders/2" }), json!({ "url": "/orders/3" })),
        (
            json!({ "key": "0f8fad5b-d9cb-469f-a165-70867728950e" }),
            json!({ "key": "7c9e6679-7425-40de-944b-e07fc1f90ae7" }),
        ),
        (json!({ "text": "nR4e-CpLm0Qw_x8Zt1vB2yQ=" }), json!({ "text": "Xk39dLq0PzA7mW2cRt5Ub1E=" })),
        (
            json!({ "text": "nR4e0CpLm0Qw1x8Z:t1vB2yQnR4e0CpLm0Q" }),
            json!({ "text": "Xk39dLq0PzA7mW2cRt5Ub1E" }),
        ),
        (json!({ "text": "Edited 01/01/2022 00:21" }), json!({ "text": "Edited 01/01/2022 00:22" })),
    ] {
        assert!(!differ(&masks, &one, &other), "{one} and {other}");
    }
}

#[test]
fn a_token_from_before_the_step_is_no_new_one_but_a_time_is() {
    let row = |key: &str, at: u64| json!({ "key": key.repeat(4), "at": at });
    let masks = Masks::new(&table(&[row("0f8fad5b", NOW_MS)]), NOW_MS);
    assert!(differ(&masks, &row("0f8fad5b", NOW_MS), &row("7c9e6679", NOW_MS)));
    assert!(!differ(&masks, &row("d9cb469f", NOW_MS), &row("7c9e6679", NOW_MS + 9)));
}

/// A campaign drops a suspicion whose noise an earlier run has found, so the two must agree with the masks.
#[test]
fn the_noise_that_would_explain_a_change_is_that_which_masks_it() {
    let state = |prize: Value| table(&[json!({ "prize": prize })]);
    let plain = Masks::new(&state("old".into()), NOW_MS);
    let (mut partly, mut wholly, usual) = (plain.clone(), plain.clone(), state("cup".into()));
    partly.learn([&usual, &state("hat".into())]);
    wholly.learn([&usual, &state(Value::Null)]);
    for (got, needs_all) in [(json!("pen"), false), (json!("old"), true), (Value::Null, true)] {
        let got = state(got);
        let needed = plain.noise_for(&plain.difference(&got, &usual)[0]);
        assert_eq!(needed, Some(vec![("db: t prize".to_owned(), needs_all)]));
        for (masks, is_whole) in [(&partly, false), (&wholly, true)] {
            assert_eq!(Vec::from_iter(masks.noise()), [("db: t prize".to_owned(), is_whole)]);
            assert_eq!(masks.difference(&got, &usual).is_empty(), is_whole || !needs_all);
        }
    }
    assert_eq!(plain.noise_for(&plain.difference(&table(&[]), &usual)[0]), None);
}

#[test]
fn a_duration_is_masked_even_where_it_is_zero() {
    let (mut masks, took) = (Masks::new(&table(&[]), NOW_MS), |ms: u64| json!({ "took": ms }));
    let runs = [3, 400].map(|it| table(&[took(it)]));
    masks.learn(runs.each_ref());
    assert!(differ(&masks, &took(0), &took(3)));
    masks.learn_durations(runs.each_ref());
    assert!(!differ(&masks, &took(0), &took(3)));
}

#[test]
fn times_that_follow_each_other_are_no_counter() {
    let at = |second: u8| json!({ "at": format!("2022-01-01T00:00:{second}Z") });
    let (states, mut masks) =
        ([table(&[]), table(&[at(10)]), table(&[at(10), at(11)])], Masks::new(&table(&[]), NOW_MS));
    masks.learn_counters(states.each_ref(), None, &[]);
    assert_eq!(masks.difference(&table(&[at(10), at(10)]), &states[2]), []);
}

#[test]
fn a_table_is_known_by_its_whole_name_whatever_that_contains() {
    for name in ["Order Items", "seat: 12", "calls to shop", "list[]"] {
        let mut state = State::default();
        state.add(Table::stored("db", name), [json!({ "tags": ["new"] }).to_string()]);
        let changes = Masks::new(&State::default(), NOW_MS).difference(&state, &State::default());
        let found = changes.iter().map(|change| (change.table(), change.location.is_a_list()));
        assert_eq!(Vec::from_iter(found), [(Some(name), false), (Some(name), true)]);
    }
}

#[test]
fn a_store_that_cannot_be_read_is_one_difference() {
    let (mut whole, mut broken) = (State::default(), State::default());
    for (machine, name) in [("db", "users"), ("db", "orders"), ("cache", "keys")] {
        whole.add(Table::stored(machine, name), [json!({ "name": "a" }).to_string()]);
    }
    broken.add_unreadable("db", "a table is marked as crashed");
    let changes = Masks::new(&whole, NOW_MS).difference(&broken, &whole);
    assert_eq!(
        Vec::from_iter(changes.iter().map(|change| change.location.to_string())),
        ["cache: keys", "db: (unreadable)"]
    );
}

#[test]
fn amounts_old_ids_zeros_and_what_was_sent_are_compared() {
    let mut masks = Masks::new(&table(&[json!({ "id": 1 })]), NOW_MS);
    masks.note_sent("2022-03-01T10:00:00Z 2022-03-02T10:00:00Z offset_ms=5");
    for (one, other) in [
        (json!({ "offset_ms": 5 }), json!({ "offset_ms": 0 })),
        (json!({ "latency_ms": 5 }), json!({ "latency_ms": 10 })),
        (json!({ "order_id": 5 }), json!({ "order_id": 10 })),
        (json!({ "total_ms": 5 }), json!({ "total_ms": 10 })),
        (json!({ "slot": "03/17/2022 09:00" }), json!({ "slot": "03/17/2022 09:30" })),
        (json!({ "stock": 8 }), json!({ "stock": 13 })),
        (json!({ "id": 1 }), json!({ "id": 2 })),
        (json!({ "owner_id": null }), json!({ "owner_id": 2 })),
        (json!({ "at": "1970-01-01T00:00:00Z" }), json!({ "at": "2022-01-01T10:00:00Z" })),
        (json!({ "due": "2022-03-01T10:00:00Z" }), json!({ "due": "2022-03-02T10:00:00Z" })),
        (json!({ "until": "2022-01-31T00:00:03+00:00" }), json!({ "until": "2022-01-31T01:00:03+00:00" })),
        (json!({ "until": NOW_MS + 30 * 86_400_000 }), json!({ "until": NOW_MS + 60 * 86_400_000 })),
        (json!({ "text": "0f8fad5b-d9cb,7c9e6679-7425" }), json!({ "text": "0f8fad5b-d9cb" })),
        (json!({ "until": "2022-01-01T04:00:03Z" }), json!({ "until": "2022-01-01T08:00:03Z" })),
        (json!({ "number": "INV-20220101-00001" }), json!({ "number": "INV-20220101-00002" })),
        (json!({ "tags": ["a", "a"] }), json!({ "tags": ["a"] })),
    ] {
        assert!(differ(&masks, &one, &other), "{one} and {other}");
    }
}

#[test]
fn a_learned_mask_covers_its_column_alone_and_is_named() {
    let (mut masks, row) =
        (Masks::new(&State::default(), NOW_MS), |pin: Value, total| json!({ "pin": pin, "total": total }));
    masks.learn([&table(&[row(17.into(), 5)]), &table(&[row(42.into(), 5)])]);
    assert_eq!(Vec::from_iter(masks.names()), ["db: t pin"]);
    assert!(!differ(&masks, &row(1.into(), 5), &row(2.into(), 5)));
    assert!(differ(&masks, &row(1.into(), 5), &row(1.into(), 6)));
    assert!(differ(&masks, &row(Value::Null, 5), &row(1.into(), 5)));
}

#[test]
fn a_table_whose_size_varies_is_named_as_unchecked() {
    let mut masks = Masks::new(&State::default(), NOW_MS);
    masks.learn([&table(&[]), &table(&[json!({ "tick": 1 })])]);
    assert_eq!(Vec::from_iter(masks.unchecked()), ["db: t"]);
}

#[test]
fn a_page_is_its_texts_and_visible_fields() {
    let page = r#"<html><script>if (a<b && c>d) go()</script><li class="item">lamp</li>
        <input type="hidden" name="csrf" value="x"><input name="title" value="Hall">"#;
    assert_eq!(of_body(page.as_bytes()), json!({ "<li item>": ["lamp"], "<input title>": ["Hall"] }));
}

#[test]
fn a_stored_list_keeps_its_order_unless_equal_runs_disagree_on_it() {
    let (mut masks, row) = (Masks::new(&State::default(), NOW_MS), |tags: [&str; 3]| json!({ "tags": tags }));
    let [usual, turned, other] = [["a", "b", "c"], ["b", "a", "c"], ["c", "b", "a"]].map(row);
    assert!(differ(&masks, &turned, &usual));
    masks.learn([&table(std::slice::from_ref(&usual)), &table(&[other])]);
    assert!(!differ(&masks, &turned, &usual) && differ(&masks, &row(["a", "b", "d"]), &usual));
    assert_eq!(Vec::from_iter(masks.names()), ["db: t tags[] (order)"]);
}

#[test]
fn a_reply_keeps_its_differences_in_any_encoding() {
    let page = |votes: u8| format!("<p>Köln {votes}</p>");
    let utf_16 = |text: String, unit: fn(u16) -> [u8; 2]| {
        Vec::from_iter(format!("\u{feff}{text}").encode_utf16().flat_map(unit))
    };
    let latin_1 = |text: String| Vec::from_iter(text.chars().map(|letter| letter as u8));
    for encoded in [latin_1(page(7)), utf_16(page(7), u16::to_le_bytes), utf_16(page(7), u16::to_be_bytes)] {
        assert_eq!(of_body(&encoded), json!({ "<p>": ["Köln 7"] }));
    }
    assert_eq!(of_body("\u{feff}[1]".as_bytes()), json!([1]));
    let masks = Masks::new(&State::default(), NOW_MS);
    assert!(differ(&masks, &of_body(&[0x81, 0, 7]), &of_body(&[0x81, 0, 8])));
    assert!(differ(&masks, &of_body(b"[90071992547409.931]"), &of_body(b"[90071992547409.932]")));
}

#[test]
fn a_value_is_compared_in_every_digit_only_where_an_experiment_has_found_data() {
    let before = table(&[json!({ "value": 1, "at": NOW_MS })]);
    let blobs = ["QSBsYW1wLCBhIGRlc2sgMQ==", "QSBsYW1wLCBhIGRlc2sgMg=="].map(Value::from);
    let times = ["2022-03-01T10:05:00Z", "2022-03-01T10:10:00Z"].map(Value::from);
    let amounts = ["1000000000000005", "1000000000000010"].map(Value::from);
    for values in [blobs, times, amounts, [1_650_000_010, 1_650_000_020].map(Value::from)] {
        let [one, other] = [0, 1].map(|run| json!({ "value": values[run], "at": NOW_MS + 900 + run as u64 }));
        let mut masks = Masks::new(&before, NOW_MS);
        assert!(!differ(&masks, &one, &other), "{one}");
        masks.exact = masks.nominees(&table(std::slice::from_ref(&one))).into_keys().collect();
        assert_eq!(Vec::from_iter(masks.exact.iter().map(|(_, column, _)| column)), ["value"]);
        assert!(differ(&masks, &one, &other), "{one}");
    }
    let with_a_key = table(&[json!({ "value": 1 }), json!({ "value": "0f8fad5b-d9cb-469f" })]);
    assert_eq!(Masks::new(&before, NOW_MS).nominees(&with_a_key).len(), 0);
}

#[test]
fn a_masked_total_has_to_be_the_sum_of_its_terms_and_the_latest_term_need_not() {
    let state = |points: u32, last: u32, prizes: &[u32]| {
        let mut state = table(&[json!({ "points": points, "last": last })]);
        state.add(
            Table::stored("db", "spins"),
            prizes.iter().map(|prize| json!({ "prize": prize }).to_string()),
        );
        state
    };
    let (mut masks, usual) = (Masks::new(&state(5, 0, &[]), NOW_MS), state(42, 19, &[18, 19]));
    masks.learn([&usual, &state(55, 30, &[20, 30])]);
    assert_eq!(masks.difference(&state(28, 11, &[11, 12]), &usual), []);
    let [lost] = &masks.difference(&state(16, 11, &[11, 12]), &usual)[..] else {
        panic!("one total is wrong")
    };
    assert_eq!([&lost.got, &lost.wanted].map(|row| &row.as_ref().unwrap()["points"]), ["16", "28"]);

    // One reference run that disagrees is enough to show that it is no total.
    masks.learn([&usual, &state(99, 30, &[20, 30])]);
    assert_eq!(masks.difference(&state(16, 11, &[11, 12]), &usual), []);
}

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

fn any_row() -> impl Strategy<Value = Value> {
    let leaf =
        prop_oneof![Just(Value::Null), (0..4).prop_map(Value::from), "\\PC{0,20}".prop_map(Value::from)];
    leaf.prop_recursive(3, 12, 3, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..3).prop_map(Value::from),
            prop::collection::btree_map("id|a|b|7", inner, 0..3).prop_map(Value::from_iter),
        ]
    })
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(64), failure_persistence: None, ..Default::default() })]

    #[test]
    fn two_runs_that_were_learned_from_are_equal(one in any_row(), other in any_row(), old in any_row()) {
        let (mut masks, states) = (Masks::new(&table(&[old]), NOW_MS), [table(&[one]), table(&[other])]);
        masks.learn([&states[0], &states[1]]);
        prop_assert_eq!(masks.difference(&states[0], &states[1]), []);
    }

    #[test]
    fn the_order_of_rows_never_counts_and_a_further_row_always_does(one in any_row(), other in any_row()) {
        let (masks, both) = (Masks::new(&State::default(), NOW_MS), table(&[one.clone(), other.clone()]));
        prop_assert_eq!(masks.difference(&both, &table(&[other, one.clone()])), []);
        prop_assert_ne!(masks.difference(&both, &table(&[one])), []);
    }

    #[test]
    fn any_markup_is_read(page in "<(<|>|/|script|input| value=\"|\"| class=\"|é| |1){0,40}") {
        prop_assert!(of_body(page.as_bytes()).is_object());
    }
}

#[test]
fn only_a_value_that_was_sent_for_its_own_column_cannot_have_been_drawn() {
    let mut masks = Masks::new(&table(&[json!({ "title": "milk", "owner": "ann" })]), NOW_MS);
    masks.note_sent(r#"{"title": "tea", "team": ["dee", "flo"], "reporter": "bob"}"#);
    let is_typed = |column: &str, [got, wanted]: [&str; 2]| {
        let [got, wanted] = [got, wanted].map(|it| table(&[json!({ "id": 1, column: it })]));
        masks.is_typed(&masks.difference(&got, &wanted)[0])
    };
    assert!(is_typed("title", ["milk", "tea"]));
    assert!(!is_typed("title", ["ann", "tea"]));
    assert!(!is_typed("owner", ["dee", "flo"]));
    assert!(!is_typed("owner", ["ann", "bob"]));
}

#[test]
fn a_total_that_has_lost_updates_is_never_taken_for_a_time_of_waiting() {
    let is_above = |before: u32, got: u32, wanted: u32| {
        let [before, got, wanted] = [before, got, wanted].map(|it| table(&[json!({ "id": 1, "n": it })]));
        let masks = Masks::new(&before, NOW_MS);
        masks.is_above_all_others(&masks.difference(&got, &wanted)[0], true)
    };
    assert_eq!([is_above(0, 98, 196), is_above(200, 102, 4), is_above(3, 270, 2)], [false, false, true]);
}

#[test]
fn a_job_that_ends_hours_later_may_have_other_times_but_keeps_the_old_ones() {
    let mut masks = Masks::new(&table(&[json!({ "due": "2022-03-01T10:00:00Z" })]), NOW_MS);
    masks.are_times_free = true;
    assert!(!differ(
        &masks,
        &json!({ "at": "2022-01-01T00:00:09Z" }),
        &json!({ "at": "2022-01-01T02:10:00Z" })
    ));
    assert!(differ(
        &masks,
        &json!({ "due": "2022-03-01T10:00:00Z" }),
        &json!({ "due": "2022-04-01T10:00:00Z" })
    ));
    for (one, other) in [("2030.00", "2060.00"), ("INV-2022-0001", "INV-2022-0002")] {
        assert!(differ(&masks, &json!({ "text": one }), &json!({ "text": other })), "{one}");
    }
    assert!(differ(&masks, &json!({ "at": null }), &json!({ "at": "2022-01-01T02:10:00Z" })));
}

/// Each table has its name and its rows.
fn tables(all: &[(&str, Value)]) -> State {
    let mut state = State::default();
    for (name, rows) in all {
        state.add(Table::stored("db", name), rows.as_array().unwrap().iter().map(Value::to_string));
    }
    state
}

fn places(changes: &[Change]) -> Vec<String> {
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
