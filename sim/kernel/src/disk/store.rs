//! A file of the host that holds the bytes of simulated files, in blocks. It is read when a program asks for them, and
//! each read is checked: the file may be damaged at any moment.

use crate::host::dispatch::intercept;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::fs::File;
use std::io;
use std::os::fd::AsFd;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, OnceLock};
use xxhash_rust::xxh3::xxh3_64;

/// Writes tear, and sectors go bad, at this size.
pub(super) const SECTOR_BYTES: usize = 512;
pub(super) const BLOCK_BYTES: usize = 64 << 10;

/// Ends the current run without a verdict, if there is one. A simulation sets it, since the bytes of a disk lie below
/// the world and must not know it.
pub(crate) static ABANDON_RUN: OnceLock<fn(&str) -> Option<()>> = OnceLock::new();

/// Makes a system call of the kernel's own, which the code of a machine would be refused.
pub(super) fn on_host<T>(call: impl FnOnce() -> T) -> T {
    let was_intercepted = intercept(false);
    let output = call();
    intercept(was_intercepted);
    output
}

pub(super) fn write_all(file: impl AsFd, mut offset: u64, mut bytes: &[u8]) -> rustix::io::Result<()> {
    while !bytes.is_empty() {
        let count = on_host(|| rustix::io::retry_on_intr(|| rustix::io::pwrite(&file, bytes, offset)))?;
        (offset, bytes) = (offset + count as u64, &bytes[count..]);
    }
    Ok(())
}

/// Behind the end there are zeros.
pub(super) fn read_all(file: impl AsFd, mut offset: u64, mut out: &mut [u8]) -> rustix::io::Result<()> {
    while !out.is_empty() {
        match on_host(|| rustix::io::retry_on_intr(|| rustix::io::pread(&file, &mut *out, offset)))? {
            0 => break,
            count => (offset, out) = (offset + count as u64, &mut out[count..]),
        }
    }
    out.fill(0);
    Ok(())
}

/// For each sector, whether it holds more than zeros.
pub(super) fn uses(bytes: &[u8]) -> impl Iterator<Item = bool> {
    bytes.chunks(SECTOR_BYTES).map(|sector| *sector != [0; SECTOR_BYTES][..sector.len()])
}

/// Up to `BLOCK_BYTES` of a file, which zeros follow. The default has nothing but those, and takes no room.
#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Block {
    pub(super) at: u64,
    pub(super) len: u32,
    /// How many of its sectors hold more than zeros. Damage aims at those, and must not read a whole disk for that.
    pub(super) used: u8,
    hash: [u8; 8],
}

impl Block {
    /// `put` stores the bytes, and says where.
    pub(super) fn of(bytes: &[u8], put: impl FnOnce(&[u8]) -> io::Result<u64>) -> io::Result<Block> {
        match uses(bytes).map(u8::from).sum() {
            0 => Ok(Block::default()),
            used => Ok(Block {
                at: put(bytes)?,
                len: bytes.len() as u32,
                used,
                hash: xxh3_64(bytes).to_le_bytes(),
            }),
        }
    }
}

/// A file of the host with the blocks of disks. Clones share it.
#[derive(Clone)]
pub struct Store(Arc<Opened>);

struct Opened {
    file: File,
    /// Of what this process has appended.
    end: AtomicU64,
    name: Mutex<Option<PathBuf>>,
    /// Most reads are shorter than a block, and follow each other.
    last: Mutex<(Block, Vec<u8>)>,
}

impl Store {
    /// Its `name` is removed if it turns out to be damaged, so that nobody else finds it.
    pub fn new(file: File, name: Option<PathBuf>) -> Self {
        Store(Arc::new(Opened { file, end: AtomicU64::new(0), name: name.into(), last: Mutex::default() }))
    }

    #[cfg(test)]
    pub(super) fn in_memory() -> Self {
        Store::new(rustix::fs::memfd_create("store", rustix::fs::MemfdFlags::CLOEXEC).unwrap().into(), None)
    }

    pub(super) fn is(&self, other: &Store) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }

    /// Takes the place of `old` if it fits there, so nobody may need that any more.
    pub(super) fn replace(&self, old: Block, bytes: &[u8]) -> io::Result<u64> {
        let fits = bytes.len() <= old.len as usize;
        let at = if fits { old.at } else { self.0.end.fetch_add(bytes.len() as u64, Relaxed) };
        Ok(write_all(&self.0.file, at, bytes).map(|()| at)?)
    }

    /// From `offset` within a block on.
    pub(super) fn read(&self, block: Block, offset: usize, out: &mut [u8]) -> io::Result<()> {
        out.fill(0);
        if offset >= block.len as usize {
            return Ok(());
        }
        let (known, bytes) = &mut *self.0.last.lock();
        if *known != block {
            *known = Block::default();
            bytes.resize(block.len as usize, 0);
            read_all(&self.0.file, block.at, bytes)?;
            if xxh3_64(bytes).to_le_bytes() != block.hash {
                self.0
                    .name
                    .lock()
                    .take()
                    .into_iter()
                    .for_each(|name| _ = on_host(|| rustix::fs::unlink(name)));
                return Err(io::Error::other("its file on the host is damaged, and will be made again"));
            }
            *known = block;
        }
        let len = out.len().min(bytes.len() - offset);
        out[..len].copy_from_slice(&bytes[offset..offset + len]);
        Ok(())
    }
}
