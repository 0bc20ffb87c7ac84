//! The operations on one object, arranged for the search: what is under way at each answer.

use super::Specification;
use super::unanswered::Unanswered;
use crate::history::{Operation, Outcome};
use crate::sort::SharedSort;

/// Answered operations under way at one moment, at most: they are kept as bits.
pub(super) const MAX_PENDING: u32 = u128::BITS;

/// An operation that may have taken effect.
pub(super) struct Item<'a, S: Specification> {
    pub(super) client: u32,
    pub(super) id: u64,
    pub(super) begin_ns: u64,
    /// `u64::MAX` without an answer.
    pub(super) end_ns: u64,
    pub(super) call: &'a S::Call,
    pub(super) answer: Option<&'a S::Answer>,
    /// It changes no state.
    pub(super) observes: bool,
    /// The state that it leaves whatever there was, if it overwrites.
    pub(super) leaves: Option<S::State>,
}

impl<'a, S: Specification> Item<'a, S> {
    /// What the search needs to know of an operation; `None` if it can tell nothing.
    pub(super) fn of(specification: &S, operation: &'a Operation<S::Call, S::Answer>) -> Option<Self> {
        let Operation { client, id, begin_ns, end_ns, call, outcome } = operation;
        let answer = match outcome {
            Outcome::Ok(answer) => Some(answer),
            Outcome::Rejected(_) => return None,
            Outcome::Unknown(_) => None,
        };
        let observes = specification.only_observes(call, answer);
        // What changes nothing and was not answered has no trace.
        if answer.is_none() && observes {
            return None;
        }
        let overwrites = !observes && specification.overwrites(call, answer);
        let leaves = overwrites.then(|| specification.step(&specification.initial(), call, answer)).flatten();
        let end_ns = answer.and(*end_ns).unwrap_or(u64::MAX);
        Some(Item { client: *client, id: *id, begin_ns: *begin_ns, end_ns, call, answer, observes, leaves })
    }

    /// The state after it, if it may be answered so in `state`.
    pub(super) fn after(&self, specification: &S, state: &S::State) -> Option<S::State> {
        match &self.leaves {
            Some(left) => Some(left.clone()),
            None => specification.step(state, self.call, self.answer),
        }
    }

    /// True if it may be answered so in `state`, and leaves another one.
    pub(super) fn changes(&self, specification: &S, state: &S::State) -> bool {
        self.after(specification, state).is_some_and(|after| after != *state)
    }
}

/// An answer, and what may come before it.
pub(super) struct Level {
    /// Place of the operation that was answered.
    pub(super) item: usize,
    /// Its bit.
    pub(super) due: u128,
    /// Answered operations called before this answer and not answered before it, in the order of their
    /// calls, each after the number of the bit that is its own while it is under way.
    pub(super) pending: Vec<(u32, usize)>,
    /// How many of them were called after the answer before this one.
    called: usize,
    /// Bits of those that only observe.
    pub(super) observers: u128,
    /// Bits of those that overwrite.
    pub(super) overwriters: u128,
    /// How many of the unanswered operations were called before this answer.
    pub(super) unanswered: usize,
}

impl Level {
    /// What was called after the answer before this one.
    pub(super) fn newly_called(&self) -> &[(u32, usize)] {
        &self.pending[self.pending.len() - self.called..]
    }

    /// Those of the pending operations whose bits are among these, with their places.
    pub(super) fn under_way(&self, bits: u128) -> impl Iterator<Item = (u128, usize)> {
        let pending = if bits == 0 { &[][..] } else { &self.pending };
        pending.iter().map(|(slot, place)| (1 << slot, *place)).filter(move |(bit, _)| bits & bit != 0)
    }
}

/// All operations on an object.
pub(super) struct Timeline<'s, 'a, S: Specification> {
    pub(super) specification: &'s S,
    pub(super) items: Vec<Item<'a, S>>,
    /// In the order of the answers.
    pub(super) levels: Vec<Level>,
    /// By place: the level of its answer.
    pub(super) answers: Vec<usize>,
    pub(super) unanswered: Unanswered,
}

impl<'s, 'a, S: Specification> Timeline<'s, 'a, S> {
    /// `None` if more than [`MAX_PENDING`] operations overlap.
    pub(super) fn new(specification: &'s S, items: Vec<Item<'a, S>>) -> Option<Self> {
        let (answered, unanswered) = (0..items.len()).partition(|place| items[*place].answer.is_some());
        let unanswered = Unanswered::new(specification, &items, unanswered);
        let levels = levels(&items, answered, &unanswered.places)?;
        let mut answers = vec![usize::MAX; items.len()];
        levels.iter().enumerate().for_each(|(number, level)| answers[level.item] = number);
        Some(Timeline { specification, items, levels, answers, unanswered })
    }
}

fn levels<S: Specification>(
    items: &[Item<'_, S>],
    mut answered: Vec<usize>,
    unanswered: &[usize],
) -> Option<Vec<Level>> {
    answered.shared_sort_by_key(|place| (items[*place].begin_ns, items[*place].id));
    let mut calls = answered.clone().into_iter().peekable();
    answered.shared_sort_by_key(|place| (items[*place].end_ns, items[*place].begin_ns, items[*place].id));
    let mut free = u128::MAX;
    let (mut observers, mut overwriters, mut called_unanswered) = (0, 0, 0);
    let mut pending: Vec<(u32, usize)> = Vec::new();
    let mut levels = Vec::with_capacity(answered.len());
    for item in answered {
        // An answer that lies before its own call is taken as if it came with it. Moments that are equal are
        // concurrent.
        let answered_ns = items[item].end_ns.max(items[item].begin_ns);
        let before = pending.len();
        while let Some(called) = calls.next_if(|place| items[*place].begin_ns <= answered_ns) {
            let slot = free.trailing_zeros();
            free &= free.checked_sub(1)?;
            observers |= u128::from(items[called].observes) << slot;
            overwriters |= u128::from(items[called].leaves.is_some()) << slot;
            pending.push((slot, called));
        }
        let called = pending.len() - before;
        let later = unanswered[called_unanswered..].iter();
        called_unanswered += later.take_while(|place| items[**place].begin_ns <= answered_ns).count();
        // It was called at or before its answer, so it is among them.
        let (slot, _) = pending.iter().copied().find(|(_, place)| *place == item)?;
        let (due, unanswered, pending_now) = (1 << slot, called_unanswered, pending.clone());
        levels.push(Level { item, due, pending: pending_now, called, observers, overwriters, unanswered });
        pending.retain(|(_, place)| *place != item);
        (free, observers, overwriters) = (free | due, observers & !due, overwriters & !due);
    }
    Some(levels)
}
