//! What a rival does to a request may look like chance or like a busy database, and it may show only in the reply.

use super::races_of;

/// The visit posts to the `paths`, and then reads all tables. `/sell/linked` gives its id to that read.
#[track_caller]
fn race(paths: &[&str], way: &str, code: i32) -> String {
    let steps = String::from_iter(
        paths.iter().map(|path| format!("[[flow.step]]\nmethod = 'POST'\npath = '{path}'\n")),
    );
    let read = match paths {
        ["/sell/linked"] => "extract.sale = '/id'\n[[flow.step]]\npath = '/all/${sale}'\n",
        _ => "[[flow.step]]\npath = '/all'\n",
    };
    races_of(include_str!("rivals.py"), way, &format!("[[flow]]\n{steps}{read}"), code)
}

#[test]
fn a_step_that_a_busy_database_leaves_half_done_fails_however_its_rival_answers_that() {
    for way in ["impatient", "impatient and unlike"] {
        assert!(race(&["/buy", "/restock"], way, 1).contains("`shop.stock` at"), "{way}");
    }
}

#[test]
fn an_empty_value_in_place_of_a_drawn_one_fails_only_if_it_repeats_after_a_restart() {
    assert!(race(&["/spin"], "chance", 0).contains("did not repeat"));
    assert!(race(&["/spin"], "lost", 1).contains("`ticket.coupon` at null"));
}

#[test]
fn two_requests_that_get_the_same_new_entry_are_warned_of() {
    for paths in [&["/sell/lamp", "/sell/desk"][..], &["/sell/linked"]] {
        assert!(race(paths, "latest", 0).contains("both-accepted"), "{paths:?}");
        assert!(!race(paths, "own", 0).contains("both-accepted"), "{paths:?}");
    }
}

#[test]
fn both_replies_may_show_the_last_edit_or_the_last_count() {
    assert!(!race(&["/rename/lamp", "/rename/desk"], "own", 0).contains("both-accepted"));
    assert!(!race(&["/sell/lamp", "/sell/desk"], "count", 0).contains("both-accepted"));
}
