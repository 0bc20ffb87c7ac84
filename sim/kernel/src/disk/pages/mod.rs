//! The bytes of a file: a base that lies in a file of the host, and over it the pages that have changed. A page that is
//! full of zeros takes no memory.
//!
//! Stores begin with files that are mostly empty or large, and a crash point keeps a copy of the whole disk. A page
//! that is written as a whole is copied once: what is live, what waits for a sync and what is durable share it.
//!
//! | module | what it holds |
//! |---|---|
//! | `base` | the blocks below the pages, and how pages become blocks |

mod base;

use super::store::ABANDON_RUN;
pub(super) use super::store::SECTOR_BYTES;
use base::Base;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;
use std::sync::Arc;

pub(super) const PAGE_BYTES: usize = 4096;
static ZEROS: [u8; PAGE_BYTES] = [0; PAGE_BYTES];

/// Of `PAGE_BYTES` bytes; `None` is full of zeros.
type Page = Option<Arc<[u8]>>;

#[derive(Clone, Default)]
pub(super) struct Pages {
    len: usize,
    base: Option<Arc<Base>>,
    /// What the base holds from here on was cut off.
    base_len: usize,
    /// By their numbers. Whatever a page holds behind the end of the file is zeros.
    changed: BTreeMap<usize, Page>,
}

/// The bytes of one write, cut where the file's pages begin.
#[derive(Clone)]
pub(super) struct Written {
    offset: usize,
    head: Vec<u8>,
    whole: Vec<Page>,
    tail: Vec<u8>,
}

impl Written {
    pub(super) fn new(offset: usize, bytes: &[u8]) -> Self {
        let (head, rest) = bytes.split_at(bytes.len().min(offset.next_multiple_of(PAGE_BYTES) - offset));
        let (whole, tail) = rest.as_chunks::<PAGE_BYTES>();
        let whole: Vec<Page> =
            whole.iter().map(|page| (*page != ZEROS).then(|| Arc::<[u8]>::from(page.as_slice()))).collect();
        Written { offset, head: head.to_vec(), whole, tail: tail.to_vec() }
    }

    pub(super) fn offset(&self) -> usize {
        self.offset
    }

    pub(super) fn len(&self) -> usize {
        self.head.len() + self.whole.len() * PAGE_BYTES + self.tail.len()
    }

    pub(super) fn end(&self) -> usize {
        self.offset + self.len()
    }

    pub(super) fn to_vec(&self) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(self.len());
        bytes.extend_from_slice(&self.head);
        for page in &self.whole {
            bytes.extend_from_slice(page.as_deref().unwrap_or(ZEROS.as_slice()));
        }
        bytes.extend_from_slice(&self.tail);
        bytes
    }
}

/// Where `len` bytes from `offset` on lie: a page's number, the place in it, and the part of the bytes.
fn parts(offset: usize, len: usize) -> impl Iterator<Item = (usize, Range<usize>, Range<usize>)> {
    let end = offset + len;
    let touched = if len == 0 { 0..0 } else { offset / PAGE_BYTES..end.div_ceil(PAGE_BYTES) };
    touched.map(move |page| {
        let begin = page * PAGE_BYTES;
        let (from, to) = (offset.max(begin), end.min(begin + PAGE_BYTES));
        (page, from - begin..to - begin, from - offset..to - offset)
    })
}

impl Pages {
    pub(super) fn len(&self) -> usize {
        self.len
    }

    /// Cuts off what is behind `len`, or adds zeros up to there.
    pub(super) fn set_len(&mut self, len: usize) {
        if len < self.len {
            self.changed.split_off(&len.div_ceil(PAGE_BYTES));
            if let Some(Some(last)) = self.changed.get_mut(&(len / PAGE_BYTES)) {
                Arc::make_mut(last)[len % PAGE_BYTES..].fill(0);
            }
            self.base_len = self.base_len.min(len);
        }
        self.len = len;
    }

