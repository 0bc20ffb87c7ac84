//! What `ps` and supervisors read of a process or a thread. A zombie has no thread.

use crate::abi::{PAGE, bit};
use crate::fs::Node;
use crate::memory::{Region, STACK_TOP};
use crate::tasks::{Inherited, Process, Thread};
use libc::{SCHED_RESET_ON_FORK, SIG_DFL, SIG_IGN};

/// The true figure depends on the host, so every process reports this one.
pub(super) const RESIDENT_PAGES: u64 = 4096;
const TICK_NS: u64 = 10_000_000;

pub(super) fn mapped_bytes(thread: &Thread) -> u64 {
    thread.space().regions().iter().map(Region::len).sum()
}

/// Its number, its name and its state.
fn who(process: &Process, thread: Option<&Thread>) -> (i32, String, &'static str) {
    let Some(thread) = thread else { return (process.pid, process.last_name.borrow().clone(), "Z (zombie)") };
    let state = match thread.system.running.get() == thread.tid() {
        true => "R (running)",
        false if process.is_stopped.get() => "T (stopped)",
        false => "S (sleeping)",
    };
    (thread.tid(), thread.name(), state)
}

/// The signals that are pending for the thread, blocked, ignored and caught.
fn signal_masks(process: &Process, thread: Option<&Thread>) -> [u64; 4] {
    let handlers = process.state().actions.map(|action| action.handler as usize);
    let those =
        |is_meant: fn(usize) -> bool| (1..=64).filter(|it| is_meant(handlers[*it as usize])).map(bit).sum();
    let [pending, blocked] = thread.map_or([0, 0], |it| [it.pending.mask(), it.signals.mask.get()]);
    [pending, blocked, those(|it| it == SIG_IGN), those(|it| it != SIG_IGN && it != SIG_DFL)]
}

pub(super) fn stat(process: &Process, thread: Option<&Thread>) -> Node {
    let (tid, name, state) = who(process, thread);
    let Inherited { group, session, .. } = *process.state();
    let family =
        format!("{tid} ({name}) {state:.1} {} {group} {session} 0 -1 0 0 0 0 0", process.parent.get());
    let own_ns = thread.filter(|_| tid != process.pid).map_or(&process.cpu_ns, |it| &it.cpu_ns).get();
    let [used, of_children, started] =
        [own_ns, process.children_cpu_ns.get(), process.started_ns].map(|ns| ns / TICK_NS);
    let (wishes, threads) =
        (thread.map(|it| it.priorities.get()).unwrap_or_default(), process.threads().len().max(1));
    let priority = if wishes.real_time > 0 { -1 - wishes.real_time } else { 20 + wishes.nice };
    let time = format!("{used} 0 {of_children} 0 {priority} {} {threads} 0 {started}", wishes.nice);
    let [mapped, resident] = thread.map_or([0, 0], |it| [mapped_bytes(it), RESIDENT_PAGES]);
    let memory = format!("{mapped} {resident} {} 0 0 {} 0 0", u64::MAX, STACK_TOP - PAGE);
    let signals = signal_masks(process, thread).map(|mask| (mask & 0x7fff_ffff).to_string()).join(" ");
    let (exit_signal, policy) = (process.exit_signal.get(), wishes.policy & !SCHED_RESET_ON_FORK);
    let rest = format!("0 0 0 {exit_signal} 0 {} {policy}{}", wishes.real_time, " 0".repeat(11));
    Node::text(format!("{family} {time} {memory} {signals} {rest}\n"))
}

pub(super) fn status(process: &Process, thread: Option<&Thread>) -> Node {
    let ((tid, name, state), inherited) = (who(process, thread), process.state().clone());
    let credentials = &inherited.credentials;
    let ids = |[real, effective, saved]: [u32; 3]| format!("{real}\t{effective}\t{saved}\t{effective}");
    let (kib, hex) = (|bytes: u64| format!("{:8} kB", bytes >> 10), |mask: u64| format!("{mask:016x}"));
    let mut rows = vec![
        ("Name", name),
        ("Umask", format!("{:04o}", inherited.umask)),
        ("State", state.into()),
        ("Tgid", process.pid.to_string()),
        ("Pid", tid.to_string()),
        ("PPid", process.parent.get().to_string()),
        ("TracerPid", "0".into()),
        ("Uid", ids(credentials.uids)),
        ("Gid", ids(credentials.gids)),
        ("Groups", credentials.groups.iter().map(|group| format!("{group} ")).collect()),
        ("NSpid", tid.to_string()),
    ];
    if let Some(thread) = thread {
        rows.extend(["VmPeak", "VmSize"].map(|name| (name, kib(mapped_bytes(thread)))));
        let locked = thread.space().regions().iter().filter(|it| it.marks.is_locked).map(|it| it.len()).sum();
        rows.push(("VmLck", kib(locked)));
        rows.extend(["VmHWM", "VmRSS", "RssAnon"].map(|name| (name, kib(RESIDENT_PAGES * PAGE))));
        rows.extend(["RssFile", "RssShmem", "VmSwap"].map(|name| (name, kib(0))));
    }
    let [pending, blocked, ignored, caught] = signal_masks(process, thread);
    let cores = thread.map_or(1, Thread::cores);
    rows.extend([
        ("Threads", process.threads().len().max(1).to_string()),
        ("SigPnd", hex(pending)),
        ("ShdPnd", hex(process.pending.mask())),
        ("SigBlk", hex(blocked)),
        ("SigIgn", hex(ignored)),
        ("SigCgt", hex(caught)),
        ("CapInh", hex(credentials.inheritable)),
        ("CapPrm", hex(credentials.permitted)),
        ("CapEff", hex(credentials.effective)),
        ("CapBnd", hex(credentials.bounding)),
        ("CapAmb", hex(credentials.ambient)),
        ("NoNewPrivs", u8::from(inherited.controls.gains_no_privileges).to_string()),
        ("Seccomp", "0".into()),
        ("Cpus_allowed", format!("{cores:x}")),
        ("Cpus_allowed_list", ranges(cores)),
        ("voluntary_ctxt_switches", "0".into()),
        ("nonvoluntary_ctxt_switches", "0".into()),
    ]);
    Node::text(rows.iter().map(|(name, value)| format!("{name}:\t{value}\n")).collect::<String>())
}

/// The bits of a mask, as `0-3,6`.
fn ranges(mask: u64) -> String {
    let bits: Vec<u32> = (0..64).filter(|index| mask >> index & 1 == 1).collect();
    let range = |run: &[u32]| match run {
        [first, .., last] => format!("{first}-{last}"),
        _ => run[0].to_string(),
    };
    bits.chunk_by(|one, next| one + 1 == *next).map(range).collect::<Vec<_>>().join(",")
}

/// `smaps_rollup`.
pub(super) fn memory_summary() -> Node {
    let resident =
        ["Rss:", "Pss:", "Private_Dirty:", "Anonymous:"].map(|name| (name, (RESIDENT_PAGES * PAGE) >> 10));
    let unused = ["Shared_Clean:", "Shared_Dirty:", "Private_Clean:", "Swap:"].map(|name| (name, 0));
    let rows: String =
        resident.iter().chain(&unused).map(|(name, kib)| format!("{name:<16}{kib:8} kB\n")).collect();
    Node::text(format!("00000000-{STACK_TOP:x} ---p 00000000 00:00 0 [rollup]\n{rows}"))
}
