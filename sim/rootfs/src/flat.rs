//! A merged image as one file, which never changes: a page with the header, the contents of the files, and the index.
//! Each file begins at a page border, so that it can be mapped.

use crate::ImageError;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_64;

pub(crate) const PAGE: u64 = 4096;
/// Of the format and of the rules of merging. It changes whenever the same layers would give another file.
pub(crate) const VERSION: char = MAGIC[MAGIC.len() - 1] as char;
/// The index's offset, length and checksum follow.
const MAGIC: [u8; 16] = *b"seedstorm-root-2";
/// Its index is the same, but ends before the links.
const EARLIER_MAGIC: [u8; 16] = *b"seedstorm-root-1";
const MOST_INDEX_BYTES: u64 = 512 << 20;
const MOST_LINKS: u32 = 40;

/// What an image has at a path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Entry {
    /// What it is.
    pub kind: Kind,
    /// Its permissions, with the bits for set-user-ID, set-group-ID and sticky directories.
    pub mode: u32,
    /// Its user and group.
    pub owner: [u32; 2],
}

/// Devices and pipes are left out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Kind {
    /// A directory.
    Directory,
    /// A regular file.
    File {
        /// Where it begins in [`RootFs::file`]. Hard links have the same, and so have all empty files.
        offset: u64,
        /// In bytes.
        len: u64,
        /// In seconds since 1970.
        modified_s: u64,
    },
    /// A symbolic link, with its target.
    Link(OsString),
}

/// Paths are `OsString`s, since serde refuses a `Path` that is not UTF-8.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Index {
    pub(crate) configuration: Vec<u8>,
    pub(crate) environment: Vec<String>,
    pub(crate) entries: Vec<(OsString, Entry)>,
    /// For each file with several names, their positions among the entries.
    pub(crate) links: Vec<Vec<usize>>,
}

/// The files of an image, and its configuration.
pub struct RootFs {
    file: Arc<File>,
    configuration: Vec<u8>,
    environment: Vec<String>,
    /// By [`order`].
    entries: Vec<(PathBuf, Entry)>,
    /// The hash of each entry's path and its index, sorted. An interpreter that starts looks for very many paths.
    hashes: Vec<(u64, usize)>,
    links: BTreeMap<PathBuf, (Arc<Path>, u32)>,
}

/// A name as an absolute path, which `..` cannot leave.
pub(crate) fn absolute(name: &Path) -> PathBuf {
    name.components().fold(PathBuf::from("/"), |mut path, part| {
        match part {
            Component::Normal(name) => path.push(name),
            Component::ParentDir => _ = path.pop(),
            _ => {}
        }
        path
    })
}

/// The order of `Path` for two [`plain`] paths. To split them into components at each step of a search would take a
/// quarter of the time in which a Rails application starts.
fn order(one: &Path, other: &Path) -> Ordering {
    let [one, other] = [one, other].map(|it| it.as_os_str().as_encoded_bytes());
    match one.iter().zip(other).find(|(one, other)| one != other) {
        Some((one, other)) => (*one != b'/', one).cmp(&(*other != b'/', other)),
        None => one.len().cmp(&other.len()),
    }
}

fn hash(plain_path: &Path) -> u64 {
    xxh3_64(plain_path.as_os_str().as_encoded_bytes())
}

/// Without `.`, and with no more slashes than it needs.
fn plain(path: &Path) -> Cow<'_, Path> {
    let mut names = path.as_os_str().as_encoded_bytes().split(|it| *it == b'/').skip(1);
    match names.any(|it| matches!(it, b"" | b".")) {
        true => Cow::Owned(path.components().collect()),
        false => Cow::Borrowed(path),
    }
}

/// Where a path leads among these entries, whether or not something is there. `None` if its links go in a circle.
pub(crate) fn follow<'a>(path: &'a Path, mut get: impl FnMut(&Path) -> Option<&'a Entry>) -> Option<PathBuf> {
    let (mut here, mut ahead, mut links) = (PathBuf::from("/"), Vec::from_iter(path.components().rev()), 0);
    while let Some(part) = ahead.pop() {
        match part {
            Component::Normal(_) | Component::RootDir => here.push(part),
            Component::ParentDir => _ = here.pop(),
            _ => {}
        }
        if let Some(Entry { kind: Kind::Link(target), .. }) = get(&here) {
            links += 1;
            if links > MOST_LINKS {
                return None;
            }
            here.pop();
            ahead.extend(Path::new(target).components().rev());
        }
    }
    Some(here)
}

fn magic_of(file: &File) -> Option<[u8; 16]> {
    let mut magic = [0; MAGIC.len()];
    file.read_exact_at(&mut magic, 0).ok()?;
    Some(magic)
}

impl Index {
    /// By each name of a file that has several, the first of them and their number.
    fn shared_files(&self) -> BTreeMap<PathBuf, (Arc<Path>, u32)> {
        let mut shared = BTreeMap::new();
        for positions in &self.links {
            let names = positions.iter().filter_map(|at| self.entries.get(*at));
            let names = Vec::from_iter(names.map(|(path, _)| absolute(path.as_ref())));
            let Some(first) = names.first().map(|path| Arc::<Path>::from(path.as_path())) else { continue };
            let count = names.len() as u32;
            shared.extend(names.into_iter().map(|path| (path, (first.clone(), count))));
        }
        shared
    }

