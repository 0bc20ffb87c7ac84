//! Merging the layers of an image. Their contents go to one file as they come, and their names to its index.

use crate::flat::{Entry, Index, Kind, PAGE, absolute};
use crate::{ARCHITECTURE, ImageError};
use serde::Deserialize;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, Read};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use tar::EntryType;

/// Of all layers together, once they are decompressed.
pub const MOST_BYTES: u64 = 16 << 30;
/// Of one image.
pub const MOST_LAYERS: usize = 256;
pub(crate) const MOST_FILES: usize = 1_000_000;
/// Of all paths and targets together, which every process holds in memory.
const MOST_NAME_BYTES: usize = 256 << 20;
const LONGEST_PATH: usize = 4096;
/// What may stand between the contents of two members. `tar` reads long names and attributes into memory.
pub(crate) const MOST_HEADER_BYTES: u64 = 1 << 20;

/// Reads no more than it is allowed, and then fails.
pub(crate) struct Rationed<'a, R> {
    pub(crate) inner: R,
    pub(crate) allowed: &'a Cell<u64>,
}

impl<R: Read> Read for Rationed<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let len = self.inner.read(buffer)?;
        let left = self.allowed.get().checked_sub(len as u64);
        self.allowed.set(left.ok_or_else(|| io::Error::other("a member's header is longer than 1 MiB"))?);
        Ok(len)
    }
}

/// As much of a configuration as a root needs.
#[derive(Deserialize)]
struct Configuration {
    architecture: String,
    config: Option<Defaults>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Defaults {
    env: Option<Vec<String>>,
}

/// An image that is being merged.
pub struct Layers {
    file: File,
    /// Where the next contents go.
    end: u64,
    /// Each with the number of the layer that it comes from.
    entries: BTreeMap<PathBuf, (usize, Entry)>,
    index: Index,
    layer: usize,
    read_bytes: u64,
    name_bytes: usize,
    buffer: Vec<u8>,
}

impl Layers {
    /// Begins in an empty file.
    pub fn new(file: File) -> Self {
        Layers {
            file,
            end: PAGE,
            entries: BTreeMap::new(),
            index: Index { configuration: Vec::new(), environment: Vec::new(), entries: Vec::new() },
            layer: 0,
            read_bytes: 0,
            name_bytes: 0,
            buffer: vec![0; 1 << 17],
        }
    }

    /// Takes the image's configuration, which errors call `name`.
    ///
    /// # Errors
    /// If it is malformed, or for another processor.
    pub fn configure(&mut self, name: &str, json: Vec<u8>) -> Result<(), ImageError> {
        let Configuration { architecture, config } =
            serde_json::from_slice(&json).map_err(|error| ImageError::Malformed(name.into(), error))?;
        if architecture != ARCHITECTURE {
            return Err(ImageError::OtherPlatform);
        }
        self.index.environment = config.and_then(|defaults| defaults.env).unwrap_or_default();
        self.index.configuration = json;
        Ok(())
    }

    /// Lays a tar archive over the others. It may be compressed with gzip or zstd.
    ///
    /// # Errors
    /// If it is damaged or past the limits, or the file cannot be written.
    pub fn add(&mut self, mut stored: impl BufRead) -> Result<(), ImageError> {
        self.layer += 1;
        if self.layer > MOST_LAYERS {
            return Err(ImageError::TooLarge);
        }
        let inner: Box<dyn Read + '_> = match stored.fill_buf()? {
            [0x1f, 0x8b, ..] => Box::new(flate2::bufread::MultiGzDecoder::new(stored)),
            // The second is a frame that decoders skip.
            [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => {
                Box::new(zstd::Decoder::with_buffer(stored)?)
            }
            _ => Box::new(stored),
        };
        let allowed = Cell::new(MOST_HEADER_BYTES);
        for member in tar::Archive::new(Rationed { inner, allowed: &allowed }).entries()? {
            let mut member = member?;
            let header_bytes = MOST_HEADER_BYTES - allowed.get();
            self.read_bytes = self.read_bytes.saturating_add(member.size()).saturating_add(header_bytes);
            if self.read_bytes > MOST_BYTES {
                return Err(ImageError::TooLarge);
            }
            allowed.set(member.size());
            self.apply(&mut member)?;
            io::copy(&mut member, &mut io::sink())?;
            allowed.set(MOST_HEADER_BYTES);
        }
        Ok(())
    }

