//! The one table of the rules by which the judge warns where it would otherwise fail. Any other flaw of a state fails.

use super::Flaw;

/// A rule that turns a failure into a warning.
pub struct Leniency {
    /// Its specimen in `tests/specimens` has the same name, and so has the recording of that.
    pub name: &'static str,
    /// The checker of its warning.
    pub warning: &'static str,
    /// Why it is no failure, as the manual says it.
    pub reason: &'static str,
    applies: fn(&Flaw) -> bool,
}

/// All of them.
pub const LENIENCIES: [Leniency; 14] = [
    Leniency {
        name: "unread rows",
        warning: "hidden-damage",
        reason: "Rows or calls differ, but no read shows that and no promise names the call. It may be an access log.",
        applies: |flaw| *flaw == Flaw::OnlyStored,
    },
    Leniency {
        name: "retry repairs",
        warning: "passing-damage",
        reason: "The user was told of an error, and completes the step by sending it again or by starting over.",
        applies: |flaw| *flaw == Flaw::RepairedByRetry,
    },
    Leniency {
        name: "time repairs",
        warning: "passing-damage",
        reason: "The damage is gone after a restart and a day, as that of a cache is.",
        applies: |flaw| *flaw == Flaw::RepairedInTime,
    },
    Leniency {
        name: "both accepted",
        warning: "both-accepted",
        reason: "Two racing requests leave the right state, but both succeed where one should be \
                 refused, or both get the same new entry.",
        applies: |flaw| matches!(flaw, Flaw::BothAccepted | Flaw::OneEntryForBoth),
    },
    Leniency {
        name: "other worker",
        warning: "worker-state",
        reason: "The result is the same without a race, if the same two worker processes serve the requests. \
                 It comes from a count or a name that each has in its memory, and from no stale copy of stored data.",
        applies: |flaw| *flaw == Flaw::OfItsWorkers,
    },
    Leniency {
        name: "skipped number",
        warning: "skipped-number",
        reason: "A failed request has used up an order number or a code, and few applications promise to skip none.",
        applies: |flaw| *flaw == Flaw::Gap,
    },
    Leniency {
        name: "server error",
        warning: "server-error",
        reason: "A race or an edge value gets a 5xx or makes a read fail, but nothing is lost or stuck.",
        applies: |flaw| matches!(flaw, Flaw::ServerError(_)),
    },
    Leniency {
        name: "stale read",
        warning: "stale-read",
        reason: "A read lacks acknowledged rows only while a replica lags, and no request is refused for that.",
        applies: |flaw| matches!(flaw, Flaw::Stale(_)),
    },
    Leniency {
        name: "failed call",
        warning: "best-effort",
        reason: "The application shows that a call to an `external` machine has failed, and no promise names that call.",
        applies: |flaw| *flaw == Flaw::BestEffort,
    },
    Leniency {
        name: "unsynced commit",
        warning: "unsynced-commit",
        reason: "A power loss undoes the last commit, as SQLite allows unless it has `PRAGMA synchronous = EXTRA`.",
        applies: |flaw| *flaw == Flaw::UnsyncedCommit,
    },
    Leniency {
        name: "volatile data",
        warning: "volatile-data",
        reason: "An orderly restart loses the step too, so the application does not try to keep it.",
        applies: |flaw| *flaw == Flaw::Volatile,
    },
    Leniency {
        name: "failed job",
        warning: "failed-job",
        reason: "A job is not done, but the reads say so.",
        applies: |flaw| *flaw == Flaw::FailedJob,
    },
    Leniency {
        name: "queue gap",
        warning: "queue-gap",
        reason: "A job is lost after it leaves its queue and before it is marked as taken, as Celery allows on Redis.",
        applies: |flaw| *flaw == Flaw::GapInTheQueue,
    },
    Leniency {
        name: "single callback",
        warning: "repeated-callback",
        reason: "A callback does damage if it comes twice, but your mock never sends one again.",
        applies: |flaw| *flaw == Flaw::OnlyIfRepeated,
    },
];

impl Flaw {
    pub(crate) fn leniency(&self) -> Option<&'static Leniency> {
        LENIENCIES.iter().find(|rule| (rule.applies)(self))
    }

    /// Worse service is a warning by its nature, and never was a failure.
    pub(crate) fn fails(&self) -> bool {
        self.leniency().is_none() && !matches!(self, Flaw::Degraded { .. })
    }
}
