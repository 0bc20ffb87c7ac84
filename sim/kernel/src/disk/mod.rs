//! A Linux file system on a disk that loses what a power loss may take, and breaks on demand.
//!
//! | module | what it holds |
//! |---|---|
//! | `model` | the models of what survives a power loss |
//! | `errno`, `caller`, `stat`, `counters` | errors, credentials, and what can be learnt about inodes and disks |
//! | `store` | a file of the host that holds the blocks of prepared disks |
//! | `pages`, `cache` | the bytes of a file, and the memory that another process can map |
//! | `content` | one file: its durable image, its live one, the writes between them, its bad sectors |
//! | `inode`, `journal`, `locks` | inodes, their changes that are not durable, advisory locks |
//! | `snapshot`, `snapshot_bytes` | a copy of all files, also for another process |
//! | `fault` | what can be injected, and what is in force |
//! | `sparing` | which files a power loss is to spare, as an experiment |
//! | `image` | the whole disk: the system calls, writeback, the crash point |
//! | `view`, `file`, `handle` | the disk and its open files as one incarnation of a machine sees them |
//! | `volume`, `mounted`, `window` | file systems that machines share, and where each has them |
//! | `world` | which disk a task writes to, its faults, what is done to it from outside |
//!
//! [`Disk`] and [`OpenFile`] offer Linux's system calls, with its flags and its error numbers. A crash keeps the live
//! image: the page cache survives the process. A power loss goes back to the durable image and adds a seeded part of
//! the other changes, torn at the file's sector borders, as far as the [`DiskModel`] allows.
//!
//! **Damage spares the youngest.** A sector that rots, cannot be read any more or is hit by a stray write
//! became durable before the last sync of its file that made anything durable. What that last sync made
//! durable is never hit: after a power loss a rotten last write cannot be told from a torn one by
//! anybody, and no system can be asked to.
//!
//! Leaves out: a cache of clean pages (damage shows at the next read), devices, what flows through a
//! pipe, extended attributes, and waiting for a lock.

mod cache;
mod caller;
mod content;
mod counters;
mod errno;
mod fault;
mod file;
mod handle;
mod image;
mod inode;
mod journal;
mod locks;
mod model;
mod mounted;
mod pages;
mod snapshot;
mod snapshot_bytes;
mod sparing;
mod stat;
mod store;
mod view;
mod volume;
mod window;
mod world;

pub use caller::Caller;
pub use counters::Counters;
pub use fault::DiskFault;
pub use file::{Mapping, OpenFile};
pub use handle::{At, Disk};
use image::Image;
pub use locks::{LockKind, LockOwner, RecordLock};
pub use model::DiskModel;
pub(crate) use mounted::Mounted;
use parking_lot::{Mutex, MutexGuard};
pub use snapshot::{Snapshot, SnapshotEntry};
#[doc(hidden)]
pub use sparing::{Spared, Sparing};
pub use stat::{Entry, FileKind, SetTime, Stat};
use std::sync::Arc;
#[doc(hidden)]
pub(crate) use store::ABANDON_RUN;
pub use store::Store;
use tokio::sync::Notify;
pub(crate) use volume::FIRST_SHARED_INODE;

/// The disk of one machine, whoever runs on it.
#[derive(Clone)]
pub(crate) struct DiskState(Arc<Shared>);

struct Shared {
    image: Mutex<Image>,
    /// Told when a fault ends.
    mended: Notify,
}

impl DiskState {
    pub(crate) fn lock(&self) -> MutexGuard<'_, Image> {
        self.0.image.lock()
    }

    fn identity(&self) -> usize {
        Arc::as_ptr(&self.0).addr()
    }
}

/// What the disks of new machines are like.
pub(crate) struct NewDisks {
    seed: u64,
    model: DiskModel,
    spill: Option<Store>,
}

impl NewDisks {
    pub(crate) fn new(seed: u64) -> Self {
        NewDisks { seed, model: DiskModel::default(), spill: None }
    }

    pub(crate) fn make(&self) -> DiskState {
        let mut image = Image::new(self.model, self.seed);
        image.spill_to(self.spill.clone());
        DiskState(Arc::new(Shared { image: Mutex::new(image), mended: Notify::new() }))
    }
}
