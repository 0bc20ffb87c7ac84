//! Three replicated nodes and one trouble at a time. [`crate::membership`] is about nodes that come and go.
//!
//! | module, in reading order | what it holds |
//! |---|---|
//! | [`sixth_system`] | an app that is not ours is replicated, too |
//! | [`bad_clocks`] | what wrong clocks decide: limits, timeouts, elections |
//! | [`true_time`] | one wall clock that is wrong by a month changes no stamp |
//! | [`thin_links`] | frames of MiB over links that need seconds for each |
//! | [`starved`] | queries without end starve nobody |
//! | [`full_disks`] | disks that fill together, or one alone |
//! | [`little_memory`] | a member without memory for more |
//! | [`memory`] | what machines and nodes hold |
//! | [`terminate`] | processes and nodes that are asked to end |
//! | [`promises`] | what the manual promises and no checker holds |

mod bad_clocks;
mod full_disks;
mod little_memory;
mod memory;
mod promises;
mod sixth_system;
mod starved;
mod terminate;
mod thin_links;
mod true_time;
