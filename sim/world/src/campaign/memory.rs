//! How much memory a process holds, as the kernel counts it, and how much there is.

use std::time::{Duration, Instant};
use std::{env, fs};

/// Bytes in a mebibyte.
pub const MIB: u64 = 1 << 20;
/// The default limit. Its odd byte tells it from a gibibyte that was chosen.
pub(super) const FITTED_BYTES: u64 = (1 << 30) + 1;
/// The memory that a command may count on, where that is less than the host's.
const VARIABLE: &str = "SEEDSTORM_MEMORY_MIB";
/// Begins the reason of a run that was ended for its memory.
const TOO_MUCH: &str = "memory limit: it used";
/// A count walks all page tables, so the next one waits for so many times as long as it took, within these bounds.
const COUNT_PAUSE: (u32, Duration, Duration) = (100, Duration::from_millis(100), Duration::from_secs(20));

/// Resident memory of process `pid`, 0 if it is gone.
pub fn resident_bytes(pid: u32) -> u64 {
    field(&format!("/proc/{pid}/status"), "VmRSS:").unwrap_or(0)
}

/// The bytes of a line in KiB.
fn field(path: &str, name: &str) -> Option<u64> {
    let text = fs::read_to_string(path).ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix(name))?;
    Some(line.trim().strip_suffix("kB")?.trim().parse::<u64>().ok()? << 10)
}

/// What a process and all its descendants hold. A page that several of them share counts once.
fn family_bytes(pid: u32) -> u64 {
    let (mut all, mut next) = (vec![pid], 0);
    while let Some(parent) = all.get(next) {
        for thread in fs::read_dir(format!("/proc/{parent}/task")).into_iter().flatten().flatten() {
            let children = fs::read_to_string(thread.path().join("children")).unwrap_or_default();
            all.extend(children.split_whitespace().filter_map(|child| child.parse::<u32>().ok()));
        }
        next += 1;
    }
    all.iter().filter_map(|pid| field(&format!("/proc/{pid}/smaps_rollup"), "Pss:")).sum()
}

/// Counts now and then what a worker holds with its programs and its snapshots.
#[derive(Default)]
pub(super) struct Census {
    bytes: u64,
    due: Option<Instant>,
}

impl Census {
    pub(super) fn of(&mut self, pid: u32) -> u64 {
        let (began, (times, shortest, longest)) = (Instant::now(), COUNT_PAUSE);
        if self.due.is_none_or(|due| began >= due) {
            self.bytes = family_bytes(pid);
            self.due = Some(Instant::now() + (began.elapsed() * times).clamp(shortest, longest));
        }
        self.bytes
    }
}

/// The memory of this machine, or of its container.
pub(super) fn host_bytes() -> u64 {
    let groups = fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    // The first version of control groups. A container sees its own one as the root.
    let own = groups.lines().find_map(|line| Some(line.split_once(":memory:")?.1)).unwrap_or_default();
    let limit = |group: &str| {
        fs::read_to_string(format!("/sys/fs/cgroup/memory{group}/memory.limit_in_bytes"))
            .ok()?
            .trim()
            .parse()
            .ok()
    };
    let chosen = env::var(VARIABLE).ok().and_then(|mib| mib.parse::<u64>().ok()?.checked_mul(MIB));
    [rt::process::memory_bytes(), limit(own), limit(""), chosen]
        .into_iter()
        .flatten()
        .min()
        .unwrap_or(4 << 30)
}

/// What other processes leave of that.
pub(super) fn free_bytes() -> u64 {
    host_bytes().min(field("/proc/meminfo", "MemAvailable:").unwrap_or(u64::MAX))
}

/// Why a run whose own process holds `bytes` has to end, if it has.
pub(super) fn too_much(bytes: u64, limit_bytes: u64) -> Option<String> {
    let (has, may) = (bytes / MIB, limit_bytes / MIB);
    (bytes > limit_bytes).then(|| {
        format!(
            "{TOO_MUCH} {has} MiB, the limit is {may} MiB. Simulated disks count too. Unless something grows \
             without end, raise `--seed-memory-limit-mib`."
        )
    })
}

/// The same for all that its worker holds.
pub(super) fn too_much_for_the_host(bytes: u64, host_bytes: u64) -> Option<String> {
    let (has, there_is) = (bytes / MIB, host_bytes / MIB);
    (bytes > host_bytes / 10 * 9).then(|| {
        format!(
            "{TOO_MUCH} {has} MiB with its programs, and the host has {there_is} MiB. Give the programs smaller \
             heaps or fewer workers. To find one that grows without end, lower the machines' `memory_mib`."
        )
    })
}

/// True for the reason of a run that was ended for either.
pub(super) fn was_too_much(reason: &str) -> bool {
    reason.starts_with(TOO_MUCH)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_process_holds_something_and_no_process_nothing() {
        assert!(resident_bytes(std::process::id()) > MIB);
        assert_eq!(resident_bytes(u32::MAX), 0);
    }
}
