//! What a judge says: which law was broken, when, and what shows it.
//!
//! Leaves out which run, scenario or seed it was: whoever runs the judges knows that.

use serde::{Deserialize, Serialize};
use std::fmt;

/// Most violations that one judge reports. A broken run breaks its law thousands of times; the first
/// few tell the story.
pub const MAX_VIOLATIONS_PER_JUDGE: usize = 20;

/// A broken law, with its evidence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Violation {
    /// Judge that found it.
    pub judge: Judge,
    /// Simulated time of the step that broke the law, in nanoseconds from the start of the run; `None`
    /// if no single moment can be named.
    pub at_ns: Option<u64>,
    /// A sentence for people: who, what, where and when (in simulated seconds).
    pub evidence: String,
    /// The check that raised it, as `src/judge.rs:17`. A judge has several: this tells its reasons apart.
    #[serde(default)]
    pub place: String,
}

impl Violation {
    /// A violation that is raised by the caller's line.
    #[track_caller]
    pub fn new(judge: Judge, at_ns: Option<u64>, evidence: String) -> Self {
        let caller = std::panic::Location::caller();
        Violation { judge, at_ns, evidence, place: format!("{}:{}", caller.file(), caller.line()) }
    }
}

macro_rules! judges {
    ($($(#[doc = $law:literal])+ $judge:ident $name:literal)+) => {
        /// The judges, each named after its law. In text and in JSON a judge is its kebab-case name.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        pub enum Judge {
            $($(#[doc = $law])+ #[serde(rename = $name)] $judge,)+
        }

        impl Judge {
            /// All judges, in the order of this page.
            pub const ALL: [Judge; [$($name),+].len()] = [$(Judge::$judge),+];

            /// Its kebab-case name.
            pub const fn as_str(self) -> &'static str {
                match self { $(Judge::$judge => $name),+ }
            }
        }
    };
}

judges! {
    /// A term has at most one leader.
    ElectionSafety "election-safety"
    /// Logs that agree on an entry agree on everything before it.
    LogMatching "log-matching"
    /// A leader's log holds everything that was committed before it.
    LeaderCompleteness "leader-completeness"
    /// All replicas apply the same entries in the same order, without gaps.
    StateMachineSafety "state-machine-safety"
    /// What a replica made durable does not go back.
    Monotonic "monotonic"
    /// Replicas at the same index hold the same state.
    ReplicaEquality "replica-equality"
    /// Acknowledged writes stay; nothing appears that nobody wrote.
    Durability "durability"
    /// A write takes effect at most once and is always answered alike.
    ExactlyOnce "exactly-once"
    /// Counts and sums agree with what was written.
    Conservation "conservation"
    /// A linearizable read sees what was acknowledged before it, and nothing from after it.
    RealTimeReads "real-time-reads"
    /// Each series has one order, which every read is a prefix of.
    AppendOrder "append-order"
    /// Every object behaves as if its operations happened one at a time, each between call and answer.
    Linearizability "linearizability"
    /// A client never gets more than its rate in any window, on any clock.
    Limits "limits"
    /// While a majority of clocks is right, stamps are, and nothing is forgotten early.
    TrueTime "true-time"
    /// After the faults heal, service comes back within its bound.
    Liveness "liveness"
    /// Under one id there is one vote a term, whoever uses the id.
    OneVote "one-vote"
    /// Terms grow by elections, never by leaps.
    PossibleTerms "possible-terms"
    /// Service is never away for longer than its bound.
    Availability "availability"
    /// An older version touches nothing of a newer one's data.
    Rollback "rollback"
    /// Beyond what is survived, nothing wrong is served.
    Ruin "ruin"
    /// A documented question has the documented answer.
    Oracle "oracle"
}

impl fmt::Display for Judge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.judge, self.evidence)
    }
}

/// Nanoseconds of simulated time as text: `t=12.345 s`, and `t=850 ns` before the first millisecond.
pub(crate) fn time(ns: u64) -> String {
    if (1..1_000_000).contains(&ns) {
        return exact_time(ns);
    }
    format!("t={}.{:03} s", ns / 1_000_000_000, ns % 1_000_000_000 / 1_000_000)
}

/// The same to the nanosecond, for moments that lie closer together: `t=12.345678 s`, `t=1.5 µs`.
pub(crate) fn exact_time(ns: u64) -> String {
    let (whole, rest, digits, unit) = match ns {
        0..1_000 => (ns, 0, 0, "ns"),
        1_000..1_000_000 => (ns / 1_000, ns % 1_000, 3, "µs"),
        _ => (ns / 1_000_000_000, ns % 1_000_000_000, 9, "s"),
    };
    let decimals = format!(".{rest:0digits$}");
    let decimals = if rest == 0 { "" } else { decimals.trim_end_matches('0') };
    format!("t={whole}{decimals} {unit}")
}

/// Collects what one judge finds, up to [`MAX_VIOLATIONS_PER_JUDGE`].
pub(crate) struct Findings {
    judge: Judge,
    found: Vec<Violation>,
}

impl Findings {
    pub(crate) fn new(judge: Judge) -> Self {
        Self { judge, found: Vec::new() }
    }

    /// Notes a violation. `evidence` is a function, as long evidence need not be written when the list
    /// is full.
    #[track_caller]
    pub(crate) fn add(&mut self, at_ns: Option<u64>, evidence: impl FnOnce() -> String) {
        if !self.full() {
            self.found.push(Violation::new(self.judge, at_ns, evidence()));
        }
    }

    /// True once there is room for no more: a judge may then stop looking.
    pub(crate) fn full(&self) -> bool {
        self.found.len() >= MAX_VIOLATIONS_PER_JUDGE
    }

    pub(crate) fn into_vec(self) -> Vec<Violation> {
        self.found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_and_text_names_agree() {
        for judge in Judge::ALL {
            assert_eq!(serde_json::to_string(&judge).unwrap(), format!("\"{judge}\""));
        }
    }

    #[test]
    fn each_check_of_a_judge_is_a_place_of_its_own() {
        let mut findings = Findings::new(Judge::Durability);
        for value in [1, 2] {
            findings.add(None, || format!("{value} is lost"));
        }
        findings.add(None, || "nobody wrote 3".into());
        let found = findings.into_vec();
        assert_eq!(found[0].place, found[1].place);
        assert_ne!(found[0].place, found[2].place);
    }

    #[test]
    fn time_is_in_seconds() {
        assert_eq!(time(12_345_678_901), "t=12.345 s");
        assert_eq!(time(7_000_000), "t=0.007 s");
        assert_eq!([0, 40, 999_999].map(time), ["t=0.000 s", "t=40 ns", "t=999.999 µs"]);
        let exact = [0, 1_500, 5_000_200_000, 2_000_000_000].map(exact_time);
        assert_eq!(exact, ["t=0 ns", "t=1.5 µs", "t=5.0002 s", "t=2 s"]);
    }
}
