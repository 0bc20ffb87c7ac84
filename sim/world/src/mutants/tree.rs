//! A copy of a project's sources. Files that have not changed keep their times, so that cargo compiles only what a
//! patch touches.

use super::{Mutant, MutantError, manifest};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::time::SystemTime;
use std::{fs, io};

/// Files, what they hold, and when they were written.
type Files = Vec<(PathBuf, Vec<u8>, SystemTime)>;

/// What git knows of a project, copied to another folder.
#[derive(Clone, Debug)]
pub struct Tree {
    source: PathBuf,
    path: PathBuf,
}

impl Tree {
    /// The copy at `path` of the git work tree at `source`; it is made by [`Tree::refresh`].
    pub fn new(source: &Path, path: &Path) -> Tree {
        // git ignores a relative ceiling, see `apply`.
        Tree { source: source.into(), path: std::path::absolute(path).unwrap_or_else(|_| path.into()) }
    }

    /// Where the copy lies.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Makes the copy equal to its source again, uncommitted changes and new files included. Only a path in a
    /// `Cargo.toml` that leads out of the project differs: it is made absolute, to lead to the same place.
    ///
    /// # Errors
    /// If git or a file says no, or the folder holds files and is no copy: they would be deleted.
    pub fn refresh(&self) -> Result<(), MutantError> {
        let list = Command::new("git")
            .args(["ls-files", "-z", "--cached", "--others", "--exclude-standard"])
            .current_dir(&self.source)
            .output();
        let list = succeeded(list).map_err(MutantError::Git)?;
        let failed = |source| MutantError::File { path: self.path.clone(), source };
        let mut wanted = BTreeSet::from([self.claim().map_err(failed)?]);
        for name in String::from_utf8_lossy(&list).split('\0').filter(|name| !name.is_empty()) {
            let (from, to) = (self.source.join(name), self.path.join(name));
            // Deleted and not yet committed, or a link to a folder.
            if from.is_file() {
                copy_if_changed(&self.source, &from, &to)
                    .map_err(|source| MutantError::File { path: to.clone(), source })?;
                wanted.insert(to);
            }
        }
        // Files that a patch made.
        let mut remove = |path| if wanted.contains(&path) { Ok(()) } else { fs::remove_file(path) };
        each_file(&self.path, &mut remove).map_err(failed)
    }

    /// The copy as it is now.
    pub(super) fn files(&self) -> Result<Files, MutantError> {
        let mut files = Files::new();
        let read = self.claim().and_then(|_| {
            each_file(&self.path, &mut |path| {
                // What cannot be read is written anew.
                if let (Ok(bytes), Ok(found)) = (fs::read(&path), fs::metadata(&path)) {
                    files.push((path, bytes, found.modified()?));
                }
                Ok(())
            })
        });
        read.map(|()| files).map_err(|source| MutantError::File { path: self.path.clone(), source })
    }

    /// Files that are what they were `before` get their times back: the same patches need no second build.
    pub(super) fn keep_times(&self, before: &Files) -> Result<(), MutantError> {
        for (path, bytes, time) in before {
            if fs::read(path).is_ok_and(|now| now == *bytes) {
                let set = fs::File::open(path).and_then(|file| file.set_modified(*time));
                set.map_err(|source| MutantError::File { path: path.clone(), source })?;
            }
        }
        Ok(())
    }

    /// Marks the folder as a copy, unless it is somebody's; gives the mark.
    fn claim(&self) -> io::Result<PathBuf> {
        let mark = self.path.join(".seedstorm-copy");
        fs::create_dir_all(&self.path)?;
        if !mark.is_file() {
            if fs::read_dir(&self.path)?.next().is_some() {
                return Err(io::Error::other("it is not empty and is not a copy made by this command"));
            }
            fs::write(&mark, "Everything here is a copy, and deleted by the next one.\n")?;
        }
        Ok(mark)
    }

    /// Applies a mutant's patch, wholly or not at all.
    ///
    /// # Errors
    /// [`MutantError::Stale`] if it does not fit.
    pub fn apply(&self, mutant: &Mutant) -> Result<(), MutantError> {
        let stale = |text| MutantError::Stale { name: mutant.name.clone(), text };
        let patch = fs::canonicalize(&mutant.patch).map_err(|error| stale(error.to_string()))?;
        let applied = Command::new("git")
            .args(["apply", "--whitespace=nowarn"])
            .arg(patch)
            .current_dir(&self.path)
            // The copy may lie inside of a repository, and is none itself.
            .env("GIT_CEILING_DIRECTORIES", self.path.parent().unwrap_or(&self.path))
            .output();
        succeeded(applied).map(drop).map_err(stale)
    }
}

fn succeeded(output: io::Result<Output>) -> Result<Vec<u8>, String> {
    let output = output.map_err(|error| format!("it does not run: {error}"))?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    Err(String::from_utf8_lossy(&output.stderr).trim().to_owned())
}

fn copy_if_changed(project: &Path, from: &Path, to: &Path) -> io::Result<()> {
    let bytes = match from.parent().filter(|_| from.ends_with("Cargo.toml")) {
        Some(folder) => manifest::anchored(fs::read_to_string(from)?, folder, project)?.into_bytes(),
        None => fs::read(from)?,
    };
    if fs::read(to).is_ok_and(|old| old == bytes) {
        return Ok(());
    }
    if to.is_symlink() {
        fs::remove_file(to)?;
    }
    if let Some(folder) = to.parent() {
        fs::create_dir_all(folder)?;
    }
    fs::write(to, bytes)?;
    fs::set_permissions(to, fs::metadata(from)?.permissions())
}

fn each_file(folder: &Path, act: &mut dyn FnMut(PathBuf) -> io::Result<()>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        // A link is not followed.
        if entry.file_type()?.is_dir() {
            each_file(&path, act)?;
        } else {
            act(path)?;
        }
    }
    Ok(())
}
