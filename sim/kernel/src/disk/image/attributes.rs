//! Modes, owners and times of inodes.

use super::Image;
use crate::disk::caller::{Access, Caller, SET_GID};
use crate::disk::errno::fail_if;
use crate::disk::inode::{Body, Ino};
use crate::disk::journal::Change;
use crate::disk::pages::SECTOR_BYTES;
use crate::disk::stat::{FileKind, SetTime, Stat};
use libc::{EPERM, W_OK};
use std::io;

/// The length that a small directory has on ext4.
const DIRECTORY_BYTES: usize = 4096;

impl Image {
    pub(in crate::disk) fn kind(&self, ino: Ino) -> io::Result<FileKind> {
        Ok(self.inode(ino)?.kind())
    }

    pub(in crate::disk) fn size(&self, ino: Ino) -> io::Result<u64> {
        Ok(match &self.inode(ino)?.body {
            Body::File(content) => content.live().len(),
            Body::Directory(_) => DIRECTORY_BYTES,
            Body::Symlink(target) => target.len(),
            Body::Socket | Body::Fifo => 0,
        } as u64)
    }

    pub(in crate::disk) fn stat(&self, ino: Ino) -> io::Result<Stat> {
        let inode = self.inode(ino)?;
        let links = match inode.directory().filter(|_| inode.links > 0) {
            // Its name, its `.`, and the `..` of each directory in it.
            Some(directory) => 2 + directory.subdirectories,
            None => u64::from(inode.links),
        };
        Ok(Stat {
            ino,
            kind: inode.kind(),
            permissions: inode.access.mode,
            links,
            uid: inode.access.uid,
            gid: inode.access.gid,
            size: self.size(ino)?,
            blocks: (inode.space() / SECTOR_BYTES) as u64,
            accessed: inode.times.accessed,
            modified: inode.times.modified,
            changed: inode.times.changed,
            created: inode.times.created,
        })
    }

    pub(in crate::disk) fn chmod(&mut self, who: &Caller, ino: Ino, mode: u32) -> io::Result<()> {
        let access = self.inode(ino)?.access;
        fail_if(!who.acts_as_owner(access), EPERM)?;
        self.begin_change()?;
        let allowed = if who.acts_for_group(access.gid) { 0o7777 } else { 0o7777 & !SET_GID };
        self.set_access(ino, Access { mode: mode & allowed, ..access })
    }

    pub(in crate::disk) fn chown(
        &mut self,
        who: &Caller,
        ino: Ino,
        uid: Option<u32>,
        gid: Option<u32>,
    ) -> io::Result<()> {
        let old = self.inode(ino)?.access;
        let mode = if self.is_directory(ino) { old.mode } else { who.without_privileges(old) };
        let new = Access { mode, uid: uid.unwrap_or(old.uid), gid: gid.unwrap_or(old.gid) };
        fail_if((uid.is_some() || gid.is_some() || mode != old.mode) && !who.acts_as_owner(old), EPERM)?;
        fail_if(new.uid != old.uid && !who.is_root(), EPERM)?;
        fail_if(new.gid != old.gid && !who.acts_for_group(new.gid), EPERM)?;
        self.begin_change()?;
        self.set_access(ino, new)
    }

    pub(super) fn set_access(&mut self, ino: Ino, access: Access) -> io::Result<()> {
        let (now, position) = (self.wall, self.log(Some(Change::Access(ino, access))));
        let inode = self.inode_mut(ino)?;
        (inode.access, inode.times.changed, inode.changed_at) = (access, now, position);
        Ok(())
    }

    pub(in crate::disk) fn set_times(
        &mut self,
        who: &Caller,
        ino: Ino,
        accessed: SetTime,
        modified: SetTime,
    ) -> io::Result<()> {
        let is_owner = who.acts_as_owner(self.inode(ino)?.access);
        match (accessed, modified) {
            (SetTime::Omit, SetTime::Omit) => return Ok(()),
            (SetTime::Now, SetTime::Now) if !is_owner => self.permit(who, ino, W_OK)?,
            _ => fail_if(!is_owner, EPERM)?,
        }
        self.begin_change()?;
        // Or earlier stores to a mapping would move the time again when they are found.
        self.collect_stores(ino);
        let now = self.wall;
        let times = &mut self.inode_mut(ino)?.times;
        for (time, set) in [(&mut times.accessed, accessed), (&mut times.modified, modified)] {
            match set {
                SetTime::Omit => {}
                SetTime::Now => *time = now,
                SetTime::To(then) => *time = then,
            }
        }
        times.changed = now;
        Ok(())
    }
}
