//! Real processes: what `kill -9`, a polite signal and a wrong command line do to them.
//!
//! | module | what it holds |
//! |---|---|
//! | `backup` | a file of a cluster that serves, and a new cluster that begins with it |
//! | `certificates` | TLS for the API and between peers, and new certificates while it serves |
//! | `full_disk` | disks that are full, all at once, and have room again |
//! | `hostile` | a node with little memory, and clients that want all of it |
//! | `joining` | a worker that joins while writers work, and leaves again |
//! | `killed` | `kill -9` and restarts in the middle of a stream of writes |
//! | `metricstream` | `test_client` against MetricStream, while leaders of partitions are killed |
//! | `quick_starts` | every system's quick start, typed line by line |
//! | `recovery` | damage beyond what a replicated log survives, and the command that goes on after it |
//! | `refused` | command lines and data folders that a node does not start with |
//! | `regions` | two nodes in each of three regions, one of which dies |
//! | `settings` | the configuration file, the environment, signals |
//! | `strangers` | whoever reaches the peer port of a real node |
//! | `under_load` | the load generator with faults of processes |
//! | `writers` | the stream of writes, and the account of what became of each |

#![allow(clippy::disallowed_methods, reason = "tests look at real nodes from the outside")]
#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

mod backup;
mod certificates;
mod full_disk;
mod hostile;
mod joining;
mod killed;
mod metricstream;
mod quick_starts;
mod recovery;
mod refused;
mod regions;
mod settings;
mod strangers;
mod under_load;
mod writers;

const NODE: &str = env!("CARGO_BIN_EXE_node-under-test");
