//! From a path to an inode, as `path_resolution(7)` describes it.

use super::{Image, Location};
use crate::disk::caller::Caller;
use crate::disk::errno::{error, fail_if};
use crate::disk::inode::{Body, Ino, ROOT};
use libc::{EACCES, EINVAL, ELOOP, ENAMETOOLONG, ENOENT, ENOTDIR, X_OK};
use std::ffi::{OsStr, OsString};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

const NAME_BYTES: usize = 255;
/// With the zero byte at its end.
const PATH_BYTES: usize = 4096;
/// Symbolic links that one resolution follows.
const SYMLINKS: u32 = 40;

/// A path, resolved up to its last component.
pub(super) struct Parent {
    pub(super) directory: Ino,
    pub(super) last: Last,
    /// A slash follows the last component.
    pub(super) has_slash: bool,
    /// Symbolic links that were followed on the way.
    followed: u32,
}

#[derive(PartialEq, Eq)]
pub(super) enum Last {
    Name(OsString),
    Dot,
    DotDot,
    /// The path is nothing but slashes.
    Root,
}

impl Parent {
    pub(super) fn name(&self) -> Option<&OsStr> {
        if let Last::Name(name) = &self.last { Some(name) } else { None }
    }
}

/// What Linux asks of any path that it is handed.
pub(super) fn check_path(path: &OsStr) -> io::Result<()> {
    fail_if(path.as_bytes().contains(&0), EINVAL)?;
    fail_if(path.is_empty(), ENOENT)?;
    fail_if(path.len() >= PATH_BYTES, ENAMETOOLONG)
}

impl Image {
    /// `wanted` is a sum of `R_OK`, `W_OK` and `X_OK`.
    pub(in crate::disk) fn permit(&self, who: &Caller, ino: Ino, wanted: i32) -> io::Result<()> {
        let inode = self.inode(ino)?;
        fail_if(!who.may(wanted, inode.access, inode.is_directory()), EACCES)
    }

    pub(super) fn parent(&self, who: &Caller, at: Location<'_>) -> io::Result<Parent> {
        check_path(at.path.as_os_str())?;
        self.walk(who, at.start, at.path.as_os_str().as_bytes(), 0)
    }

    fn walk(&self, who: &Caller, start: Ino, path: &[u8], mut followed: u32) -> io::Result<Parent> {
        let mut directory = if path.starts_with(b"/") { ROOT } else { start };
        self.directory(directory)?;
        let mut parts = path.split(|byte| *byte == b'/').filter(|part| !part.is_empty()).peekable();
        while let Some(part) = parts.next() {
            self.permit(who, directory, X_OK)?;
            let last = match part {
                b"." => Last::Dot,
                b".." => Last::DotDot,
                name => Last::Name(OsStr::from_bytes(name).to_owned()),
            };
            if parts.peek().is_none() {
                return Ok(Parent { directory, last, has_slash: path.ends_with(b"/"), followed });
            }
            let (end, ino) = self.finish(who, Parent { directory, last, has_slash: true, followed }, true)?;
            (directory, followed) = (ino, end.followed);
        }
        Ok(Parent { directory, last: Last::Root, has_slash: false, followed })
    }

    /// What the last component names, if anything.
    pub(super) fn child(&self, parent: &Parent) -> io::Result<Option<Ino>> {
        let directory = self.directory(parent.directory)?;
        match &parent.last {
            Last::Root | Last::Dot => Ok(Some(parent.directory)),
            Last::DotDot => Ok(Some(directory.parent)),
            Last::Name(name) => {
                // A removed directory holds nothing, and never will.
                fail_if(self.inode(parent.directory)?.links == 0, ENOENT)?;
                fail_if(name.len() > NAME_BYTES, ENAMETOOLONG)?;
                Ok(directory.entries.get(name).copied())
            }
        }
    }

    /// Where `ino`, found at `parent`, points to; `None` if it is no symbolic link.
    pub(super) fn follow(&self, who: &Caller, parent: &Parent, ino: Ino) -> io::Result<Option<Parent>> {
        let Body::Symlink(target) = &self.inode(ino)?.body else { return Ok(None) };
        fail_if(parent.followed == SYMLINKS, ELOOP)?;
        self.walk(who, parent.directory, target.as_bytes(), parent.followed + 1).map(Some)
    }

    /// Resolves the last component. A slash behind it asks for a directory, and follows links to find one.
    fn finish(&self, who: &Caller, mut parent: Parent, follow: bool) -> io::Result<(Parent, Ino)> {
        let mut wants_directory = false;
        loop {
            wants_directory |= parent.has_slash;
            let ino = self.child(&parent)?.ok_or_else(|| error(ENOENT))?;
            let target = if follow || wants_directory { self.follow(who, &parent, ino)? } else { None };
            let Some(target) = target else {
                fail_if(wants_directory && !self.is_directory(ino), ENOTDIR)?;
                return Ok((parent, ino));
            };
            parent = target;
        }
    }

    /// `follow` says whether a symbolic link at the end stands for its target.
    pub(in crate::disk) fn resolve(&self, who: &Caller, at: Location<'_>, follow: bool) -> io::Result<Ino> {
        Ok(self.finish(who, self.parent(who, at)?, follow)?.1)
    }

    /// One of the paths that lead to an inode.
    pub(in crate::disk) fn path_to(&self, mut ino: Ino) -> Option<PathBuf> {
        let mut names = Vec::new();
        while ino != ROOT {
            let (directory, name) = self.inodes.get(&ino)?.names.first()?;
            names.push(name.as_os_str());
            ino = *directory;
        }
        names.push(OsStr::new("/"));
        Some(names.into_iter().rev().collect())
    }

    /// The absolute path without dots and symbolic links.
    pub(in crate::disk) fn canonicalize(&self, who: &Caller, at: Location<'_>) -> io::Result<PathBuf> {
        let (parent, ino) = self.finish(who, self.parent(who, at)?, true)?;
        let path = match parent.name() {
            Some(name) => self.path_to(parent.directory).map(|directory| directory.join(name)),
            None => self.path_to(ino),
        };
        path.ok_or_else(|| error(ENOENT))
    }
}
