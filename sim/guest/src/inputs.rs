//! The host's files that a run has read. It repeats elsewhere only if they are the same there.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use xxhash_rust::xxh3::Xxh3;

thread_local! {
    static READ: RefCell<BTreeSet<OsString>> = const { RefCell::new(BTreeSet::new()) };
    static FOUND: RefCell<Vec<PathBuf>> = const { RefCell::new(Vec::new()) };
}

/// The host's files and directories that the guests of this thread's simulation have read so far.
pub fn host_files() -> Vec<PathBuf> {
    READ.with_borrow(|read| read.iter().map(PathBuf::from).collect())
}

/// The host's paths that they have looked up and found, whether or not they have read them.
pub fn host_lookups() -> Vec<PathBuf> {
    FOUND.with_borrow(Clone::clone)
}

pub(crate) fn note_found(path: &Path) {
    FOUND.with_borrow_mut(|found| found.push(path.into()));
}

/// Adds a file that the run depends on in another way, such as a configuration.
pub fn note_read(path: &Path) {
    READ.with_borrow_mut(|read| read.insert(path.into()));
}

/// A hash of the bytes of a file on the host, or of the names in a directory.
///
/// # Errors
/// If it cannot be read, or is neither.
pub fn fingerprint(path: &Path) -> io::Result<u64> {
    fingerprint_where(path, |_| true)
}

/// The same, where a directory has only the entries whose paths are listed.
///
/// # Errors
/// As [`fingerprint`].
pub fn fingerprint_where(path: &Path, is_listed: impl Fn(&Path) -> bool) -> io::Result<u64> {
    let (mut hash, metadata) = (Xxh3::new(), fs::metadata(path)?);
    if metadata.is_dir() {
        let listed = names(path)?.into_iter().filter(|name| is_listed(&path.join(name)));
        listed.for_each(|name| hash.update(&[name.as_bytes(), b"/"].concat()));
    } else if metadata.is_file() {
        let mut file = BufReader::with_capacity(1 << 16, File::open(path)?);
        while !file.fill_buf()?.is_empty() {
            hash.update(file.buffer());
            file.consume(file.buffer().len());
        }
    } else {
        return Err(io::Error::other("not a regular file"));
    }
    Ok(hash.digest())
}

/// The hash that a file with these bytes has.
pub fn fingerprint_of_bytes(bytes: &[u8]) -> u64 {
    xxhash_rust::xxh3::xxh3_64(bytes)
}

pub(crate) fn names(directory: &Path) -> io::Result<BTreeSet<OsString>> {
    fs::read_dir(directory)?.map(|entry| Ok(entry?.file_name())).collect()
}
