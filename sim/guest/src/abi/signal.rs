//! Signals as data.

use super::Record;

/// The part of a `siginfo_t` that is ever filled in.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct SignalInfo {
    pub(crate) number: i32,
    pub(crate) code: i32,
    /// The address of a fault; or a sender and its user; or a timer and its overruns.
    pub(crate) source: u64,
    /// A child's status, or the value that was queued.
    pub(crate) value: u64,
}

impl SignalInfo {
    pub(crate) fn of_kernel(number: i32) -> Self {
        SignalInfo { number, code: libc::SI_KERNEL, ..SignalInfo::default() }
    }

    pub(crate) fn sent(number: i32, code: i32, pid: i32, uid: u32) -> Self {
        SignalInfo { number, code, source: u64::from(uid) << 32 | u64::from(pid.cast_unsigned()), value: 0 }
    }

    /// The POSIX timer that has sent it.
    pub(crate) fn timer(&self) -> Option<i32> {
        (self.code == libc::SI_TIMER).then_some(self.source as i32)
    }

    pub(crate) fn overruns(&self) -> i32 {
        self.timer().map_or(0, |_| (self.source >> 32) as i32)
    }

    pub(crate) fn set_overruns(&mut self, count: i32) {
        if let Some(id) = self.timer() {
            self.source = bytemuck::cast([id, count]);
        }
    }

    pub(crate) fn decode([number, code, source, value]: [u64; 4]) -> Self {
        SignalInfo { number: number as i32, code: code as i32, source, value }
    }

    pub(crate) fn encode(&self) -> Record {
        Record::of([self.number, 0, self.code, 0]).and([self.source, self.value]).up_to(128)
    }
}

/// A signal, from 1 to 64, in a mask.
pub(crate) const fn bit(signal: i32) -> u64 {
    1 << (signal - 1)
}

pub(crate) fn signal_name(signal: i32) -> String {
    const NAMES: &str = "HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP \
        TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS";
    let known = (1..).zip(NAMES.split(' ')).find(|(number, _)| *number == signal);
    known.map_or_else(|| format!("signal {signal}"), |(_, name)| format!("SIG{name}"))
}
