//! What a rival does to a request may look like chance or like a busy database, and it may show only in the reply.

use super::races_of;

const READ: &str = "[[flow.step]]\npath = '/all'\n";

fn posts(paths: &[&str]) -> String {
    paths.iter().map(|path| format!("[[flow.step]]\nmethod = 'POST'\npath = '{path}'\n")).collect()
}

#[track_caller]
fn visit(steps: &str, way: &str, code: i32) -> String {
    races_of(include_str!("rivals.py"), way, &format!("[[flow]]\n{steps}"), code)
}

/// The visit posts to the `paths`, and then reads all tables.
#[track_caller]
fn race(paths: &[&str], way: &str, code: i32) -> String {
    visit(&(posts(paths) + READ), way, code)
}

/// A sale, whose reply has the id for the next read at the `pointer`.
#[track_caller]
fn race_of_a_linked_sale(pointer: &str, way: &str) -> String {
    let read = "[[flow.step]]\npath = '/all/${sale}'\n";
    visit(&format!("{}extract.sale = '{pointer}'\n{read}", posts(&["/sell/lamp"])), way, 0)
}

#[test]
fn a_step_that_a_busy_database_leaves_half_done_fails_however_its_rival_answers_that() {
    for way in ["impatient", "impatient and unlike"] {
        assert!(race(&["/buy", "/restock"], way, 1).contains("`shop.stock` at"), "{way}");
    }
}

#[test]
fn an_empty_value_in_place_of_a_drawn_one_fails_only_if_it_repeats_after_a_restart() {
    for paths in [&["/spin"][..], &["/give", "/spin"]] {
        assert!(race(paths, "chance", 0).contains("did not repeat"), "{paths:?}");
    }
    assert!(race(&["/spin"], "lost", 1).contains("`ticket.coupon` at null"));
}

#[test]
fn a_race_that_is_repeated_after_a_restart_has_a_new_session() {
    let with_a_session = |step: &str| format!("{step}headers.x-session = '${{session}}'\n");
    let steps = posts(&["/log_in"]) + "extract.session = '/session'\n";
    let steps = steps + &with_a_session(&posts(&["/spin"])) + &with_a_session(READ);
    assert!(visit(&steps, "chance in a session", 0).contains("did not repeat"));
    assert!(visit(&steps, "lost in a session", 1).contains("`ticket.coupon` at null"));
}

#[test]
fn a_race_that_is_repeated_after_a_restart_follows_the_steps_that_store_nothing() {
    assert!(race(&["/pick/red", "/spin"], "picked chance", 0).contains("did not repeat"));
    assert!(race(&["/pick/red", "/spin"], "picked and lost", 1).contains("`ticket.coupon` at null"));
}

#[test]
fn a_total_that_looks_drawn_with_one_key_is_still_checked_with_two() {
    for (way, code) in [("stale", 1), ("stale and secret", 1), ("sound", 0), ("sound and secret", 0)] {
        let screen = race(&["/deliver/9c9e6679-7425-40de-944b-e07fc1f90ae7"], way, code);
        assert_eq!(screen.contains("`shop.stock` at"), code == 1, "{way}: {screen}");
    }
}

#[test]
fn a_race_that_needs_a_warm_cache_is_no_chance() {
    let steps = format!("[[flow.step]]\npath = '/form'\n{}{READ}", posts(&["/edit", "/share"]));
    assert!(visit(&steps, "cached", 1).contains("`shop.link` at null"));
    assert!(race(&["/open_form", "/edit", "/share"], "cached", 1).contains("`shop.link` at null"));
}

#[test]
fn an_old_token_that_is_written_back_is_no_chance() {
    assert!(race(&["/connect", "/edit_all", "/rotate"], "stale", 1).contains("`shop.link`"));
}

#[test]
fn references_may_follow_rows_that_have_got_the_ids_of_each_other() {
    let paths = ["/choose/red-blue", "/choose/pink-gray"];
    assert!(!race(&paths, "sound", 0).contains("-damage"));
    assert!(race(&paths, "guessing", 1).contains("`chosen.tag`"));
}

#[test]
fn references_may_follow_rows_whose_ids_have_gaps() {
    assert!(!race(&["/choose/red-blue", "/choose/red-gray"], "with gaps", 0).contains("-damage"));
}

#[test]
fn two_references_must_not_point_to_the_rows_of_each_other() {
    let paths = ["/claim/red", "/claim/blue"];
    assert!(!race(&paths, "sound", 0).contains("-damage"));
    assert!(race(&paths, "oldest", 1).contains("`chosen.tag`"));
}

#[test]
fn two_rows_may_share_the_reading_of_a_clock_in_any_format_but_no_count() {
    for format in ["%H.%M.%S", "backup-%Y%m%d%H%M%S"] {
        assert!(!race(&["/stamp"], format, 0).contains("-damage"), "{format}");
    }
    for format in ["N-{}", "INV-%Y%m%d{:04}"] {
        assert!(race(&["/stamp"], format, 1).contains("`delivery.amount`"), "{format}");
    }
}

