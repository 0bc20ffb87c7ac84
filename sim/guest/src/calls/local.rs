//! Calls that the stub answers without a hand-over.
//!
//! Nothing else runs while a thread does, so the harness can tell the results of some calls beforehand. It does so only
//! for calls at which the seed preempts nobody. At the next trap it reads the journal of those that were made, and
//! carries out their effects. No other thread can tell the difference.

use super::futex::ANY;
use crate::abi::{Result, fail};
use crate::files::{Description, Epoll, Socket, TimerFd};
use crate::host::{HostProcess, LOCAL_CALLS, LocalCall, MOST_LOCAL_CALLS, Promises};
use crate::inspect;
use crate::tasks::{FutexKey, Thread};
use libc::*;
use std::rc::Rc;

#[allow(non_upper_case_globals, reason = "libc's names")]
impl Thread {
    /// Before it runs: lets the stub answer `most` calls at most.
    pub(super) fn promise(&self, promises: &mut Promises, space_id: u64, most: u32) {
        let (habits, mut state) = (self.habits.get(), self.process.state());
        let mut file = |fd| state.descriptors.slot(fd).ok().map(|slot| slot.description.clone());
        let polled = habits.polled.and_then(&mut file);
        let timer = habits.timer.and_then(&mut file);
        let read = habits.read.and_then(|(fd, id)| file(fd).filter(|it| it.id == id));
        drop(state);
        let is_idle = polled.is_some_and(|it| it.downcast::<Epoll>().is_some_and(Epoll::is_idle));
        let is_timer = timer.is_some_and(|it| it.downcast::<TimerFd>().is_some());
        let drained = read.filter(|it| !it.blocks() && it.file.is_drained());
        let knows_waiters =
            self.system.futexes.with_words_in(space_id, |words| promises.list_waiters(words)) == Some(true);
        let is_known = |number| match number {
            // A thread cannot stand still for a waiter in the stub.
            SYS_futex => knows_waiters && !self.yields_to_waiters(),
            SYS_epoll_wait | SYS_epoll_pwait => is_idle,
            SYS_read => drained.is_some(),
            SYS_recvfrom => {
                drained.as_deref().is_some_and(|it: &Description| it.downcast::<Socket>().is_some())
            }
            SYS_timerfd_settime => is_timer,
            _ => true,
        };
        let has_rivals = self.has_rivals();
        promises.left = LOCAL_CALLS.map(|number| match is_known(number) {
            true if has_rivals => self.system.schedule.calm_calls(number as u64),
            true => MOST_LOCAL_CALLS,
            false => 0,
        });
        (promises.most, promises.tid, promises.pid) =
            (most.min(MOST_LOCAL_CALLS), self.tid(), self.process.pid);
        promises.idle = habits.polled.unwrap_or(-1);
        promises.drained = habits.read.map_or(-1, |(fd, _)| fd);
        promises.timer = habits.timer.unwrap_or(-1);
    }

    /// Learns from an answered call which descriptors are worth a promise.
    pub(super) fn note_habit(&self, number: u64, arguments: [u64; 6], result: i64) {
        let (fd, mut habits) = (arguments[0] as i32, self.habits.get());
        match number as c_long {
            SYS_epoll_wait | SYS_epoll_pwait if arguments[3] as i32 == 0 => habits.polled = Some(fd),
            SYS_timerfd_settime => habits.timer = Some(fd),
            // Event loops read on until a read fails.
            SYS_read | SYS_recvfrom if result > 0 => {
                let description = self.process.file(fd).ok().filter(|it: &Rc<Description>| !it.blocks());
                habits.read = description.map(|it| (fd, it.id)).or(habits.read);
            }
            SYS_read | SYS_recvfrom => habits.read = habits.read.filter(|(known, _)| *known != fd),
            _ => return,
        }
        self.habits.set(habits);
    }

    /// After it has run: carries out the first `count` calls of the journal.
    pub(super) fn catch_up(&self, host: &HostProcess, space_id: u64, count: u64) -> Result<()> {
        for call in (0..count).map_while(|index| host.local_call(index)) {
            self.system.meter.calls.update(|calls| calls + 1);
            self.yields.set(0);
            if self.has_rivals() {
                self.system.schedule.pass_calm_call(call.number);
            }
            self.carry_out(&call, space_id)?;
            self.note_habit(call.number, call.arguments, call.result);
            self.system.world.trace().witness([call.number, call.source, call.result.cast_unsigned()]);
            if let Some(listen) = inspect::call_listener() {
                let outcome = u64::try_from(call.result).or_else(|_| fail(-call.result as i32));
                self.trace_answered(call.number, call.arguments, &outcome, &*listen);
            }
        }
        Ok(())
    }

    fn carry_out(&self, call: &LocalCall, space_id: u64) -> Result<()> {
        let [first, second, third, ..] = call.arguments;
        match call.number as c_long {
            SYS_futex => {
                let key = FutexKey::Private(space_id, first);
                let woken = self.system.futexes.wake(key, (third as i32).max(1) as usize, ANY);
                debug_assert_eq!(woken as i64, call.result);
                Ok(())
            }
            SYS_timerfd_settime => self.arm_timerfd(first as i32, second as i32, call.setting),
            _ => Ok(()),
        }
    }
}
