//! Tells a program that gives up from one that dies of a bad access to memory.
//!
//! `SIGABRT`, `SIGILL` and `SIGTRAP` are how `abort`, `assert` and the traps of compilers end a program. `SIGBUS` is how
//! Linux reports a disk error under a mapped file. So none of them counts by itself.

/// What a shell reports after `SIGSEGV` and after `SIGFPE`.
const STATUSES: [u8; 2] = [139, 136];
/// A report may precede the end by this, and so may an announcement.
const REPORTED_NS: u64 = 5_000_000_000;
const ANNOUNCED_NS: u64 = 30_000_000_000;

/// Of glibc, Go, the JVM and Rust, which then end the program in their own ways.
const REPORTS: [&str; 12] = [
    "double free or corruption",
    "corrupted size vs. prev_size",
    "corrupted double-linked list",
    "*** stack smashing detected",
    "*** buffer overflow detected",
    "[signal SIGSEGV: ",
    "[signal SIGFPE: ",
    "SIGSEGV: segmentation violation",
    "SIGSEGV (0xb) at pc=",
    "SIGFPE (0x8) at pc=",
    " has overflowed its stack",
    "WARNING: MemorySanitizer: ",
];
/// glibc names one of these functions, and then one of these flaws. `perror` begins in the same way.
const FUNCTIONS: [&str; 5] = ["free(): ", "malloc(): ", "realloc(): ", "munmap_chunk(): ", "consolidate(): "];
const FLAWS: [&str; 6] =
    ["invalid ", "double free", "corrupt", "unaligned ", "mismatching ", "memory corruption"];
/// In lower case. Redis up to 6.0, HAProxy and others print such a line, and then crash on purpose.
const ANNOUNCEMENTS: [&str; 8] = [
    "assertion",
    "assert failed",
    "check failed",
    "guru meditation",
    "moz_crash",
    "intentional",
    "fatal",
    "panic",
];
/// In lower case. With one of these, such a line comes from the handler of a signal.
const SIGNALS: [&str; 4] = ["signal", "segmentation", "segv", "floating point"];

/// What one start of a program has printed about its end.
#[derive(Clone, Copy, Debug, Default)]
pub struct Omens {
    reported_ns: Option<u64>,
    announced_ns: Option<u64>,
    /// When some process of its machine last had one of those two signals.
    signalled_ns: Option<u64>,
}

fn is_report(line: &str) -> bool {
    let after = |start: &str| line.split_once(start).map(|(_, rest)| rest);
    // A sanitizer also reports signals, and a lack of memory.
    let is_bad_access = |kind: &str| {
        let kind = kind.split(" on ").next().unwrap_or_default();
        ["-overflow", "-underflow", "use-after-", "-free", "malloc()-ed"].iter().any(|it| kind.contains(it))
    };
    REPORTS.iter().any(|sign| line.contains(sign))
        || FUNCTIONS.into_iter().filter_map(after).any(|rest| FLAWS.iter().any(|it| rest.starts_with(it)))
        || after("ERROR: AddressSanitizer: ").is_some_and(is_bad_access)
}

fn is_announcement(line: &str) -> bool {
    let line = line.to_ascii_lowercase();
    ANNOUNCEMENTS.iter().any(|it| line.contains(it)) && !SIGNALS.iter().any(|it| line.contains(it))
}

impl Omens {
    /// Takes the next line of its machine.
    pub fn hear(&mut self, line: &str, now_ns: u64) {
        if is_report(line) {
            self.reported_ns = Some(now_ns);
        } else if [") crashed with SIGSEGV", ") crashed with SIGFPE"].iter().any(|it| line.contains(it)) {
            self.signalled_ns = Some(now_ns);
        } else if !line.starts_with([' ', '\t']) && is_announcement(line) {
            self.announced_ns = Some(now_ns);
        }
    }

    /// Whether a memory fault has ended it. `status` is what a shell would report, and `None` for a daemon.
    pub fn is_memory_fault(&self, status: Option<u8>, now_ns: u64) -> bool {
        let within = |at_ns: Option<u64>, ns| at_ns.is_some_and(|at_ns| now_ns.saturating_sub(at_ns) <= ns);
        let has_signal = status.map_or(within(self.signalled_ns, REPORTED_NS), |it| STATUSES.contains(&it));
        within(self.reported_ns, REPORTED_NS) || has_signal && !within(self.announced_ns, ANNOUNCED_NS)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_fault(lines: &str, status: u8) -> bool {
        let mut omens = Omens::default();
        lines.lines().for_each(|line| omens.hear(line, 0));
        omens.is_memory_fault(Some(status), 1)
    }

    #[test]
    fn giving_up_is_no_memory_fault() {
        for (lines, status) in [
            ("PANIC:  could not write to file \"pg_wal/xlogtemp.7\": No space left on device", 134),
            ("panic: write db: no space left on device", 2),
            ("fatal error: fault\n[signal SIGBUS: bus error code=0x2]", 2),
            ("1:M # === ASSERTION FAILED ===\n1:M # Redis 5.0.14 crashed by signal: 11", 139),
            ("malloc(): Cannot allocate memory", 1),
            ("==7==ERROR: LeakSanitizer: detected memory leaks", 23),
            ("==7==ERROR: AddressSanitizer: ABRT on unknown address", 1),
            ("", 132),
            ("", 135),
        ] {
            assert!(!is_fault(lines, status), "{lines} {status}");
        }
    }

    #[test]
    fn a_bad_access_is_one_whoever_reports_it() {
        for (lines, status) in [
            ("cannot save: No space left on device", 139),
            ("1:M # Redis 7.0.15 crashed by signal: 11", 139),
            ("Fatal Python error: Segmentation fault", 139),
            ("fatal: cannot save\nfree(): double free detected in tcache 2", 134),
            ("panic: runtime error: invalid memory address\n[signal SIGSEGV: segmentation violation]", 2),
            ("#  SIGSEGV (0xb) at pc=0x7f, pid=7, tid=8", 134),
            ("==7==ERROR: AddressSanitizer: heap-use-after-free on address 0x60", 1),
        ] {
            assert!(is_fault(lines, status), "{lines} {status}");
        }
    }
}
