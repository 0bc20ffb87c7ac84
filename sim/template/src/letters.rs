//! Random text of small letters and digits.
//!
//! Drawing a megabyte takes milliseconds, which would make its request late. So a long text begins with letters of its
//! own and goes on with a piece of a pool, in which nothing repeats.

use crate::random::Random;
use std::sync::LazyLock;

/// Longest random text.
pub(super) const LETTERS_MAX: u64 = 1 << 20;
const LETTERS: &[u8; 36] = b"abcdefghijklmnopqrstuvwxyz0123456789";
/// Letters of a text that are drawn for it.
const OWN: u64 = 1_024;
/// Letters from one random number.
const AT_ONCE: u64 = 10;

static POOL: LazyLock<String> = LazyLock::new(|| {
    let mut pool = String::new();
    draw(&mut pool, 2 * LETTERS_MAX, &mut Random::new(0, 0));
    pool
});

/// Fills the pool now if texts of this length need it.
pub(super) fn prepare(most: u64) {
    if most > OWN {
        LazyLock::force(&POOL);
    }
}

/// Adds from `least` to `most` letters.
pub(super) fn write(out: &mut String, least: u64, most: u64, random: &mut Random) {
    let length = least + if least < most { random.below(most - least + 1) } else { 0 };
    out.reserve(length as usize);
    draw(out, length.min(OWN), random);
    if length > OWN {
        let from = random.below(LETTERS_MAX);
        out.push_str(&POOL[from as usize..(from + length - OWN) as usize]);
    }
}

fn draw(out: &mut String, length: u64, random: &mut Random) {
    let mut digits = 0;
    for place in 0..length {
        if place % AT_ONCE == 0 {
            digits = random.below(u64::MAX);
        }
        out.push(char::from(LETTERS[(digits % LETTERS.len() as u64) as usize]));
        digits /= LETTERS.len() as u64;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn long_texts_differ_and_do_not_repeat_themselves() {
        let [one, other] = [1, 2].map(|stream| {
            let mut text = String::new();
            write(&mut text, LETTERS_MAX, LETTERS_MAX, &mut Random::new(1, stream));
            text
        });
        assert_eq!(one.len() as u64, LETTERS_MAX);
        assert!(one[..16] != other[..16] && one[2_000..2_016] != other[2_000..2_016]);
        assert_eq!(one.as_bytes().chunks(16).collect::<BTreeSet<_>>().len(), one.len() / 16);
        assert_eq!(one.bytes().collect::<BTreeSet<_>>().len(), LETTERS.len());
    }
}
