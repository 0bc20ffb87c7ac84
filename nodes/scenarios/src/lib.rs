//! The reference cluster as scenarios of the harness, of which it uses only the public API.
//!
//! | module | what it holds |
//! |---|---|
//! | [`catalogue`] | what there is to choose from |
//! | [`scenario`] | machines, knobs, the plan of a seed, and what a system is |
//! | [`system`] | the five systems: their clients and their checkers |
//! | [`models`] | clients that check every documented answer against a model |
//! | `machines` | what the simulated machines run: nodes, clients, attackers |
//! | `operator` | changes of members, backups and upgrades while faults last |
//! | `recovery` | after the faults: does everything come back, and what is stored? |
//! | `checkers` | what is observed of a run, and the checkers that know the cluster |
//! | [`run`] | one seed, from plan to verdict |
//! | `harness` | all of that as a [`seedstorm::Scenario`] |
//!
//! Empty without the feature `sim`.

#![cfg(feature = "sim")]

pub mod catalogue;
mod checkers;
mod harness;
mod machines;
pub mod models;
mod operator;
mod recovery;
pub mod run;
pub mod scenario;
pub mod system;

pub use checkers::watch;
pub use harness::program;
pub use recovery::aftermath;
