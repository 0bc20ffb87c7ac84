//! The `seedstorm.toml` that a case belongs to.
//!
//! A case file names it in a comment, `# System "PATH"`, so that every release can still load it. The path is relative
//! to the case file, so both can be moved or checked in together.

use std::path::{Component, Path, PathBuf};

const SYSTEM: &str = "# System ";

/// The line for a case file in a directory that exists.
pub(super) fn line(case: &Path, system: &Path) -> Option<String> {
    let (from, to) = (directory_of(case)?, directory_of(system)?.join(system.file_name()?));
    let common = from.components().zip(to.components()).take_while(|(one, other)| one == other).count();
    let up = from.components().skip(common).map(|_| Component::ParentDir);
    let path: PathBuf = if common > 1 { up.chain(to.components().skip(common)).collect() } else { to };
    Some(format!("{SYSTEM}{}\n", quoted(path.to_str()?)))
}

fn quoted(path: &str) -> String {
    // JSON leaves one control character as it is, and TOML allows none in a comment.
    serde_json::Value::from(path).to_string().replace('\x7f', "\\u007f")
}

fn directory_of(file: &Path) -> Option<PathBuf> {
    std::path::absolute(file).ok()?.parent()?.canonicalize().ok()
}

/// The file that `text`, the contents of `case`, names.
pub fn named_in(case: &Path, text: &str) -> Option<PathBuf> {
    let path: String =
        text.lines().find_map(|line| serde_json::from_str(line.trim().strip_prefix(SYSTEM)?).ok())?;
    Some(directory_of(case)?.join(path))
}
