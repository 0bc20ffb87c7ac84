//! Intercepts the system calls of one thread with Syscall User Dispatch (Linux 5.11), which needs no privileges.
//!
//! While a byte of the thread says so, Linux answers each of its system calls with `SIGSYS`, whether std, a C library
//! or inline assembly made it. Switching costs one store, so it is done at every turn of a task.
#![allow(unsafe_code, reason = "a signal handler that edits registers")]

use super::Answerer;
use super::calls::Call;
use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::io;
use std::sync::OnceLock;

const PR_SET_SYSCALL_USER_DISPATCH: c_int = 59;
/// The `si_code` of an intercepted call.
const SYS_USER_DISPATCH: c_int = 2;
/// The length of the `syscall` instruction.
const SYSCALL_BYTES: i64 = 2;
/// Covers glibc's `mov $15, %rax; syscall`, through which every signal handler returns.
const RESTORER_BYTES: usize = 16;
/// std reports a stack overflow on a signal stack that has no room for a second signal, and its report is a `write`.
const SIGNAL_STACK_BYTES: usize = 64 * 1024;

thread_local! {
    /// Linux reads it at each system call.
    static INTERCEPTS: Cell<bool> = const { Cell::new(false) };
}

/// Who answers, and where the one system call is that is never intercepted.
static HANDLER: OnceLock<(Answerer, usize)> = OnceLock::new();

/// Switches interception on or off for this thread, and gives what it was. Without a [`Dispatch`] it has no effect.
#[inline]
pub(crate) fn intercept(on: bool) -> bool {
    // The compiler does not know that a system call reads it.
    std::sync::atomic::compiler_fence(std::sync::atomic::Ordering::SeqCst);
    let before = INTERCEPTS.replace(on);
    std::sync::atomic::compiler_fence(std::sync::atomic::Ordering::SeqCst);
    before
}

/// This thread's system calls can be intercepted until it is dropped.
pub(crate) struct Dispatch {
    _signal_stack: Box<[std::mem::MaybeUninit<u8>]>,
    stack_before: libc::stack_t,
}

impl Dispatch {
    /// `answer` is called in a signal handler, with interception off. It is the same for all threads.
    pub(crate) fn enable(answer: Answerer) -> io::Result<Self> {
        // Valgrind makes the program's system calls from code of its own, which would be intercepted too.
        if std::env::var("LD_PRELOAD").is_ok_and(|libraries| libraries.contains("vgpreload")) {
            return Err(io::Error::other("running under Valgrind"));
        }
        HANDLER.get_or_init(|| (answer, install_handler()));
        renew()?;
        let mut memory = Box::new_uninit_slice(SIGNAL_STACK_BYTES);
        let stack = libc::stack_t { ss_sp: memory.as_mut_ptr().cast(), ss_flags: 0, ss_size: memory.len() };
        let mut stack_before = stack;
        // SAFETY: the memory outlives its use, which `drop` ends.
        unsafe { libc::sigaltstack(&raw const stack, &raw mut stack_before) };
        Ok(Dispatch { _signal_stack: memory, stack_before })
    }
}

/// Tells Linux of this thread's selector, which it forgets in a forked child.
pub(crate) fn renew() -> io::Result<()> {
    let (restorer, selector) =
        (HANDLER.get().map_or(0, |(_, restorer)| *restorer), INTERCEPTS.with(Cell::as_ptr));
    // SAFETY: the selector is this thread's own, and lives as long as the thread.
    let status =
        unsafe { libc::prctl(PR_SET_SYSCALL_USER_DISPATCH, 1usize, restorer, RESTORER_BYTES, selector) };
    if status == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

impl Drop for Dispatch {
    fn drop(&mut self) {
        intercept(false);
        // SAFETY: both calls put back what `enable` found.
        unsafe {
            libc::prctl(PR_SET_SYSCALL_USER_DISPATCH, 0usize, 0usize, 0usize, 0usize);
            libc::sigaltstack(&raw const self.stack_before, std::ptr::null_mut());
        }
    }
}

/// Gives the address of the code that signal handlers return through.
fn install_handler() -> usize {
    // SAFETY: a zeroed `sigaction` is valid, and the handler has the signature that `SA_SIGINFO` asks for.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        action.sa_sigaction = on_sigsys as *const () as usize;
        // A handler may run other code, whose calls are intercepted in turn.
        action.sa_flags = libc::SA_SIGINFO | libc::SA_NODEFER;
        libc::sigaction(libc::SIGSYS, &raw const action, std::ptr::null_mut());
        libc::sigaction(libc::SIGSYS, std::ptr::null(), &raw mut action);
        action.sa_restorer.map_or(0, |restorer| restorer as usize)
    }
}

unsafe extern "C" fn on_sigsys(_: c_int, info: *mut libc::siginfo_t, context: *mut c_void) {
    let was_on = intercept(false);
    // SAFETY: Linux passes valid pointers, and the arguments are those of a call that this thread was about to make.
    unsafe {
        let Some((answer, _)) = HANDLER.get().filter(|_| (*info).si_code == SYS_USER_DISPATCH) else {
            // A seccomp filter's: it ends the process, as it would have without this handler.
            libc::signal(libc::SIGSYS, libc::SIG_DFL);
            libc::raise(libc::SIGSYS);
            return;
        };
        let errno = *libc::__errno_location();
        let registers = &mut (*context.cast::<libc::ucontext_t>()).uc_mcontext.gregs;
        let arguments =
            [libc::REG_RDI, libc::REG_RSI, libc::REG_RDX, libc::REG_R10, libc::REG_R8, libc::REG_R9];
        let call = Call {
            number: registers[libc::REG_RAX as usize],
            arguments: arguments.map(|register| registers[register as usize] as usize),
        };
        // glibc's `clone` has no unwind information from its `syscall` instruction on, so a backtrace is taken as if
        // the thread stood just before that.
        registers[libc::REG_RIP as usize] -= SYSCALL_BYTES + 1;
        std::hint::black_box(&*registers);
        let result = call.answered_by(*answer);
        registers[libc::REG_RIP as usize] += SYSCALL_BYTES + 1;
        *libc::__errno_location() = errno;
        match result {
            Some(result) => {
                registers[libc::REG_RAX as usize] = result;
                intercept(was_on);
            }
            // Back to the `syscall` instruction, with interception off until the turn ends.
            None => registers[libc::REG_RIP as usize] -= SYSCALL_BYTES,
        }
    }
}

/// Ends this thread where it stands. Its stack stays mapped: others may point into it.
pub(crate) fn end_thread() -> ! {
    intercept(false);
    loop {
        // SAFETY: nothing is freed, and nothing of this thread runs afterwards.
        unsafe { libc::syscall(libc::SYS_exit, 0) };
    }
}
