//! Helpers of the suites in this package, which the end-to-end tests use too.
//!
//! | module | what it holds |
//! |---|---|
//! | [`certificates`] | certificates and keys |
//! | [`random`] | numbers from a fixed seed |
//! | `stage` | simulated worlds of idle machines (feature `sim`) |

#![allow(clippy::disallowed_methods, reason = "tests read real files from outside the simulation")]

pub mod certificates;
pub mod random;
#[cfg(feature = "sim")]
pub mod stage;
