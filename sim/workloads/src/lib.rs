//! Workloads: clients that make a history which `check::workload` can judge. They run on `rt`, so the same ones drive a
//! simulated system and a real one.
//!
//! Every try is an operation of its own, and its outcome is unknown unless the protocol says that it had no effect.
//!
//! | module | what it holds |
//! |---|---|
//! | [`spec`] | the table `[workload]` of `seedstorm.toml` |
//! | `workload`, `request`, `listed`, `defaults` | that table, validated; the requests that need not be written |
//! | `files` | its certificates, gRPC descriptors and load scenario |
//! | `flows` | the steps of a flows workload, and where they come from |
//! | `run` | clients, what they ask for, and the final reads |
//! | `protocol`, `reply` | HTTP, gRPC, RESP, PostgreSQL and NATS; the values in their replies |
//! | `query` | one question in SQL, for an invariant |
//! | [`journal`], [`lines`] | where operations are recorded; those that the user's own client prints |

mod defaults;
mod files;
#[doc(hidden)]
pub mod flows;
pub mod journal;
pub mod lines;
mod listed;
mod protocol;
mod query;
mod reply;
mod request;
mod run;
pub mod spec;
mod workload;

pub use protocol::Target;
pub use query::{Query, QueryError};
#[doc(hidden)]
pub use run::{Accounts, Refused, Sent, Users, Visit, Wish};
pub use run::{Answers, Client, Ending, Members, RequestFailed, Run};
pub use workload::Workload;
