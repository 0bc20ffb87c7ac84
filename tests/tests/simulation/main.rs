//! What only a simulation can do: faults on purpose, and the same history again.
//!
//! | module | what it holds |
//! |---|---|
//! | [`trio`] | three nodes and a client |
//! | [`harness`] | determinism, recordings, marks in the code, plans, kept cases |
//! | [`storage`] | what nodes keep on their disks, through a death at every disk operation |
//! | [`cluster`] | three nodes under one trouble at a time |
//! | [`membership`] | nodes that come, go, lose their disks; older formats |
//! | [`scenarios`] | the scenarios of `cargo storm`, with their load, faults and judges |
#![cfg(feature = "sim")]
#![allow(clippy::disallowed_methods, reason = "tests read real files from outside the simulation")]
#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

use sim_tests::stage;

/// For the tests of what machines hold.
#[global_allocator]
static ALLOCATOR: rt::profile::CountingAllocator = rt::profile::CountingAllocator;

mod cluster;
mod harness;
mod membership;
mod scenarios;
mod storage;
mod trio;
