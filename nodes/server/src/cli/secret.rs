//! The file with a cluster's secret: made once, read at every start. Never on a command line, where every
//! user of the machine could read it.

use anyhow::{Context, bail};
use replica::Secret;
use std::fs::{self, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::Path;

/// Its name in the data folder of a cluster in one process.
pub(super) const FILE: &str = "secret";

/// Errors of a folder in which an operator provides the secret: it is mounted read-only, or may not be listed.
const CANNOT_SYNC: [ErrorKind; 3] =
    [ErrorKind::ReadOnlyFilesystem, ErrorKind::InvalidInput, ErrorKind::PermissionDenied];

/// Makes the file with a new secret, unless there is one. Either way it is durable afterwards.
pub(super) fn make(file: &Path) -> anyhow::Result<()> {
    make_with(file, rt::disk::sync_dir)
}

fn make_with(file: &Path, sync_dir: fn(&Path) -> io::Result<()>) -> anyhow::Result<()> {
    let is_ours = !file.exists() && create(file)?;
    read(file)?;
    // Another process that made it may die before its own sync.
    match sync_dir(file.parent().unwrap_or(Path::new(""))) {
        Err(error) if !is_ours && CANNOT_SYNC.contains(&error.kind()) => Ok(()),
        synced => synced.with_context(|| format!("cannot sync the directory of {}", file.display())),
    }
}

/// False if another process was faster: its secret is the one.
#[allow(clippy::disallowed_methods, reason = "the binary makes it before there is a node")]
fn create(file: &Path) -> anyhow::Result<bool> {
    let failed = || format!("cannot make {}", file.display());
    if let Some(folder) = file.parent() {
        rt::disk::create_durable_dir(folder).with_context(failed)?;
    }
    // Whole or not at all, under its name: others may be waiting for it.
    // In a container the next process has the same number: what one left that was killed here must not stop it.
    let unfinished = file.with_extension(format!("unfinished-{:08x}", rt::random::u64() as u32));
    let mut options = OpenOptions::new();
    let mut new = options.write(true).create_new(true).mode(0o600).open(&unfinished).with_context(failed)?;
    writeln!(new, "{}", Secret::draw()).with_context(failed)?;
    new.sync_all().with_context(failed)?;
    let named = fs::hard_link(&unfinished, file);
    fs::remove_file(&unfinished).with_context(failed)?;
    match named {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(false),
        named => named.map(|()| true).with_context(failed),
    }
}

/// The cluster's secret in a file.
///
/// # Errors
/// If the file cannot be read, may be read by everybody, or holds no secret.
#[allow(clippy::disallowed_methods, reason = "read by the binary before there is a node")]
pub fn read(file: &Path) -> anyhow::Result<Secret> {
    let failed = || format!("cannot read the cluster's secret in {}", file.display());
    let mode = fs::metadata(file).with_context(failed)?.permissions().mode();
    if mode & 0o007 != 0 {
        bail!("{} may be read or written by everybody: chmod o= {}", file.display(), file.display());
    }
    let text = fs::read_to_string(file).with_context(failed)?;
    Secret::new(&text).with_context(|| file.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_folder_is_synced_whoever_made_the_file() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("new").join(FILE);
        assert_eq!((create(&file).unwrap(), create(&file).unwrap()), (true, false));
        let error = make_with(&file, |_| Err(io::Error::other("a bad disk"))).unwrap_err();
        assert!(error.to_string().starts_with("cannot sync"), "{error}");
        make_with(&file, |_| Err(ErrorKind::ReadOnlyFilesystem.into())).unwrap();
    }

    #[test]
    fn what_a_killed_process_of_the_same_number_left_stops_nobody() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(FILE);
        rt::disk::open(&file.with_extension(format!("unfinished-{}", std::process::id()))).unwrap();
        make(&file).unwrap();
        read(&file).unwrap();
    }
}
