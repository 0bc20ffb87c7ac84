//! The disk and the read-only layer as one tree, in the manner of overlayfs: what is on the disk hides what is below.

use super::mounts::Mounts;
use super::node::{Content, Generated, Node};
use super::watches::Spot;
use crate::abi::{Mount, OrErrno, Result, Status, fail, fail_if};
use crate::export::WHITEOUT;
use kernel::disk::{At, Caller, Disk, FileKind, Stat};
use libc::{EACCES, EINVAL, ELOOP, ENAMETOOLONG, ENOENT, ENOTDIR, EROFS, S_IFDIR, X_OK};
use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::io::ErrorKind;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

const MOST_LINKS: u32 = 40;
const LONGEST_NAME: usize = 255;

pub(crate) fn path_of(bytes: &[u8]) -> &Path {
    Path::new(OsStr::from_bytes(bytes))
}

/// What the disk has at a path.
#[derive(Clone)]
pub(super) enum Upper {
    Absent,
    /// What is below was removed.
    Whiteout,
    Link(Stat, PathBuf),
    Other(Stat),
}

/// A place in a directory that exists, and what both layers have there.
#[derive(Clone)]
pub(crate) struct Found {
    /// Canonical.
    pub(crate) path: PathBuf,
    pub(crate) mount: Mount,
    pub(super) is_mount_point: bool,
    /// Its path on a shared volume.
    inner: Option<PathBuf>,
    pub(super) upper: Upper,
    pub(super) lower: Option<Node>,
    /// Of what is below; and its permissions, if a container's image has it.
    pub(crate) owner: [u32; 2],
    pub(super) mode: Option<u32>,
    /// See [`super::Base::guards_reads`].
    guards_reads: bool,
    /// If what is below has several: the path that gives it its number, and their count.
    links: Option<(PathBuf, u32)>,
}

impl Found {
    /// What shows from the read-only layer.
    pub(crate) fn node(&self) -> Option<&Node> {
        self.lower.as_ref().filter(|_| matches!(self.upper, Upper::Absent))
    }

    pub(crate) fn is_on_disk(&self) -> bool {
        !matches!(self.upper, Upper::Absent | Upper::Whiteout)
    }

    pub(crate) fn is_in_memory(&self) -> bool {
        self.mount.is_in_memory()
    }

    pub(crate) fn check_writable(&self) -> Result<()> {
        fail_if(self.mount.is_read_only, EROFS)
    }

    /// For what a container has from its image. The disk checks its own, and all may use the rest.
    pub(crate) fn permit(&self, who: &Caller, wanted: i32) -> Result<()> {
        if who.uid == 0 || !self.guards_reads || self.mode.is_none() || self.node().is_none() {
            return Ok(());
        }
        fail_if(!who.is_allowed(wanted, self.status()?.mode, self.owner), EACCES)
    }

    pub(crate) fn exists(&self) -> bool {
        self.is_on_disk() || self.node().is_some()
    }

    pub(crate) fn is_directory(&self) -> bool {
        matches!(self.upper, Upper::Other(stat) if stat.kind == FileKind::Directory)
            || matches!(self.node(), Some(Node::Directory))
    }

    pub(crate) fn directory(self) -> Result<Self> {
        fail_if(!self.exists(), ENOENT)?;
        fail_if(!self.is_directory(), ENOTDIR).map(|()| self)
    }

    pub(super) fn has_directory_below(&self) -> bool {
        matches!(self.lower, Some(Node::Directory))
    }

    pub(crate) fn status(&self) -> Result<Status> {
        let stored = |stat| Status::stored(stat, self.mount.device);
        let below = || {
            let (path, links) = self.links.as_ref().map_or((&self.path, 1), |(first, count)| (first, *count));
            let status = self.lower.as_ref().map(|node| node.status(path, self.owner, self.mount.device));
            let status = status.map(|it| Status { links: links.into(), ..it });
            let own = self.mode.filter(|_| !matches!(self.lower, Some(Node::Link(_))));
            status
                .map(|it| Status { mode: own.map_or(it.mode, |own| it.kind() | own), ..it })
                .or_errno(ENOENT)
        };
        match self.upper {
            Upper::Absent => below(),
            Upper::Whiteout => fail(ENOENT),
            // It keeps its number when it is copied to the disk: `find` and `rm -r` check that.
            Upper::Other(stat) if self.is_directory() && self.has_directory_below() => {
                Ok(Status { ino: below()?.ino, links: 1, ..stored(stat) })
            }
            Upper::Link(stat, _) | Upper::Other(stat) => Ok(stored(stat)),
        }
    }

    fn target(&self) -> Option<&Path> {
        match (&self.upper, self.node()) {
            (Upper::Link(_, target), _) | (_, Some(Node::Link(target))) => Some(target),
            _ => None,
        }
    }

    /// `readlink(2)`.
    pub(crate) fn link_text(&self) -> Result<&Path> {
        match self.node() {
            Some(Node::Descriptor { text, .. }) => Ok(text),
            _ => self.target().or_errno(if self.exists() { EINVAL } else { ENOENT }),
        }
    }

    pub(crate) fn at(&self) -> At<'_> {
        At::root(self.stored_at()).no_follow()
    }

    /// Its path on the file system that takes its changes.
    pub(super) fn stored_at(&self) -> &Path {
        self.inner.as_ref().unwrap_or(&self.path)
    }
}

/// The tree as one process sees it.
pub(crate) struct Tree<'a> {
    pub(crate) mounts: &'a Mounts,
    pub(crate) caller: Caller,
    pub(crate) generated: &'a dyn Generated,
}

