//! The page cache of one file: the bytes that programs see, optionally in memory that another process can map.
//!
//! Stores through a mapping pass no system call. So the pages stay beside the shared memory, as the last state that the
//! kernel knows of, and whatever differs from them was stored since.
//!
//! The shared memory of a large file gets each block only when a mapping asks for it. The others are neither compared
//! nor copied for a fork.

use super::pages::{Pages, SECTOR_BYTES, Written};
use super::store::{BLOCK_BYTES, Store, on_host, read_all, write_all};
use rustix::fs::{MemfdFlags, ftruncate, memfd_create};
use rustix::io::Errno;
use std::collections::BTreeSet;
use std::io;
use std::ops::Range;
use std::os::fd::OwnedFd;
use std::sync::Arc;

/// A shorter file is copied into its shared memory at once.
const LARGE_BYTES: usize = 16 << 20;

#[derive(Clone, Default)]
pub(super) struct Cache {
    pages: Pages,
    shared: Option<Shared>,
}

#[derive(Clone)]
struct Shared {
    memory: Arc<OwnedFd>,
    /// Without a writable mapping there is nothing to compare, which saves a pass over the file at each sync.
    takes_stores: bool,
    /// Of so many first blocks, it has only those in `filled`.
    lazy_blocks: usize,
    filled: BTreeSet<usize>,
}

impl Shared {
    /// Those of these blocks that it has.
    fn blocks(&self, blocks: Range<usize>) -> impl Iterator<Item = usize> {
        let filled = self.filled.range(blocks.start..blocks.end.max(blocks.start)).copied();
        filled.chain(blocks.start.max(self.lazy_blocks)..blocks.end)
    }
}

fn blocks_of(bytes: &Range<usize>) -> Range<usize> {
    bytes.start / BLOCK_BYTES..bytes.end.div_ceil(BLOCK_BYTES)
}

/// The part of `bytes` that lies in a block.
fn part_in(block: usize, bytes: &Range<usize>) -> Range<usize> {
    bytes.start.max(block * BLOCK_BYTES)..bytes.end.min((block + 1) * BLOCK_BYTES)
}

/// The host has no memory left: no fault of the simulated disk, and as final as a failed allocation.
fn host_failed<T>(errno: Errno) -> T {
    panic!("the shared memory behind a mapped file failed: {errno}")
}

impl Cache {
    pub(super) fn of(pages: Pages) -> Self {
        Cache { pages, shared: None }
    }

    pub(super) fn len(&self) -> usize {
        self.pages.len()
    }

    /// Without the stores that have not been taken yet.
    pub(super) fn pages(&self) -> &Pages {
        &self.pages
    }

    /// With them.
    pub(super) fn to_pages(&self) -> Pages {
        let mut pages = self.pages.clone();
        self.stores(&(0..self.len())).iter().for_each(|written| pages.share(written));
        pages
    }

    pub(super) fn spill(&mut self, store: &Store) -> io::Result<()> {
        self.pages.spill(store)
    }

    pub(super) fn set_len(&mut self, len: usize) {
        self.pages.set_len(len);
        if let Some(Shared { memory, .. }) = &self.shared {
            on_host(|| ftruncate(memory, len as u64)).unwrap_or_else(host_failed);
        }
    }

    pub(super) fn write(&mut self, written: &Written) {
        self.pages.share(written);
        if let Some(Shared { memory, .. }) = &self.shared {
            write_all(memory, written.offset() as u64, &written.to_vec()).unwrap_or_else(host_failed);
        }
    }

    /// Behind the end there are zeros.
    pub(super) fn read(&self, offset: usize, out: &mut [u8]) {
        let Some(shared) = &self.shared else { return self.pages.read(offset, out) };
        let bytes = offset..offset + out.len();
        for block in blocks_of(&bytes) {
            let Range { start, end } = part_in(block, &bytes);
            let out = &mut out[start - offset..end - offset];
            match shared.blocks(block..block + 1).next() {
                Some(_) => read_all(&shared.memory, start as u64, out).unwrap_or_else(host_failed),
                None => self.pages.read(start, out),
            }
        }
    }

    pub(super) fn to_vec(&self) -> Vec<u8> {
        let mut bytes = vec![0; self.len()];
        self.read(0, &mut bytes);
        bytes
    }

