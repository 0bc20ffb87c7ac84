//! CPU use of this process by group of threads, told apart by how their names begin.
//!
//! Linux only: the figures come from `/proc/self/task/*/stat`. Elsewhere there are none. A thread that
//! ended between two snapshots takes its share with it.

use crate::os;
use std::collections::HashMap;
use std::time::Instant;

/// CPU time of each thread of this process at one moment.
pub(crate) struct Snapshot {
    at: Instant,
    ticks_per_second: f64,
    threads: HashMap<String, Thread>,
    machine: Option<MachineTicks>,
}

/// Time of all CPUs of the machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct MachineTicks {
    all: u64,
    idle: u64,
    /// In which a hypervisor ran something else, although there was work.
    stolen: u64,
}

struct Thread {
    name: String,
    ticks: u64,
}

impl Snapshot {
    /// Reads the figures, or `None` where the system has none.
    pub(crate) fn take() -> Option<Self> {
        let ticks_per_second = os::clock_ticks()?;
        let mut threads = HashMap::new();
        for entry in std::fs::read_dir("/proc/self/task").ok()?.flatten() {
            // A thread may end between the listing and the reading.
            let Ok(stat) = std::fs::read_to_string(entry.path().join("stat")) else { continue };
            if let Some(thread) = parse(&stat) {
                threads.insert(entry.file_name().to_string_lossy().into_owned(), thread);
            }
        }
        let machine = std::fs::read_to_string("/proc/stat").ok().as_deref().and_then(machine_ticks);
        Some(Self { at: Instant::now(), ticks_per_second, threads, machine })
    }

    /// Share of the machine's CPU time that a hypervisor has taken away since `earlier`.
    pub(crate) fn stolen_since(&self, earlier: &Self) -> Option<f64> {
        let (now, then) = (self.machine?, earlier.machine?);
        let all = now.all.checked_sub(then.all).filter(|all| *all > 0)?;
        Some(now.stolen.saturating_sub(then.stolen) as f64 / all as f64)
    }

    /// CPUs that the threads with this prefix used since `earlier`; `None` if there is no such thread.
    pub(crate) fn processors_since(&self, earlier: &Self, prefix: &str) -> Option<f64> {
        let seconds = (self.at - earlier.at).as_secs_f64();
        let mut ticks = 0;
        let mut found = false;
        for (id, thread) in self.threads.iter().filter(|(_, thread)| thread.name.starts_with(prefix)) {
            found = true;
            ticks += thread.ticks.saturating_sub(earlier.threads.get(id).map_or(0, |thread| thread.ticks));
        }
        (found && seconds > 0.0).then(|| ticks as f64 / self.ticks_per_second / seconds)
    }
}

/// CPUs in use since the last look.
#[derive(Default)]
pub struct Meter(Option<Snapshot>);

impl Meter {
    /// Those of the generator, and those of a cluster in this process. `None` at the first look, and where there are
    /// no figures.
    pub fn look(&mut self) -> (Option<f64>, Option<f64>) {
        let now = Snapshot::take();
        let used = |prefix: &str| now.as_ref()?.processors_since(self.0.as_ref()?, prefix);
        let both = (used("load-"), used("node-"));
        self.0 = now;
        both
    }
}

/// `cpu  user nice system idle iowait irq softirq steal ...`; what follows is part of the first two.
fn machine_ticks(stat: &str) -> Option<MachineTicks> {
    let fields = stat.lines().next()?.strip_prefix("cpu ")?.split_whitespace().take(8);
    let ticks: Vec<u64> = fields.map(|field| field.parse().ok()).collect::<Option<_>>()?;
    Some(MachineTicks { all: ticks.iter().sum(), stolen: *ticks.get(7)?, idle: ticks[3] + ticks[4] })
}

/// The time in which the CPUs of the machine have had nothing to do, or have waited for a disk.
pub(super) fn host_idle_ticks() -> Option<u64> {
    machine_ticks(&std::fs::read_to_string("/proc/stat").ok()?).map(|it| it.idle)
}

/// `12 (load-worker) S 1 2 ...`: the name, and the fields from the third on. The name may itself hold brackets and
/// spaces, so the last bracket counts.
pub(super) fn fields(stat: &str) -> Option<(&str, std::str::SplitWhitespace<'_>)> {
    let (head, tail) = stat.rsplit_once(')')?;
    Some((head.split_once('(')?.1, tail.split_whitespace()))
}

fn parse(stat: &str) -> Option<Thread> {
    let (name, rest) = fields(stat)?;
    // User and system time are fields 14 and 15.
    let (name, mut times) = (name.to_owned(), rest.skip(11));
    let user: u64 = times.next()?.parse().ok()?;
    let system: u64 = times.next()?.parse().ok()?;
    Some(Thread { name, ticks: user + system })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_with_brackets_is_read_whole() {
        let thread =
            parse("12 (load-a) b)) S 1 2 3 4 5 6 7 8 9 10 70 7 0 0 20 0").expect("a well formed line");
        assert_eq!(thread.name, "load-a) b)");
        assert_eq!(thread.ticks, 77);
    }

    #[test]
    fn steal_time_is_a_share_of_all_time() {
        let at = |stat| Snapshot {
            at: Instant::now(),
            ticks_per_second: 100.0,
            threads: HashMap::new(),
            machine: machine_ticks(stat),
        };
        let before = at("cpu  10 0 10 10 0 0 0 10 5 0\ncpu0 1 1 1 1 1 1 1 1");
        assert_eq!(at("cpu  40 0 30 35 0 0 0 35 9 0").stolen_since(&before), Some(0.25));
        assert_eq!((before.stolen_since(&before), at("cpu  1 2 3").stolen_since(&before)), (None, None));
    }

    #[test]
    fn a_damaged_line_is_left_out() {
        assert!(parse("12 (load-worker) S 1").is_none());
        assert!(parse("").is_none());
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn a_busy_thread_is_counted_under_its_name() {
        let spin = || {
            let (before, begin) = (Snapshot::take().expect("Linux has the figures"), Instant::now());
            while begin.elapsed().as_millis() < 120 {
                std::hint::spin_loop();
            }
            let after = Snapshot::take().expect("Linux has the figures");
            let used = after.processors_since(&before, "busy-");
            (after, used.expect("this very thread has the name"))
        };
        // On a busy machine the thread may get little CPU in any one window.
        let until_scheduled =
            move || (0..100).map(|_| spin()).find(|(_, used)| *used > 0.1).unwrap_or_else(spin);
        let busy = std::thread::Builder::new().name("busy-1".to_owned()).spawn(until_scheduled);
        let (after, used) = busy.expect("a thread can be started").join().expect("the thread does not panic");
        assert!(used > 0.1, "{used} processors");
        assert!(after.processors_since(&after, "no-such-").is_none());
    }
}
