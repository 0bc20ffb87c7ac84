//! The files that a host's programs see: its own disk laid over this host's files, which are never changed.
//!
//! Without privileges, Linux refuses an overlay of a directory that has mounts below it. So such a directory is rebuilt
//! entry by entry, and each of those gets an overlay of its own.

use super::disk;
use crate::placeholders::DATA;
use nix::mount::{MsFlags, mount, umount};
use nix::sys::statvfs::{FsFlags, statvfs};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::path::{Component, Path, PathBuf};

/// Empty on every machine, as in the simulation.
pub(super) const PRIVATE: [&str; 7] =
    [DATA, "/tmp", "/run", "/var/tmp", "/var/lib", "/var/log", "/var/cache"];
/// This host's, with all that is mounted below them.
const OF_THE_KERNEL: [&str; 3] = ["/dev", "/proc", "/sys"];
const NONE: Option<&str> = None;

/// All paths are absolute.
#[derive(Default)]
pub(in crate::real) struct Layout {
    /// In place of this host's root.
    pub(in crate::real) image: Option<PathBuf>,
    /// What the image has in directories such as `/var/lib` is seen.
    pub(in crate::real) shows_state: bool,
    /// Directories that exist whatever the image holds.
    pub(in crate::real) volumes: Vec<PathBuf>,
    /// Where programs begin. It is created if need be.
    pub(in crate::real) directory: PathBuf,
    /// By their paths on the machine: contents, and paths of this host.
    pub(in crate::real) files: BTreeMap<PathBuf, String>,
    pub(in crate::real) copies: BTreeMap<PathBuf, PathBuf>,
    /// Paths of this host that are seen even where the rest is hidden.
    pub(in crate::real) shown: BTreeSet<PathBuf>,
    /// A directory in which the machine changes this host's files.
    pub(in crate::real) shared: Option<PathBuf>,
    /// By their places, directories of this host that other machines have too.
    pub(in crate::real) bound: BTreeMap<PathBuf, PathBuf>,
    /// In place of the machine's name.
    pub(in crate::real) hostname: Option<String>,
}

impl Layout {
    /// Mounts it, and returns its root. Call it in a new mount namespace.
    pub(super) fn build(&self, scratch: &Path, name: &str) -> io::Result<PathBuf> {
        mount(NONE, "/", NONE, MsFlags::MS_REC | MsFlags::MS_PRIVATE, NONE)?;
        let (root, base) = (scratch.join(name).join("root"), self.image.as_deref().unwrap_or(Path::new("/")));
        let place = |path: &Path| below(&root, &self.resolved(path));
        let special = || PRIVATE.iter().chain(&OF_THE_KERNEL).map(Path::new);

        // While the disk has neither links nor mounts, which could lead out of it.
        let mut made = special().chain(self.volumes.iter().map(PathBuf::as_path)).chain([&*self.directory]);
        made.try_for_each(|path| fs::create_dir_all(place(path)))?;
        for (path, text) in &self.files {
            fs::write(with_parent(place(path))?, text)?;
        }
        let mut builder = Builder {
            work: scratch.join(name).join("work"),
            overlays: 0,
            mounts: mount_points()?,
            hidden: special()
                .skip(if self.shows_state { PRIVATE.len() } else { 0 })
                .map(|path| below(base, path))
                .chain([scratch.to_owned()])
                .collect(),
        };
        for (path, source) in &self.copies {
            // One may lie inside another, whose links could lead out of the disk.
            let place = disk::place(&root, &self.resolved(path))?;
            match source.is_dir() {
                true => builder.graft(source, &place)?,
                false => drop(fs::copy(source, place)?),
            }
        }
        let covered = self.copies.iter().filter(|(_, source)| source.is_dir());
        builder.hidden.extend(covered.map(|(path, _)| below(base, &self.resolved(path))));
        let is_hidden = |path: &Path| self.image.is_some() || PRIVATE.iter().any(|it| path.starts_with(it));
        let shown: BTreeSet<PathBuf> = self.shown.iter().flat_map(|path| path.canonicalize()).collect();
        let shown =
            Vec::from_iter(shown.into_iter().filter(|path| is_hidden(path) && path.parent().is_some()));
        for path in shown.iter().filter(|path| !shown.iter().any(|it| it != *path && path.starts_with(it))) {
            builder.graft(path, &with_parent(below(&root, path))?)?;
            builder.hidden.insert(below(base, path));
        }
        let shared = self.shared.iter().map(|path| (path.as_path(), below(&root, path)));
        let shared =
            Vec::from_iter(shared.chain(OF_THE_KERNEL.map(|it| (Path::new(it), place(it.as_ref())))));
        for (source, place) in &shared {
            fs::create_dir_all(place)?;
            builder.hidden.insert(below(base, source));
        }
        builder.graft(base, &root)?;
        for (path, source) in &self.bound {
            let place = disk::place(&root, &self.resolved(path))?;
            fs::create_dir_all(&place)?;
            mount(Some(source), &place, NONE, MsFlags::MS_BIND, NONE)?;
        }
        for (source, place) in shared {
            mount(Some(source), &place, NONE, MsFlags::MS_BIND | MsFlags::MS_REC, NONE)?;
        }
        mount(Some("tmpfs"), &root.join("dev/shm"), Some("tmpfs"), MsFlags::empty(), NONE)?;
        Ok(root)
    }

