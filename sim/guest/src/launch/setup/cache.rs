//! A directory of entries that processes share, bounded in bytes. Any file in it may be damaged or deleted at any
//! moment, and any call may fail, at the cost of time alone: so no error leaves this module.
//!
//! | file | what it is |
//! |---|---|
//! | `KEY.disk` | an entry and its checksum; empty if that disk is not to be kept |
//! | `KEY.PID.part` | one that is being written |
//! | `KEY.lock` | the [`Claim`] of whoever makes it |

use super::claim::Claim;
use super::key::Key;
use rustix::fs::{Timespec, Timestamps, UTIME_NOW, futimens};
use rustix::process::{geteuid, getpid};
use std::env;
use std::fs::{self, DirBuilder, DirEntry, File, OpenOptions, Permissions};
use std::io::{self, BufWriter, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::Xxh3;

const BOUND: &str = "SEEDSTORM_CACHE_MIB";
const USUAL_MIB: u64 = 1024;
/// An empty file counts too, so that their number is bounded.
const BLOCK_BYTES: u64 = 4096;
const CHECKSUM_BYTES: usize = 16;

pub(super) struct Cache {
    directory: PathBuf,
    most_bytes: u64,
}

impl Cache {
    /// `None` if it is switched off, has no place, or belongs to somebody else.
    pub(super) fn open() -> Option<Self> {
        let mib = env::var(BOUND).ok().and_then(|text| text.parse().ok()).unwrap_or(USUAL_MIB);
        let top = seedstorm_rootfs::cache_directory().filter(|_| mib > 0)?;
        let directory = top.join("setups");
        let _ = fs::create_dir_all(top).and_then(|()| DirBuilder::new().mode(0o700).create(&directory));
        let found =
            fs::metadata(&directory).ok().filter(|it| it.is_dir() && it.uid() == geteuid().as_raw())?;
        if found.mode() & 0o077 != 0 {
            fs::set_permissions(&directory, Permissions::from_mode(found.mode() & 0o700)).ok()?;
        }
        Some(Cache { directory, most_bytes: mib.saturating_mul(1 << 20) })
    }

    /// One entry must not push out all others, and is in memory as a whole beside its disk.
    pub(super) fn longest_entry(&self) -> u64 {
        self.most_bytes / 4
    }

    fn path(&self, key: Key, ending: &str) -> PathBuf {
        self.directory.join(format!("{key}.{ending}"))
    }

    /// What was saved under this key, which then counts as used.
    pub(super) fn load(&self, key: Key) -> Option<Vec<u8>> {
        let (mut file, mut bytes) =
            (open_own(&self.path(key, "disk"), File::options().read(true))?, Vec::new());
        if file.metadata().ok()?.len() > self.longest_entry() + CHECKSUM_BYTES as u64 {
            return None;
        }
        file.read_to_end(&mut bytes).ok()?;
        let found = bytes.split_off(bytes.len().checked_sub(CHECKSUM_BYTES)?);
        (found == checksum(key, &[&bytes])).then(|| {
            let now = Timespec { tv_sec: 0, tv_nsec: UTIME_NOW };
            let _ = futimens(&file, &Timestamps { last_access: now, last_modification: now });
            bytes
        })
    }

    /// Waits while another process makes this entry, unless there will be none.
    pub(super) fn claim(&self, key: Key) -> Option<Claim> {
        if fs::metadata(self.path(key, "disk")).is_ok_and(|it| it.len() == 0) {
            return None;
        }
        let path = self.path(key, "lock");
        Claim::take(open_own(&path, File::options().write(true).create(true))?, path)
    }

    pub(super) fn save(&self, key: Key, pieces: &[Vec<u8>]) {
        let checksum = checksum(key, pieces);
        self.replace(key, &Vec::from_iter(pieces.iter().map(Vec::as_slice).chain([&checksum[..]])));
    }

    /// Notes that waiting for this entry is in vain.
    pub(super) fn refuse(&self, key: Key) {
        self.replace(key, &[]);
    }

    /// There is no sync: what a power loss leaves fails its checksum.
    fn replace(&self, key: Key, pieces: &[&[u8]]) {
        let part = self.path(key, &format!("{}.part", getpid().as_raw_pid()));
        let _ = fs::remove_file(self.path(key, "disk"));
        self.trim(self.most_bytes.saturating_sub(pieces.iter().map(|piece| piece.len() as u64).sum()));
        let write = || -> io::Result<()> {
            let mut file =
                BufWriter::new(File::options().write(true).create_new(true).mode(0o600).open(&part)?);
            pieces.iter().try_for_each(|piece| file.write_all(piece))?;
            file.flush()?;
            fs::rename(&part, self.path(key, "disk"))
        };
        if write().is_err() {
            let _ = fs::remove_file(&part);
        }
        // Others may have taken the same room.
        self.trim(self.most_bytes);
    }

    /// Removes the files that were used least recently, and thus in time those of processes that were killed.
    fn trim(&self, most_bytes: u64) {
        let own = fs::read_dir(&self.directory).into_iter().flatten().flatten().filter(is_own_name);
        let mut files = Vec::from_iter(own.filter_map(|file| {
            let it = file.metadata().ok()?;
            Some((it.modified().ok()?, it.len().max(BLOCK_BYTES), file.path()))
        }));
        files.sort();
        let mut total = 0;
        for (_, len, path) in files.into_iter().rev() {
            total = len.saturating_add(total);
            if total > most_bytes {
                let _ = fs::remove_file(path);
            }
        }
    }
}

/// Only a regular file of this user. Opening a pipe would otherwise block.
fn open_own(path: &Path, options: &mut OpenOptions) -> Option<File> {
    let file = options.mode(0o600).custom_flags(libc::O_NOFOLLOW | libc::O_NONBLOCK).open(path).ok()?;
    file.metadata().is_ok_and(|it| it.is_file() && it.uid() == geteuid().as_raw()).then_some(file)
}

/// The user may have chosen a directory that holds other things.
fn is_own_name(file: &DirEntry) -> bool {
    let name = file.file_name();
    let Some((key, ending)) = name.to_str().and_then(|name| name.split_once('.')) else { return false };
    key.len() == 32
        && key.bytes().all(|digit| digit.is_ascii_hexdigit())
        && matches!(ending.rsplit('.').next(), Some("disk" | "part" | "lock"))
}

/// With the key in it, an entry under another name is damaged.
fn checksum(key: Key, pieces: &[impl AsRef<[u8]>]) -> [u8; CHECKSUM_BYTES] {
    let mut hash = Xxh3::new();
    hash.update(&key.0.to_le_bytes());
    pieces.iter().for_each(|piece| hash.update(piece.as_ref()));
    hash.digest128().to_le_bytes()
}
