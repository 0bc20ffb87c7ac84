//! What the machines of a run do during a step, as Linux shows it in `/proc`. Elsewhere nothing is known.
//!
//! Counters are read at both ends of the step. Only what threads and sockets wait for has to be sampled in between.

use super::cpu::{fields, host_idle_ticks};
use crate::os;
use reports::record::usage::{MachineUsage, Usage};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{read_dir, read_link, read_to_string};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// Between two samples of threads, and of sockets. Each pause is also `THRIFT` times as long as its sample has taken.
const PAUSES: [Duration; 2] = [Duration::from_millis(53), Duration::from_millis(500)];
const THRIFT: u32 = 100;
/// The threads of a cluster inside this process begin so.
const NODES: &str = "node-";
/// A process under one lock of its interpreter gets a little more than one core, for its system calls.
const ABOUT_ONE_CORE: f64 = 1.2;
/// A thread that has had a core so often in a second does more than to look after others.
const ACTIVE_PER_SECOND: f64 = 2.0;

/// A machine whose programs a caller has started.
#[derive(Clone, Debug)]
pub struct Machine {
    /// As the report calls it.
    pub name: String,
    /// A process in its namespaces of processes and of the network.
    pub pid: u32,
    /// The load's requests go to it.
    pub is_front: bool,
}

/// Of one machine at one moment.
#[derive(Default)]
struct Counters {
    /// By process, its CPU seconds with those of the children that it has waited for.
    processes: BTreeMap<PathBuf, f64>,
    /// By thread, its CPU seconds and how often it has had a core.
    threads: BTreeMap<PathBuf, [f64; 2]>,
}

/// Observes until it is finished or dropped.
pub(crate) struct Watch(Sender<()>, JoinHandle<Option<Usage>>);

impl Watch {
    pub(crate) fn start(machines: Vec<Machine>) -> Option<Self> {
        let (stop, stopped) = channel();
        let thread =
            std::thread::Builder::new().name("watch".into()).spawn(move || watch(&machines, &stopped));
        Some(Watch(stop, thread.ok()?))
    }

    pub(crate) fn finish(self) -> Option<Usage> {
        drop(self.0);
        self.1.join().ok()?
    }
}

fn entries(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let is_a_number =
        |it: &std::fs::DirEntry| it.file_name().to_str().is_some_and(|it| it.parse::<u32>().is_ok());
    read_dir(directory).into_iter().flatten().flatten().filter(is_a_number).map(|it| it.path())
}

/// The numbers in a file of `/proc`. A process may end at any time, and then has none.
fn numbers(path: &Path) -> Vec<f64> {
    read_to_string(path).unwrap_or_default().split_whitespace().filter_map(|it| it.parse().ok()).collect()
}

/// Of a process or a thread: the first `count` of its times in user mode and in the kernel, and of those of its children.
fn cpu_seconds(place: &Path, count: usize) -> Option<f64> {
    let stat = read_to_string(place.join("stat")).ok()?;
    let ticks: f64 = fields(&stat)?.1.skip(11).take(count).filter_map(|it| it.parse::<f64>().ok()).sum();
    Some(ticks / os::clock_ticks()?)
}

fn of_thread(thread: PathBuf) -> Option<(PathBuf, [f64; 2])> {
    let [run_ns, _, turns] = numbers(&thread.join("schedstat"))[..] else { return None };
    Some((thread, [run_ns / 1e9, turns]))
}

/// One for each machine, and one more for a cluster in this process.
fn count(machines: &[Machine]) -> Vec<Counters> {
    let namespace = |process: &Path| read_link(process.join("ns/pid")).ok();
    let spaces = Vec::from_iter(machines.iter().map(|it| namespace(Path::new(&format!("/proc/{}", it.pid)))));
    let mut all = Vec::from_iter(machines.iter().map(|_| Counters::default()));
    for process in entries(Path::new("/proc")).filter(|_| !machines.is_empty()) {
        let own = namespace(&process);
        if let Some(place) = spaces.iter().position(|it| own.is_some() && *it == own) {
            all[place].threads.extend(entries(&process.join("task")).filter_map(of_thread));
            all[place].processes.extend(cpu_seconds(&process, 4).map(|it| (process, it)));
        }
    }
    let is_a_node = |it: &PathBuf| read_to_string(it.join("comm")).is_ok_and(|name| name.starts_with(NODES));
    let threads = entries(Path::new("/proc/self/task")).filter(is_a_node).filter_map(of_thread).collect();
    all.push(Counters { threads, ..Counters::default() });
    all
}