    /// With this host's links to directories followed, or a file in `/var/run` would replace that link.
    fn resolved(&self, path: &Path) -> PathBuf {
        let is_own = self.image.is_some() || PRIVATE.iter().any(|it| path.starts_with(it));
        let follow = |above: &Path| Some(above.canonicalize().ok()?.join(path.strip_prefix(above).ok()?));
        path.ancestors().skip(1).filter(|_| !is_own).find_map(follow).unwrap_or_else(|| path.to_owned())
    }
}

/// As in the simulation, a program in a `bin` directory brings its whole installation, such as a virtual environment. That
/// holds for a link to it too.
pub(in crate::real) fn installations(program: &Path) -> impl Iterator<Item = PathBuf> {
    let around = |path: PathBuf| {
        let bin = path.ancestors().take(2).find(|above| above.ends_with("bin") || above.ends_with("sbin"))?;
        let is_private =
            |top: &&Path| top.parent().is_some_and(|parent| PRIVATE.iter().any(|it| parent.starts_with(it)));
        bin.parent().filter(is_private).map(Path::to_owned)
    };
    [program.to_owned()].into_iter().chain(program.canonicalize()).filter_map(around)
}

/// `path` inside `root`, which `..` does not leave.
fn below(root: &Path, path: &Path) -> PathBuf {
    let mut inner = PathBuf::new();
    for component in path.components() {
        match component {
            Component::Normal(name) => inner.push(name),
            Component::ParentDir => drop(inner.pop()),
            _ => {}
        }
    }
    root.join(inner)
}

fn with_parent(path: PathBuf) -> io::Result<PathBuf> {
    path.parent().map_or(Ok(()), fs::create_dir_all).map(|()| path)
}

fn mount_points() -> io::Result<Vec<PathBuf>> {
    let table = fs::read("/proc/thread-self/mounts")?;
    let unescape =
        |path: &str| path.replace("\\040", " ").replace("\\011", "\t").replace("\\134", "\\").into();
    Ok(String::from_utf8_lossy(&table)
        .lines()
        .filter_map(|line| line.split(' ').nth(1))
        .map(unescape)
        .collect())
}

struct Builder {
    /// Holds a directory for the use of each overlay.
    work: PathBuf,
    overlays: usize,
    mounts: Vec<PathBuf>,
    hidden: BTreeSet<PathBuf>,
}

impl Builder {
    /// Shows `source` at `place`, beneath what is there already. What this user cannot reach is left out.
    fn graft(&mut self, source: &Path, place: &Path) -> io::Result<()> {
        let Ok(kind) = source.symlink_metadata().map(|found| found.file_type()) else { return Ok(()) };
        let is_taken = place.symlink_metadata().is_ok();
        if !kind.is_dir() {
            if kind.is_symlink() && !is_taken {
                std::os::unix::fs::symlink(source.read_link()?, place)?;
            } else if kind.is_file() && !is_taken {
                File::create(place)?;
                bind_read_only(source, place)?;
            }
            return Ok(());
        }
        fs::create_dir_all(place)?;
        let is_whole =
            !self.mounts.iter().chain(&self.hidden).any(|it| it != source && it.starts_with(source));
        // Not every file system can be part of an overlay.
        if is_whole && (self.overlay(source, place).is_ok() || !is_taken && bind_read_only(source, place)?) {
            return Ok(());
        }
        for entry in source.read_dir().into_iter().flatten().flatten() {
            if !self.hidden.contains(&entry.path()) {
                self.graft(&entry.path(), &place.join(entry.file_name()))?;
            }
        }
        Ok(())
    }

    fn overlay(&mut self, source: &Path, place: &Path) -> io::Result<()> {
        self.overlays += 1;
        let work = self.work.join(self.overlays.to_string());
        fs::create_dir_all(&work)?;
        let [lower, upper, work] = [source, place, &work]
            .map(|path| path.to_string_lossy().replace('\\', "\\\\").replace(',', "\\,").replace(':', "\\:"));
        let options = format!("lowerdir={lower},upperdir={upper},workdir={work},userxattr");
        Ok(mount(Some("overlay"), place, Some("overlay"), MsFlags::empty(), Some(options.as_str()))?)
    }
}

/// False if Linux refuses.
fn bind_read_only(source: &Path, place: &Path) -> io::Result<bool> {
    if mount(Some(source), place, NONE, MsFlags::MS_BIND, NONE).is_err() {
        return Ok(false);
    }
    // Without privileges, a mount must keep these.
    let locked = FsFlags::ST_NOSUID | FsFlags::ST_NODEV | FsFlags::ST_NOEXEC;
    let protect = |kept: FsFlags| {
        let flags = MsFlags::MS_REMOUNT | MsFlags::MS_BIND | MsFlags::MS_RDONLY;
        mount(NONE, place, NONE, flags | MsFlags::from_bits_truncate(kept.bits()), NONE)
    };
    match statvfs(place).and_then(|found| protect(found.flags() & locked)) {
        Ok(()) => Ok(true),
        Err(_) => Ok(umount(place).map(|()| false)?),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_path_leaves_the_root() {
        for (path, inside) in [("/data/../../../etc/x", "/root/etc/x"), ("/a/./b/../c", "/root/a/c")] {
            assert_eq!(below(Path::new("/root"), Path::new(path)), Path::new(inside));
        }
    }
}
