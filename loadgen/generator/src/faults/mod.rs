//! What the faults of a run cost. Injecting them is left to [`Hooks`](crate::Hooks).
//!
//! | file | holds |
//! |---|---|
//! | `impact` | what each fault cost: pure |
//! | `log` | where injectors and users tell what happens |

mod impact;
mod log;

pub(crate) use impact::Answered;
pub use impact::simulated_impacts;
pub use log::{ActiveFault, FaultLog};
