//! What a process or a thread can say about itself and read back, and its children inherit.

/// Those of `prctl`.
#[derive(Clone, Copy)]
pub(crate) struct Controls {
    pub(crate) is_dumpable: bool,
    /// No program gains privileges in any case: set-user-ID bits are not honoured, as on a `nosuid` mount.
    pub(crate) gains_no_privileges: bool,
    pub(crate) has_no_huge_pages: bool,
    pub(crate) timer_slack_ns: u64,
}

impl Default for Controls {
    fn default() -> Self {
        Controls {
            is_dumpable: true,
            gains_no_privileges: false,
            has_no_huge_pages: false,
            timer_slack_ns: 50_000,
        }
    }
}

/// A thread's wishes to the scheduler. They change nothing: the seed schedules.
#[derive(Clone, Copy, Default)]
pub(crate) struct Priorities {
    pub(crate) nice: i32,
    /// `SCHED_*`, with `SCHED_RESET_ON_FORK`.
    pub(crate) policy: i32,
    pub(crate) real_time: i32,
    pub(crate) io: i32,
    /// The cores that it stays away from.
    pub(crate) avoided_cores: u64,
}

impl Priorities {
    pub(crate) fn for_child(self) -> Self {
        match self.policy & !libc::SCHED_RESET_ON_FORK {
            policy if policy == self.policy => self,
            policy => {
                let policy = if self.real_time > 0 { libc::SCHED_OTHER } else { policy };
                Priorities { nice: self.nice.max(0), policy, real_time: 0, ..self }
            }
        }
    }
}
