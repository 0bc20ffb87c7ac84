//! A snapshot as bytes, for another process of the same build. The format has no version, and only blocks have
//! checksums: whoever stores it answers for the rest.

use super::caller::Access;
use super::image::FILE_BYTES;
use super::inode::{Body, Directory, Ino, Inode, ROOT, Times};
use super::pages::{PAGE_BYTES, Pages};
use super::snapshot::{Snapshot, durable_file};
use super::store::{Block, Store};
use serde::{Deserialize, Serialize};
use serde_bytes::Bytes;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// All that `Image::copy` keeps of an inode.
#[derive(Serialize, Deserialize)]
struct Stored<'a> {
    ino: Ino,
    access: [u32; 3],
    times: [Time; 4],
    #[serde(borrow)]
    body: StoredBody<'a>,
}

#[derive(Serialize, Deserialize)]
enum StoredBody<'a> {
    File {
        len: usize,
        /// By their offsets, the runs of pages that are not all zeros.
        #[serde(borrow)]
        runs: Vec<(usize, &'a Bytes)>,
    },
    Directory(BTreeMap<OsString, Ino>),
    Symlink(OsString),
    Fifo,
    /// A file whose bytes lie in a store.
    Blocks {
        len: usize,
        blocks: Vec<Block>,
    },
}

/// From 1970. A file may be dated before that, which serde's form of a `SystemTime` refuses.
#[derive(Clone, Copy, Serialize, Deserialize)]
enum Time {
    After(Duration),
    Before(Duration),
}

impl Time {
    fn of(time: SystemTime) -> Self {
        time.duration_since(UNIX_EPOCH).map_or_else(|early| Time::Before(early.duration()), Time::After)
    }

    fn restored(self) -> Option<SystemTime> {
        match self {
            Time::After(time) => UNIX_EPOCH.checked_add(time),
            Time::Before(time) => UNIX_EPOCH.checked_sub(time),
        }
    }
}

impl Snapshot {
    /// Its bytes, an inode at a time, for [`Snapshot::decode`] in the same build. Names, and the contents of files
    /// between pages of zeros, stand in a piece as they are.
    pub fn encode(&self) -> impl Iterator<Item = Vec<u8>> {
        self.0.iter().filter_map(|(ino, inode)| {
            let bytes = inode.content().map(|content| content.live().to_vec()).unwrap_or_default();
            Stored::encode(*ino, inode, StoredBody::File { len: bytes.len(), runs: runs(&bytes) })
        })
    }

    /// From all pieces of [`Snapshot::encode`], joined. `None` if they are no tree of files.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        Snapshot::read(bytes, None)
    }

    /// Hands the bytes of its files to `put`, in order and in blocks, and leaves out those that are all zeros. `put`
    /// says where in a file it has stored each. Gives all the rest, for [`Snapshot::open`].
    ///
    /// # Errors
    /// Those of `put`, or a store of its own is damaged.
    #[doc(hidden)]
    pub fn store(&self, mut put: impl FnMut(&[u8]) -> io::Result<u64>) -> io::Result<Vec<u8>> {
        let (mut index, nothing) = (Vec::new(), Pages::default());
        for (ino, inode) in &self.0 {
            let pages = inode.content().map_or(&nothing, |content| content.live().pages());
            let file = StoredBody::Blocks { len: pages.len(), blocks: pages.to_blocks(&mut put)? };
            index.extend(Stored::encode(*ino, inode, file).unwrap_or_default());
        }
        Ok(index)
    }

    /// From what [`Snapshot::store`] has given and put. It reads no block. A run that meets a damaged one is
    /// [abandoned](crate::World::abandon_run).
    #[doc(hidden)]
    pub fn open(index: &[u8], store: &Store) -> Option<Self> {
        Snapshot::read(index, Some(store))
    }

    fn read(mut bytes: &[u8], store: Option<&Store>) -> Option<Self> {
        let mut inodes = BTreeMap::new();
        while !bytes.is_empty() {
            let (stored, rest) = postcard::take_from_bytes::<Stored<'_>>(bytes).ok()?;
            inodes.insert(stored.ino, stored.restored(store)?);
            bytes = rest;
        }
        is_tree(&inodes).then_some(Snapshot(inodes))
    }
}

impl Stored<'_> {
    /// `file` is its body if it is one.
    fn encode(ino: Ino, inode: &Inode, file: StoredBody<'_>) -> Option<Vec<u8>> {
        let body = match &inode.body {
            Body::File(_) => file,
            Body::Directory(directory) => StoredBody::Directory(directory.durable.clone()),
            Body::Symlink(target) => StoredBody::Symlink(target.clone()),
            Body::Fifo => StoredBody::Fifo,
            // A snapshot has none.
            Body::Socket => return None,
        };
        let (Access { mode, uid, gid }, Times { accessed, modified, changed, created }) =
            (inode.access, inode.times);
        let times = [accessed, modified, changed, created].map(Time::of);
        let stored = Stored { ino, access: [mode, uid, gid], times, body };
        Some(postcard::to_stdvec(&stored).expect("plain data of known lengths"))
    }

    fn restored(self, store: Option<&Store>) -> Option<Inode> {
        let body = match self.body {
            StoredBody::File { len, runs } => {
                let mut pages = (len as u64 <= FILE_BYTES).then(Pages::default)?;
                pages.set_len(len);
                for (offset, run) in runs {
                    (offset.checked_add(run.len())? <= len).then(|| pages.write(offset, run))?;
                }
                durable_file(pages)
            }
            StoredBody::Blocks { len, blocks } => durable_file(Pages::on(store?, blocks, len)?),
            StoredBody::Directory(durable) => Body::Directory(Directory { durable, ..Directory::default() }),
            StoredBody::Symlink(target) => Body::Symlink(target),
            StoredBody::Fifo => Body::Fifo,
        };
        let ([mode, uid, gid], [accessed, modified, changed, created]) =
            (self.access, self.times.map(Time::restored));
        let times = Times { accessed: accessed?, modified: modified?, changed: changed?, created: created? };
        Some(Inode { times, ..Inode::new(body, Access { mode, uid, gid }, UNIX_EPOCH) })
    }
}

