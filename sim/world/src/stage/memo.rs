//! What detours have shown, for all forks of one worker. It is only a cache: whoever finds nothing in it makes the detour.
//!
//! It is a file in memory without a name, since detours see secrets. An entry is its key, its length and its bytes.

use rt::sim::outside;
use rustix::fs::{MemfdFlags, memfd_create};
use std::fs::File;
use std::os::unix::fs::FileExt;
use std::sync::OnceLock;

/// Beyond this it begins anew.
const MOST_BYTES: u64 = 96 << 20;
const HEAD_BYTES: u64 = 16;

/// Only one fork of a worker runs at a time, so it needs no lock.
#[doc(hidden)]
pub struct Memo(Option<File>);

static SHARED: OnceLock<Memo> = OnceLock::new();

/// The place and the length of the bytes of a key, or else the end of the last entry.
fn find(file: &File, key: u64) -> Result<(u64, u64), u64> {
    let (mut place, mut head) = (0, [0; HEAD_BYTES as usize]);
    while file.read_exact_at(&mut head, place).is_ok() && head != [0; HEAD_BYTES as usize] {
        let head = u128::from_le_bytes(head);
        let length = head as u64;
        if (head >> 64) as u64 == key {
            return Ok((place + HEAD_BYTES, length));
        }
        place += HEAD_BYTES + length;
    }
    Err(place)
}

impl Memo {
    fn new() -> Self {
        Memo(outside(|| memfd_create("memo", MemfdFlags::CLOEXEC)).ok().map(File::from))
    }

    /// From now on, the forks of this process have one together.
    pub fn share_with_forks() {
        SHARED.get_or_init(Memo::new);
    }

    /// A process that runs simulations side by side has none.
    pub fn shared() -> Option<&'static Memo> {
        SHARED.get()
    }

    pub fn get(&self, key: u64) -> Option<Vec<u8>> {
        let file = self.0.as_ref()?;
        outside(|| {
            let (place, length) = find(file, key).ok()?;
            let mut bytes = vec![0; length as usize];
            file.read_exact_at(&mut bytes, place).ok().map(|()| bytes)
        })
    }

    /// A fork may be killed at any moment, so the head is written last, and what has none is cut off.
    pub fn put(&self, key: u64, bytes: &[u8]) {
        let (Some(file), length) = (&self.0, bytes.len() as u64) else { return };
        outside(|| {
            let Err(end) = find(file, key) else { return };
            let place = if end + length > MOST_BYTES { 0 } else { end };
            let head = (u128::from(key) << 64 | u128::from(length)).to_le_bytes();
            let written = file.set_len(place).and_then(|()| file.write_all_at(bytes, place + HEAD_BYTES));
            // An entry that is missing costs only time.
            let _ = written.and_then(|()| file.write_all_at(&head, place));
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_that_was_broken_off_is_never_found_and_a_full_memo_begins_anew() {
        let memo = Memo::new();
        memo.put(1, b"one");
        memo.0.as_ref().unwrap().write_all_at(&[7; 100], 2 * HEAD_BYTES + 3).unwrap();
        memo.put(2, b"two");
        assert_eq!([1, 2, 3].map(|key| memo.get(key)), [Some(b"one".into()), Some(b"two".into()), None]);
        memo.put(3, &vec![0; MOST_BYTES as usize]);
        assert_eq!([1, 3].map(|key| memo.get(key).is_some()), [false, true]);
    }
}