/// What the processes share, such as the buffers of a database, counts once.
fn memory_bytes<'p>(processes: impl Iterator<Item = &'p PathBuf>) -> u64 {
    let kib = |status: &str, key: &str| {
        let value = status
            .lines()
            .find_map(|it| it.strip_prefix(key)?.split_whitespace().next()?.parse::<u64>().ok());
        value.unwrap_or(0)
    };
    let all = Vec::from_iter(processes.filter_map(|it| read_to_string(it.join("status")).ok()));
    let shared = all.iter().map(|it| kib(it, "RssFile:") + kib(it, "RssShmem:")).max().unwrap_or(0);
    1024 * (shared + all.iter().map(|it| kib(it, "RssAnon:")).sum::<u64>())
}

/// Of the tables in `/proc/PID/net`: the connections, and those of a server with bytes that it has not read.
fn connections(tables: &str) -> [f64; 2] {
    let socket = |line: &'_ str| {
        let [_, local, _, state, queues] = line.split_whitespace().take(5).collect::<Vec<_>>()[..] else {
            return None;
        };
        let hex = |text: &str| u32::from_str_radix(text.rsplit(':').next()?, 16).ok();
        Some((hex(local)?, hex(state)?, hex(queues)?))
    };
    let (all, [established, listening]) = (Vec::from_iter(tables.lines().filter_map(socket)), [1, 10]);
    let ports = BTreeSet::from_iter(all.iter().filter(|it| it.1 == listening).map(|it| it.0));
    let open = || all.iter().filter(|it| it.1 == established);
    [open().count(), open().filter(|(port, _, bytes)| *bytes > 0 && ports.contains(port)).count()]
        .map(|it| it as f64)
}

/// Adds to `usages` the means of all samples until the stop.
fn sample(machines: &[Machine], counters: &[Counters], usages: &mut [MachineUsage], stop: &Receiver<()>) {
    let (mut due, mut samples) = (PAUSES.map(|it| Instant::now() + it), [0.0_f64; 2]);
    let has_threads = counters.iter().any(|it| !it.threads.is_empty());
    loop {
        let turn = usize::from(due[1] < due[0] || !has_threads);
        if stop.recv_timeout(due[turn].saturating_duration_since(Instant::now()))
            != Err(RecvTimeoutError::Timeout)
        {
            break;
        }
        let began = own_time();
        for (place, (own, usage)) in counters.iter().zip(&mut *usages).enumerate() {
            if turn == 0 {
                let state =
                    |it: &PathBuf| Some(fields(&read_to_string(it.join("stat")).ok()?)?.1.next()? == "D");
                // A server may start threads as its queue grows.
                let threads = own.processes.keys().flat_map(|it| entries(&it.join("task")));
                let threads = threads.chain(own.threads.keys().filter(|_| own.processes.is_empty()).cloned());
                usage.disk_threads += threads.filter(|it| state(it) == Some(true)).count() as f64;
            } else if let Some(Machine { pid, .. }) = machines.get(place) {
                let tables = ["tcp", "tcp6"]
                    .map(|it| read_to_string(format!("/proc/{pid}/net/{it}")).unwrap_or_default());
                let [open, unread] = connections(&tables.concat());
                (usage.connections, usage.unread) = (usage.connections + open, usage.unread + unread);
            }
        }
        samples[turn] += 1.0;
        due[turn] = Instant::now() + PAUSES[turn].max(own_time().saturating_sub(began) * THRIFT);
    }
    for usage in usages {
        usage.disk_threads /= samples[0].max(1.0);
        usage.connections /= samples[1].max(1.0);
        usage.unread /= samples[1].max(1.0);
    }
}

/// The CPU time of this thread.
pub fn own_time() -> Duration {
    #[cfg(target_os = "linux")]
    return rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime).try_into().unwrap_or_default();
    #[cfg(not(target_os = "linux"))]
    Duration::ZERO
}

