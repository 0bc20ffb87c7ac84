//! Faults of a cluster of processes, while it carries load.
//!
//! | file | holds |
//! |---|---|
//! | `plan` | what goes wrong, and when, in the simulator's format |
//! | `notation` | the same on the command line |
//! | `process` | a node in a process of its own |
//! | `nodes` | the cluster: starting it, and who leads |
//! | `links` | connections between nodes, which can be cut and slowed down |
//! | `machine` | faults of disks and clocks, through the engine's preloaded library |
//! | `nemesis` | carries the faults out |

mod links;
mod machine;
mod nemesis;
mod nodes;
mod notation;
mod plan;
mod process;

pub(crate) use nemesis::Nemesis;
pub(crate) use nodes::{AS_NODE, NodeSettings, PARTITIONS};
pub use plan::{Fault, FaultKind, FaultPlan, LinkShape};
pub(crate) use process::Process;
pub use process::end_with_parent;
