//! Samples the stack of another thread by a signal, and halts that thread if the sampler says so.
#![allow(unsafe_code, reason = "a signal handler")]

use super::dispatch;
use super::stack::Stack;
use std::sync::atomic::{AtomicI32, AtomicU8, Ordering::SeqCst};
use std::sync::{Mutex, Once, PoisonError};
use std::time::Duration;

/// The steps of one sample.
const IDLE: u8 = 0;
const ASKED: u8 = 1;
const TAKING: u8 = 2;
const TAKEN: u8 = 3;
const HALT: u8 = 4;
const HALTED: u8 = 5;

/// One sample at a time: a signal carries no context.
static SAMPLER: Mutex<()> = Mutex::new(());
static STEP: AtomicU8 = AtomicU8::new(IDLE);
static TARGET: AtomicI32 = AtomicI32::new(0);
/// The steps say whose turn it is, so these two are never contended.
static STACK: Mutex<Option<Stack>> = Mutex::new(None);
static LAST_ACT: Mutex<Option<fn() -> bool>> = Mutex::new(None);

/// A thread of this process, which may have ended.
#[derive(Clone, Copy)]
pub(crate) struct Thread {
    id: libc::pid_t,
    cpu_clock: libc::clockid_t,
}

/// glibc has `gettid` only since 2.30.
fn thread_id() -> libc::pid_t {
    // SAFETY: the call takes no argument.
    unsafe { libc::syscall(libc::SYS_gettid) as libc::pid_t }
}

impl Thread {
    pub(crate) fn current() -> Self {
        let mut cpu_clock = 0;
        // SAFETY: both ask about the calling thread.
        unsafe {
            libc::pthread_getcpuclockid(libc::pthread_self(), &raw mut cpu_clock);
            Thread { id: thread_id(), cpu_clock }
        }
    }

    /// How long it has computed.
    pub(crate) fn cpu_time(self) -> Option<Duration> {
        read_clock(self.cpu_clock)
    }

    /// Shows its stack to `decide` while it stands still. If that gives a function, the thread calls it, and halts for
    /// good if it returns true. Gives whether it halted.
    pub(crate) fn sample(self, decide: impl FnOnce(&Stack) -> Option<fn() -> bool>) -> bool {
        static HANDLER: Once = Once::new();
        HANDLER.call_once(install_handler);
        let _alone = SAMPLER.lock();
        TARGET.store(self.id, SeqCst);
        STEP.store(ASKED, SeqCst);
        // SAFETY: at worst the thread is gone.
        unsafe { libc::syscall(libc::SYS_tgkill, libc::getpid(), self.id, signal()) };
        let answered = waits_until(1000, || !matches!(STEP.load(SeqCst), ASKED | TAKING));
        let stack = STACK.try_lock().ok().and_then(|mut stack| stack.take()).filter(|_| answered);
        let last_act = stack.as_ref().and_then(decide);
        *LAST_ACT.lock().unwrap_or_else(PoisonError::into_inner) = last_act;
        if last_act.is_some() && steps(TAKEN, HALT) {
            waits_until(2000, || STEP.load(SeqCst) != HALT);
        }
        STEP.swap(IDLE, SeqCst) == HALTED
    }
}

fn signal() -> libc::c_int {
    libc::SIGRTMAX() - 3
}

fn steps(from: u8, to: u8) -> bool {
    STEP.compare_exchange(from, to, SeqCst, SeqCst).is_ok()
}

/// Polls for at most so many milliseconds. Safe in a signal handler.
fn waits_until(milliseconds: u32, is_over: impl Fn() -> bool) -> bool {
    for _ in 0..milliseconds {
        if is_over() {
            return true;
        }
        // SAFETY: it takes no pointer.
        unsafe { libc::usleep(1000) };
    }
    false
}

/// How long all threads of this process have computed.
pub(crate) fn process_cpu_time() -> Option<Duration> {
    read_clock(libc::CLOCK_PROCESS_CPUTIME_ID)
}

fn read_clock(clock: libc::clockid_t) -> Option<Duration> {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: `time` is valid to write. The system call, since a simulation replaces the function.
    let status = unsafe { libc::syscall(libc::SYS_clock_gettime, clock, &raw mut time) };
    (status == 0).then(|| Duration::new(time.tv_sec.unsigned_abs(), time.tv_nsec as u32))
}

fn install_handler() {
    // SAFETY: a zeroed `sigaction` is valid, and the handler has the plain signature.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = on_signal as *const () as usize;
        action.sa_flags = libc::SA_RESTART;
        libc::sigaction(signal(), &raw const action, std::ptr::null_mut());
    }
}

extern "C" fn on_signal(_: libc::c_int) {
    let was_on = dispatch::intercept(false);
    // SAFETY: it is the calling thread's own.
    let (id, errno) = (thread_id(), unsafe { *libc::__errno_location() });
    if id == TARGET.load(SeqCst) && steps(ASKED, TAKING) {
        if let Ok(mut stack) = STACK.try_lock() {
            *stack = Some(Stack::capture());
        }
        // Not for ever: the sampler may need a lock that this thread holds.
        if steps(TAKING, TAKEN) && !waits_until(200, || STEP.load(SeqCst) != TAKEN) {
            steps(TAKEN, IDLE);
        }
        if STEP.load(SeqCst) == HALT && id == TARGET.load(SeqCst) {
            let last_act = LAST_ACT.try_lock().ok().and_then(|mut act| act.take());
            if last_act.is_some_and(|act| act()) {
                steps(HALT, HALTED);
                dispatch::end_thread();
            }
            steps(HALT, IDLE);
        }
    }
    // SAFETY: as above.
    unsafe { *libc::__errno_location() = errno };
    dispatch::intercept(was_on);
}
