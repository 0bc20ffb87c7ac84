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

fn ignored(read: &Op) -> i128 {
    let Datum::Map(pairs) = &read.call.value else { return 0 };
    let count = pairs.iter().find(|(key, _)| key.name() == Some(IGNORED_ROWS));
    count.and_then(|(_, count)| count.integer()).map_or(0, i128::from)
}
