//! A range of a real file that a guest can map: a file of the host, a member of an image, or shared memory.

use crate::abi::{Result, Stop};
use rustix::fs::{MemfdFlags, memfd_create};
use std::fs::{File, Metadata};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::sync::Arc;

/// Equal for blobs with the same bytes, as far as a cache needs to know.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Identity([u64; 4], [i64; 2]);

impl Identity {
    pub(crate) fn of(file: &Metadata, offset: u64) -> Self {
        Identity([file.dev(), file.ino(), file.len(), offset], [file.ctime(), file.ctime_nsec()])
    }
}

#[derive(Clone)]
pub(crate) struct Blob {
    pub(crate) file: Arc<File>,
    /// A multiple of the page size.
    pub(crate) offset: u64,
    pub(crate) len: u64,
    /// `None` if its bytes may change.
    pub(crate) identity: Option<Identity>,
}

/// The name of the memory files that change while a world runs, so that each branch needs copies of them. Those of the
/// kernel's disks begin with it too.
pub(super) const CHANGING: &str = "seedstorm-file";

/// One that does not change once it is filled.
pub(crate) fn memory_file() -> io::Result<File> {
    named_memory_file("seedstorm")
}

pub(super) fn named_memory_file(name: &str) -> io::Result<File> {
    // Linux knows the flag from 6.3 on, and can be set to demand it.
    let file = memfd_create(name, MemfdFlags::CLOEXEC | MemfdFlags::EXEC);
    Ok(file.or_else(|_| memfd_create(name, MemfdFlags::CLOEXEC))?.into())
}

impl Blob {
    pub(crate) fn whole(file: File, len: u64) -> Self {
        Blob { file: Arc::new(file), offset: 0, len, identity: None }
    }

    /// Memory that guests share, and store to.
    pub(crate) fn shared(len: u64) -> Result<Self> {
        Blob::sized(named_memory_file(CHANGING), len)
    }

    pub(super) fn zeroed(len: u64) -> Result<Self> {
        Blob::sized(memory_file(), len)
    }

    fn sized(file: io::Result<File>, len: u64) -> Result<Self> {
        let file = file.and_then(|file| file.set_len(len).map(|()| file));
        Ok(Blob::whole(file.map_err(Stop::host("create shared memory"))?, len))
    }

    pub(crate) fn of(bytes: &[u8]) -> Result<Self> {
        let blob = Blob::zeroed(bytes.len() as u64)?;
        blob.file.write_all_at(bytes, 0).map_err(Stop::host("fill shared memory"))?;
        Ok(blob)
    }

    /// Fewer than `len` bytes only at its end.
    pub(crate) fn read(&self, offset: u64, len: u64) -> Result<Vec<u8>> {
        let mut bytes = vec![0; len.min(self.len.saturating_sub(offset)) as usize];
        let read = self.file.read_exact_at(&mut bytes, self.offset.saturating_add(offset));
        read.map(|()| bytes).map_err(Stop::host("read a file"))
    }
}
