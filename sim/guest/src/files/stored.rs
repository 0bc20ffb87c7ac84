//! Regular files and directories, on the disk or in the read-only layer.

use super::File;
use crate::abi::{Mount, OrErrno, Result, Status, Stop, fail};
use crate::fs::{Content, LaterCopy, watches};
use crate::host::Blob;
use crate::memory::Backing;
use kernel::disk::{Mapping, OpenFile};
use std::cell::{Cell, OnceCell, RefCell};
use std::ffi::OsString;
use std::io::{self, SeekFrom};
use std::os::fd::AsFd;
use std::path::PathBuf;

fn seek(position: &Cell<u64>, len: u64, to: SeekFrom) -> Result {
    let new = match to {
        SeekFrom::Start(offset) => Some(offset),
        SeekFrom::Current(by) => position.get().checked_add_signed(by),
        SeekFrom::End(by) => len.checked_add_signed(by),
    };
    position.set(new.filter(|new| new.cast_signed() >= 0).or_errno(libc::EINVAL)?);
    Ok(position.get())
}

pub(crate) struct DiskFile {
    pub(crate) file: OpenFile,
    pub(crate) opened_as: PathBuf,
    pub(crate) mount: Mount,
}

impl DiskFile {
    fn read_with(&self, len: u64, read: impl FnOnce(&mut [u8]) -> io::Result<usize>) -> Result<Vec<u8>> {
        let mut bytes = vec![0; len.min(self.file.size_bytes()?) as usize];
        let count = read(&mut bytes)?;
        bytes.truncate(count);
        Ok(bytes)
    }

    /// For a shared mapping. Its blob may lack bytes that the program has not touched.
    pub(crate) fn lazy_backing(&self) -> Result<Backing> {
        self.backing_of(self.file.map_lazily(false)?)
    }

    fn backing_of(&self, mapping: Mapping) -> Result<Backing> {
        let stat = self.file.stat()?;
        let memory = mapping.as_fd().try_clone_to_owned().map_err(Stop::host("duplicate a descriptor"))?;
        let (name, blob) = (self.opened_as.clone(), Some(Blob::whole(memory.into(), stat.size)));
        Ok(Backing { name, blob, ino: stat.ino, on_disk: Some(mapping), is_memory: true })
    }
}

impl File for DiskFile {
    fn name(&self) -> PathBuf {
        self.file.path().unwrap_or_else(|| format!("{} (deleted)", self.opened_as.display()).into())
    }

    fn status(&self) -> Result<Status> {
        Ok(Status::stored(self.file.stat()?, self.mount.device))
    }

    fn read(&self, len: u64) -> Result<Vec<u8>> {
        self.read_with(len, |bytes| self.file.read(bytes))
    }

    fn write(&self, bytes: &[u8]) -> Result<usize> {
        Ok(self.file.write(bytes).inspect(|_| watches::tell_of(&self.file, libc::IN_MODIFY))?)
    }

    fn read_at(&self, offset: u64, len: u64) -> Result<Vec<u8>> {
        self.read_with(len, |bytes| self.file.pread(offset, bytes))
    }

    fn write_at(&self, offset: u64, bytes: &[u8]) -> Result<usize> {
        Ok(self.file.pwrite(offset, bytes).inspect(|_| watches::tell_of(&self.file, libc::IN_MODIFY))?)
    }

    fn seek(&self, to: SeekFrom) -> Result {
        Ok(self.file.seek(to)?)
    }

    fn unread_bytes(&self) -> Result<usize> {
        Ok(self.file.size_bytes()?.saturating_sub(self.seek(SeekFrom::Current(0))?) as usize)
    }

    fn backing(&self) -> Result<Backing> {
        self.backing_of(self.file.map(false)?)
    }

    fn on_disk(&self) -> Option<&OpenFile> {
        Some(&self.file)
    }
}

pub(crate) struct ReadOnlyFile {
    pub(crate) path: PathBuf,
    pub(crate) status: Status,
    pub(crate) content: Content,
    pub(crate) position: Cell<u64>,
    pub(crate) copy: LaterCopy,
    pub(crate) mount: Mount,
    /// On a shared volume, the opening that holds its locks.
    pub(crate) locker: OnceCell<OpenFile>,
}

impl ReadOnlyFile {
    /// The file on the disk, once somebody has changed it.
    pub(crate) fn moved(&self) -> Option<DiskFile> {
        Some(DiskFile { file: self.copy.get()?.clone(), opened_as: self.path.clone(), mount: self.mount })
    }
}

impl File for ReadOnlyFile {
    fn name(&self) -> PathBuf {
        self.moved().map_or_else(|| self.path.clone(), |copy| copy.name())
    }

    fn status(&self) -> Result<Status> {
        self.moved().map_or(Ok(self.status), |copy| copy.status())
    }

    fn read(&self, len: u64) -> Result<Vec<u8>> {
        self.read_at(self.position.get(), len)
            .inspect(|bytes| self.position.update(|at| at + bytes.len() as u64))
    }

    fn read_at(&self, offset: u64, len: u64) -> Result<Vec<u8>> {
        self.moved().map_or_else(|| self.content.read(offset, len), |copy| copy.read_at(offset, len))
    }

    fn seek(&self, to: SeekFrom) -> Result {
        seek(&self.position, self.status()?.size, to)
    }

    fn unread_bytes(&self) -> Result<usize> {
        Ok(self.status()?.size.saturating_sub(self.position.get()) as usize)
    }

    fn backing(&self) -> Result<Backing> {
        if let Some(copy) = self.moved() {
            return copy.backing();
        }
        Ok(Backing {
            name: self.name(),
            blob: Some(self.content.blob()?),
            ino: self.status.ino,
            ..Backing::default()
        })
    }
}

#[derive(Default)]
pub(crate) struct Directory {
    pub(crate) opened_as: PathBuf,
    pub(crate) status: Status,
    /// `None` if only the read-only layer had it when it was opened.
    pub(crate) file: Option<OpenFile>,
    /// As they were when the first was read.
    pub(crate) entries: RefCell<Vec<(OsString, Status)>>,
    pub(crate) position: Cell<u64>,
}

impl Directory {
    /// Where it is now: it may have been renamed, or removed.
    pub(crate) fn path(&self) -> Result<PathBuf> {
        self.file.as_ref().map_or_else(|| Some(self.opened_as.clone()), OpenFile::path).or_errno(libc::ENOENT)
    }
}

impl File for Directory {
    fn name(&self) -> PathBuf {
        self.path().unwrap_or_else(|_| self.opened_as.clone())
    }

    fn status(&self) -> Result<Status> {
        let Some(file) = &self.file else { return Ok(self.status) };
        let now = Status::stored(file.stat()?, self.status.file_system);
        Ok(if now.ino == self.status.ino { now } else { Status { ino: self.status.ino, links: 1, ..now } })
    }

    fn read(&self, _: u64) -> Result<Vec<u8>> {
        fail(libc::EISDIR)
    }

    fn read_at(&self, _: u64, len: u64) -> Result<Vec<u8>> {
        self.read(len)
    }

    fn seek(&self, to: SeekFrom) -> Result {
        seek(&self.position, 0, to)
    }

    fn on_disk(&self) -> Option<&OpenFile> {
        self.file.as_ref()
    }
}
