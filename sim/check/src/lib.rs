//! The judges: pure functions from what was seen to what was wrong.
//!
//! No clock, no randomness, no I/O: the same input gives the same violations in the same order. Two kinds
//! of input: [`history`] (what clients did and saw) and [`observation`] (what replicas did inside).
//!
//! | law | source | module |
//! |---|---|---|
//! | election safety | Raft paper, figure 3 | [`raft::election_safety`] |
//! | log matching | Raft paper, figure 3 and section 5.3 | [`raft::log_matching`] |
//! | leader completeness | Raft paper, figure 3 and section 5.4 | [`raft::leader_completeness`] |
//! | state-machine safety | Raft paper, figure 3 and section 5.4.3 | [`raft::state_machine_safety`] |
//! | monotonic | Raft paper, figure 2 ("persistent state") | [`raft::monotonic`] |
//! | replica equality | state-machine replication; TigerBeetle's state checker | [`raft::replica_equality`] |
//! | durability | Jepsen, `set-full` | [`client::durability`] |
//! | exactly once | Raft paper, section 8; Jepsen, `set-full` (duplicates) | [`client::exactly_once`] |
//! | conservation | Jepsen, `bank` and `counter` | [`client::conservation`] |
//! | real-time reads | Herlihy and Wing, linearizability | [`client::real_time_reads`] |
//! | append order | Jepsen Elle, list-append (prefixes) | [`client::append_order`] |
//! | linearizability | Herlihy and Wing 1990; Lowe 2017; Knossos, porcupine | [`mod@linearizability`] |
//! | isolation | Adya 1999; Elle | [`transactions`] |
//! | set, counter, queue, bank, mutex, watch, lease | Jepsen's workloads | [`workload`] |
//! | limits | the sliding-window contract of the rate limiter | [`limits`] |
//! | true time | the promise about wrong clocks (`nodes/docs/operate/trouble.md`) | [`true_time`] |
//! | liveness | TigerBeetle's VOPR | [`liveness`] |
//! | one vote | Raft paper, section 5.2, for ids that two processes use | [`raft::one_vote`] |
//! | possible terms | Raft paper, section 5.1: terms are consecutive integers | [`raft::possible_terms`] |
//! | availability | Jepsen, "availability while a quorum is healthy" | [`availability`] |
//! | availability, of leaders | Raft paper, section 9.3; Ongaro's thesis, section 4.2.3 | [`leaders`] |
//! | rollback | format compatibility: refuse and touch nothing | [`rollback`] |
//! | back-up | a consistent cut, for each series: Chandy and Lamport 1985 | [`backup`] |
//! | oracle | a documented question has the documented answer | [`oracle`] |
//! | ruin | fail closed: beyond the fault model, no answer instead of a wrong one | [`ruin`] |
//!
//! For append-only lists with unique values, append order and real-time reads together are
//! linearizability; no search is needed. For everything else (registers, and what a specification can be
//! written for) [`mod@linearizability`] searches, also in histories that other programs wrote ([`jepsen`]).
//! All of it is only as good as the material: a judge sees what was written down. [`raft::ledger`] and
//! [`client::index`] arrange the material once for all judges. [`tally`] notes the histories in which nothing succeeded.

pub mod anomaly;
pub mod availability;
pub mod backup;
pub mod client;
pub mod exact_sum;
pub mod final_state;
pub mod history;
pub mod jepsen;
pub mod leaders;
pub mod limits;
pub mod linearizability;
pub mod liveness;
pub mod observation;
pub mod oracle;
pub mod raft;
pub mod reply;
pub mod rollback;
pub mod ruin;
#[doc(hidden)]
pub mod sort;
pub mod tally;
pub mod transactions;
pub mod true_time;
pub mod violation;
pub mod workload;

pub use availability::{AvailabilityFacts, judge_availability};
pub use backup::judge_backup;
pub use client::judge_history;
pub use exact_sum::{ExactSum, exact_sum};
pub use final_state::{FinalState, SeriesFinal};
pub use leaders::{LeadersFacts, judge_leaders};
pub use limits::{Admission, Rate, judge_limits};
pub use liveness::{LivenessFacts, LivenessProbe, judge_liveness};
pub use raft::RaftJudges;
pub use rollback::{RollbackFacts, judge_rollback};
pub use ruin::{RuinFacts, judge_ruin};
pub use true_time::{TrueTime, Written, WrongClock, judge_true_time};
pub use violation::{Judge, MAX_VIOLATIONS_PER_JUDGE, Violation};
