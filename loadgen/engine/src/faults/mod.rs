//! What a load under faults needs, whatever its target. Injecting the faults is left to [`Hooks`](crate::Hooks).
//!
//! | file | holds |
//! |---|---|
//! | `elections` | how long it took until there was a new leader: pure |
//! | `notation` | faults on the command line |
//! | `shim` | a preloaded library that makes disks and clocks misbehave |
//! | `ports` | addresses that are reserved for a process, also while it is dead |

mod elections;
pub mod notation;
mod ports;
#[cfg(unix)]
pub mod shim;

pub use elections::time_elections;
pub use ports::{free_address, reserve_address};
