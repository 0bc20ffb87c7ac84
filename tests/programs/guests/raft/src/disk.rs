//! Whole files.

use std::fs::{self, File};
use std::io::{ErrorKind, Result, Write};
use std::path::Path;

/// A missing file counts as empty.
pub fn read(path: &Path) -> Result<Vec<u8>> {
    match fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
        other => other,
    }
}

/// Replaces a file atomically and durably, and gives it open at its end.
pub fn replace(path: &Path, bytes: &[u8]) -> Result<File> {
    let draft = path.with_extension("new");
    let mut file = File::create(&draft)?;
    file.write_all(bytes)?;
    file.sync_all()?;
    fs::rename(&draft, path)?;
    File::open(path.parent().ok_or(ErrorKind::InvalidInput)?)?.sync_all()?;
    Ok(file)
}