impl Tree<'_> {
    /// The file system that takes the changes of a mount.
    pub(crate) fn disk(&self, mount: Mount) -> Disk {
        self.mounts.store(mount.store, self.caller.clone())
    }

    pub(crate) fn spot(&self, found: &Found) -> Spot {
        (self.disk(found.mount).identity(), found.stored_at().into())
    }

    fn upper(&self, found: &Found) -> Result<Upper> {
        let (disk, at) = (self.disk(found.mount), found.at());
        Ok(match disk.stat_at(at) {
            Err(error) if error.kind() == ErrorKind::NotFound => Upper::Absent,
            Ok(stat) if stat.kind == FileKind::Symlink => match disk.read_link_at(at)? {
                target if target == Path::new(WHITEOUT) => Upper::Whiteout,
                target => Upper::Link(stat, target),
            },
            other => Upper::Other(other?),
        })
    }

    pub(super) fn child(&self, parent: &Found, name: &OsStr) -> Result<Found> {
        fail_if(name.len() > LONGEST_NAME, ENAMETOOLONG)?;
        let path = parent.path.join(name);
        let mut found = self.place(path, Some(parent));
        if parent.is_on_disk() || found.is_mount_point {
            found.upper = self.upper(&found)?;
        }
        if parent.has_directory_below() || found.is_mount_point {
            let base = self.mounts.base.borrow();
            found.lower = base.look_up(&found.path, self.generated);
            // A generated `/etc/hosts` hides the image's, which a builder may have left for root alone.
            if matches!(found.lower, Some(Node::File { content: Content::Bytes(_), .. })) {
                found.mode = None;
            }
            found.links = match found.lower {
                Some(Node::File { content: Content::Blob(_), .. }) => base.links(&found.path),
                Some(Node::Directory) => self.generated.links(&found.path).map(|it| (found.path.clone(), it)),
                _ => None,
            };
        }
        Ok(found)
    }

    /// Before either layer has been asked.
    fn place(&self, path: PathBuf, parent: Option<&Found>) -> Found {
        let base = self.mounts.base.borrow();
        let ((owner, mode), row) = (base.ownership(&path).unzip(), base.table.at(&path));
        let (mount, inner) = match (row, parent) {
            (None, Some(parent)) => {
                (parent.mount, parent.inner.as_ref().zip(path.file_name()).map(|(top, name)| top.join(name)))
            }
            _ => row.map_or((Mount::DISK, None), |row| (row.mount, row.top.clone())),
        };
        let (is_mount_point, owner) = (row.is_some(), owner.unwrap_or(self.mounts.owner));
        Found {
            path,
            mount,
            is_mount_point,
            inner,
            upper: Upper::Absent,
            lower: None,
            owner,
            mode,
            guards_reads: base.guards_reads,
            links: None,
        }
    }

    /// Resolves an absolute path, whose last component need not exist. `follows` is about that component.
    pub(crate) fn find(&self, path: &Path, follows: bool) -> Result<Found> {
        let reversed = |path: &Path| -> Vec<OsString> {
            let names =
                path.as_os_str().as_bytes().rsplit(|byte| *byte == b'/').filter(|name| !name.is_empty());
            names.map(|name| path_of(name).into()).collect()
        };
        let mut has_slash = path.as_os_str().as_bytes().ends_with(b"/");
        let mut here = self.place("/".into(), None);
        (here.upper, here.lower) = (self.upper(&here)?, Some(Node::Directory));
        let (mut ahead, mut parents, mut links) = (reversed(path), Vec::new(), 0);
        while let Some(name) = ahead.pop() {
            here = here.directory()?;
            here.permit(&self.caller, X_OK)?;
            match name.as_bytes() {
                b"." => {}
                b".." => here = parents.pop().unwrap_or(here),
                _ => {
                    let child = self.child(&here, &name)?;
                    self.generated.pass(&child)?;
                    let Some(target) = child.target().filter(|_| follows || has_slash || !ahead.is_empty())
                    else {
                        parents.push(std::mem::replace(&mut here, child));
                        continue;
                    };
                    links += 1;
                    fail_if(links > MOST_LINKS, ELOOP)?;
                    has_slash |= ahead.is_empty() && target.as_os_str().as_bytes().ends_with(b"/");
                    ahead.extend(reversed(target));
                    if target.is_absolute() {
                        here = parents.drain(..).next().unwrap_or(here);
                    }
                }
            }
        }
        if has_slash && here.exists() { here.directory() } else { Ok(here) }
    }

    /// All places in a directory that either layer knows: the disk's in its seeded order, then the others by name.
    pub(super) fn children(&self, directory: &Found) -> Result<Vec<Found>> {
        let (mut names, mut below) = (Vec::new(), BTreeSet::new());
        if directory.is_on_disk() {
            let entries =
                self.disk(directory.mount).open_at(directory.at(), libc::O_DIRECTORY, 0)?.entries()?;
            names.extend(entries.into_iter().map(|entry| entry.name));
        }
        if directory.has_directory_below() {
            below = self.mounts.base.borrow().list(&directory.path, self.generated);
            names.iter().for_each(|name| _ = below.remove(name));
        }
        names.iter().chain(&below).map(|name| self.child(directory, name)).collect()
    }

    /// The entries of a directory, with `.` and `..`.
    pub(crate) fn list(&self, path: &Path) -> Result<Vec<(OsString, Status)>> {
        let directory = self.find(path, true)?.directory()?;
        let parent = Status { mode: S_IFDIR, ..self.find(&path.join(".."), true)?.status()? };
        let mut entries = vec![(".".into(), directory.status()?), ("..".into(), parent)];
        let entry = |child: Found| Some((child.path.file_name()?.into(), child.status().ok()?));
        super::on_host::for_a_list(|| {
            entries.extend(self.children(&directory)?.into_iter().filter_map(entry));
            Ok(entries)
        })
    }
}
