//! What the standard library does not offer, through safe calls of `rustix` and `thread-priority`. Elsewhere
//! than on Unix (for timer slack: on Linux) each answers that it could not.

use std::io;

/// Lets this thread's sleeps end within a nanosecond of their time and not, as is the default, 50 us later.
pub(crate) fn tighten_timer() {
    #[cfg(target_os = "linux")]
    // A refusal costs accuracy, which the pacer measures anyhow.
    let _accepted = rustix::thread::set_current_timer_slack(std::num::NonZeroU64::new(1));
}

/// How soon a thread gets a CPU when it wants one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Urgency {
    /// At once, whoever else is running.
    RealTime,
    /// Sooner than most.
    Raised,
    /// When its turn comes.
    Ordinary,
}

/// Puts this thread before others as far as the system allows. It must sleep between its wakes: on real-time
/// priority nobody takes the CPU from it.
pub(crate) fn hurry() -> Urgency {
    #[cfg(unix)]
    {
        use thread_priority::{
            NormalThreadSchedulePolicy, RealtimeThreadSchedulePolicy, ThreadPriority, ThreadSchedulePolicy,
            set_thread_priority_and_policy, thread_native_id,
        };
        let set =
            |priority, policy| set_thread_priority_and_policy(thread_native_id(), priority, policy).is_ok();
        // The lowest of its kind is before all that is ordinary.
        if set(ThreadPriority::Min, ThreadSchedulePolicy::Realtime(RealtimeThreadSchedulePolicy::Fifo)) {
            return Urgency::RealTime;
        }
        if set(ThreadPriority::Max, ThreadSchedulePolicy::Normal(NormalThreadSchedulePolicy::Other)) {
            return Urgency::Raised;
        }
    }
    Urgency::Ordinary
}

/// Raises the limit of open files as far as it goes and returns it.
pub fn raise_open_files() -> Option<u64> {
    #[cfg(unix)]
    {
        use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
        // `None` is no limit.
        let Rlimit { current, maximum } = getrlimit(Resource::Nofile);
        let raised = Rlimit { current: maximum, maximum };
        let is_raised = current != maximum && setrlimit(Resource::Nofile, raised).is_ok();
        Some(if is_raised { maximum } else { current }.unwrap_or(u64::MAX))
    }
    #[cfg(not(unix))]
    None
}

/// Makes room for so many open files at once. Linux doubles its table on demand, and the thread that asks then waits
/// for all CPUs (8 to 16 ms each time): just when a slow answer calls for many new connections.
pub(crate) fn reserve_open_files(files: usize) {
    #[cfg(target_os = "linux")]
    // The table never shrinks. Refused, it grows on demand.
    let _closed = rustix::io::fcntl_dupfd_cloexec(io::stderr(), i32::try_from(files).unwrap_or(i32::MAX));
    #[cfg(not(target_os = "linux"))]
    let _known_only_there = files;
}

/// Ticks a second in which the system counts CPU time.
pub fn clock_ticks() -> Option<f64> {
    #[cfg(unix)]
    {
        Some(rustix::param::clock_ticks_per_second() as f64)
    }
    #[cfg(not(unix))]
    None
}

/// CPUs this process may use.
pub fn cpus() -> usize {
    std::thread::available_parallelism().map_or(1, usize::from)
}

/// Threads for each side of a benchmark: half of the machine, and at most four.
pub fn worker_threads() -> usize {
    (cpus() / 2).clamp(1, 4)
}

/// Threads that send a load: one for each CPU, unless its target may need half of them.
pub(crate) fn sending_threads(is_the_target_here: bool) -> usize {
    if is_the_target_here && !is_pinned() { cpus().div_ceil(2) } else { cpus() }
}

/// Whether this process is kept to some CPUs of its host, as by `taskset`.
fn is_pinned() -> bool {
    #[cfg(target_os = "linux")]
    {
        let times = std::fs::read_to_string("/proc/stat").unwrap_or_default();
        let online =
            times.lines().filter(|line| line.starts_with("cpu") && !line.starts_with("cpu ")).count();
        rustix::thread::sched_getaffinity(None).is_ok_and(|own| (own.count() as usize) < online)
    }
    #[cfg(not(target_os = "linux"))]
    false
}

#[cfg(all(test, unix))]
mod tests {
    use thread_priority::{ThreadSchedulePolicy, thread_schedule_policy};

    use super::*;

    #[test]
    #[cfg(target_os = "linux")]
    fn the_table_of_open_files_has_its_size_before_they_are_opened() {
        reserve_open_files(1000);
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        let size = status.lines().find_map(|line| line.strip_prefix("FDSize:")).unwrap();
        assert!(size.trim().parse::<usize>().unwrap() >= 1000, "{size}");
    }

    #[test]
    fn a_thread_is_told_what_it_got() {
        let (urgency, policy) = std::thread::spawn(|| (hurry(), thread_schedule_policy()))
            .join()
            .expect("the thread does not panic");
        let real_time = matches!(policy, Ok(ThreadSchedulePolicy::Realtime(_)));
        assert_eq!(urgency == Urgency::RealTime, real_time, "{urgency:?}, {policy:?}");
    }
}
