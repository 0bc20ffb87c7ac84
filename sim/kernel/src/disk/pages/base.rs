//! The blocks below the changed pages of a file. They take no memory, and copies of the file share them.

use super::{PAGE_BYTES, Pages};
use crate::disk::store::{BLOCK_BYTES, Block, SECTOR_BYTES, Store, uses};
use std::collections::BTreeSet;
use std::io;
use std::ops::Range;
use std::sync::Arc;

const BLOCK_PAGES: usize = BLOCK_BYTES / PAGE_BYTES;
const BLOCK_SECTORS: usize = BLOCK_BYTES / SECTOR_BYTES;

/// No other base of this process has the same places in the store, and one that is shared never changes.
pub(super) struct Base {
    store: Store,
    blocks: Vec<Block>,
}

impl Pages {
    /// `None` if the blocks are not those of a file of this length.
    pub(crate) fn on(store: &Store, blocks: Vec<Block>, len: usize) -> Option<Pages> {
        let fits = blocks.len() == len.div_ceil(BLOCK_BYTES)
            && blocks.iter().all(|it| it.len as usize <= BLOCK_BYTES);
        let base = Some(Arc::new(Base { store: store.clone(), blocks }));
        fits.then(|| Pages { len, base, base_len: len, ..Pages::default() })
    }

    /// Within one block.
    pub(super) fn read_base(&self, offset: usize, out: &mut [u8]) -> io::Result<()> {
        let (within, behind) = out.split_at_mut(self.base_len.saturating_sub(offset).min(out.len()));
        behind.fill(0);
        let Some(base) = self.base.as_ref().filter(|_| !within.is_empty()) else { return Ok(()) };
        base.store.read(base.blocks[offset / BLOCK_BYTES], offset % BLOCK_BYTES, within)
    }

    /// The block of this number, if the file has there what that says.
    fn unchanged(&self, number: usize) -> Option<Block> {
        let start = number * BLOCK_BYTES;
        let block = self.base.as_ref().filter(|_| start < self.base_len).map(|base| base.blocks[number]);
        let is_covered =
            self.changed.range(number * BLOCK_PAGES..(number + 1) * BLOCK_PAGES).next().is_some();
        let is_cut = block.is_some_and(|block| start + block.len as usize > self.base_len);
        (!is_covered && !is_cut).then(|| block.unwrap_or_default())
    }

    /// True if a block is known to hold only zeros.
    pub(crate) fn is_blank(&self, number: usize) -> bool {
        self.unchanged(number).is_some_and(|block| block.len == 0)
    }

    fn to_block(&self, number: usize, put: impl FnOnce(&[u8]) -> io::Result<u64>) -> io::Result<Block> {
        if self.is_blank(number) {
            return Ok(Block::default());
        }
        let mut bytes = vec![0; BLOCK_BYTES.min(self.len - number * BLOCK_BYTES)];
        self.try_read(number * BLOCK_BYTES, &mut bytes)?;
        Block::of(&bytes, put)
    }

    /// Hands all bytes to `put`, as [`Block::of`] does.
    pub(crate) fn to_blocks(&self, mut put: impl FnMut(&[u8]) -> io::Result<u64>) -> io::Result<Vec<Block>> {
        (0..self.len.div_ceil(BLOCK_BYTES)).map(|number| self.to_block(number, &mut put)).collect()
    }

    /// Moves the changed pages out of memory. They stay there if that fails.
    pub(crate) fn spill(&mut self, store: &Store) -> io::Result<()> {
        if self.changed.is_empty() {
            return Ok(());
        }
        let count = self.len.div_ceil(BLOCK_BYTES);
        let Some(base) = self.base.as_mut().and_then(Arc::get_mut).filter(|it| it.store.is(store)) else {
            let blocks = self.to_blocks(|bytes| store.replace(Block::default(), bytes))?;
            *self = Pages::on(store, blocks, self.len).expect("a block for each part of the file");
            return Ok(());
        };
        base.blocks.truncate(self.base_len.div_ceil(BLOCK_BYTES));
        base.blocks.resize(count, Block::default());
        let cut = Some(self.base_len / BLOCK_BYTES).filter(|it| *it < count && self.unchanged(*it).is_none());
        for number in BTreeSet::from_iter(self.changed.keys().map(|page| page / BLOCK_PAGES).chain(cut)) {
            let old = *self.own_block(number);
            *self.own_block(number) = self.to_block(number, |bytes| store.replace(old, bytes))?;
        }
        self.base_len = self.len;
        self.changed.clear();
        Ok(())
    }

    fn own_block(&mut self, number: usize) -> &mut Block {
        &mut self.base.as_mut().and_then(Arc::get_mut).expect("a base that is not shared").blocks[number]
    }

    /// Those of some sectors that hold more than zeros.
    pub(crate) fn used(&self, sectors: Range<usize>) -> Vec<usize> {
        let mut bytes = vec![0; sectors.len() * SECTOR_BYTES];
        self.read(sectors.start * SECTOR_BYTES, &mut bytes);
        sectors.zip(uses(&bytes)).filter_map(|(sector, is_used)| is_used.then_some(sector)).collect()
    }

    /// The sectors, cut where blocks begin, and how many of each part are used. It reads no whole, unchanged block.
    pub(crate) fn count_used(&self, sectors: Range<usize>) -> impl Iterator<Item = (Range<usize>, usize)> {
        (sectors.start / BLOCK_SECTORS..sectors.end.div_ceil(BLOCK_SECTORS)).map(move |number| {
            let first = number * BLOCK_SECTORS;
            let part = sectors.start.max(first)..sectors.end.min(first + BLOCK_SECTORS);
            let is_within = |it: &Block| part.start == first && it.len as usize <= part.len() * SECTOR_BYTES;
            let known = self.unchanged(number).filter(is_within);
            (part.clone(), known.map_or_else(|| self.used(part).len(), |block| block.used.into()))
        })
    }
}
