//! Processes and threads. Each thread is a task of the simulation's executor.
//!
//! | module | what it holds |
//! |---|---|
//! | `system` | what the programs of one machine share, for one life of it |
//! | `container` | process 1, and what ends with it |
//! | `process`, `thread` | their state, their birth and their death |
//! | `credentials` | their users, groups and capabilities |
//! | `settings`, `pidfd` | what they can set about themselves; descriptors for processes |
//! | `signals` | sending and taking signals |
//! | `futex` | who waits on which word |
//! | `rut` | the latest calls of a thread, if they were in vain |
//! | `start` | what is noted of a start, so that it can be reused |
//! | `schedule` | where the seed preempts and stalls threads |

mod container;
mod credentials;
mod futex;
mod pidfd;
mod process;
mod rut;
mod schedule;
mod settings;
mod signals;
pub(crate) mod start;
mod system;
mod thread;

pub(crate) use credentials::{Credentials, capability};
pub(crate) use futex::FutexKey;
pub(crate) use pidfd::PidFd;
pub(crate) use process::{Inherited, Process, Program};
pub(crate) use rut::{Answered, PATIENCE, Rut};
pub(crate) use settings::{Controls, Priorities};
pub(crate) use signals::{Action, Disposition, SignalFd, UNBLOCKABLE};
pub(crate) use system::{Hardware, Segment, System};
pub use system::{has_met_a_disk_error, repeat_process_ids};
pub(crate) use thread::{Restart, SignalState, Thread};
