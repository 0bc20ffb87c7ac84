//! Clocks, sleeps and timers.

use super::signals::check_signal;
use crate::abi::{OrErrno, Record, Result, SECOND_NS, SignalInfo, Unit, fail, fail_if};
use crate::files::TimerFd;
use crate::tasks::{Restart, Thread};
use crate::time::{ClockId, Deadline, Source, Timer};
use libc::*;
use std::cell::RefMut;
use std::rc::Rc;

calls! { |thread|
    clock_gettime(clock: Int, time: Pointer) =>
        thread.memory().put(time, Unit::Nanos.encode(thread.read_clock(clock)?));
    clock_getres(clock: Int, step: Pointer) =>
        thread.read_clock(clock).and(thread.memory().put_optional(step, [0, 1u64]));
    gettimeofday(time: Pointer, zone: Pointer) => {
        thread.memory().put_optional(zone, 0u64)?;
        thread.memory().put_optional(time, Unit::Micros.encode(thread.read_clock(CLOCK_REALTIME)?))
    };
    time(place: Pointer) => {
        let seconds = thread.read_clock(CLOCK_REALTIME)? / SECOND_NS;
        thread.memory().put_optional(place, seconds).map(|()| seconds)
    };
    adjtimex(state: Pointer) => thread.clock_state(state);
    clock_adjtime(clock: Int, state: Pointer) =>
        thread.source(clock).and(fail_if(clock != CLOCK_REALTIME, EOPNOTSUPP)).and_then(|()| thread.clock_state(state));
    nanosleep(span: Timespec, left: Pointer) => thread.nanosleep(span, left).await;
    clock_nanosleep(clock: Int, flags: Flags, time: Timespec, left: Pointer) =>
        thread.clock_nanosleep(clock, flags & TIMER_ABSTIME != 0, time, left).await;
    sched_yield() => { thread.give_way().await; Ok(0) };
    alarm(seconds: Int) => {
        let new_ns = [0, u64::from(seconds.cast_unsigned()) * SECOND_NS];
        Ok(thread.interval_timer(ITIMER_REAL)?.set_ns(new_ns, false)[1].div_ceil(SECOND_NS))
    };
    getitimer(which: Int, old: Pointer) =>
        thread.set_timer(&*thread.interval_timer(which)?, Unit::Micros, 0, 0, not_null(old, EFAULT)?);
    setitimer(which: Int, new: Pointer, old: Pointer) =>
        thread.set_timer(&*thread.interval_timer(which)?, Unit::Micros, 0, new, old);
    timer_create(clock: Int, event: Pointer, id: Pointer) => {
        let event = thread.timer_source(clock).and_then(|_| thread.memory().get_optional(event))?;
        thread.create_timer(clock, event, |number| thread.memory().put(id, number))
    };
    timer_gettime(id: Int, old: Pointer) =>
        thread.set_timer(&*thread.timer(id)?, Unit::Nanos, 0, 0, not_null(old, EFAULT)?);
    timer_settime(id: Int, flags: Flags, new: Pointer, old: Pointer) =>
        thread.set_timer(&*thread.timer(id)?, Unit::Nanos, flags, not_null(new, EINVAL)?, old);
    timer_getoverrun(id: Int) =>
        thread.timer(id).map(|_| thread.process.overruns.borrow().get(&id).map_or(0, |it| *it));
    timer_delete(id: Int) => {
        thread.timer(id).map(drop)?;
        thread.process.overruns.borrow_mut().remove(&id);
        thread.process.timers.borrow_mut().remove(&id).map(drop).or_errno(EINVAL)
    };
    timerfd_create(clock: Int, flags: Flags) => {
        let is_offered = [CLOCK_REALTIME, CLOCK_MONOTONIC, CLOCK_BOOTTIME].contains(&clock);
        fail_if(!is_offered || flags & !(TFD_CLOEXEC | TFD_NONBLOCK) != 0, EINVAL)?;
        thread.process.open(TimerFd::new(&thread.system.clock, ClockId::of(clock)?), O_RDWR | flags)
    };
    timerfd_gettime(fd: Fd, old: Pointer) => thread.set_timerfd(fd, 0, 0, old).and(not_null(old, EFAULT).map(drop));
    timerfd_settime(fd: Fd, flags: Flags, new: Pointer, old: Pointer) =>
        thread.set_timerfd(fd, flags, not_null(new, EFAULT)?, old);
}

fn not_null(address: u64, errno: i32) -> Result {
    fail_if(address == 0, errno).map(|()| address)
}

/// A thread that does nothing but yield oversleeps more and more, up to this.
const LONGEST_YIELD_NS: u64 = 1_000_000;

