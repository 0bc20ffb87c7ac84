//! Operations that were not answered: each may take effect at any time after its call, or never.

use super::Specification;
use super::timeline::Item;
use crate::sort::SharedSort;
use std::collections::BTreeMap;

/// Which of them took effect, as bits by number.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Used(Vec<u64>);

impl Used {
    pub(super) fn has(&self, number: usize) -> bool {
        self.0.get(number / 64).is_some_and(|word| word >> (number % 64) & 1 == 1)
    }

    pub(super) fn with(&self, number: usize) -> Used {
        let mut words = self.0.clone();
        words.resize(words.len().max(number / 64 + 1), 0);
        words[number / 64] |= 1 << (number % 64);
        Used(words)
    }

    pub(super) fn is_within(&self, other: &Used) -> bool {
        let word = |place| other.0.get(place).copied().unwrap_or(0);
        self.0.iter().enumerate().all(|(place, mine)| mine & !word(place) == 0)
    }
}

/// The unanswered operations on an object, numbered in the order of their calls.
pub(super) struct Unanswered {
    /// Their places.
    pub(super) places: Vec<usize>,
    /// For each, the one before it that leaves the same state: that one is used first.
    twins: Vec<Option<usize>>,
    /// Numbers of those that do not overwrite.
    changing: Vec<usize>,
    /// Numbers of those that overwrite, and after which one of `changing` changes something.
    enabling: Vec<usize>,
}

impl Unanswered {
    pub(super) fn new<S: Specification>(
        specification: &S,
        items: &[Item<'_, S>],
        mut places: Vec<usize>,
    ) -> Self {
        places.shared_sort_by_key(|place| (items[*place].begin_ns, items[*place].id));
        let mut last = BTreeMap::new();
        let twin = |(number, place): (usize, &usize)| {
            items[*place].leaves.as_ref().and_then(|state| last.insert(state, number))
        };
        let twins = places.iter().enumerate().map(twin).collect();
        let (changing, overwriting): (Vec<usize>, Vec<usize>) =
            (0..places.len()).partition(|number| items[places[*number]].leaves.is_none());
        let enables = |number: &usize| {
            let left = items[places[*number]].leaves.as_ref();
            let changes = |state, other: &usize| items[places[*other]].changes(specification, state);
            left.is_some_and(|state| changing.iter().any(|other| changes(state, other)))
        };
        let enabling = overwriting.into_iter().filter(enables).collect();
        Unanswered { places, twins, changing, enabling }
    }

    /// Those of the first `called` that do not overwrite.
    pub(super) fn changing(&self, called: usize) -> &[usize] {
        &self.changing[..self.changing.partition_point(|number| *number < called)]
    }

    /// Leaves the numbers that may be used now, once each: of the first `called`, not in `used`, and of
    /// those that leave the same state only the first.
    pub(super) fn keep_usable(&self, numbers: &mut Vec<usize>, called: usize, used: &Used) {
        if !self.changing(called).is_empty() {
            numbers.extend(self.changing(called).iter().chain(&self.enabling));
        }
        // This is in the inner loop of the search, where the shared sort would allocate.
        numbers.sort_unstable();
        numbers.dedup();
        let is_next = |number: usize| self.twins[number].is_none_or(|twin| used.has(twin));
        numbers.retain(|number| *number < called && !used.has(*number) && is_next(*number));
    }
}
