//! Checking an output file before a long run.

use anyhow::Context;
use std::fs::{self, File};
use std::path::Path;

/// Checks that a file can be written, before a run whose results would otherwise be lost. Leaves the file as it is.
///
/// # Errors
/// If it cannot; the error names the file and the cause.
pub fn check_writable(path: &Path) -> anyhow::Result<()> {
    let is_new = !path.exists();
    let open = || {
        File::options().append(true).create(true).open(path)?;
        if is_new { fs::remove_file(path) } else { Ok(()) }
    };
    open().with_context(|| format!("cannot write {}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_tried_and_left_as_it_was() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let path = directory.path().join("report.json");
        check_writable(&path).expect("the directory is there");
        assert!(!path.exists());
        fs::write(&path, "before").expect("written");
        check_writable(&path).expect("it can be written again");
        assert_eq!(fs::read(&path).expect("read"), b"before");
        let error = check_writable(&directory.path().join("none/x.json")).expect_err("no such directory");
        assert!(error.to_string().contains("none/x.json"), "{error}");
    }
}
