//! Random numbers that follow from a seed alone.

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

/// One of the many streams of a seed.
#[derive(Clone, Debug)]
pub struct Random(ChaCha8Rng);

impl Random {
    /// Streams of one seed have nothing to do with each other.
    pub fn new(seed: u64, stream: u64) -> Self {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        random.set_stream(stream);
        Self(random)
    }

    /// From 0 up to, but not including, 1.
    pub fn share(&mut self) -> f64 {
        (self.0.next_u64() >> 11) as f64 / (1_u64 << 53) as f64
    }

    /// A whole number below `end`; 0 if that is 0.
    pub fn below(&mut self, end: u64) -> u64 {
        // The bias towards small numbers is far below anything that load would show.
        self.0.next_u64().checked_rem(end).unwrap_or(0)
    }
}

/// Texts of up to `most` pieces, which stand between the tildes of `pieces`. They are the same in every run.
#[cfg(test)]
pub(crate) fn texts(pieces: &str, most: u64) -> impl Iterator<Item = String> {
    let (pieces, mut random) = (Vec::from_iter(pieces.split('~')), Random::new(1, 0));
    std::iter::repeat_with(move || {
        (0..random.below(most + 1)).map(|_| pieces[random.below(pieces.len() as u64) as usize]).collect()
    })
}
