//! The whole disk: its inodes, its journal, the faults in force and the crash point.
//!
//! | module | what it holds |
//! |---|---|
//! | `resolve` | from a path to an inode |
//! | `open` | opening and closing |
//! | `names`, `rename` | changes of directories |
//! | `attributes` | modes, owners and times |
//! | `data` | reads, writes and space |
//! | `durability` | syncs, commits and writeback |
//! | `recovery` | what a power loss leaves; back-ups |
//! | `sparing` | a power loss that spares some files |
//! | `spill` | a disk that is filled with more than fits in memory |
//! | `faults` | errors and damage |
//! | `noting` | what is noted of all that, where events are kept |
//!
//! Where several errors apply, each operation reports the one that Linux checks first.

mod attributes;
mod data;
mod durability;
mod faults;
mod names;
mod noting;
mod open;
mod recovery;
mod rename;
mod resolve;
mod sparing;
mod spill;

pub(super) use data::FILE_BYTES;

use super::caller::Access;
use super::content::Content;
use super::counters::Counters;
use super::errno::error;
use super::fault::Faults;
use super::inode::{Body, Directory, Ino, Inode, ROOT};
use super::journal::Journal;
use super::locks::Locks;
use super::model::DiskModel;
use super::window::Window;
use crate::acts::Scribe;
use crate::injection::Injection;
use crate::machine::StopKind;
use crate::machine_id::MachineId;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

/// When something is due that nothing waits for.
const NEVER: u64 = u64::MAX;

/// A path, and the directory that it starts from if it is relative.
#[derive(Clone, Copy)]
pub(super) struct Location<'a> {
    pub(super) start: Ino,
    pub(super) path: &'a Path,
}

#[derive(Clone)]
pub(crate) struct Image {
    pub(super) incarnation: u32,
    pub(super) model: DiskModel,
    /// Decides the order in which directories are listed.
    seed: u64,
    inodes: BTreeMap<Ino, Inode>,
    /// The files that are dirty or mapped, and some that were.
    busy: BTreeSet<Ino>,
    next_ino: Ino,
    journal: Journal,
    /// The world's time at the operation under way.
    now_ns: u64,
    /// The machine's wall time at the operation under way, if that changes anything.
    wall: SystemTime,
    /// The world's time at which `wall` was read.
    wall_ns: u64,
    commit_ns: u64,
    /// No file is due for writeback earlier.
    writeback_ns: u64,
    pub(crate) counters: Counters,
    faults: Faults,
    /// Bites not yet told to the world.
    bitten: Vec<Injection>,
    pub(super) locks: Locks,
    next_opening: u64,
    armed: Option<(u64, StopKind)>,
    /// The next power loss keeps a part of each file's unsynced writes, and the whole journal or nothing of it.
    pub(crate) next_tear: Option<bool>,
    /// Blocking work is under way: only its operations count towards a crash point.
    is_at_work: bool,
    /// The image as it was when the crash point was reached.
    frozen: Option<(Box<Image>, StopKind)>,
    /// `None` unless events are kept.
    scribe: Option<(Scribe, MachineId)>,
    /// Of a volume: where the machine of that scribe has it.
    window: Option<Arc<Window>>,
    spill: Option<spill::Spill>,
}

/// Inodes.
impl Image {
    /// An empty disk.
    pub(super) fn new(model: DiskModel, seed: u64) -> Self {
        let body = Body::Directory(Directory { parent: ROOT, ..Directory::default() });
        let root = Inode::new(body, Access { mode: 0o755, uid: 0, gid: 0 }, SystemTime::UNIX_EPOCH);
        Image {
            incarnation: 0,
            model,
            seed,
            inodes: BTreeMap::from([(ROOT, Inode { links: 1, ..root })]),
            busy: BTreeSet::new(),
            next_ino: ROOT + 1,
            journal: Journal::default(),
            now_ns: 0,
            wall: SystemTime::UNIX_EPOCH,
            wall_ns: 0,
            commit_ns: NEVER,
            writeback_ns: NEVER,
            counters: Counters::default(),
            faults: Faults::default(),
            bitten: Vec::new(),
            locks: Locks::default(),
            next_opening: 0,
            next_tear: None,
            armed: None,
            is_at_work: false,
            frozen: None,
            scribe: None,
            window: None,
            spill: None,
        }
    }

    /// Its inodes get numbers that those of its machine's disk never reach.
    pub(super) fn become_tmpfs(&mut self, incarnation: u32) {
        (self.incarnation, self.next_ino, self.model) = (incarnation, 1 << 32, DiskModel::Ext4Ordered);
    }

    pub(super) fn number_from(&mut self, ino: Ino) {
        self.next_ino = ino;
    }

    pub(super) fn set_wall(&mut self, wall: SystemTime) {
        (self.wall, self.wall_ns) = (wall, self.now_ns);
    }

    pub(super) fn is_empty(&self) -> bool {
        self.directory(ROOT).is_ok_and(|root| root.entries.is_empty())
    }

    fn inode(&self, ino: Ino) -> io::Result<&Inode> {
        self.inodes.get(&ino).ok_or_else(|| error(libc::ESTALE))
    }

