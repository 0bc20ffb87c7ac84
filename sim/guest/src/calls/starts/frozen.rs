//! A copy of a process that stands still, with all its threads, and a new life for it.

use super::descriptors::Table;
use crate::abi::{Registers, Result};
use crate::calls::run::SYSCALL_BYTES;
use crate::files::Descriptors;
use crate::memory::{Region, Space};
use crate::tasks::{Inherited, Priorities, SignalState, Thread};
use libc::{AT_FDCWD, FUTEX_CMD_MASK, FUTEX_WAIT, FUTEX_WAIT_BITSET, REG_RAX, REG_RIP};
use std::collections::BTreeMap;
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;
use std::rc::Rc;
use syscalls::Sysno;

pub(super) struct Frozen {
    space: Space,
    /// Without its descriptors and its working directory, which would keep files open.
    state: Inherited,
    table: Table,
    directory: PathBuf,
    threads: Vec<Still>,
    parent_death_signal: i32,
    is_subreaper: bool,
    /// As the process would have read it.
    monotonic_ns: u64,
}

/// One of its threads.
struct Still {
    tid: i32,
    name: String,
    registers: Registers,
    signals: SignalState,
    clear_tid_at: u64,
    robust_list: u64,
    priorities: Priorities,
    cpu_ns: u64,
}

impl Still {
    /// One that is in a system call will make that again. `None` if it may have done a part of it.
    fn of(thread: &Thread) -> Option<Self> {
        let (mut registers, signals) = (thread.registers.try_borrow().ok()?.clone(), thread.signals.clone());
        let is_a_wait =
            matches!(registers.arguments()[1] as i32 & FUTEX_CMD_MASK, FUTEX_WAIT | FUTEX_WAIT_BITSET);
        match thread.call.get().map(|(call, _)| call) {
            _ if thread.pending_mask() != 0 => return None,
            Some(Sysno::write | Sysno::writev) => return None,
            // It may have been woken already, and must always reckon with a wake-up for nothing.
            Some(Sysno::futex) if is_a_wait => registers[REG_RAX] = 0,
            _ if thread.is_trapped.get() => registers[REG_RIP] -= SYSCALL_BYTES,
            _ => {}
        }
        signals.saved_mask.take().into_iter().for_each(|mask| signals.mask.set(mask));
        Some(Still {
            tid: thread.tid(),
            name: thread.name(),
            registers,
            signals,
            clear_tid_at: thread.clear_tid_at.get(),
            robust_list: thread.robust_list.get(),
            priorities: thread.priorities.get(),
            cpu_ns: thread.cpu_ns.get(),
        })
    }

    fn thaw_into(&self, thread: &Thread) {
        thread.rename(self.name.as_bytes());
        thread.registers.replace(self.registers.clone());
        thread.signals.mask.set(self.signals.mask.get());
        thread.signals.stack.set(self.signals.stack.get());
        thread.clear_tid_at.set(self.clear_tid_at);
        thread.robust_list.set(self.robust_list);
        thread.priorities.set(self.priorities);
        thread.count_cpu(self.cpu_ns);
    }
}

impl Frozen {
    /// The process of a thread. `None` if it holds anything that a new life could not have.
    pub(super) fn of(
        thread: &Thread,
        inherited: &BTreeMap<u64, i32>,
        monotonic_ns: u64,
    ) -> Result<Option<Self>> {
        let (process, space, mut state) = (&thread.process, thread.space(), thread.process.state().clone());
        let can_change = |region: &Region| region.backing.as_ref().is_some_and(|it| it.is_memory);
        let threads = Option::<Vec<Still>>::from_iter(process.threads().iter().map(|it| Still::of(it)));
        let threads = threads.filter(|all| all.iter().any(|it| it.tid == process.pid));
        let table = Table::of(&std::mem::take(&mut state.descriptors), inherited);
        let directory = std::mem::take(&mut state.directory).path().ok();
        let (Some(threads), Some(table), Some(directory)) = (threads, table, directory) else {
            return Ok(None);
        };
        if space.regions().iter().any(can_change) {
            return Ok(None);
        }
        let space = space.copy(space.id)?;
        space.host.set_aside();
        let (parent_death_signal, is_subreaper) =
            (process.parent_death_signal.get(), process.is_subreaper.get());
        Ok(Some(Frozen {
            space,
            state,
            table,
            directory,
            threads,
            parent_death_signal,
            is_subreaper,
            monotonic_ns,
        }))
    }

    pub(super) fn tids(&self) -> impl Iterator<Item = i32> {
        self.threads.iter().map(|thread| thread.tid)
    }

    /// The part of a new life that may fail. Only if it succeeds has the working directory changed.
    pub(super) fn open_for(&self, thread: &Thread) -> Result<Descriptors> {
        let descriptors = self.table.open_for(thread)?;
        thread.change_directory(AT_FDCWD, self.directory.as_os_str().as_bytes()).map(|()| descriptors)
    }

    /// Takes the place of the program that `first` has just executed.
    pub(super) fn thaw_into(&self, first: &Thread, descriptors: Descriptors) -> Result<()> {
        let (process, system) = (&first.process, &first.system);
        let space = Rc::new(self.space.copy(system.next_id())?);
        self.table.set_flags(&descriptors);
        let Inherited { directory, contests, is_quiet, is_spared, launch, .. } = process.state().clone();
        let clock_shift_ns = self.monotonic_ns.wrapping_sub(system.clock.lend().monotonic_ns).cast_signed();
        let state = self.state.clone();
        let state = Inherited {
            descriptors,
            directory,
            contests,
            is_quiet,
            is_spared,
            launch,
            clock_shift_ns,
            ..state
        };
        let _old = std::mem::replace(&mut *process.state(), state);
        process.parent_death_signal.set(self.parent_death_signal);
        process.is_subreaper.set(self.is_subreaper);
        for still in &self.threads {
            if still.tid == process.pid {
                first.space.replace(space.clone());
                still.thaw_into(first);
            } else {
                let thread = Thread::new(process, still.tid, space.clone(), SignalState::default());
                still.thaw_into(&thread);
                system.last_pid.update(|last| last.max(still.tid));
                thread.start();
            }
        }
        Ok(())
    }
}