fn runs(bytes: &[u8]) -> Vec<(usize, &Bytes)> {
    let filled = Vec::from_iter(bytes.chunks(PAGE_BYTES).map(|page| *page != [0; PAGE_BYTES][..page.len()]));
    let (mut runs, mut start) = (Vec::new(), 0);
    for run in filled.chunk_by(|one, next| one == next) {
        let end = bytes.len().min(start + run.len() * PAGE_BYTES);
        runs.extend(run[0].then(|| (start, Bytes::new(&bytes[start..end]))));
        start = end;
    }
    runs
}

/// The root is a directory without a name, and no other directory has two. A disk that was never used has no root.
fn is_tree(inodes: &BTreeMap<Ino, Inode>) -> bool {
    let is_directory = |ino: &Ino| inodes.get(ino).is_some_and(Inode::is_directory);
    let named = inodes.values().filter_map(Inode::directory).flat_map(|it| it.durable.values().copied());
    let mut seen = BTreeSet::from([ROOT]);
    inodes.is_empty() || is_directory(&ROOT) && named.filter(is_directory).all(|ino| seen.insert(ino))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rng::{Purpose, Rng};

    fn below(rng: &mut Rng, most: usize) -> usize {
        usize::try_from(rng.below(most as u64)).unwrap()
    }

    fn drawn(rng: &mut Rng) -> Snapshot {
        let (mut inodes, mut directories) = (BTreeMap::<Ino, Inode>::new(), vec![ROOT]);
        for ino in (ROOT..).step_by(3).take(8) {
            let body = match if ino == ROOT { 0 } else { below(rng, 5) } {
                0 => Body::Directory(Directory::default()),
                1 => Body::Symlink("../somewhere".into()),
                2 => Body::Fifo,
                _ => {
                    let mut bytes = vec![0; below(rng, 5) * PAGE_BYTES + below(rng, 2) * 100];
                    for _ in 0..bytes.len().min(3) {
                        let at = below(rng, bytes.len());
                        bytes[at] = 7;
                    }
                    let mut pages = Pages::default();
                    pages.write(0, &bytes);
                    durable_file(pages)
                }
            };
            let mut time = || {
                UNIX_EPOCH - Duration::from_secs(1000) + Duration::from_nanos(rng.below(2_000_000_000_000))
            };
            let times = Times { accessed: time(), modified: time(), changed: time(), created: time() };
            let inode =
                Inode { times, ..Inode::new(body, Access { mode: 0o4750, uid: 1, gid: 2 }, UNIX_EPOCH) };
            for link in 0..if inode.is_directory() { 1 } else { 2 } {
                let parent = inodes.get_mut(&directories[below(rng, directories.len())]);
                if let Some(parent) = parent.and_then(Inode::directory_mut) {
                    parent.durable.insert(format!("{ino}-{link}").into(), ino);
                }
            }
            directories.extend(inode.is_directory().then_some(ino));
            inodes.insert(ino, inode);
        }
        Snapshot(inodes)
    }

    fn attributes(snapshot: &Snapshot) -> Vec<(Ino, Access, [SystemTime; 4], usize)> {
        let of = |(ino, inode): (&Ino, &Inode)| {
            let Times { accessed, modified, changed, created } = inode.times;
            (*ino, inode.durable_access, [accessed, modified, changed, created], inode.space())
        };
        snapshot.0.iter().map(of).collect()
    }

    #[test]
    fn what_is_decoded_is_what_was_encoded() {
        let mut rng = Rng::new(1, Purpose::Disk);
        for round in 0..200 {
            let snapshot = drawn(&mut rng);
            let decoded = Snapshot::decode(&Vec::from_iter(snapshot.encode()).concat()).unwrap();
            assert!(decoded.entries().eq(snapshot.entries()), "round {round}");
            assert_eq!(attributes(&decoded), attributes(&snapshot), "round {round}");
        }
    }

    #[test]
    fn damaged_bytes_are_refused_or_give_a_tree() {
        let (mut rng, mut refused) = (Rng::new(2, Purpose::Disk), 0);
        for _ in 0..1000 {
            let mut pieces = Vec::from_iter(drawn(&mut rng).encode());
            let piece = &mut pieces[below(&mut rng, 8)];
            let at = below(&mut rng, piece.len().min(120));
            piece[at] = u8::try_from(rng.below(128)).unwrap();
            match Snapshot::decode(&pieces.concat()) {
                Some(snapshot) => assert!(snapshot.entries().take(100).count() < 100),
                None => refused += 1,
            }
        }
        assert!(refused > 10, "{refused}");
    }
}
