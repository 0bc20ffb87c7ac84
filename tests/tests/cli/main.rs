//! The command lines of `node`, `loadgen` and `storm`, as processes.
//!
//! | module | what it holds |
//! |---|---|
//! | `campaign` | seeds that misbehave, campaigns by time (feature `sim`) |
//! | `deploy` | compose files and Dockerfile, without an engine |
//! | `help` | every program explains itself, and refuses what it does not know |
//! | `judge` | histories of other programs (feature `sim`) |
//! | `campaign_state` | campaigns that run what failed before (feature `sim`) |
//! | `load_results` | `loadgen` loses no result, and claims none that it does not have |
//! | `load_walks` | `loadgen path` and `loadgen journey` in small |
//! | `mutants` | the known bugs in `tests/mutants` still apply (feature `sim`) |
//! | `queue` | campaigns whose workers and servers are killed, over real NATS (features `sim` and `nats`) |
//! | `register` | the example of `seedstorm`: simulated, with a bug put in, and for real |
//! | `service` | the unit of systemd, without a running one |
//! | `settings` | `node config`: what a node is set to, and where that comes from |
//! | `shards` | a campaign in parts, and the files that `docs/runner.md` shows (feature `sim`) |
//! | `scenarios` | `loadgen --scenario` with those of the five systems, against a cluster |
//! | `storm` | plans, replays, sweeps and the main job in small (feature `sim`) |
//! | `nightly_tutorial` | `docs/tutorial.md`, as a newcomer would do it (features `sim` and `nightly`) |
//! | `test_client` | MetricStream's validator, against servers that keep their word and ones that do not |

#![allow(clippy::disallowed_methods, reason = "tests look at real nodes from the outside")]
#![cfg_attr(
    not(feature = "second-tier"),
    allow(dead_code, unused_imports, reason = "the second tier uses them")
)]

#[cfg(feature = "sim")]
mod campaign;
#[cfg(feature = "sim")]
mod campaign_state;
mod deploy;
mod help;
#[cfg(feature = "sim")]
mod judge;
mod load_results;
mod load_walks;
#[cfg(feature = "sim")]
mod mutants;
#[cfg(all(feature = "sim", feature = "nightly"))]
mod nightly_tutorial;
#[cfg(all(feature = "sim", feature = "nats"))]
mod queue;
mod register;
mod scenarios;
mod service;
mod settings;
#[cfg(feature = "sim")]
mod shards;
#[cfg(feature = "sim")]
mod storm;
mod test_client;

const NODE: &str = env!("CARGO_BIN_EXE_node-under-test");
const REGISTER: &str = env!("CARGO_BIN_EXE_register-under-test");
const LOADGEN: &str = env!("CARGO_BIN_EXE_loadgen-under-test");
const TEST_CLIENT: &str = env!("CARGO_BIN_EXE_test-client-under-test");
#[cfg(feature = "sim")]
const STORM: &str = env!("CARGO_BIN_EXE_storm-under-test");
