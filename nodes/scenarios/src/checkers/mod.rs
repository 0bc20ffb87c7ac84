//! Cluster-specific checkers: they gather the facts of a run and hand them to the invariants in [`check`]. What is
//! observed comes first, then what checks it.
//!
//! | module | what it holds |
//! |---|---|
//! | [`watch`] | replicas' steps on their way to the checkers |
//! | `facts` | what is known of the cluster when a simulation ends |
//! | `availability` | who is served while hostile clients are at work |
//! | `latency` | how long they wait |
//! | `leaders` | who led while all machines but one at most were well |
//! | `writes` | whether writes succeeded in those times |
//! | `everywhere` | whether each node served each partition then |
//! | `documents` | large records that are overwritten and deleted |
//! | `outages` | how long nothing was read or written |
//! | `true_time` | what the clocks were like |

pub(crate) mod availability;
pub(crate) mod documents;
pub(crate) mod everywhere;
pub(crate) mod facts;
pub(crate) mod latency;
pub(crate) mod leaders;
pub(crate) mod outages;
pub(crate) mod true_time;
pub mod watch;
pub(crate) mod writes;
