//! Simulated machines: their processes, clocks and processors.
//!
//! | module, in reading order | what it holds |
//! |---|---|
//! | [`lifecycle`] | start, crash, power loss, pause |
//! | [`afterlife`] | nothing acts after its death |
//! | [`clocks`] | clocks that go wrong |
//! | [`work`] | work takes time, on a machine's cores |
//! | [`priorities`] | tasks that run by priorities |

mod afterlife;
mod clocks;
mod lifecycle;
mod priorities;
mod work;
