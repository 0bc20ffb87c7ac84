//! Files of a store that is damaged: kept under other names, for whoever wants to look at them.
//!
//! Whoever has set data aside has forgotten what it promised. So the files are a sign as well: as long as one of
//! them lies in a folder whose store is new, that store may join a cluster and never found one, see
//! [`crate::bootstrap`]. Leaves out when that is to be done, and that anybody removes them: an operator does.

use super::{StoreError, open, reserve};
use rt::disk;
use std::path::Path;

/// Stands in the names of files that were set aside, before their number. (Versions before gave them none.)
const ASIDE: &str = ".damaged";

fn is_aside(file: &Path) -> bool {
    file.file_name().is_some_and(|name| name.to_string_lossy().contains(ASIDE))
}

/// The number that such a file bears.
fn number(file: &Path) -> Option<u64> {
    let name = file.file_name()?.to_string_lossy().into_owned();
    let (_, number) = name.rsplit_once(ASIDE)?;
    number.strip_prefix('-')?.parse().ok()
}

/// Gives the store's files in the folder `data` other names, durably, so that a new store begins there and the
/// old one can be looked at: `replica.store.damaged-1`, and the next time `-2`. None is ever overwritten. What
/// else lies there (a secret, exports) is not the store's, and stays.
pub fn set_aside(data: &Path) -> Result<(), StoreError> {
    // A new one is laid where it is needed.
    reserve::give_up(data)?;
    let files = disk::list(data)?;
    let next = files.iter().filter_map(|file| number(file)).max().unwrap_or(0) + 1;
    for file in open::parts(&files) {
        let mut name = file.clone().into_os_string();
        name.push(format!("{ASIDE}-{next}"));
        disk::rename(file, Path::new(&name))?;
    }
    disk::sync_dir(data)?;
    Ok(())
}

/// True if files were ever set aside in the folder `data`.
pub fn has_set_aside(data: &Path) -> Result<bool, StoreError> {
    Ok(disk::list(data)?.iter().any(|file| is_aside(file)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_set_aside_is_never_overwritten() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("replica.store");
        assert!(!has_set_aside(folder.path()).unwrap());
        // One of a version that gave no numbers, and then one after the other.
        let write = |path: &Path, text: &str| disk::open(path).unwrap().write_at(0, text.as_bytes()).unwrap();
        write(&folder.path().join("replica.store.damaged"), "old");
        write(&folder.path().join("secret"), "of the operator");
        for life in ["first", "second", "third"] {
            write(&file, life);
            set_aside(folder.path()).unwrap();
            assert!(!file.exists() && has_set_aside(folder.path()).unwrap());
        }
        let read = |name: &str| String::from_utf8(disk::read(&folder.path().join(name)).unwrap()).unwrap();
        assert_eq!((read("replica.store.damaged"), read("secret")), ("old".into(), "of the operator".into()));
        let kept = [1, 2, 3].map(|number| read(&format!("replica.store.damaged-{number}")));
        assert_eq!(kept, ["first", "second", "third"]);
    }
}
