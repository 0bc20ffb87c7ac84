//! What a load under faults needs, whatever its target. Injecting the faults is left to [`Hooks`](crate::Hooks).
//!
//! | file | holds |
//! |---|---|
//! | `impact` | what each fault cost: pure |
//! | `ports` | addresses that stay free for a process that was killed |

mod impact;
mod ports;

pub(crate) use impact::impacts;
pub use impact::{InjectedFault, simulated_impacts};
pub use ports::free_address;
