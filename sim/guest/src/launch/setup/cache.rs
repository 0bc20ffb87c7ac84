//! A directory of entries that processes share, bounded in bytes. Any file in it may be deleted at any moment, and any
//! call may fail, at the cost of time alone: so no error leaves this module.
//!
//! | file | what it is |
//! |---|---|
//! | `KEY.disk` | an entry; empty if that is not to be kept |
//! | `KEY.PID.part` | one that is being written |
//! | `KEY.lock` | the [`Claim`] of whoever makes it |

use super::claim::Claim;
use super::key::Key;
use kernel::disk::Store;
use rustix::fs::{Timespec, Timestamps, UTIME_NOW, futimens, statvfs};
use rustix::process::{geteuid, getpid};
use std::env;
use std::fs::{self, DirBuilder, DirEntry, File, OpenOptions, Permissions};
use std::io::{self, BufWriter, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

const BOUND: &str = "SEEDSTORM_CACHE_MIB";
const USUAL_MIB: u64 = 1024;
/// Unless the user sets a bound, large entries have this much beside that, or half of the room on the file system.
const LARGE_BYTES: u64 = 32 << 30;
/// An empty file counts too, so that their number is bounded.
const BLOCK_BYTES: u64 = 4096;

pub(super) struct Cache {
    directory: PathBuf,
    most_bytes: u64,
    /// For the entries that are [large](Cache::is_large).
    most_large_bytes: u64,
}

/// A file without a name, for the bytes of disks that are being made. `/tmp` comes second, since it may be memory.
pub(super) fn scratch() -> Option<Store> {
    nameless_file().map(|file| Store::new(file, None))
}

pub(super) fn nameless_file() -> Option<File> {
    let mut places = Cache::open().map(|cache| cache.directory).into_iter().chain([env::temp_dir()]);
    let open =
        |place| File::options().read(true).write(true).mode(0o600).custom_flags(libc::O_TMPFILE).open(place);
    places.find_map(|place| open(place).ok())
}

impl Cache {
    /// `None` if it is switched off, has no place, or belongs to somebody else.
    pub(super) fn open() -> Option<Self> {
        let mib = env::var(BOUND).ok().and_then(|text| text.parse().ok());
        let top = seedstorm_rootfs::cache_directory().filter(|_| mib != Some(0))?;
        let _ = fs::create_dir_all(&top);
        Cache::at(top.join("setups"), mib)
    }

    pub(super) fn at(directory: PathBuf, mib: Option<u64>) -> Option<Self> {
        let _ = DirBuilder::new().mode(0o700).create(&directory);
        let found =
            fs::metadata(&directory).ok().filter(|it| it.is_dir() && it.uid() == geteuid().as_raw())?;
        if found.mode() & 0o077 != 0 {
            fs::set_permissions(&directory, Permissions::from_mode(found.mode() & 0o700)).ok()?;
        }
        let most_bytes = mib.unwrap_or(USUAL_MIB).saturating_mul(1 << 20);
        let mut cache = Cache { directory, most_bytes, most_large_bytes: 0 };
        if mib.is_none() {
            let free = statvfs(&cache.directory).map_or(0, |it| it.f_bavail.saturating_mul(it.f_frsize));
            let own: u64 = cache.files().iter().map(|(_, len, _)| len).sum();
            cache.most_large_bytes = LARGE_BYTES.min(free.saturating_add(own) / 2);
        }
        Some(cache)
    }

    /// One entry must not push out all others.
    fn is_large(&self, len: u64) -> bool {
        len > self.most_bytes / 4
    }

    pub(super) fn takes(&self, len: u64) -> bool {
        !self.is_large(len) || len <= self.most_large_bytes
    }

    fn path(&self, key: Key, ending: &str) -> PathBuf {
        self.directory.join(format!("{key}.{ending}"))
    }

    /// The file of this key, which then counts as used.
    pub(super) fn find(&self, key: Key) -> Option<(File, PathBuf)> {
        let path = self.path(key, "disk");
        let file = open_own(&path, File::options().read(true))?;
        let now = Timespec { tv_sec: 0, tv_nsec: UTIME_NOW };
        let _ = futimens(&file, &Timestamps { last_access: now, last_modification: now });
        Some((file, path))
    }

    pub(super) fn has_refused(&self, key: Key) -> bool {
        fs::metadata(self.path(key, "disk")).is_ok_and(|it| it.len() == 0)
    }

    /// Waits while another process makes this entry, unless there will be none.
    pub(super) fn claim(&self, key: Key) -> Option<Claim> {
        if self.has_refused(key) {
            return None;
        }
        let path = self.path(key, "lock");
        Claim::take(open_own(&path, File::options().write(true).create(true))?, path)
    }

    /// Notes that waiting for this entry is in vain.
    pub(super) fn refuse(&self, key: Key) {
        self.replace(key, 0, |_| Ok(()));
    }

    /// `write` gives it `len` bytes. There is no sync: what a power loss leaves fails a checksum.
    pub(super) fn replace(
        &self,
        key: Key,
        len: u64,
        write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> bool {
        let part = self.path(key, &format!("{}.part", getpid().as_raw_pid()));
        let _ = fs::remove_file(self.path(key, "disk"));
        self.trim(len);
        let write = || -> io::Result<()> {
            let mut file =
                BufWriter::new(File::options().write(true).create_new(true).mode(0o600).open(&part)?);
            write(&mut file)?;
            file.flush()?;
            fs::rename(&part, self.path(key, "disk"))
        };
        let is_kept = write().inspect_err(|_| _ = fs::remove_file(&part)).is_ok();
        // Others may have taken the same room.
        self.trim(0);
        is_kept
    }

    /// When each was used, and its length.
    fn files(&self) -> Vec<(SystemTime, u64, PathBuf)> {
        let own = fs::read_dir(&self.directory).into_iter().flatten().flatten().filter(is_own_name);
        Vec::from_iter(own.filter_map(|file| {
            let it = file.metadata().ok()?;
            Some((it.modified().ok()?, it.len().max(BLOCK_BYTES), file.path()))
        }))
    }

    /// Makes room for a file. It removes those that were used least recently, and thus in time those of processes that
    /// were killed.
    fn trim(&self, new_len: u64) {
        let (mut files, mut totals) = (self.files(), [0u64; 2]);
        let mut fits = |len: u64| {
            let kind = usize::from(self.is_large(len));
            totals[kind] = totals[kind].saturating_add(len);
            totals[kind] <= [self.most_bytes, self.most_large_bytes][kind]
        };
        fits(new_len);
        files.sort();
        for (_, len, path) in files.into_iter().rev() {
            if !fits(len) {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn large_entries_have_a_room_of_their_own() {
        let directory = env::temp_dir().join(format!("seedstorm-cache-{}", std::process::id()));
        let bounded = Cache::at(directory.clone(), Some(1)).unwrap();
        assert!(bounded.takes(256 << 10) && !bounded.takes(400 << 10));
        let cache = Cache { most_large_bytes: 900 << 10, ..bounded };
        assert!(cache.takes(900 << 10) && !cache.takes(901 << 10));
        for (key, kib) in (0..).zip([200, 400, 400, 400]) {
            cache.replace(Key(key), kib << 10, |file| file.write_all(&vec![0; (kib << 10) as usize]));
        }
        let kept = [0, 1, 2, 3].map(|key| cache.find(Key(key)).is_some());
        fs::remove_dir_all(directory).unwrap();
        assert_eq!(kept, [true, false, true, true]);
    }
}
