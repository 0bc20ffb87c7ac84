//! Reads of a set that may be only one page of a longer list. A full page says nothing about what it lacks.

use super::{Datum, Groups, Op};

/// A list that stops growing at another length has lost writes, unless newer elements push older ones out.
const USUAL_SIZES: [i128; 13] = [10, 15, 20, 25, 30, 40, 50, 100, 200, 250, 500, 1000, 10_000];
/// Reads of fewer elements are equally long by chance.
const SMALLEST: usize = 5;

/// The key under which the call of a read counts the rows that its client leaves out, since no client has added them.
pub const IGNORED_ROWS: &str = "ignored";

fn elements(read: &Op) -> &[Datum] {
    read.list().unwrap_or_default()
}

/// The length of a full page, if the reads look like pages.
pub(super) fn page_size(reads: &[&Op], adds: &Groups<'_>) -> Option<usize> {
    let size = reads.iter().map(|read| elements(read).len()).max().filter(|size| *size >= SMALLEST)?;
    let slides = |run: &[&Op]| run.windows(2).filter(|it| has_newer(it[1], it[0], adds)).nth(1).is_some();
    let is_usual = [0, ignored(reads.last()?)]
        .iter()
        .any(|more| USUAL_SIZES.contains(&more.saturating_add(size as i128)));
    (is_usual || reads.split(|read| !is_full(read, size)).any(slides)).then_some(size)
}

pub(super) fn is_full(read: &Op, page_size: usize) -> bool {
    elements(read).len() == page_size
}

/// Whether a read has an element that was added after `earlier` had ended.
pub(super) fn has_newer(read: &Op, earlier: &Op, adds: &Groups<'_>) -> bool {
    elements(read)
        .iter()
        .filter_map(|element| adds.get(element)?.first())
        .any(|add| add.begin_ns > earlier.done())
}

/// Whether a read is in the order of the adds, and has older and newer elements than `missing`. No page has such a hole.
pub(super) fn has_a_hole_at(read: &Op, missing: &Datum, adds: &Groups<'_>) -> bool {
    let add_of = |element| adds.get(element).and_then(|all| all.first().copied());
    let (Some(own), all) = (add_of(missing), Vec::from_iter(elements(read).iter().filter_map(add_of))) else {
        return false;
    };
    let precedes = |one: &Op, other: &Op| one.done() < other.begin_ns;
    let is_in_order = all.is_sorted_by(|one, next| !precedes(next, one))
        || all.is_sorted_by(|one, next| !precedes(one, next));
    // By name, 10 to 19 follow 1, and that looks like the order of the adds too.
    let name_of = |element: &Datum| format!("{element:?}");
    let (names, name) = (Vec::from_iter(elements(read).iter().map(name_of)), name_of(missing));
    let is_by_name = names.is_sorted() || names.iter().rev().is_sorted();
    let is_outside = names.iter().all(|it| *it < name) || names.iter().all(|it| *it > name);
    is_in_order
        && !(is_by_name && is_outside)
        && all.iter().any(|it| precedes(it, own))
        && all.iter().any(|it| precedes(own, it))
}

fn ignored(read: &Op) -> i128 {
    let Datum::Map(pairs) = &read.call.value else { return 0 };
    let count = pairs.iter().find(|(key, _)| key.name() == Some(IGNORED_ROWS));
    count.and_then(|(_, count)| count.integer()).map_or(0, i128::from)
}