    /// Makes the file longer if that is needed.
    pub(super) fn write(&mut self, offset: usize, bytes: &[u8]) {
        if !bytes.is_empty() {
            self.len = self.len.max(offset + bytes.len());
        }
        for (number, place, part) in parts(offset, bytes.len()) {
            if let Some(Some(page)) = self.changed.get_mut(&number) {
                Arc::make_mut(page)[place].copy_from_slice(&bytes[part]);
                continue;
            }
            let mut page = ZEROS;
            self.read(number * PAGE_BYTES, &mut page);
            page[place].copy_from_slice(&bytes[part]);
            self.set_page(number, (page != ZEROS).then(|| page.as_slice().into()));
        }
    }

    fn set_page(&mut self, number: usize, page: Page) {
        if page.is_some() || number * PAGE_BYTES < self.base_len {
            self.changed.insert(number, page);
        } else {
            self.changed.remove(&number);
        }
    }

    /// The same without a copy of whole pages.
    pub(super) fn share(&mut self, written: &Written) {
        let Written { offset, head, whole, tail } = written;
        self.write(*offset, head);
        let begin = offset + head.len();
        let end = begin + whole.len() * PAGE_BYTES;
        if !whole.is_empty() {
            self.len = self.len.max(end);
            (begin / PAGE_BYTES..).zip(whole).for_each(|(number, page)| self.set_page(number, page.clone()));
        }
        self.write(end, tail);
    }

    /// Behind the end there are zeros. If the base cannot be read, the run ends without a verdict.
    pub(super) fn read(&self, offset: usize, out: &mut [u8]) {
        if let Err(error) = self.try_read(offset, out) {
            let reason = format!("a prepared disk cannot be read: {error}");
            ABANDON_RUN.get().and_then(|abandon| abandon(&reason)).expect(&reason);
        }
    }

    fn try_read(&self, offset: usize, out: &mut [u8]) -> io::Result<()> {
        for (number, place, part) in parts(offset, out.len()) {
            match self.changed.get(&number) {
                Some(Some(page)) => out[part].copy_from_slice(&page[place]),
                Some(None) => out[part].fill(0),
                None => self.read_base(offset + part.start, &mut out[part])?,
            }
        }
        Ok(())
    }

    /// Where `other` has not the bytes that these have. Bytes that agree by chance do not split a range.
    pub(super) fn differences(&self, other: &Pages) -> Vec<Range<usize>> {
        const CHANCE_BYTES: usize = 16;
        let mut ranges: Vec<Range<usize>> = Vec::new();
        let mut add = |range: Range<usize>| match ranges.last_mut() {
            Some(last) if range.start <= last.end + CHANCE_BYTES => last.end = range.end,
            _ => ranges.push(range),
        };
        let common = self.len.min(other.len);
        let has_one_base = self.base.as_ref().map(Arc::as_ptr) == other.base.as_ref().map(Arc::as_ptr);
        let alike = if has_one_base { self.base_len.min(other.base_len) } else { 0 };
        let unlike = self.base_len.max(other.base_len);
        let below = parts(alike, unlike - alike).map(|(number, ..)| number);
        let suspects =
            BTreeSet::from_iter(self.changed.keys().chain(other.changed.keys()).copied().chain(below));
        for number in suspects.range(..common.div_ceil(PAGE_BYTES)) {
            if let [Some(Some(own)), Some(Some(others))] = [self, other].map(|it| it.changed.get(number))
                && Arc::ptr_eq(own, others)
            {
                continue;
            }
            let (start, mut own, mut others) = (number * PAGE_BYTES, ZEROS, ZEROS);
            self.read(start, &mut own);
            other.read(start, &mut others);
            if own != others {
                let pairs = (start..common).zip(own.iter().zip(&others));
                pairs.filter(|(_, (own, others))| own != others).for_each(|(at, _)| add(at..at + 1));
            }
        }
        if common < self.len {
            add(common..self.len);
        }
        ranges
    }

