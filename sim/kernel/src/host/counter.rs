//! Lets a simulation's thread trap `rdtsc` as its guests do, which makes a switch between them cheaper.
//!
//! Linux writes a control register at each switch between a thread that traps it and one that does not. In a virtual
//! machine on an AMD processor that leaves for the hypervisor, and makes up a quarter of a guest's system call.
//!
//! New threads and processes inherit the trap, and no program survives it. So it is on only while nothing but guests
//! take turns. If the harness itself reads the counter then, as the vDSO's clocks do, a handler turns it off.
#![allow(unsafe_code, reason = "a signal handler")]

use super::dispatch;
use std::cell::Cell;
use std::ffi::{c_int, c_void};
use std::sync::OnceLock;

thread_local! {
    static IS_TRAPPED: Cell<bool> = const { Cell::new(false) };
}

/// The action for `SIGSEGV` that the handler has replaced. `None` on a host where the trap saves nothing.
static FORMER: OnceLock<Option<libc::sigaction>> = OnceLock::new();

/// Call it before a guest runs, within [`crate::outside`]. It lasts until [`release_counter`], or until the turn of a
/// task that was not started by [`crate::task::spawn_described`]. It changes only the speed of a run.
#[inline]
pub fn trap_counter() {
    if IS_TRAPPED.get() || FORMER.get_or_init(|| pays().then(install_handler)).is_none() {
        return;
    }
    // Whoever has replaced the handler may take the fault for a crash.
    if swap_action(None).sa_sigaction == on_fault as *const () as usize {
        set_mode(libc::PR_TSC_SIGSEGV);
    }
}

/// Call it before a guest's turn runs code that may start a real thread or process.
#[inline]
pub fn release_counter() {
    if IS_TRAPPED.get() {
        set_mode(libc::PR_TSC_ENABLE);
    }
}

fn pays() -> bool {
    const HYPERVISOR: u32 = 1 << 31;
    #[allow(unused_unsafe, reason = "the function is safe in newer releases of Rust")]
    // SAFETY: every x86-64 processor has these two leaves.
    let [vendor, features] = [0, 1].map(|leaf| unsafe { std::arch::x86_64::__cpuid(leaf) });
    vendor.ebx.to_le_bytes() == *b"Auth" && features.ecx & HYPERVISOR != 0
}

/// False if Linux refuses.
fn set_mode(mode: c_int) -> bool {
    let was_on = dispatch::intercept(false);
    // SAFETY: it takes no pointer.
    let is_set = unsafe { libc::prctl(libc::PR_SET_TSC, mode as usize) } == 0;
    dispatch::intercept(was_on);
    IS_TRAPPED.set(mode == libc::PR_TSC_SIGSEGV);
    is_set
}

fn swap_action(new: Option<&libc::sigaction>) -> libc::sigaction {
    let was_on = dispatch::intercept(false);
    // SAFETY: a zeroed `sigaction` is valid, and so are both pointers.
    let old = unsafe {
        let mut old = std::mem::zeroed();
        libc::sigaction(libc::SIGSEGV, new.map_or(std::ptr::null(), std::ptr::from_ref), &raw mut old);
        old
    };
    dispatch::intercept(was_on);
    old
}

fn install_handler() -> libc::sigaction {
    let mut action = swap_action(None);
    action.sa_sigaction = on_fault as *const () as usize;
    // On the signal stack, where std reports an overflow of the other.
    action.sa_flags = libc::SA_SIGINFO | libc::SA_ONSTACK;
    swap_action(Some(&action))
}

unsafe extern "C" fn on_fault(signal: c_int, info: *mut libc::siginfo_t, context: *mut c_void) {
    type Handler = unsafe extern "C" fn(c_int, *mut libc::siginfo_t, *mut c_void);
    // SAFETY: Linux passes valid pointers. A protection fault comes from an instruction that could be fetched, and no
    // byte beyond that is read. The former handler has the signature that its flags say.
    unsafe {
        let code =
            (*context.cast::<libc::ucontext_t>()).uc_mcontext.gregs[libc::REG_RIP as usize] as *const u8;
        let is = |opcode: &[u8]| opcode.iter().enumerate().all(|(index, byte)| *code.add(index) == *byte);
        let reads_counter =
            (*info).si_code == libc::SI_KERNEL && (is(&[0x0f, 0x31]) || is(&[0x0f, 0x01, 0xf9]));
        // The instruction runs again on return.
        if reads_counter && set_mode(libc::PR_TSC_ENABLE) {
            return;
        }
        match FORMER.get().and_then(Option::as_ref) {
            Some(former)
                if former.sa_flags & libc::SA_SIGINFO != 0 && former.sa_sigaction > libc::SIG_IGN =>
            {
                std::mem::transmute::<usize, Handler>(former.sa_sigaction)(signal, info, context);
            }
            former => _ = swap_action(Some(former.unwrap_or(&std::mem::zeroed()))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_of_the_counter_ends_the_trap() {
        // SAFETY: every x86-64 processor has the instruction.
        let read = || unsafe { std::arch::x86_64::_rdtsc() };
        let before = read();
        trap_counter();
        assert_eq!(IS_TRAPPED.get(), pays());
        assert_ne!(read(), before);
        assert!(!IS_TRAPPED.get());
    }
}
