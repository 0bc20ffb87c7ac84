//! A node's data folder: copied, put back and damaged.

use replica::store::{Changes, GroupChanges, Store};
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// Names and bytes of the files that a store consists of.
pub(super) type Files = Vec<(OsString, Vec<u8>)>;

pub(super) fn read(data: &Path) -> Files {
    let read = |path: PathBuf| {
        let name = path.file_name()?.to_str()?;
        let is_part =
            ["replica.store", "replica.log-", "replica.journal"].iter().any(|part| name.starts_with(part));
        (is_part && !name.contains(".damaged")).then(|| (name.into(), rt::disk::read(&path).unwrap()))
    };
    rt::disk::list(data).unwrap_or_default().into_iter().filter_map(read).collect()
}

/// Puts them in place of those that are there.
pub(super) fn write(data: &Path, files: &Files) {
    rt::disk::create_durable_dir(data).unwrap();
    for (name, _) in read(data) {
        rt::disk::remove(&data.join(name)).unwrap();
    }
    for (name, bytes) in files {
        let file = rt::disk::open(&data.join(name)).unwrap();
        file.write_at(0, bytes).unwrap();
        file.sync().unwrap();
    }
    rt::disk::sync_dir(data).unwrap();
}

/// A log that does not begin where its record says is one that something was lost of.
pub(super) fn damage(data: &Path) {
    let store = Store::open(data, 1, 1 << 20).unwrap();
    let found = store.groups().unwrap().into_iter().find(|group| !group.entries.is_empty()).unwrap();
    let mut record = found.record;
    record.truncated.index += 1;
    let group = GroupChanges::of(record);
    store.commit(&Changes { groups: vec![group], staged: Vec::new() }).unwrap();
}