    fn apply(&mut self, member: &mut tar::Entry<'_, impl Read>) -> Result<(), ImageError> {
        let (path, target) =
            (absolute(&member.path()?), member.link_name()?.unwrap_or_default().into_owned());
        if path.as_os_str().len().max(target.as_os_str().len()) > LONGEST_PATH {
            return Err(ImageError::TooLarge);
        }
        let header = member.header();
        let owner =
            [header.uid(), header.gid()].map(|id| id.ok().and_then(|id| id.try_into().ok()).unwrap_or(0));
        let mode = header.mode().unwrap_or(0o755) & 0o7777;
        let of = |kind| Some(Entry { kind, mode, owner });
        let entry = match (
            path.file_name().and_then(|name| name.to_str()?.strip_prefix(".wh.")),
            header.entry_type(),
        ) {
            (Some(hidden), _) => {
                self.remove_older(&path.with_file_name(if hidden == ".wh..opq" { "" } else { hidden }));
                None
            }
            (None, EntryType::Directory) => of(Kind::Directory),
            (None, EntryType::Symlink) => of(Kind::Link(target.into())),
            (None, EntryType::Link) => self.entries.get(&absolute(&target)).map(|(_, entry)| entry.clone()),
            (None, EntryType::Regular | EntryType::Continuous | EntryType::GNUSparse) => {
                let (modified_s, len) = (header.mtime()?, member.size());
                of(Kind::File { offset: self.keep(member, len)?, len, modified_s })
            }
            _ => None,
        };
        for parent in path.ancestors().skip(1) {
            match self.entries.get_mut(parent) {
                Some((layer, _)) => *layer = self.layer,
                None => {
                    self.insert(parent.into(), Entry { kind: Kind::Directory, mode: 0o755, owner: [0; 2] })?
                }
            }
        }
        let Some(entry) = entry else { return Ok(()) };
        if entry.kind != Kind::Directory {
            self.remove_older(&path);
        }
        self.insert(path, entry)
    }

    fn insert(&mut self, path: PathBuf, entry: Entry) -> Result<(), ImageError> {
        let target_bytes = if let Kind::Link(target) = &entry.kind { target.len() } else { 0 };
        self.name_bytes += path.as_os_str().len() + target_bytes;
        self.entries.insert(path, (self.layer, entry));
        let fits = self.entries.len() <= MOST_FILES && self.name_bytes <= MOST_NAME_BYTES;
        if fits { Ok(()) } else { Err(ImageError::TooLarge) }
    }

    /// Gives the offset of the contents.
    fn keep(&mut self, contents: &mut impl Read, len: u64) -> io::Result<u64> {
        let (offset, mut done) = (if len == 0 { 0 } else { self.end }, 0);
        while done < len {
            let count = contents.read(&mut self.buffer)?;
            if count == 0 {
                return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "a layer is cut short"));
            }
            self.file.write_all_at(&self.buffer[..count], offset + done)?;
            done += count as u64;
        }
        self.end += len.next_multiple_of(PAGE);
        Ok(offset)
    }

    fn remove_older(&mut self, top: &Path) {
        let subtree = self.entries.range(top.to_owned()..).take_while(|(path, _)| path.starts_with(top));
        let older = subtree.filter(|(_, (layer, _))| *layer < self.layer).map(|(path, _)| path.clone());
        for path in Vec::from_iter(older) {
            self.entries.remove(&path);
        }
    }

    /// Gives the file, for [`RootFs::open`](crate::RootFs::open).
    ///
    /// # Errors
    /// If it cannot be written.
    pub fn finish(mut self) -> io::Result<File> {
        self.index.entries =
            self.entries.into_iter().map(|(path, (_, entry))| (path.into(), entry)).collect();
        self.index.write(&self.file, self.end).map(|()| self.file)
    }
}
