//! Simulated machines: their processes, clocks, processors and memory.
//!
//! | module, in reading order | what it holds |
//! |---|---|
//! | [`lifecycle`] | start, crash, power loss, pause |
//! | [`afterlife`] | nothing acts after its death |
//! | [`terminate`] | processes that are asked to end |
//! | [`clocks`] | clocks that go wrong |
//! | [`work`] | work takes time, on a machine's cores |
//! | [`priorities`] | tasks that run by priorities |
//! | [`memory`] | what machines hold |

mod afterlife;
mod clocks;
mod lifecycle;
mod memory;
mod priorities;
mod terminate;
mod work;