    pub(super) fn hash(&self) -> u64 {
        let (mut hash, mut bytes) = (xxhash_rust::xxh3::Xxh3::new(), vec![0; BLOCK_BYTES.min(self.len())]);
        for offset in (0..self.len()).step_by(BLOCK_BYTES) {
            bytes.truncate(self.len() - offset);
            self.read(offset, &mut bytes);
            hash.update(&bytes);
        }
        hash.digest()
    }

    pub(super) fn is_shared(&self) -> bool {
        self.shared.is_some()
    }

    /// True if its shared memory has some blocks only after [`Cache::fill`].
    pub(super) fn is_lazy(&self) -> bool {
        self.shared.as_ref().is_some_and(|it| it.filled.len() < it.lazy_blocks)
    }

    /// The memory that holds the bytes from now on.
    pub(super) fn share(&mut self, is_writable: bool) -> io::Result<Arc<OwnedFd>> {
        if let Some(shared) = &mut self.shared {
            shared.takes_stores |= is_writable;
            return Ok(shared.memory.clone());
        }
        let memory = Arc::new(on_host(|| memfd_create("seedstorm-file", MemfdFlags::CLOEXEC))?);
        on_host(|| ftruncate(&memory, self.len() as u64))?;
        let (lazy_blocks, filled) = (self.len().div_ceil(BLOCK_BYTES), BTreeSet::new());
        self.shared = Some(Shared { memory: memory.clone(), takes_stores: is_writable, lazy_blocks, filled });
        if self.len() < LARGE_BYTES {
            self.fill(&memory, 0..self.len());
        }
        Ok(memory)
    }

    /// Puts the blocks with these bytes into `memory`, if that is still its own.
    pub(super) fn fill(&mut self, memory: &Arc<OwnedFd>, bytes: Range<usize>) {
        let Some(shared) = self.shared.as_mut().filter(|it| Arc::ptr_eq(&it.memory, memory)) else { return };
        let blocks = blocks_of(&bytes);
        for block in blocks.start..blocks.end.min(shared.lazy_blocks) {
            if shared.filled.insert(block) && !self.pages.is_blank(block) {
                let part = part_in(block, &(0..self.pages.len()));
                let mut bytes = vec![0; part.len()];
                self.pages.read(part.start, &mut bytes);
                write_all(memory, part.start as u64, &bytes).unwrap_or_else(host_failed);
            }
        }
    }

    /// Later stores through old mappings reach the file no more.
    pub(super) fn unshare(&mut self) {
        self.shared = None;
    }

    /// The runs of sectors within `pages` that were stored to since the last call.
    pub(super) fn take_stores(&mut self, pages: &Range<usize>) -> Vec<Written> {
        let stores = self.stores(pages);
        stores.iter().for_each(|written| self.pages.share(written));
        stores
    }

    fn stores(&self, pages: &Range<usize>) -> Vec<Written> {
        let Some(shared) = self.shared.as_ref().filter(|it| it.takes_stores) else { return Vec::new() };
        let (mut stores, mut new, mut old) = (Vec::new(), vec![0; BLOCK_BYTES], vec![0; BLOCK_BYTES]);
        let bytes = pages.start..self.len().min(pages.end);
        // A run ends at each multiple of the block's size from the first page on, whichever blocks it has.
        let window = |at: usize| at.saturating_sub(bytes.start) / BLOCK_BYTES;
        let ends = |block: usize| [block * BLOCK_BYTES, (block + 1) * BLOCK_BYTES - 1];
        let windows = shared.blocks(blocks_of(&bytes)).flat_map(ends).map(window);
        for offset in BTreeSet::from_iter(windows).into_iter().map(|it| bytes.start + it * BLOCK_BYTES) {
            let len = BLOCK_BYTES.min(bytes.end.saturating_sub(offset));
            self.read(offset, &mut new[..len]);
            self.pages.read(offset, &mut old[..len]);
            let sectors = new[..len].chunks(SECTOR_BYTES).zip(old[..len].chunks(SECTOR_BYTES));
            let differs: Vec<bool> = sectors.map(|(new, old)| new != old).collect();
            let mut start = 0;
            for run in differs.chunk_by(|one, next| one == next) {
                let end = len.min(start + run.len() * SECTOR_BYTES);
                if run[0] {
                    stores.push(Written::new(offset + start, &new[start..end]));
                }
                start = end;
            }
        }
        stores
    }
}
