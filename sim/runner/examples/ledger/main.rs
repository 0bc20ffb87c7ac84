//! The whole command line for the scenarios of another file:
//! `cargo run -p seedstorm-runner --features sim --example ledger -- --scenario hasty_ledger`.

#![allow(missing_docs, reason = "an example")]

seedstorm_runner::main!(features = "sim"; "scenarios.rs");
