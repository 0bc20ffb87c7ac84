//! The life of a thread: it runs natively up to a trap, the trap is answered, and the seed says who is next.

use super::by_number;
use super::stalls::Hit;
use super::stretch::Trap;
use crate::abi::{Fault, Result, SECOND_NS, SignalInfo, Stop};
use crate::cpu::{self, Sources};
use crate::host::{Clocks, TRAP_NS};
use crate::memory::Space;
use crate::tasks::start::Pace;
use crate::tasks::{System, Thread};
use crate::time::ClockId;
use crate::{crash, debugger, inspect, trigger};
use kernel::processor::yield_now;
use libc::{EINTR, REG_RAX, REG_RIP, SIGSYS};
use std::rc::Rc;
use syscalls::Sysno;

/// Traps after which a thread lets the rest of the world run.
const TIME_SLICE: u32 = 64;
/// A shorter wait for a core is the usual noise of a schedule.
const NOTED_STALL_NS: u64 = 1_000_000;
/// Of the release of Linux that a machine claims to run.
const NEWEST_CALL: Sysno = Sysno::set_mempolicy_home_node;
pub(super) const SYSCALL_BYTES: u64 = 2;
const AUDIT_ARCH_X86_64: u64 = 0xc000_003e;

impl Sources for System {
    fn cores(&self) -> u32 {
        self.hardware.cores
    }

    fn cycles(&self) -> u64 {
        self.clock.now_ns(ClockId::Monotonic)
    }

    fn random(&self) -> u64 {
        System::random(self)
    }
}

impl Thread {
    pub(crate) fn start(self: &Rc<Self>) {
        let thread = self.clone();
        self.begin(async move {
            if let Err(Stop::Fault(fault)) = thread.live().await {
                debugger::before_giving_up(&thread, &fault);
                let frames = crash::backtrace(&thread).into_iter().map(|frame| format!("\n  at {frame}"));
                let reason =
                    format!("{} {fault}{}", thread.process.title(), frames.take(12).collect::<String>());
                thread.system.world.abandon_run(reason);
            }
        });
    }

    async fn live(&self) -> Result<()> {
        loop {
            let mut traps_left = TIME_SLICE;
            while traps_left > 0 {
                if self.process.pace.get() == Pace::New {
                    Box::pin(self.begin_start()).await?;
                }
                self.enforce_cpu_limit();
                // A handler would leave its mark in what is kept.
                if self.has_signal() {
                    self.drop_start();
                }
                self.deliver_signals().await?;
                self.announce_stores();
                self.set_breakpoints()?;
                debugger::before_turn(self);
                let is_swift = self.process.pace.get() != Pace::Usual;
                match self.run(&mut traps_left)? {
                    Trap::Signal(signal) if signal.number == SIGSYS => self.system_call(signal).await?,
                    Trap::Signal(signal) => self.fault(signal)?,
                    Trap::Spin(spin) => self.park(&spin).await,
                    Trap::Stall(stall) => self.stall(stall).await,
                    Trap::Count(spin, site) => self.park_for_a_while(&spin, &site).await,
                }
                if is_swift {
                    traps_left = TIME_SLICE;
                }
            }
            yield_now().await;
        }
    }

    /// Runs the guest's code up to a trap that the stub does not answer, and pays for all traps on the way.
    fn run(&self, traps_left: &mut u32) -> Result<Trap> {
        let (space, mut clocks) = (self.space.borrow(), self.system.clock.lend());
        *traps_left -= 1;
        space.host.promise(|promises| self.promise(promises, space.id, *traps_left));
        kernel::task::trap_counter();
        let lent_ns = clocks.monotonic_ns;
        clocks.monotonic_ns = self.process.own_time_ns(ClockId::Monotonic, lent_ns);
        let trap = self.pass_breakpoints(&space, &mut clocks);
        self.system.clock.take_back(&Clocks { monotonic_ns: lent_ns, ..clocks });
        match self.process.pace.get() {
            Pace::Usual => self.charge(clocks.spent_ns().saturating_add(TRAP_NS)),
            _ => self.count_cpu(clocks.spent_ns().saturating_add(TRAP_NS)),
        }
        *traps_left = traps_left.saturating_sub(clocks.calls as u32);
        self.catch_up(&space.host, space.id, clocks.calls)?;
        trap.inspect(|_| space.host.use_excerpts())
    }

    fn pass_breakpoints(&self, space: &Space, clocks: &mut Clocks) -> Result<Trap> {
        loop {
            let trap = self.await_trap(space, clocks)?;
            let Trap::Signal(signal) = &trap else { return Ok(trap) };
            match self.hit(signal)? {
                Hit::NoBreakpoint => return Ok(trap),
                Hit::Stalls(stall) => return Ok(Trap::Stall(stall)),
                Hit::Passes => {}
            }
        }
    }

    /// `RLIMIT_CPU`: a warning each second beyond the soft limit, and the end at the hard one.
    fn enforce_cpu_limit(&self) {
        let used_s = self.process.cpu_ns.get() / SECOND_NS;
        let [soft_s, hard_s] = self.process.state().limits[libc::RLIMIT_CPU as usize];
        if used_s >= soft_s {
            self.process.state().limits[libc::RLIMIT_CPU as usize][0] = hard_s.min(used_s + 1);
            let signal = if used_s >= hard_s { libc::SIGKILL } else { libc::SIGXCPU };
            self.process.signal(SignalInfo::of_kernel(signal), None);
        }
    }