    #[cfg(test)]
    fn to_vec(&self) -> Vec<u8> {
        let mut bytes = vec![0; self.len];
        self.read(0, &mut bytes);
        bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::store::{BLOCK_BYTES, Store, uses};
    use crate::rng::{Purpose, Rng};

    #[test]
    fn whole_pages_are_shared_until_one_is_changed() {
        let written = Written::new(PAGE_BYTES, &[7; PAGE_BYTES]);
        let (mut live, mut durable) = (Pages::default(), Pages::default());
        live.share(&written);
        durable.share(&written);
        assert_eq!(written.whole[0].as_ref().map(Arc::strong_count), Some(3));
        live.write(PAGE_BYTES, &[8]);
        assert_eq!((live.to_vec()[PAGE_BYTES], durable.to_vec()[PAGE_BYTES], written.to_vec()[0]), (8, 7, 7));
    }

    #[test]
    fn differences_are_what_was_overwritten_or_cut_off() {
        let mut old = Pages::default();
        old.write(0, &[7; 3 * PAGE_BYTES]);
        let mut new = old.clone();
        assert!(old.differences(&new).is_empty());
        new.write(PAGE_BYTES - 2, &[1, 7, 7, 1]);
        new.set_len(2 * PAGE_BYTES);
        assert_eq!(old.differences(&new), [PAGE_BYTES - 2..PAGE_BYTES + 2, 2 * PAGE_BYTES..3 * PAGE_BYTES]);
    }

    #[test]
    fn zeros_take_no_pages() {
        let mut pages = Pages::default();
        pages.share(&Written::new(100, &[0; 3 * PAGE_BYTES]));
        assert_eq!(pages.len(), 100 + 3 * PAGE_BYTES);
        assert!(pages.changed.is_empty());
    }

    #[test]
    fn they_hold_what_a_vector_would() {
        let mut rng = Rng::new(1, Purpose::Disk);
        let mut below = |most: usize| usize::try_from(rng.below(most as u64)).unwrap();
        let (mut pages, mut bytes, store) = (Pages::default(), Vec::new(), Store::in_memory());
        let mut earlier = (pages.clone(), bytes.clone());
        for round in (1..=255).cycle().take(2000) {
            let scale = [PAGE_BYTES, BLOCK_BYTES][below(2)];
            let (offset, len) = (below(4 * scale), 1 + below(2 * scale));
            match below(12) {
                0..4 => assert!(pages.spill(&store).is_ok() && pages.changed.is_empty()),
                4 => earlier = (pages.clone(), bytes.clone()),
                _ => {}
            }
            if below(3) == 0 {
                pages.set_len(offset);
                bytes.resize(offset, 0);
            } else {
                let byte = if below(4) == 0 { 0 } else { round };
                let written = Written::new(offset, &vec![byte; len]);
                assert!(written.to_vec() == vec![byte; len], "round {round}");
                if below(2) == 0 {
                    pages.write(offset, &written.to_vec());
                } else {
                    pages.share(&written);
                }
                bytes.resize(bytes.len().max(offset + len), 0);
                bytes[offset..offset + len].fill(byte);
            }
            assert!(pages.to_vec() == bytes, "round {round}");
            assert!(earlier.0.to_vec() == earlier.1, "round {round}");
            let mut mended = earlier.1.clone();
            mended.resize(bytes.len(), 0);
            for range in pages.differences(&earlier.0) {
                mended[range.clone()].copy_from_slice(&bytes[range]);
            }
            assert!(mended == bytes, "round {round}");
            let counted: usize = pages.count_used(0..bytes.len().div_ceil(SECTOR_BYTES)).map(|it| it.1).sum();
            assert_eq!(counted, uses(&bytes).filter(|it| *it).count(), "round {round}");
            let mut some = vec![round; len];
            pages.read(offset, &mut some);
            let there = bytes.get(offset..).unwrap_or_default();
            let there = &there[..there.len().min(len)];
            assert!(some.starts_with(there) && some[there.len()..].iter().all(|byte| *byte == 0));
        }
    }
}
