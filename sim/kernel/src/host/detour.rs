//! Redirects functions that make no system call, or make it too late, by a jump written over their first instruction.
//!
//! madsim defines `clock_gettime`, `gettimeofday` and `pthread_attr_init` in place of the C library's, so they cannot be
//! defined again, and its versions know one clock for all machines and name no caller. `std::process::exit` has marked
//! the whole process as exiting before it calls anything. The jumps are written before `main`, while there is one thread.
#![allow(unsafe_code, reason = "it rewrites the program's code")]

use super::{Clock, Substitutes};
use libc::{c_int, c_void, clockid_t, pthread_attr_t, time_t, timespec, timeval};
use std::ffi::CStr;
use std::sync::atomic::{AtomicPtr, Ordering};
use std::sync::{Mutex, OnceLock, PoisonError};

const PAGE_BYTES: usize = 4096;

/// The first instructions of a function.
type Code = [u8; 12];

/// What `std::process::exit` began with.
static EXIT: Mutex<Option<Code>> = Mutex::new(None);
static SUBSTITUTES: OnceLock<Substitutes> = OnceLock::new();
static REAL_CLOCK_GETTIME: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());
static REAL_ATTR_INIT: AtomicPtr<c_void> = AtomicPtr::new(std::ptr::null_mut());

#[used]
#[unsafe(link_section = ".init_array")]
static BEFORE_MAIN: extern "C" fn() = install;

/// From now on the redirected functions ask these first. Later calls change nothing.
pub(crate) fn substitute(substitutes: Substitutes) {
    // Keeps the constructor, whatever the linker thinks of it.
    std::hint::black_box(&BEFORE_MAIN);
    let _ = SUBSTITUTES.set(substitutes);
}

extern "C" fn install() {
    // SAFETY: no other thread runs yet, and each replacement has the signature of what it replaces.
    unsafe {
        let next = |name: &CStr| libc::dlsym(libc::RTLD_NEXT, name.as_ptr());
        REAL_CLOCK_GETTIME.store(next(c"clock_gettime"), Ordering::Relaxed);
        REAL_ATTR_INIT.store(next(c"pthread_attr_init"), Ordering::Relaxed);
        let madsims: [(&CStr, *const (), *const ()); 3] = [
            (c"clock_gettime", libc::clock_gettime as _, clock_gettime as _),
            (c"gettimeofday", libc::gettimeofday as _, gettimeofday as _),
            (c"pthread_attr_init", libc::pthread_attr_init as _, pthread_attr_init as _),
        ];
        for (name, from, to) in madsims {
            // Where the linker has left madsim out, the name is the C library's own.
            if !next(name).is_null() && from != next(name).cast() {
                redirect(from, to);
            }
        }
        *EXIT.lock().unwrap_or_else(PoisonError::into_inner) = redirect(std::process::exit as _, exit as _);
    }
}

/// Gives the instructions that the jump has replaced.
unsafe fn redirect(from: *const (), to: *const ()) -> Option<Code> {
    // movabs rax, to; jmp rax
    let mut jump = [0x48, 0xB8, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xE0];
    jump[2..10].copy_from_slice(&to.addr().to_le_bytes());
    // SAFETY: all four functions are longer than the jump, and `rax` carries no argument.
    unsafe { overwrite(from, jump) }
}

/// Leaves the function as it is, and gives `None`, where the system forbids writing to code.
unsafe fn overwrite(function: *const (), code: Code) -> Option<Code> {
    // The compiler must not conclude anything from the function being constant.
    let start = std::hint::black_box(function).cast_mut().cast::<Code>();
    let page = start.map_addr(|address| address / PAGE_BYTES * PAGE_BYTES).cast::<c_void>();
    let (length, protection) = (start.addr() + code.len() - page.addr(), libc::PROT_READ | libc::PROT_EXEC);
    // SAFETY: as the caller's.
    unsafe {
        (libc::mprotect(page, length, protection | libc::PROT_WRITE) == 0).then(|| {
            let before = start.read_volatile();
            start.write_volatile(code);
            libc::mprotect(page, length, protection);
            before
        })
    }
}

unsafe extern "C" fn clock_gettime(id: clockid_t, time: *mut timespec) -> c_int {
    let clock = match id {
        libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE | libc::CLOCK_TAI => Clock::Wall,
        _ => Clock::Monotonic,
    };
    // SAFETY: the caller passes a `timespec` to write, and `install` has stored the C library's function.
    unsafe {
        let Some(now) = SUBSTITUTES.get().and_then(|substitutes| (substitutes.clock)(clock)) else {
            let real: unsafe extern "C" fn(clockid_t, *mut timespec) -> c_int =
                std::mem::transmute(REAL_CLOCK_GETTIME.load(Ordering::Relaxed));
            return real(id, time);
        };
        time.write(timespec { tv_sec: now.as_secs().cast_signed(), tv_nsec: now.subsec_nanos().into() });
    }
    0
}

fn wall() -> timespec {
    let mut now = timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: `now` is valid to write.
    unsafe { libc::clock_gettime(libc::CLOCK_REALTIME, &raw mut now) };
    now
}

unsafe extern "C" fn gettimeofday(time: *mut timeval, _zone: *mut c_void) -> c_int {
    let now = wall();
    // SAFETY: the caller passes null or a `timeval` to write.
    if let Some(time) = unsafe { time.as_mut() } {
        *time = timeval { tv_sec: now.tv_sec, tv_usec: now.tv_nsec / 1000 };
    }
    0
}

/// madsim leaves this one to the C library, so it can simply be defined.
#[unsafe(no_mangle)]
unsafe extern "C" fn time(copy: *mut time_t) -> time_t {
    let seconds = wall().tv_sec;
    // SAFETY: the caller passes null or a `time_t` to write.
    if let Some(copy) = unsafe { copy.as_mut() } {
        *copy = seconds;
    }
    seconds
}

/// This one too. glibc's own functions, such as `raise`, do not come here.
#[unsafe(no_mangle)]
extern "C" fn getpid() -> libc::pid_t {
    let simulated = SUBSTITUTES.get().and_then(|substitutes| (substitutes.process_id)());
    // SAFETY: the call takes no argument.
    simulated.map_or_else(|| unsafe { libc::syscall(libc::SYS_getpid) as libc::pid_t }, u32::cast_signed)
}

unsafe extern "C" fn pthread_attr_init(attributes: *mut pthread_attr_t) -> c_int {
    if SUBSTITUTES.get().is_some_and(|substitutes| (substitutes.refuses_thread)()) {
        return libc::EPERM;
    }
    // SAFETY: `install` has stored the C library's function.
    unsafe {
        let real: unsafe extern "C" fn(*mut pthread_attr_t) -> c_int =
            std::mem::transmute(REAL_ATTR_INIT.load(Ordering::Relaxed));
        real(attributes)
    }
}

fn exit(code: i32) -> ! {
    if let Some(substitutes) = SUBSTITUTES.get() {
        (substitutes.exit)();
    }
    // The process ends, so std's function can have its first instructions back.
    let original = EXIT.lock().unwrap_or_else(PoisonError::into_inner);
    // SAFETY: they are its own.
    if unsafe { original.is_some_and(|code| overwrite(std::process::exit as _, code).is_some()) } {
        std::process::exit(code);
    }
    // SAFETY: the lock keeps other threads out.
    unsafe { libc::exit(code) }
}