impl Thread {
    /// Gives the old setting.
    fn arm(
        &self,
        timer: &Timer,
        unit: Unit,
        flags: i32,
        [interval, value]: [[u64; 2]; 2],
    ) -> Result<[u64; 2]> {
        let (is_absolute, value_ns) = (flags & TIMER_ABSTIME != 0, unit.decode(value)?);
        let clock = timer.clock().filter(|_| is_absolute);
        let value_ns = clock.map_or(value_ns, |clock| self.process.machines_time_ns(clock, value_ns));
        Ok(timer.set_ns([unit.decode(interval)?, value_ns], is_absolute))
    }

    /// The end of the span at an address; `None` for a null pointer.
    pub(super) fn timeout(&self, address: u64, unit: Unit) -> Result<Option<Deadline>> {
        self.memory()
            .get_optional(address)?
            .map(|span| Ok(self.system.clock.after(unit.decode(span)?)))
            .transpose()
    }

    /// The same for a time on a clock.
    pub(super) fn deadline(&self, address: u64, clock: ClockId) -> Result<Option<Deadline>> {
        self.memory()
            .get_optional(address)?
            .map(|time| Ok(Deadline(clock, self.process.machines_time_ns(clock, Unit::Nanos.decode(time)?))))
            .transpose()
    }

    fn source(&self, clock: i32) -> Result<Source> {
        // A negative id holds a thread or a process in its upper bits.
        let (owner, is_thread) = (!(clock >> 3), clock & 4 != 0);
        Ok(Source::Cpu(match clock {
            CLOCK_PROCESS_CPUTIME_ID => self.process.cpu_ns.clone(),
            CLOCK_THREAD_CPUTIME_ID => self.cpu_ns.clone(),
            ..0 if clock & 3 == 3 => return fail(EINVAL),
            ..0 if is_thread && owner == 0 => self.cpu_ns.clone(),
            ..0 if is_thread => self.system.thread(owner).ok().or_errno(EINVAL)?.cpu_ns.clone(),
            ..0 => self.named_process(owner).ok().or_errno(EINVAL)?.cpu_ns.clone(),
            _ => return ClockId::of(clock).map(Source::Machine),
        }))
    }

    /// Some clocks can only be read.
    fn timer_source(&self, clock: i32) -> Result<Source> {
        fail_if(
            matches!(clock, CLOCK_MONOTONIC_RAW | CLOCK_MONOTONIC_COARSE | CLOCK_REALTIME_COARSE),
            EOPNOTSUPP,
        )?;
        self.source(clock)
    }

    fn read_clock(&self, clock: i32) -> Result {
        Ok(match self.source(clock)? {
            Source::Machine(id) => self.process.own_time_ns(id, self.system.clock.now_ns(id)),
            Source::Cpu(cpu) => cpu.get(),
        })
    }

    async fn clock_nanosleep(&self, clock: i32, is_absolute: bool, time: u64, left: u64) -> Result<()> {
        fail_if(clock == CLOCK_THREAD_CPUTIME_ID, EOPNOTSUPP)?;
        let cpu = match self.timer_source(clock)? {
            Source::Machine(_) if !is_absolute => return self.nanosleep(time, left).await,
            Source::Machine(id) => {
                return self.sleep(Some(self.deadline(time, id)?.or_errno(EFAULT)?), Restart::Never).await;
            }
            Source::Cpu(cpu) => fail_if(Rc::ptr_eq(&cpu, &self.cpu_ns), EINVAL).map(|()| cpu)?,
        };
        let start_ns = if is_absolute { 0 } else { cpu.get() };
        let at_ns = Unit::Nanos.decode(self.memory().get(time)?)?.saturating_add(start_ns);
        let slept =
            self.wait(None, Restart::Never, |waker| Ok(cpu.has_reached(at_ns, waker).then_some(()))).await;
        if slept.is_err() && !is_absolute {
            self.memory().put_optional(left, Unit::Nanos.encode(at_ns.saturating_sub(cpu.get())))?;
        }
        slept.map(drop)
    }

    /// A `timex` of a clock that believes itself to be right.
    fn clock_state(&self, address: u64) -> Result<()> {
        fail_if(self.memory().get::<u32>(address)? != 0, EPERM)?;
        let now = Unit::Micros.encode(self.read_clock(CLOCK_REALTIME)?);
        let state = Record::default().up_to(std::mem::offset_of!(timex, time)).and(now).and(10_000u64);
        self.memory().put_record(address, state.up_to(size_of::<timex>()))
    }

    async fn nanosleep(&self, span: u64, left: u64) -> Result<()> {
        let span_ns = Unit::Nanos.decode(self.memory().get(span)?)?;
        let deadline = self.system.clock.after(self.system.schedule.sleep_ns(span_ns));
        let slept = self.sleep(Some(deadline), Restart::Never).await;
        if slept.is_err() {
            self.memory()
                .put_optional(left, Unit::Nanos.encode(self.system.clock.left_ns(deadline).min(span_ns)))?;
        }
        slept
    }

