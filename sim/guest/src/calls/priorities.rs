//! Priorities, policies and affinities. They are checked, kept and inherited as on Linux, and the seed schedules.

use crate::abi::{Result, Unit, fail, fail_if};
use crate::tasks::{Priorities, Thread};
use libc::*;
use std::rc::Rc;

calls! { |thread|
    sched_getaffinity(tid: Int, len: Size, set: Pointer) => {
        fail_if(len as u32 == 0 || !len.is_multiple_of(8), EINVAL)?;
        thread.memory().put(set, thread.named_thread(tid)?.cores()).map(|()| 8)
    };
    sched_setaffinity(tid: Int, len: Size, set: Pointer) => thread.set_affinity(tid, len as u32, set);
    sched_getparam(tid: Int, priority: Pointer) => {
        fail_if(tid < 0 || priority == 0, EINVAL)?;
        thread.memory().put(priority, thread.named_thread(tid)?.priorities.get().real_time)
    };
    sched_setparam(tid: Int, priority: Pointer) => thread.set_policy(tid, None, priority);
    sched_getscheduler(tid: Int) =>
        fail_if(tid < 0, EINVAL).and(thread.named_thread(tid)).map(|it| it.priorities.get().policy);
    sched_setscheduler(tid: Int, policy: Int, priority: Pointer) => thread.set_policy(tid, Some(policy), priority);
    sched_get_priority_min(policy: Int) => priority_range(policy).map(|[least, _]| least);
    sched_get_priority_max(policy: Int) => priority_range(policy).map(|[_, most]| most);
    sched_rr_get_interval(tid: Int, slice: Pointer) => {
        let slice_ms = match fail_if(tid < 0, EINVAL).and(thread.named_thread(tid))?.priorities.get().policy {
            SCHED_FIFO => 0,
            SCHED_RR => 100,
            _ => 4,
        };
        thread.memory().put(slice, Unit::Nanos.encode(slice_ms * 1_000_000))
    };
    // 20 minus the nice value.
    getpriority(kind: Int, who: Int) =>
        Ok(thread.threads_of(kind, who)?.iter().fold(0, |most, it| most.max(20 - it.priorities.get().nice)));
    setpriority(kind: Int, who: Int, nice: Int) => thread.set_nice(kind, who, nice.clamp(-20, 19));
    // These count the kinds from 1.
    ioprio_get(kind: Int, who: Int) => Ok(thread.threads_of(kind.wrapping_sub(1), who)?[0].priorities.get().io);
    ioprio_set(kind: Int, who: Int, priority: Flags) => thread.set_io_priority(kind.wrapping_sub(1), who, priority);
}

fn priority_range(policy: i32) -> Result<[i32; 2]> {
    match policy {
        SCHED_FIFO | SCHED_RR => Ok([1, 99]),
        SCHED_OTHER | SCHED_BATCH | SCHED_IDLE | SCHED_DEADLINE => Ok([0, 0]),
        _ => fail(EINVAL),
    }
}

impl Thread {
    /// 0 names itself. Process 1 seems to exist, as it does to `kill`.
    fn named_thread(&self, tid: i32) -> Result<Rc<Thread>> {
        fail_if(tid == 1, EPERM)?;
        self.system.thread(if tid == 0 { self.tid() } else { tid })
    }

    /// At least one, by a `PRIO_*` and a number that is 0 for its own.
    fn threads_of(&self, kind: i32, who: i32) -> Result<Vec<Rc<Thread>>> {
        let key = |thread: &Thread| match kind.cast_unsigned() {
            PRIO_PROCESS => Ok(thread.tid()),
            PRIO_PGRP => Ok(thread.process.state().group),
            PRIO_USER => Ok(thread.process.state().credentials.uids[0].cast_signed()),
            _ => fail(EINVAL),
        };
        let who = key(self).map(|own| if who == 0 { own } else { who })?;
        let all = self.system.threads.borrow();
        let found: Vec<_> = all.values().filter(|it| key(it).is_ok_and(|key| key == who)).cloned().collect();
        fail_if(found.is_empty(), ESRCH).map(|()| found)
    }

    fn change_priorities(
        &self,
        of: &Thread,
        change: impl FnOnce(Priorities) -> Result<Priorities>,
    ) -> Result<()> {
        let [real, effective, _] = of.process.state().credentials.uids;
        let is_own = [real, effective].contains(&self.process.owner()[0]);
        fail_if(!is_own && !self.is_root(), EPERM)?;
        change(of.priorities.get()).map(|new| of.priorities.set(new))
    }

    fn set_affinity(&self, tid: i32, len: u32, set: u64) -> Result<()> {
        let mut wanted = [0; 8];
        self.memory().read_into(set, &mut wanted[..len.min(8) as usize])?;
        let avoided_cores = !u64::from_ne_bytes(wanted);
        self.change_priorities(&*self.named_thread(tid)?, |old| {
            fail_if(avoided_cores.trailing_ones() >= self.system.hardware.cores, EINVAL)?;
            Ok(Priorities { avoided_cores, ..old })
        })
    }

    fn set_policy(&self, tid: i32, policy: Option<i32>, priority: u64) -> Result<()> {
        fail_if(tid < 0 || priority == 0 || policy.is_some_and(i32::is_negative), EINVAL)?;
        let real_time = self.memory().get(priority)?;
        self.change_priorities(&*self.named_thread(tid)?, |old| {
            let policy = policy.unwrap_or(old.policy);
            let [least, most] = priority_range(policy & !SCHED_RESET_ON_FORK)?;
            fail_if(policy == SCHED_DEADLINE || !(least..=most).contains(&real_time), EINVAL)?;
            fail_if(real_time > old.real_time && !self.is_root(), EPERM)?;
            Ok(Priorities { policy, real_time, ..old })
        })
    }

    fn set_nice(&self, kind: i32, who: i32, nice: i32) -> Result<()> {
        let change = |old: Priorities| {
            fail_if(nice < old.nice && !self.is_root(), EACCES).map(|()| Priorities { nice, ..old })
        };
        self.threads_of(kind, who)?.iter().try_for_each(|thread| self.change_priorities(thread, change))
    }

    fn set_io_priority(&self, kind: i32, who: i32, io: i32) -> Result<()> {
        const REAL_TIME: i32 = 1;
        let (class, level) = (io >> 13, io & 7);
        fail_if(!(0..=3).contains(&class) || class == 0 && level != 0, EINVAL)?;
        fail_if(class == REAL_TIME && !self.is_root(), EPERM)?;
        let change = |old| Ok(Priorities { io, ..old });
        self.threads_of(kind, who)?.iter().try_for_each(|thread| self.change_priorities(thread, change))
    }
}
