//! The operator's chores, each under faults that land inside it.

use super::swept::assert_held;
use seedstorm::Plan;
use storm::run::{Keep, run};

/// A plan of three workers with these knobs, and a power loss at the coverage point `aim`, holds and reaches `points`.
fn holds(knobs: &str, aim: &str, points: &[&str]) {
    let text = format!(
        "scenario = \"storm\"\nseed = 1\nduration_ms = 5000\n[knobs]\npartitions = 2\noperations_per_second = 20\n{knobs}\n\
         [[fault]]\nkind = \"power_loss\"\nnodes = [\"@point:{aim}\"]\nat_ms = 0\nfor_ms = 700\n"
    );
    let result = run(Plan::from_toml(&text).unwrap(), Keep::default(), String::new()).unwrap().result;
    assert_held(&result);
    assert_eq!(result.faults[0].fired, 1, "{aim}");
    for point in points {
        assert!(result.reached.get(&format!("operator: {point}")).is_some_and(|count| *count > 0), "{point}");
    }
}

#[test]
fn one_member_joins_while_another_leaves_and_comes_back() {
    holds(
        "join_at_ms = 1000\nleave_at_ms = 1200\nreturns = 1\nfirst_victim = 1",
        "change: two sets of voters decide together",
        &["a member joined", "a member left", "a removed machine came back"],
    );
}

#[test]
fn dead_members_are_removed_or_replaced_and_a_living_one_moves() {
    holds(
        "workers = 4\nleave_at_ms = 1000\nleaves_dead = 1\nreplace_at_ms = 1500\nmove_at_ms = 2000",
        "life: a node was given an id",
        &["a dead member was removed", "a member was replaced from another address", "a member moved"],
    );
}

#[test]
fn an_announced_member_waits_for_the_upgrade_and_is_withdrawn() {
    holds(
        "first_format = 1\nupgrade_at_ms = 500\nannounce_at_ms = 0",
        "gateway: a request was forwarded to another node",
        &["an upgrade began under load", "a member that never ran was removed"],
    );
}

#[test]
fn a_backup_survives_the_loss_of_its_source() {
    holds(
        "backup_at_ms = 2000\nrecord_bytes = 32000\ncache_kib = 16",
        "backup: a node began to send a group",
        &["a backup was taken under load"],
    );
}