    fn inode_mut(&mut self, ino: Ino) -> io::Result<&mut Inode> {
        self.inodes.get_mut(&ino).ok_or_else(|| error(libc::ESTALE))
    }

    fn directory(&self, ino: Ino) -> io::Result<&Directory> {
        self.inode(ino)?.directory().ok_or_else(|| error(libc::ENOTDIR))
    }

    fn is_directory(&self, ino: Ino) -> bool {
        self.inodes.get(&ino).is_some_and(Inode::is_directory)
    }

    fn content(&mut self, ino: Ino) -> io::Result<&mut Content> {
        match &mut self.inode_mut(ino)?.body {
            Body::File(content) => Ok(content),
            Body::Directory(_) => Err(error(libc::EISDIR)),
            Body::Symlink(_) | Body::Socket | Body::Fifo => Err(error(libc::EINVAL)),
        }
    }

    fn contents(&mut self) -> impl Iterator<Item = &mut Content> {
        self.inodes.values_mut().filter_map(Inode::content_mut)
    }

    /// An inode has lost a name or an opening. With the last of both its space is free.
    fn release(&mut self, ino: Ino) {
        if let Some(space) = self.inodes.get(&ino).filter(|inode| !inode.is_in_use()).map(Inode::space) {
            self.give_space(space);
            self.forget(ino);
        }
    }

    /// Forgets an inode, unless it is in use or a power loss could bring it back.
    fn forget(&mut self, ino: Ino) {
        let mut candidates = vec![ino];
        while let Some(ino) = candidates.pop() {
            if self.inodes.get(&ino).is_none_or(|inode| inode.is_in_use() || inode.claims > 0) {
                continue;
            }
            self.busy.remove(&ino);
            if let Some(Inode { body: Body::Directory(directory), .. }) = self.inodes.remove(&ino) {
                for child in directory.durable.into_values() {
                    self.inodes.entry(child).and_modify(|child| child.claims -= 1);
                    candidates.push(child);
                }
            }
        }
    }
}

/// Life and death.
impl Image {
    pub(crate) fn enter_incarnation(&mut self, incarnation: u32) {
        self.incarnation = incarnation;
        (self.armed, self.is_at_work) = (None, false);
        self.close_all();
    }

    pub(crate) fn arm(&mut self, operations: u64, stop_kind: StopKind) {
        self.armed = Some((operations.max(1), stop_kind));
    }

    pub(crate) fn disarm(&mut self) {
        self.armed = None;
    }

    /// Blocking work begins, which a crash point may end.
    pub(crate) fn begin_work(&mut self) {
        self.is_at_work = true;
    }

    /// Counts an operation and freezes the image if it is the one to die at.
    pub(super) fn operation(&mut self) {
        self.counters.operations += 1;
        let Some((left, stop_kind)) = self.armed.as_mut().filter(|_| self.is_at_work) else { return };
        *left = left.saturating_sub(1);
        if *left == 0 {
            let stop_kind = *stop_kind;
            self.armed = None;
            let mut frozen = Box::new(self.clone());
            frozen.unshare_all();
            self.frozen = Some((frozen, stop_kind));
        }
    }

    /// It is over. If it reached the crash point: goes back to the image of that moment and says how to die.
    pub(crate) fn end_work(&mut self) -> Option<StopKind> {
        self.is_at_work = false;
        let (frozen, stop_kind) = self.frozen.take()?;
        let counters = Counters { crash_points: self.counters.crash_points + 1, ..self.counters };
        *self = *frozen;
        (self.counters, self.is_at_work) = (counters, false);
        Some(stop_kind)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::disk::Caller;

    #[test]
    fn what_was_in_a_removed_file_is_kept_for_as_long_as_it_can_be_read_again() -> io::Result<()> {
        let (who, at) = (&Caller::default(), Location { start: ROOT, path: Path::new("/log") });
        for model in [DiskModel::Ext4Ordered, DiskModel::Posix] {
            let mut image = Image::new(model, 0);
            let create = |image: &mut Image| image.open(who, at, libc::O_CREAT, 0o600).map(|(ino, _)| ino);
            let ino = create(&mut image)?;
            image.write(who, ino, Some(0), b"old")?;
            image.fsync(ROOT, true)?;
            image.unlink(who, at)?;
            image.fsync(ROOT, true)?;
            assert_eq!(image.size(ino)?, 3, "somebody has it open");
            image.close(ino);
            assert_eq!(image.inodes.len(), 1);
            // A power loss would bring this one back.
            create(&mut image).map(|ino| image.close(ino))?;
            image.fsync(ROOT, true)?;
            image.unlink(who, at)?;
            assert_eq!(image.inodes.len(), 2);
            image.fsync(ROOT, true)?;
            assert_eq!(image.inodes.len(), 1);
            // Nobody syncs these names: what was in the oldest goes all the same.
            for _ in 0..10_000 {
                create(&mut image).map(|ino| image.close(ino))?;
                image.unlink(who, at)?;
            }
            assert!(image.inodes.len() < 600, "{}", image.inodes.len());
        }
        Ok(())
    }
}
