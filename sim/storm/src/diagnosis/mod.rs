//! How a failing seed is looked into, in the order in which the questions come up.
//!
//! | module | the question |
//! |---|---|
//! | [`determinism`] | does a seed have one history? |
//! | [`shrink`] | what is the smallest plan that fails as the seed did? |
//! | [`explain`] | which faults, and which moment, does the failure need? |
//! | [`mod@debug`] | how is everything at an event of the run? |
//! | `attach` | what does the code do from there, as gdb sees it? |

mod attach;
pub mod debug;
pub mod determinism;
pub mod explain;
pub mod shrink;