    async fn give_way(&self) {
        match self.yields.get() {
            ..4 => kernel::processor::yield_now().await,
            count => self.system.clock.sleep(LONGEST_YIELD_NS.min(1000 << count.min(10))).await,
        }
    }

    /// A timer that sends a signal to this process, or to one of its threads.
    fn signalling_timer(&self, source: Source, signal: SignalInfo, tid: Option<i32>) -> Timer {
        let process = Rc::downgrade(&self.process);
        Timer::new(&self.system.clock, source, move |expirations| {
            let mut signal = signal;
            signal.set_overruns((expirations - 1).try_into().unwrap_or(i32::MAX));
            if let Some(process) = process.upgrade()
                && let Ok(thread) = tid.map(|tid| process.system.thread(tid)).transpose()
            {
                process.signal(signal, thread.as_deref());
            }
        })
    }

    /// One of a process's three `ITIMER_*`, which have negative ids among its timers.
    fn interval_timer(&self, which: i32) -> Result<RefMut<'_, Timer>> {
        // All of a guest's CPU time counts as the user's.
        let (source, signal) = match which {
            ITIMER_REAL => (Source::Machine(ClockId::Monotonic), SIGALRM),
            ITIMER_VIRTUAL => (Source::Cpu(self.process.cpu_ns.clone()), SIGVTALRM),
            ITIMER_PROF => (Source::Cpu(self.process.cpu_ns.clone()), SIGPROF),
            _ => return fail(EINVAL),
        };
        let new = || self.signalling_timer(source, SignalInfo::of_kernel(signal), None);
        Ok(RefMut::map(self.process.timers.borrow_mut(), |timers| timers.entry(!which).or_insert_with(new)))
    }

    fn timer(&self, id: i32) -> Result<RefMut<'_, Timer>> {
        RefMut::filter_map(self.process.timers.borrow_mut(), |timers| timers.get_mut(&id).filter(|_| id >= 0))
            .ok()
            .or_errno(EINVAL)
    }

    /// It is made only if `tell` can pass its id on.
    pub(super) fn create_timer(
        &self,
        clock: i32,
        event: Option<[i32; 5]>,
        tell: impl FnOnce(i32) -> Result<()>,
    ) -> Result<()> {
        let id = self.process.timers.borrow().last_key_value().map_or(0, |(last, _)| last + 1).max(0);
        let [low, high, number, how, tid] = event.unwrap_or([id, 0, SIGALRM, SIGEV_SIGNAL, 0]);
        let is_own = || self.system.thread(tid).is_ok_and(|thread| thread.process.pid == self.process.pid);
        let number = match how {
            SIGEV_NONE => 0,
            SIGEV_SIGNAL | SIGEV_THREAD if number != 0 => check_signal(number)?,
            SIGEV_THREAD_ID if number != 0 && is_own() => check_signal(number)?,
            _ => return fail(EINVAL),
        };
        let signal =
            SignalInfo { number, code: SI_TIMER, source: id as u64, value: bytemuck::cast([low, high]) };
        tell(id)?;
        let timer =
            self.signalling_timer(self.timer_source(clock)?, signal, (how == SIGEV_THREAD_ID).then_some(tid));
        self.process.timers.borrow_mut().insert(id, timer);
        self.process.recording.borrow_mut().iter_mut().for_each(|it| it.past.timers.push((clock, event)));
        Ok(())
    }

    /// Either address may be null.
    fn set_timer(&self, timer: &Timer, unit: Unit, flags: i32, new: u64, old: u64) -> Result<()> {
        let before = match self.memory().get_optional::<[[u64; 2]; 2]>(new)? {
            Some(setting) => self.arm(timer, unit, flags, setting)?,
            None => timer.get_ns(),
        };
        self.memory().put_optional(old, before.map(|ns| unit.encode(ns)))
    }

    /// `timerfd_settime` with arguments that the stub has checked.
    pub(super) fn arm_timerfd(&self, fd: i32, flags: i32, setting: [[u64; 2]; 2]) -> Result<()> {
        let description = self.process.file(fd)?;
        let file = description.downcast::<TimerFd>().or_errno(EINVAL)?;
        file.forget_expirations();
        self.arm(&file.timer, Unit::Nanos, flags, setting).map(drop)
    }

    fn set_timerfd(&self, fd: i32, flags: i32, new: u64, old: u64) -> Result<()> {
        let description = self.process.file(fd)?;
        let file = description.downcast::<TimerFd>().or_errno(EINVAL)?;
        // Nobody is told when the wall clock is set.
        let cancels = flags == TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET && file.timer.is_on_wall_clock();
        fail_if(cancels || flags & !(TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET) != 0, EINVAL)?;
        if new != 0 {
            file.forget_expirations();
        }
        self.set_timer(&file.timer, Unit::Nanos, flags, new, old)
    }
}
