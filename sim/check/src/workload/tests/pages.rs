//! Lists with pages, and losses that only look like them.

use super::kinds;
use crate::workload::Consistency;

/// What is found when a read follows every third add, and `shown` makes it of all that were added.
fn verdict(adds: usize, call: &str, shown: impl Fn(&[usize]) -> Vec<usize>) -> String {
    let all = Vec::from_iter(1..=adds);
    let step = |added: &usize| match added % 3 {
        1.. if *added < adds => format!("add {added}"),
        _ => {
            format!("add {added}, read {call} = {}", format!("{:?}", shown(&all[..*added])).replace(',', ""))
        }
    };
    let operations = Vec::from_iter(all.iter().map(step)).join(",");
    let [eventual, strict] = [Consistency::Eventual, Consistency::Linearizable]
        .map(|consistency| kinds(&operations, |it| (it.may_be_paged, it.consistency) = (true, consistency)));
    assert_eq!(eventual, strict);
    assert_eq!(kinds(&operations, |_| {}), if eventual.is_empty() { "" } else { "lost-write" });
    eventual
}

fn newest(size: usize) -> impl Fn(&[usize]) -> Vec<usize> {
    move |all| all.iter().rev().take(size).copied().collect()
}

fn oldest(size: usize) -> impl Fn(&[usize]) -> Vec<usize> {
    move |all| all.iter().take(size).copied().collect()
}

#[test]
fn what_a_full_page_lacks_is_not_called_lost() {
    assert_eq!(verdict(25, "", newest(25)), "");
    for adds in 26..70 {
        assert_eq!(verdict(adds, "", newest(25)), "undecided");
        assert_eq!(verdict(adds, "", newest(12)), "undecided");
        assert_eq!(verdict(adds, "", oldest(20)), "undecided");
        assert_eq!(verdict(adds, "{:ignored 1}", oldest(19)), "undecided");
    }
}

#[test]
fn a_loss_is_still_a_loss() {
    let without_one = |all: &[usize]| Vec::from_iter(all.iter().copied().filter(|it| *it != 7));
    for adds in 20..70 {
        assert_eq!(verdict(adds, "", without_one), "lost-write");
        assert_eq!(
            verdict(adds, "", |all| all.get(9..).filter(|it| !it.is_empty()).unwrap_or(all).to_vec()),
            "lost-write"
        );
        assert_eq!(verdict(adds, "", oldest(19)), "lost-write");
    }
    assert_eq!(verdict(60, "", |all| newest(25)(&without_one(all))), "lost-write undecided");
}

#[test]
fn a_hole_is_a_loss_unless_the_list_is_sorted_by_name() {
    let without_three = |all: &[usize]| Vec::from_iter(all.iter().copied().filter(|it| !(4..7).contains(it)));
    assert_eq!(verdict(13, "", without_three), "lost-write");
    let by_name = |all: &[usize]| {
        let mut all = all.to_vec();
        all.sort_by_key(usize::to_string);
        oldest(10)(&all)
    };
    assert_eq!(verdict(30, "", by_name), "undecided");
}