#[test]
fn a_series_that_begins_at_the_present_second_is_no_clock() {
    let paths = ["/number", "/number/again"];
    assert!(!race(&paths, "clock", 0).contains("-damage"));
    assert!(race(&paths, "series", 1).contains("`delivery.amount`"));
}

#[test]
fn a_count_is_no_clock_because_its_step_cannot_wait() {
    assert!(race(&["/offer", "/accept"], "hurried", 1).contains("`delivery.amount`"));
}

#[test]
fn two_rows_may_share_an_expiry_however_soon_it_is() {
    assert!(!race(&["/hold/17", "/hold/18"], "sound", 0).contains("-damage"));
}

#[test]
fn the_entries_of_a_chain_may_interleave_unless_a_read_joins_them() {
    let asks = posts(&["/ask/first", "/ask/ann", "/ask/bob"]);
    assert!(!visit(&(asks.clone() + READ), "sound", 0).contains("-damage"));
    assert!(visit(&(asks + "[[flow.step]]\npath = '/answers'\n"), "sound", 1).contains("question"));
}

#[test]
fn a_chain_may_interleave_although_the_entries_of_both_requests_look_the_same() {
    let steps = posts(&["/audit/lamp", "/audit/desk"]) + "[[flow.step]]\npath = '/trail'\n";
    assert!(!visit(&steps, "sound", 0).contains("-damage"));
}

#[test]
fn a_joined_number_that_equals_an_id_is_still_compared() {
    let steps = |read: &str| format!("{}[[flow.step]]\npath = '{read}'\n", posts(&["/ask/a", "/ask/bo"]));
    for read in ["/lengths", "/labelled_lengths"] {
        assert!(visit(&steps(read), "sound", 1).contains("letters"), "{read}");
    }
    assert!(!visit(&steps("/labelled_ids"), "sound", 0).contains("-damage"));
}

#[test]
fn two_requests_that_replace_their_rows_may_get_the_ids_of_the_old_ones() {
    let paths = ["/refill/ann-pen", "/refill/bob-pen", "/refill/ann-ink", "/refill/bob-ink"];
    assert!(!race(&paths, "sound", 0).contains("-damage"));
}

#[test]
fn a_row_that_two_requests_replace_may_skip_an_id() {
    let steps = posts(&["/replace/ann-pen", "/replace/bob-pen", "/replace/ann-ink"])
        + "[[flow.step]]\npath = '/carts'\n";
    for way in ["sound", "with gaps"] {
        assert!(!visit(&steps, way, 0).contains("-damage"), "{way}");
    }
}

#[test]
fn new_rows_must_not_swap_numbers_that_their_requests_have_brought() {
    let paths = ["/weigh/12", "/weigh/47"];
    assert!(!race(&paths, "sound", 0).contains("-damage"));
    assert!(race(&paths, "oldest", 1).contains("`delivery."));
}

#[test]
fn a_warning_names_the_column_that_is_wrong_and_not_one_that_is_drawn() {
    let screen = race(&["/queue"], "stale", 0);
    assert!(screen.contains("(place is"), "{screen}");
}

#[test]
fn a_waiting_time_is_no_damage_whoever_wins_and_calls_for_no_retry() {
    for way in ["timing", "counting"] {
        let screen = race(&["/close", "/reopen", "/close/as-staff"], way, 0);
        assert!(screen.contains("PASS"), "{way}: {screen}");
    }
}

#[test]
fn a_request_that_gives_up_at_a_held_read_is_excused_however_late_it_is_answered() {
    assert!(race(&["/buy_in_turn"], "impatient", 0).contains("soon gives up on a lock"));
}

#[test]
fn two_requests_that_get_the_same_new_entry_are_warned_of() {
    for (way, warns) in [("latest", true), ("own", false)] {
        assert_eq!(race(&["/sell/lamp", "/sell/oak-desk"], way, 0).contains("both-accepted"), warns);
        assert_eq!(race_of_a_linked_sale("/id", way).contains("both-accepted"), warns);
    }
}

#[test]
fn a_new_entry_is_no_edit_because_it_also_overwrites_a_text() {
    for (way, warns) in [("latest and noted", true), ("own and noted", false)] {
        assert_eq!(race(&["/sell/lamp", "/sell/oak-desk"], way, 0).contains("both-accepted"), warns);
    }
}

#[test]
fn both_replies_may_show_the_last_edit_the_last_count_or_the_whole_list() {
    for way in ["own", "history", "versions"] {
        assert!(!race(&["/rename/lamp", "/rename/desk"], way, 0).contains("both-accepted"), "{way}");
    }
    assert!(!race(&["/sell/lamp", "/sell/desk"], "count", 0).contains("both-accepted"));
    assert!(!race_of_a_linked_sale("/0/id", "list").contains("both-accepted"));
}