    /// Completes a file whose contents end at `offset`.
    pub(crate) fn write(&self, file: &File, offset: u64) -> io::Result<()> {
        let bytes = postcard::to_stdvec(self).map_err(io::Error::other)?;
        let numbers = [offset, bytes.len() as u64, xxh3_64(&bytes)].map(u64::to_le_bytes);
        file.write_all_at(&bytes, offset)?;
        file.write_all_at(&[&MAGIC[..], numbers.as_flattened()].concat(), 0)
    }

    fn read(file: &File) -> io::Result<Self> {
        let damaged = || io::Error::new(io::ErrorKind::InvalidData, "the merged image is damaged");
        let mut numbers = [[0; 8]; 3];
        file.read_exact_at(numbers.as_flattened_mut(), MAGIC.len() as u64)?;
        let [offset, len, checksum] = numbers.map(u64::from_le_bytes);
        if len > MOST_INDEX_BYTES || offset.checked_add(len) != Some(file.metadata()?.len()) {
            return Err(damaged());
        }
        let mut bytes = vec![0; len as usize];
        file.read_exact_at(&mut bytes, offset)?;
        if xxh3_64(&bytes) != checksum {
            return Err(damaged());
        }
        if magic_of(file) == Some(EARLIER_MAGIC) {
            // An empty list, as postcard writes it.
            bytes.push(0);
        }
        postcard::from_bytes(&bytes).map_err(|_| damaged())
    }
}

impl RootFs {
    /// Whether this is a merged image, and no archive.
    pub fn is_in(file: &File) -> bool {
        magic_of(file).is_some_and(|magic| magic == MAGIC || magic == EARLIER_MAGIC)
    }

    /// Reads its index. A cache keeps the image for as long as the file is open.
    ///
    /// # Errors
    /// If it is no merged image, or a damaged one.
    pub fn open(file: File) -> Result<Self, ImageError> {
        if !RootFs::is_in(&file) {
            return Err(ImageError::NoImage);
        }
        // Not every file system has locks.
        let _ = file.try_lock_shared();
        let index = Index::read(&file)?;
        let links = index.shared_files();
        let Index { configuration, environment, entries, .. } = index;
        // Of two entries with one path, the later one counts.
        let mut entries = Vec::from_iter(entries.into_iter().rev().map(|it| (absolute(it.0.as_ref()), it.1)));
        entries.sort_by(|one, other| order(&one.0, &other.0));
        entries.dedup_by(|one, other| order(&one.0, &other.0).is_eq());
        let mut hashes = Vec::from_iter(entries.iter().map(|(path, _)| hash(path)).zip(0..));
        hashes.sort_unstable();
        Ok(RootFs { file: Arc::new(file), configuration, environment, entries, hashes, links })
    }

    /// It holds the contents of all files.
    pub fn file(&self) -> &Arc<File> {
        &self.file
    }

    /// The JSON document that the image came with.
    pub fn configuration(&self) -> &[u8] {
        &self.configuration
    }

    /// Its variables, as `NAME=value`.
    pub fn environment(&self) -> &[String] {
        &self.environment
    }

    /// What is at an absolute path. No link is followed.
    pub fn get(&self, path: &Path) -> Option<&Entry> {
        let path = plain(path);
        let wanted = hash(&path);
        let rest = &self.hashes[self.hashes.partition_point(|(hash, _)| *hash < wanted)..];
        let alike = rest.iter().take_while(|(hash, _)| *hash == wanted);
        let mut entries = alike.map(|(_, index)| &self.entries[*index]);
        entries.find(|(own, _)| own.as_os_str() == path.as_os_str()).map(|(_, entry)| entry)
    }

    /// For a regular file with several names, the first of them in the order of paths, and their number. No link is
    /// followed. It looks only among such files, of which most images have few.
    pub fn links(&self, path: &Path) -> Option<(&Path, u32)> {
        self.links.get(path).map(|(first, count)| (&**first, *count))
    }

    /// `top` and all below it, each directory before what it holds.
    pub fn subtree<'a>(&'a self, top: &'a Path) -> impl Iterator<Item = (&'a Path, &'a Entry)> {
        self.below(top).iter().map(|(path, entry)| (path.as_path(), entry))
    }

    fn below(&self, top: &Path) -> &[(PathBuf, Entry)] {
        let top = plain(top);
        let rest = &self.entries[self.entries.partition_point(|it| order(&it.0, &top).is_lt())..];
        &rest[..rest.partition_point(|it| it.0.starts_with(&top))]
    }

    /// The names in a directory.
    pub fn list<'a>(&'a self, directory: &'a Path) -> impl Iterator<Item = &'a OsStr> {
        let mut rest = self.below(directory);
        std::iter::from_fn(move || {
            rest = &rest[rest.iter().position(|it| it.0.parent() == Some(directory))?..];
            let child = &rest[0].0;
            let has_children = rest.get(1).is_some_and(|it| it.0.starts_with(child));
            rest = &rest[if has_children { rest.partition_point(|it| it.0.starts_with(child)) } else { 1 }..];
            child.file_name()
        })
    }

    /// Where a path leads within the image, whether or not something is there. `None` if its links go in a circle.
    pub fn resolve(&self, path: &Path) -> Option<PathBuf> {
        follow(path, |path| self.get(path))
    }

    /// The bytes of the file to which a path leads. `None` if there is none, or if it is longer than `most_bytes`.
    pub fn read(&self, path: &Path, most_bytes: u64) -> Option<Vec<u8>> {
        let Kind::File { offset, len, .. } = self.get(&self.resolve(path)?)?.kind else { return None };
        let mut bytes = (len <= most_bytes).then(|| vec![0; len as usize])?;
        self.file.read_exact_at(&mut bytes, offset).ok().map(|()| bytes)
    }
}
