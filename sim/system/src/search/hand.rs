//! Choices that are independent of each other, and still meet in every pair soon.
//!
//! Each choice goes round a deck of its own, one card for each turn. No two decks have a common divisor in their sizes.
//! So by the Chinese remainder theorem, decks of m and n cards show every pair within any m × n turns in a row.

use rt::sim::rng::Rng;

/// The choices of one turn. They must be made in the same order in every turn.
pub(super) struct Hand {
    turn: u64,
    sizes: Vec<u64>,
}

impl Hand {
    pub(super) fn new(turn: u64) -> Self {
        Hand { turn, sizes: Vec::new() }
    }

    /// A deck that needs more cards repeats its first options, so the likeliest come first.
    pub(super) fn deal<T: Clone>(&mut self, options: &[T]) -> Option<T> {
        self.deal_from(0, options)
    }

    /// The same where turn 0 has a later card.
    pub(super) fn deal_from<T: Clone>(&mut self, first: u64, options: &[T]) -> Option<T> {
        let count = Some(options.len() as u64).filter(|count| *count > 0)?;
        let divides_another = |divisor| self.sizes.iter().any(|other| other.is_multiple_of(divisor));
        let size =
            (count..).find(|size| !(2..=*size).any(|it| size.is_multiple_of(it) && divides_another(it)))?;
        self.sizes.push(size);
        options.get(((self.turn % size + first) % size % count) as usize).cloned()
    }
}

/// A number in `low..=high`, where each doubling is as likely as any other. Floats would differ between hosts.
pub(super) fn magnitude(rng: &mut Rng, low: u64, high: u64) -> u64 {
    let (high, low) = (high.max(1), low.min(high).max(1));
    let from = low << rng.below(u64::from((high / low).ilog2()));
    rng.between(from, if from * 4 > high { high } else { from * 2 - 1 })
}

/// The item with this number in a list that repeats, and how often it has come before.
pub(super) fn in_turn<T: Copy + PartialEq>(list: &[T], number: u64) -> Option<(T, u64)> {
    let (rounds, place) = (number.checked_div(list.len() as u64)?, (number % list.len() as u64) as usize);
    let count = |part: &[T]| part.iter().filter(|other| **other == list[place]).count() as u64;
    Some((list[place], rounds * count(list) + count(&list[..place])))
}
