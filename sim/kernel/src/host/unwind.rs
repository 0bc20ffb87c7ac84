//! Survives a panic within a panic, which Rust answers by aborting the process.
//!
//! Two fields whose destructors both panic are enough for one. So where code has asked for it, the second panic is
//! raised as if it came straight from the call in [`contain`]. The frames between are skipped, and what they own leaks.
#![allow(unsafe_code, reason = "it unwinds from another frame than the one that panicked")]

use std::arch::naked_asm;
use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::null_mut;
use std::sync::atomic::{AtomicPtr, Ordering};

type Raise = unsafe extern "C-unwind" fn(*mut c_void) -> c_int;

/// The registers that a call preserves, and the stack pointer.
type Mark = [usize; 7];

thread_local! {
    /// The call in the innermost [`contain`].
    static MARK: Cell<*mut Mark> = const { Cell::new(null_mut()) };
    /// The exception of the first panic within it.
    static FIRST: Cell<*mut c_void> = const { Cell::new(null_mut()) };
    static MAY_SKIP: Cell<bool> = const { Cell::new(false) };
}

/// As `catch_unwind`, also for a second panic that [`may_skip_frames`].
pub(crate) fn contain(mut code: &mut dyn FnMut()) -> std::thread::Result<()> {
    unsafe extern "C-unwind" fn call(code: *mut c_void) {
        // SAFETY: it is the reference below.
        unsafe { (*code.cast::<&mut dyn FnMut()>())() }
    }
    let mut mark = Mark::default();
    let outer = (MARK.replace(&raw mut mark), FIRST.replace(null_mut()), std::thread::panicking());
    // SAFETY: `mark` and `code` outlive the call.
    let result =
        catch_unwind(AssertUnwindSafe(|| unsafe { marked((&raw mut code).cast(), call, MARK.get()) }));
    MARK.set(outer.0);
    let first = FIRST.replace(outer.1);
    if std::thread::panicking() && !outer.2 && !first.is_null() {
        // SAFETY: nothing has caught it, so it is alive. Until something does, std counts the thread as panicking.
        let _ = catch_unwind(|| unsafe { real_raise()(first) });
    }
    result
}

/// For the panic hook: the panic that is about to be raised may skip frames, if it is the second in a [`contain`].
pub(crate) fn may_skip_frames() {
    MAY_SKIP.set(true);
}

fn real_raise() -> Raise {
    static REAL: AtomicPtr<c_void> = AtomicPtr::new(null_mut());
    // SAFETY: std links libgcc_s, which has a function of this name and signature.
    unsafe {
        if REAL.load(Ordering::Relaxed).is_null() {
            REAL.store(libc::dlsym(libc::RTLD_NEXT, c"_Unwind_RaiseException".as_ptr()), Ordering::Relaxed);
        }
        std::mem::transmute::<*mut c_void, Raise>(REAL.load(Ordering::Relaxed))
    }
}

/// Takes the place of the unwinder's, through which every panic is raised.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn _Unwind_RaiseException(exception: *mut c_void) -> c_int {
    // SAFETY: a mark is set only while its frame is on this thread's stack.
    unsafe {
        if MAY_SKIP.take() && !MARK.get().is_null() {
            if !FIRST.get().is_null() {
                raise_at(exception, real_raise(), MARK.get());
            }
            FIRST.set(exception);
        }
        real_raise()(exception)
    }
}

/// Calls `function` with `argument` as a tail call, after noting where it returns to.
#[unsafe(naked)]
unsafe extern "C-unwind" fn marked(
    argument: *mut c_void,
    function: unsafe extern "C-unwind" fn(*mut c_void),
    mark: *mut Mark,
) {
    naked_asm!(
        "mov [rdx], rbx; mov [rdx + 8], rbp; mov [rdx + 16], r12; mov [rdx + 24], r13",
        "mov [rdx + 32], r14; mov [rdx + 40], r15; mov [rdx + 48], rsp",
        "jmp rsi",
    )
}

/// Calls `raise` as if the caller of [`marked`] had.
#[unsafe(naked)]
unsafe extern "C-unwind" fn raise_at(exception: *mut c_void, raise: Raise, mark: *mut Mark) -> ! {
    naked_asm!(
        "mov rbx, [rdx]; mov rbp, [rdx + 8]; mov r12, [rdx + 16]; mov r13, [rdx + 24]",
        "mov r14, [rdx + 32]; mov r15, [rdx + 40]; mov rsp, [rdx + 48]",
        "jmp rsi",
    )
}