impl Counters {
    fn since(&self, earlier: &Counters, seconds: f64, usage: &mut MachineUsage) {
        let grown = |(thread, now): (&PathBuf, &[f64; 2])| {
            let then = earlier.threads.get(thread).copied().unwrap_or_default();
            [0, 1].map(|it| (now[it] - then[it]) / seconds)
        };
        let threads = Vec::from_iter(self.threads.iter().map(grown));
        let total = |it: &Counters| it.processes.values().sum::<f64>();
        let of_threads: f64 = threads.iter().map(|it| it[0]).sum();
        usage.cores = of_threads.max((total(self) - total(earlier)) / seconds);
        let processes =
            self.processes.iter().filter_map(|(it, now)| Some((now - earlier.processes.get(it)?) / seconds));
        let serial = processes.filter(|it| *it <= ABOUT_ONE_CORE).chain(threads.iter().map(|it| it[0]));
        usage.serial_cores = serial.fold(0.0, f64::max);
        usage.active_threads = threads.iter().filter(|it| it[1] >= ACTIVE_PER_SECOND).count() as u64;
        usage.memory_bytes = memory_bytes(self.processes.keys());
    }
}

fn watch(machines: &[Machine], stop: &Receiver<()>) -> Option<Usage> {
    let totals =
        || Some([cpu_seconds(Path::new("/proc/self"), 2)?, host_idle_ticks()? as f64 / os::clock_ticks()?]);
    let (first, [own, idle], began) = (count(machines), totals()?, Instant::now());
    let named = machines.iter().map(|it| (it.name.as_str(), it.is_front)).chain([("cluster", true)]);
    let mut usages = Vec::from_iter(named.map(|(name, is_front)| MachineUsage {
        name: name.into(),
        is_front,
        ..Default::default()
    }));
    sample(machines, &first, &mut usages, stop);
    let (last, [own_later, idle_later], seconds) =
        (count(machines), totals()?, began.elapsed().as_secs_f64());
    for ((usage, now), then) in usages.iter_mut().zip(&last).zip(&first) {
        now.since(then, seconds, usage);
    }
    let (cores, own_cores, observer_cores) =
        (os::cpus() as f64, (own_later - own) / seconds, own_time().as_secs_f64() / seconds);
    let of_the_cluster = usages.last()?.cores;
    usages.truncate(machines.len() + usize::from(!last.last()?.threads.is_empty()));
    // The run may be confined to some of the host's cores.
    let unused = cores - own_cores - usages.iter().take(machines.len()).map(|it| it.cores).sum::<f64>();
    Some(Usage {
        cores,
        idle_cores: unused.min((idle_later - idle) / seconds).max(0.0),
        generator_cores: (own_cores - of_the_cluster - observer_cores).max(0.0),
        observer_cores,
        machines: usages,
        ..Usage::default()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_waits_at_a_port_of_its_own_is_an_unread_request() {
        let table = "  sl  local_address rem_address   st tx_queue rx_queue tr
            0: 00000000:1F90 00000000:0000 0A 00000000:00000003 00
            1: 0100000A:1F90 0101000A:8001 01 00000000:000000A0 00
            2: 0100000A:1F90 0101000A:8002 01 00000010:00000000 00
            3: 0100000A:9000 0200000A:1538 01 00000000:00000040 00
            4: 0100000A:1F90 0101000A:8003 08 00000000:000000A1 00
            5: cut";
        assert_eq!(connections(table), [3.0, 1.0]);
    }

    #[test]
    fn a_child_that_has_ended_counts_once_and_a_new_thread_from_its_start() {
        let counters = |processes: &[(&str, f64)], threads: &[(&str, [f64; 2])]| Counters {
            processes: processes.iter().map(|it| (it.0.into(), it.1)).collect(),
            threads: threads.iter().map(|it| (it.0.into(), it.1)).collect(),
        };
        let (then, mut usage) =
            (counters(&[("parent", 1.0), ("child", 5.0)], &[("idle", [1.0, 9.0])]), MachineUsage::default());
        counters(&[("parent", 7.0)], &[("idle", [1.0, 10.0]), ("new", [0.5, 80.0])])
            .since(&then, 2.0, &mut usage);
        assert_eq!((usage.cores, usage.serial_cores, usage.active_threads), (0.5, 0.25, 1));
    }
}
