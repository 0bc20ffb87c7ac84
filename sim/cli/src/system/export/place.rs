//! The directory of an export. Nothing is removed there that an export has not written.

use anyhow::{Context, ensure};
use seedstorm::campaign::failure_files::{CASE, EVENTS, HISTORY, OUTPUT, TIMELINE};
use std::fs;
use std::io::ErrorKind::NotFound;
use std::path::{Path, PathBuf};

const MARK: &str = ".seedstorm-export";
const WRITTEN: [&str; 10] =
    ["README.md", "run.sh", "disk", "files", super::real::DIRECTORY, CASE, EVENTS, HISTORY, OUTPUT, TIMELINE];

pub(super) struct Place(PathBuf);

impl Place {
    /// Writes nothing yet. `sources` are the files that the export is made from.
    pub(super) fn claim<'a>(
        path: PathBuf,
        mut sources: impl Iterator<Item = &'a Path>,
    ) -> anyhow::Result<Self> {
        let is_free = match fs::read_dir(&path) {
            Ok(mut entries) => entries.next().is_none() || path.join(MARK).is_file(),
            Err(error) if error.kind() == NotFound => return Ok(Place(path)),
            Err(error) => return Err(error).with_context(|| format!("cannot export to {}", path.display())),
        };
        ensure!(
            is_free,
            "{} holds other files than an export; name a new directory with --out",
            path.display()
        );
        let real = path.canonicalize()?;
        ensure!(
            !sources.any(|source| source.canonicalize().is_ok_and(|it| it.starts_with(&real))),
            "{} holds the files that are to be exported; name another directory with --out",
            path.display()
        );
        Ok(Place(path))
    }

    pub(super) fn path(&self) -> &Path {
        &self.0
    }

    /// Makes the directory, without what an earlier export has left in it.
    pub(super) fn clear(&self) -> anyhow::Result<()> {
        let clear = || {
            fs::create_dir_all(&self.0)?;
            for path in WRITTEN.map(|name| self.0.join(name)) {
                match path.symlink_metadata() {
                    Ok(found) if found.is_dir() => fs::remove_dir_all(path)?,
                    Ok(_) => fs::remove_file(path)?,
                    Err(_) => {}
                }
            }
            fs::write(
                self.0.join(MARK),
                "`seedstorm export` has written this directory, and may replace it.\n",
            )
        };
        clear().with_context(|| format!("cannot write to {}", self.0.display()))
    }
}
