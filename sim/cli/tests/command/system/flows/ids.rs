//! Racing requests may get other ids than in a serial order, but that excuses nothing else.

use super::races_of;

/// The visit posts to the `paths`, and then reads all tables. The first step gives `${cart}`, and `/form` is a read
/// that gives `${form}`.
#[track_caller]
fn race(paths: &[&str], bug: &str, code: i32) -> String {
    let step = |path: &&str| match *path {
        "/form" => "[[flow.step]]\npath = '/form'\nextract.form = '/form'\n".to_owned(),
        _ => format!("[[flow.step]]\nmethod = 'POST'\npath = '{path}'\n"),
    };
    let gives = if paths.concat().contains("${cart}") { "extract.cart = '/cart'\n" } else { "" };
    let (first, later) = (step(&paths[0]), String::from_iter(paths[1..].iter().map(step)));
    let visit = format!("[[flow]]\n{first}{gives}{later}[[flow.step]]\npath = '/all'\n");
    races_of(include_str!("ids.py"), bug, &visit, code)
}

/// It passes without the `bug`, and with it the screen has the `words`.
#[track_caller]
fn assert_follows(paths: &[&str], bug: &str, words: &str) {
    let sound = race(paths, "sound", 0);
    assert!(!sound.contains("-damage"), "{sound}");
    let screen = race(paths, bug, 1);
    assert!(screen.contains(words), "{screen}");
}

#[test]
fn the_id_of_a_deleted_row_may_be_used_again_and_excuses_no_count() {
    assert_follows(&["/add_item", "/check_out"], "size", "`shop.size` at 2");
}

#[test]
fn a_reference_has_to_point_to_the_same_row_whatever_its_id_is() {
    for path in ["/pay/id", "/pay/token"] {
        assert_follows(&[path, "/give"], "latest", "`payment.sale` point to the wrong row");
    }
}

#[test]
fn a_count_in_the_only_row_of_a_table_is_no_id() {
    assert_follows(&["/vote"], "vote", ".votes` at 2");
}

#[test]
fn a_request_that_succeeds_may_use_up_an_id() {
    assert!(!race(&["/like"], "sound", 0).contains("-damage"));
}

#[test]
fn a_rank_that_equals_an_id_is_no_reference() {
    assert!(!race(&["/revise/ranked", "/revise/plain"], "sound", 0).contains("serializability"));
}

#[test]
fn giving_up_on_a_lock_fails_a_race_only_if_a_rival_can_have_that_lock() {
    for way in ["impatient in turn", "impatient and refusing", "impatient, polite and refusing", "brief"] {
        assert!(race(&["/revise/plain"], way, 0).contains("soon gives up on a lock"), "{way}");
    }
    for way in ["impatient", "impatient and polite"] {
        assert!(race(&["/revise/plain"], way, 1).contains("`shop.version` at 2"), "{way}");
    }
}

#[test]
fn a_read_may_show_the_cookie_of_either_request_but_both_may_not_have_the_same() {
    assert_follows(&["/fill_cart", "/form"], "guess", "`for` in the reply to `GET /form`");
}

#[test]
fn a_rival_that_is_refused_does_not_take_the_cookie_away_and_may_leave_no_rows() {
    assert!(!race(&["/fill_cart", "/form"], "refusing", 0).contains("-damage"));
    assert!(race(&["/fill_cart", "/form"], "refusing and leaky", 0).contains("hidden-damage"));
}

#[test]
fn a_step_races_with_one_that_needs_its_cookie() {
    assert_follows(&["/fill_cart", "/redeem"], "stale", "`cart.total` at 370");
}

#[test]
fn a_step_races_with_one_that_needs_its_effect_and_is_refused_with_its_cookie() {
    assert_follows(&["/fill_cart", "/form", "/restock/${form}"], "stale", "`shop.stock` at 50");
}

#[test]
fn a_step_races_with_one_that_needs_its_id() {
    assert_follows(&["/fill_cart/by-id", "/cancel/${cart}"], "stale", "`shop.stock` at 50");
}
