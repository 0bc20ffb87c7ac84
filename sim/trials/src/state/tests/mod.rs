//! Which states count as the same.

mod foreign_keys;
mod ids;

use super::{Masks, State, Table, of_body};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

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
