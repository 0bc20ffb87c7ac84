//! Container images as a machine's root. An archive is merged into the user's cache, where all processes map one file.

use super::node::{Content, Node};
use super::questions::Question;
use crate::host::{Blob, Identity, memory_file};
use crate::inputs::note_read;
use parking_lot::Mutex;
use rustix::fs::{StatVfsMountFlags, fstatvfs};
use seedstorm_rootfs::{Archive, Cache, ImageError, Kind, Layers, RootFs, cache_directory};
use std::collections::BTreeMap;
use std::fs::{File, Metadata};
use std::io::{self, Seek};
use std::path::Path;
use std::sync::Arc;

pub(crate) struct Image {
    pub(crate) files: RootFs,
    /// Of the file that holds them.
    metadata: Metadata,
}

/// Without a cache that takes it, each process holds the image in memory.
fn merged(archive: File) -> Result<RootFs, ImageError> {
    if let Some(cache) = cache_directory().and_then(|_| Cache::open().ok()) {
        match cache.of_archive(archive.try_clone()?) {
            // It may be the cache's disk that is at fault.
            Err(ImageError::Unreadable(_)) => {}
            other => return other.map(|(_, files)| files),
        }
    }
    let mut layers = Layers::new(memory_file()?);
    Archive::open(archive)?.merge(&mut layers)?;
    RootFs::open(layers.finish()?)
}

/// Linux maps no code from a file system that is mounted with `noexec`.
fn executable(files: RootFs) -> Result<RootFs, ImageError> {
    let mut stored = &**files.file();
    if !fstatvfs(stored).is_ok_and(|it| it.f_flag.contains(StatVfsMountFlags::NOEXEC)) {
        return Ok(files);
    }
    let mut copy = memory_file()?;
    stored.rewind()?;
    io::copy(&mut stored, &mut copy)?;
    RootFs::open(copy)
}

impl Image {
    /// An archive, or an image that is merged already. That is no input of a run: its digest stands for it.
    pub(crate) fn open(path: &Path) -> Result<Arc<Image>, ImageError> {
        static OPENED: Mutex<BTreeMap<Identity, Arc<Image>>> = Mutex::new(BTreeMap::new());
        let is_merged = RootFs::is_in(&File::open(path)?);
        if !is_merged {
            note_read(path);
            Question::note(|| Question::Bytes(path.into()));
        }
        let (file, mut opened) = (File::open(path)?, OPENED.lock());
        let identity = Identity::of(&file.metadata()?, 0);
        if let Some(image) = opened.get(&identity) {
            return Ok(image.clone());
        }
        let files = executable(if is_merged { RootFs::open(file)? } else { merged(file)? })?;
        let image = Image { metadata: files.file().metadata()?, files };
        Ok(opened.entry(identity).or_insert(Arc::new(image)).clone())
    }

    pub(super) fn get(&self, path: &Path) -> Option<Node> {
        let entry = self.files.get(path)?;
        Some(match entry.kind {
            Kind::Directory => Node::Directory,
            Kind::Link(ref target) => Node::Link(target.into()),
            Kind::File { offset, len, modified_s } => {
                let identity = Some(Identity::of(&self.metadata, offset));
                let blob = Blob { file: self.files.file().clone(), offset, len, identity };
                Node::File { content: Content::Blob(blob), mode: entry.mode, modified_s }
            }
        })
    }
}
