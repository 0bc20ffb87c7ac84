//! What the operating system's scheduler is told about threads of [`crate::task`]. Each function changes the calling
//! thread, and those that it starts; where that is not allowed, or not known, work is done all the same.

/// What the priority is lower by: about a tenth of the time of a thread that wants the same processor.
#[cfg(target_os = "linux")]
const NICE: i32 = 10;
/// How long it may keep the processor from others that want it. With the usual 3 ms a write that crosses nodes waits
/// for it several times. Kernels before 6.12 do not know this setting, and ignore it.
#[cfg(target_os = "linux")]
const SLICE_NS: u64 = 100_000;

/// Others come first.
#[cfg(target_os = "linux")]
#[allow(unsafe_code, reason = "the libc calls have no safe form; they take plain numbers")]
pub(crate) fn lower_priority() {
    let wanted = libc::sched_attr {
        size: size_of::<libc::sched_attr>() as u32,
        sched_policy: libc::SCHED_OTHER as u32,
        sched_flags: 0,
        sched_nice: NICE,
        sched_priority: 0,
        sched_runtime: SLICE_NS,
        sched_deadline: 0,
        sched_period: 0,
    };
    // SAFETY: the kernel reads as many bytes as `size` says, and writes none.
    let refused = unsafe { libc::syscall(libc::SYS_sched_setattr, 0, &raw const wanted, 0) } != 0;
    if refused {
        // SAFETY: the call takes numbers and no pointers.
        unsafe { libc::setpriority(libc::PRIO_PROCESS, 0, NICE) };
    }
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn lower_priority() {}

/// See [`crate::task::gather_wakes`]: `SCHED_BATCH`, or the usual policy again. Its share stays as it is.
#[cfg(target_os = "linux")]
#[allow(unsafe_code, reason = "the libc calls have no safe form")]
pub(crate) fn set_batch(is_batch: bool) {
    let (from, to) = match is_batch {
        true => (libc::SCHED_OTHER, libc::SCHED_BATCH),
        false => (libc::SCHED_BATCH, libc::SCHED_OTHER),
    };
    // SAFETY: the struct is plain numbers, of which C libraries have different ones; the kernel only reads it.
    unsafe {
        let usual: libc::sched_param = std::mem::zeroed();
        // Whoever has started the process with a third policy had a reason.
        if libc::sched_getscheduler(0) == from {
            libc::sched_setscheduler(0, to, &raw const usual);
        }
    }
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn set_batch(_: bool) {}
