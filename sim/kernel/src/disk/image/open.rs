//! Opening and closing, with the flags of `open(2)`.

use super::{Image, Location};
use crate::disk::caller::Caller;
use crate::disk::errno::{error, fail_if};
use crate::disk::inode::{Body, Ino};
use crate::disk::locks::Locks;
use crate::disk::stat::FileKind;
use libc::{EEXIST, EINVAL, EISDIR, ELOOP, ENOTDIR, ENXIO, EOPNOTSUPP, R_OK, W_OK};
use libc::{
    O_ACCMODE, O_CREAT, O_DIRECTORY, O_EXCL, O_NOFOLLOW, O_PATH, O_RDONLY, O_TMPFILE, O_TRUNC, O_WRONLY,
};
use std::io;

impl Image {
    /// Gives the inode and a number for the open file description.
    pub(in crate::disk) fn open(
        &mut self,
        who: &Caller,
        at: Location<'_>,
        flags: i32,
        mode: u32,
    ) -> io::Result<(Ino, u64)> {
        let flags = if flags & O_PATH == 0 { flags } else { flags & (O_PATH | O_DIRECTORY | O_NOFOLLOW) };
        let has = |flag: i32| flags & flag == flag;
        fail_if(has(O_CREAT | O_DIRECTORY), EINVAL)?;
        fail_if(has(O_TMPFILE), EOPNOTSUPP)?;
        let (ino, is_new) = match has(O_CREAT) {
            true => self.find_or_create(who, at, flags, mode)?,
            false => (self.resolve(who, at, !has(O_NOFOLLOW))?, false),
        };
        self.open_inode(who, ino, flags, is_new)
    }

    pub(in crate::disk) fn open_inode(
        &mut self,
        who: &Caller,
        ino: Ino,
        flags: i32,
        is_new: bool,
    ) -> io::Result<(Ino, u64)> {
        let has = |flag: i32| flags & flag == flag;
        fail_if(has(O_DIRECTORY) && !self.is_directory(ino), ENOTDIR)?;
        // Who creates a file may use it, whatever its mode.
        if !is_new && !has(O_PATH) {
            self.may_open(who, ino, flags)?;
            fail_if(has(libc::O_NOATIME) && !who.acts_as_owner(self.inode(ino)?.access), libc::EPERM)?;
            if has(O_TRUNC) {
                self.truncate(who, ino, 0)?;
            }
        }
        self.inode_mut(ino)?.opens += 1;
        self.next_opening += 1;
        Ok((ino, self.next_opening))
    }

    /// Also tells whether the file is new. A dangling symbolic link has its target created.
    fn find_or_create(
        &mut self,
        who: &Caller,
        at: Location<'_>,
        flags: i32,
        mode: u32,
    ) -> io::Result<(Ino, bool)> {
        let mut parent = self.parent(who, at)?;
        loop {
            fail_if(parent.name().is_some() && parent.has_slash, EISDIR)?;
            let Some(ino) = self.child(&parent)? else {
                return Ok((self.create(who, &parent, Body::File(Box::default()), mode & 0o7777)?, true));
            };
            fail_if(flags & O_EXCL != 0, EEXIST)?;
            fail_if(self.is_directory(ino), EISDIR)?;
            match if flags & O_NOFOLLOW == 0 { self.follow(who, &parent, ino)? } else { None } {
                Some(target) => parent = target,
                None => return Ok((ino, false)),
            }
        }
    }

    fn may_open(&self, who: &Caller, ino: Ino, flags: i32) -> io::Result<()> {
        let wanted = match flags & O_ACCMODE {
            O_RDONLY if flags & O_TRUNC == 0 => R_OK,
            O_WRONLY => W_OK,
            _ => R_OK | W_OK,
        };
        match self.inode(ino)?.kind() {
            FileKind::Symlink => Err(error(ELOOP)),
            FileKind::Directory if wanted != R_OK => Err(error(EISDIR)),
            kind => {
                self.permit(who, ino, wanted)?;
                fail_if(matches!(kind, FileKind::Socket | FileKind::Fifo), ENXIO)
            }
        }
    }

    /// An open file description ends.
    pub(in crate::disk) fn close(&mut self, ino: Ino) {
        let mut next = Some(ino);
        while let Some(ino) = next
            && let Some(inode) = self.inodes.get_mut(&ino).filter(|inode| inode.opens > 0)
        {
            inode.opens -= 1;
            // A removed directory has kept its `..` open.
            next = inode.directory().filter(|_| !inode.is_in_use()).map(|directory| directory.parent);
            self.closed(ino);
        }
    }

    /// The processes of the machine are dead.
    pub(super) fn close_all(&mut self) {
        self.locks = Locks::default();
        let open: Vec<Ino> =
            self.inodes.iter().filter(|(_, inode)| inode.opens > 0).map(|(ino, _)| *ino).collect();
        for ino in open {
            self.inodes.entry(ino).and_modify(|inode| inode.opens = 0);
            self.closed(ino);
        }
    }

    fn closed(&mut self, ino: Ino) {
        let Some(inode) = self.inodes.get_mut(&ino) else { return };
        let (was_emptied, is_last) = (std::mem::take(&mut inode.was_emptied), inode.opens == 0);
        if is_last {
            self.unshare(ino);
        }
        if was_emptied {
            self.order_data(ino);
        }
        self.release(ino);
    }
}
