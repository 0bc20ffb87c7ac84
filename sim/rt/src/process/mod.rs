//! What this process has used and may use, as the operating system counts it; and being asked to end.
//!
//! Leaves out how a process ends: that is for whoever was asked to decide.

mod memory;

pub use memory::memory_bytes;
use std::time::Duration;
use tokio::signal::unix::{Signal, SignalKind, signal};

/// What a process has used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// Processor time, of all threads, in user and system mode.
    pub cpu: Duration,
    /// Memory that lies in RAM.
    pub resident_bytes: u64,
}

/// What this process has used so far. A simulated node is no process: it has used nothing.
pub fn usage() -> Usage {
    #[cfg(feature = "sim")]
    if kernel::current().is_some() {
        return Usage::default();
    }
    Usage { cpu: cpu(), resident_bytes: resident_bytes().unwrap_or_default() }
}

/// File handles that this process may have, raised to the most that it is allowed: a connection takes one, and a store
/// that gets none fails. `None` in a simulation, and where the operating system does not say.
pub fn file_handles() -> Option<usize> {
    #[cfg(feature = "sim")]
    if kernel::current().is_some() {
        return None;
    }
    raised_file_limit()
}

#[allow(
    unsafe_code,
    reason = "the libc calls have no safe form; they read and write a struct of plain numbers"
)]
fn raised_file_limit() -> Option<usize> {
    let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
    // SAFETY: the pointer is to a struct of that type that lives longer than the call.
    if unsafe { libc::getrlimit(libc::RLIMIT_NOFILE, &raw mut limit) } != 0 {
        return None;
    }
    let raised = libc::rlimit { rlim_cur: limit.rlim_max, ..limit };
    // SAFETY: as above.
    let is_raised = unsafe { libc::setrlimit(libc::RLIMIT_NOFILE, &raw const raised) } == 0;
    usize::try_from(if is_raised { raised.rlim_cur } else { limit.rlim_cur }).ok()
}

/// Lets others go first from now on: this thread and those that it starts get a processor for long only where nobody
/// else wants it. For programs that help a node on its own machine; nothing in a simulation.
pub fn give_way() {
    #[cfg(feature = "sim")]
    if kernel::current().is_some() {
        return;
    }
    crate::task::priority::lower_priority();
}

/// Being asked to end: SIGTERM or SIGINT; in a simulation `World::terminate`.
///
/// A process that listens is told, and ends when it is done. One that does not is killed by the signal, as
/// the operating system does it.
pub struct Termination(Arm);

enum Arm {
    Real {
        interrupt: Signal,
        terminate: Signal,
    },
    #[cfg(feature = "sim")]
    Sim(std::sync::Arc<kernel::machine::Ending>),
}

impl Termination {
    /// Listens from now on: who asks before anybody waits is heard too.
    ///
    /// # Errors
    /// If the operating system does not let the process listen, or outside a runtime.
    pub fn listen() -> std::io::Result<Self> {
        #[cfg(feature = "sim")]
        if let Some(world) = kernel::current() {
            return Ok(Termination(Arm::Sim(world.listen_for_the_end()?)));
        }
        let interrupt = signal(SignalKind::interrupt())?;
        Ok(Termination(Arm::Real { interrupt, terminate: signal(SignalKind::terminate())? }))
    }

    /// Waits until the process is asked to end; in a simulation it stays so.
    pub async fn asked(&mut self) {
        match &mut self.0 {
            Arm::Real { interrupt, terminate } => crate::select! {
                _ = interrupt.recv() => {}
                _ = terminate.recv() => {}
            },
            #[cfg(feature = "sim")]
            Arm::Sim(ending) => ending.asked().await,
        }
    }
}

#[allow(unsafe_code, reason = "the libc call has no safe form; it fills a struct of plain numbers")]
fn cpu() -> Duration {
    // SAFETY: all bits zero are a valid `rusage`: it holds nothing but numbers.
    let mut usage: libc::rusage = unsafe { std::mem::zeroed() };
    // SAFETY: the pointer is to a struct of that type that lives longer than the call.
    let failed = unsafe { libc::getrusage(libc::RUSAGE_SELF, &raw mut usage) } != 0;
    if failed {
        return Duration::ZERO;
    }
    let time = |time: libc::timeval| {
        let seconds = Duration::from_secs(u64::try_from(time.tv_sec).unwrap_or_default());
        seconds + Duration::from_micros(u64::try_from(time.tv_usec).unwrap_or_default())
    };
    time(usage.ru_utime) + time(usage.ru_stime)
}

/// From `/proc`: `getrusage` knows only the most there ever was.
fn resident_bytes() -> Option<u64> {
    #[allow(clippy::disallowed_methods, reason = "this is the door the lint points to")]
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?;
    let kilobytes: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kilobytes * 1024)
}

#[cfg(test)]
mod tests {
    use super::{Termination, file_handles, give_way, usage};
    use rustix::process::{Signal, getpid, kill_process};
    use std::time::Duration;

    #[test]
    fn the_polite_signal_is_heard_also_by_who_waits_later() {
        #[allow(clippy::disallowed_methods, reason = "the real arm's own runtime")]
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let mut termination = Termination::listen().unwrap();
            kill_process(getpid(), Signal::TERM).unwrap();
            crate::time::timeout(Duration::from_secs(20), termination.asked()).await.unwrap();
        });
    }

    #[test]
    #[cfg(target_os = "linux")]
    #[allow(clippy::disallowed_methods, reason = "the real arm's own threads and files")]
    fn who_gives_way_does_so_with_all_threads_that_it_starts() {
        // The 19th word of the line, of which the second stands in brackets.
        let nice = || -> i32 {
            let line = std::fs::read_to_string("/proc/thread-self/stat").unwrap();
            let rest = line.rsplit(')').next().unwrap();
            rest.split_whitespace().nth(16).unwrap().parse().unwrap()
        };
        let before = nice();
        let helper = std::thread::spawn(move || {
            give_way();
            (nice(), std::thread::spawn(nice).join().unwrap())
        });
        let (own, started) = helper.join().unwrap();
        assert!(own >= 10 && started == own, "{before}, {own}, {started}");
        assert_eq!(nice(), before, "others stay as they were");
    }

    #[test]
    fn there_are_file_handles() {
        let handles = file_handles().expect("the operating system says it");
        assert!(handles >= 64, "{handles}");
        assert_eq!(file_handles(), Some(handles), "it was raised as far as it goes");
    }

    #[test]
    fn work_takes_time_and_memory() {
        let before = usage();
        let mut memory = vec![1u64; 4 << 20];
        while usage().cpu == before.cpu {
            memory.iter_mut().for_each(|word| *word = word.wrapping_mul(3));
        }
        let after = usage();
        assert!(after.cpu > before.cpu && after.resident_bytes >= 32 << 20, "{before:?} {after:?}");
        drop(memory);
    }
}
