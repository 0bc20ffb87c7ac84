//! The descriptors of a frozen process. It holds nothing open: each new life opens its own.

use crate::abi::{OrErrno, Result};
use crate::files::{
    Description, Descriptors, DeviceFile, Directory, Epoll, EventFd, Pipe, PipeEnd, Registration,
};
use crate::tasks::Thread;
use std::collections::BTreeMap;
use std::io::SeekFrom;
use std::path::PathBuf;
use std::rc::Rc;

enum Kept {
    /// What the new life has under this descriptor.
    Inherited(i32),
    /// A device, or something that is only read, with the position in it.
    Named(PathBuf, u64),
    /// By its number among the pipes.
    PipeEnd(u64),
    Counter(EventFd),
    /// See [`Epoll::registrations`].
    Epoll(Vec<Registration>),
}

#[derive(Default)]
pub(super) struct Table {
    /// Each descriptor with the id of its description, and whether it closes on `execve`.
    slots: Vec<(i32, u64, bool)>,
    /// By their ids, with their flags.
    descriptions: BTreeMap<u64, (Kept, i32)>,
    pipes: BTreeMap<u64, Rc<Pipe>>,
}

impl Table {
    /// `None` if one of them cannot be made again.
    pub(super) fn of(descriptors: &Descriptors, inherited: &BTreeMap<u64, i32>) -> Option<Self> {
        let mut table = Table::default();
        for (fd, slot) in descriptors.iter() {
            let it = &*slot.description;
            let kept = inherited.get(&it.id).map(|fd| Kept::Inherited(*fd)).or_else(|| table.own(it))?;
            table.slots.push((fd, it.id, slot.closes_on_exec));
            table.descriptions.insert(it.id, (kept, it.flags.get()));
        }
        Some(table)
    }

    fn own(&mut self, it: &Description) -> Option<Kept> {
        if let Some(end) = it.downcast::<PipeEnd>().filter(|end| !end.pipe.is_named()) {
            let number = it.status().ok()?.ino;
            self.pipes.insert(number, end.pipe.copy());
            Some(Kept::PipeEnd(number))
        } else if let Some(counter) = it.downcast::<EventFd>() {
            Some(Kept::Counter(counter.copy()))
        } else if let Some(epoll) = it.downcast::<Epoll>() {
            epoll.registrations().map(Kept::Epoll)
        } else if let Some(directory) = it.downcast::<Directory>() {
            Some(Kept::Named(directory.path().ok().filter(|_| directory.position.get() == 0)?, 0))
        } else if it.downcast::<DeviceFile>().is_some() || it.mount().is_some() && !it.is_writable() {
            Some(Kept::Named(it.file.name(), it.file.seek(SeekFrom::Current(0)).ok()?))
        } else {
            None
        }
    }

    /// For a process that has only what it has inherited. Nothing of that changes yet.
    pub(super) fn open_for(&self, thread: &Thread) -> Result<Descriptors> {
        let pipes = BTreeMap::from_iter(self.pipes.iter().map(|(number, pipe)| (number, pipe.copy())));
        let open = |kept: &Kept, flags: i32| match kept {
            Kept::Inherited(fd) => thread.process.file(*fd),
            Kept::Named(path, position) => {
                let opened = thread.open_found(&thread.tree().find(path, false)?, flags, 0)?;
                opened.file.seek(SeekFrom::Start(*position)).map(|_| opened)
            }
            Kept::PipeEnd(number) => Ok(thread.system.describe(pipes[number].open(flags), flags)),
            Kept::Counter(counter) => Ok(thread.system.describe(counter.copy(), flags)),
            Kept::Epoll(_) => Ok(thread.system.describe(Epoll::default(), flags)),
        };
        let opened = self.descriptions.iter().map(|(id, (kept, flags))| Ok((*id, open(kept, *flags)?)));
        let opened: BTreeMap<u64, Rc<Description>> = opened.collect::<Result<_>>()?;
        let contests = thread.process.state().contests.clone();
        for (id, (kept, _)) in &self.descriptions {
            let (Kept::Epoll(watched), Some(epoll)) = (kept, opened[id].downcast::<Epoll>()) else {
                continue;
            };
            for (fd, id, wish) in watched {
                epoll.control(
                    libc::EPOLL_CTL_ADD,
                    *fd,
                    opened.get(id).or_errno(libc::EBADF)?,
                    *wish,
                    &contests,
                )?;
            }
        }
        let mut descriptors = Descriptors::default();
        self.slots.iter().for_each(|(fd, id, closes)| descriptors.set(*fd, opened[id].clone(), *closes));
        Ok(descriptors)
    }

    /// Gives what [`Table::open_for`] has taken over the flags that the start has set.
    pub(super) fn set_flags(&self, descriptors: &Descriptors) {
        for ((_, slot), (_, id, _)) in descriptors.iter().zip(&self.slots) {
            slot.description.flags.set(self.descriptions[id].1);
        }
    }
}