    /// Background writeback looks only for stores that were announced.
    fn announce_stores(&self) {
        let now_ns = self.system.world.now_ns();
        if now_ns >= self.process.announced_ns.get() + SECOND_NS {
            self.process.announced_ns.set(now_ns);
            let files = self.space().written_files(0..u64::MAX);
            // It fails only once the machine is dead.
            let _ =
                files.iter().flat_map(|file| &file.on_disk).try_for_each(|mapping| mapping.expect_stores());
        }
    }

    fn fault(&self, signal: SignalInfo) -> Result<()> {
        if cpu::emulate(&signal, self.memory(), &mut self.registers.borrow_mut(), &*self.system)
            || self.has_grown_for(&signal)
        {
            return Ok(());
        }
        self.force(SignalInfo { value: 0, ..signal })
    }

    pub(super) fn has_rivals(&self) -> bool {
        self.system.threads.borrow().len() > 1 && self.process.pace.get() == Pace::Usual
    }

    async fn maybe_preempt(&self, call: u64) {
        match self.has_rivals().then(|| self.system.schedule.preemption_ns(call)).flatten() {
            Some(0) => yield_now().await,
            Some(stall_ns) => {
                if stall_ns >= NOTED_STALL_NS {
                    self.note_stall(stall_ns, || {
                        format!(
                            "its call of {}",
                            Sysno::new(call as usize).map_or("the kernel", |it| it.name())
                        )
                    });
                }
                self.system.clock.sleep(stall_ns).await;
            }
            None => {}
        }
    }

    async fn system_call(&self, trap: SignalInfo) -> Result<()> {
        if trap.value >> 32 != AUDIT_ARCH_X86_64 {
            return Err(Stop::Fault(Fault::Unmodelled(format!("32-bit call {}", trap.value as u32))));
        }
        let (number, arguments) = (u64::from(trap.value as u32), self.registers.borrow().arguments());
        self.system.meter.calls.update(|calls| calls + 1);
        self.system.check_memory_before(number, arguments)?;
        self.is_trapped.set(true);
        let prints = self.follow_start(number, arguments).await?;
        self.stall_again(number, arguments).await;
        self.maybe_preempt(number).await;
        if self.has_signal() {
            self.is_trapped.set(false);
            return self.repeat_call().or(Ok(()));
        }
        self.count_if_it_sends(number, arguments[0] as i32);
        let began_ns = self.system.world.now_ns();
        let outcome = match inspect::call_listener() {
            Some(listen) => Box::pin(self.traced(number, arguments, &*listen)).await,
            None => self.answer(number, arguments).await,
        };
        self.is_trapped.set(false);
        if prints && outcome.is_ok() {
            self.note_print(number, arguments);
        }
        let result = match outcome {
            Ok(value) => Some(value),
            Err(Stop::Errno(errno)) => {
                self.note_disk_error(matches!(errno, libc::EIO | libc::ENOSPC));
                Some(-errno as u64)
            }
            Err(Stop::Interrupted { restarts }) if self.next_handler_interrupts(restarts) => {
                Some(-EINTR as u64)
            }
            Err(Stop::Interrupted { .. }) => self.repeat_call().ok(),
            Err(Stop::NoReturn) => None,
            Err(Stop::Unmodelled) => {
                return Err(Stop::Fault(Fault::Unmodelled(self.show_call(number, arguments))));
            }
            Err(fault @ Stop::Fault(_)) => return Err(fault),
        };
        self.system.world.trace().witness([number, trap.source, result.unwrap_or(0)]);
        if let Some(result) = result {
            self.registers.borrow_mut()[REG_RAX] = result;
            self.note_habit(number, arguments, result.cast_signed());
            self.note_origin(number, arguments, result.cast_signed());
        }
        let pause_ns = result.and_then(|it| self.note_call(number, arguments, it.cast_signed(), began_ns));
        if trigger::take_fired() {
            self.serve_pause().await;
            yield_now().await;
        }
        if let Some(pause_ns) = pause_ns {
            self.system.clock.sleep(pause_ns).await;
        }
        self.maybe_preempt(number).await;
        Ok(())
    }

    /// Has the thread make its system call again, after its signals were delivered.
    pub(super) fn repeat_call<T>(&self) -> Result<T> {
        self.registers.borrow_mut()[REG_RIP] -= SYSCALL_BYTES;
        Err(Stop::NoReturn)
    }

    pub(super) async fn answer(&self, number: u64, arguments: [u64; 6]) -> Result {
        let exists = || Sysno::new(number as usize).is_some_and(|it| it.id() <= NEWEST_CALL.id());
        let call = by_number(number)
            .ok_or_else(|| if exists() { Stop::Unmodelled } else { Stop::Errno(libc::ENOSYS) })?;
        self.label.lock().call = call.number.name();
        self.yields
            .update(|count| if call.number == Sysno::sched_yield { count.saturating_add(1) } else { 0 });
        self.call.set(Some((call.number, self.system.world.now_ns())));
        let result = (call.answer)(self, arguments).await;
        self.call.set(None);
        result
    }
}
