//! The simulated file system against the real one: drawn sequences of system calls give the same results, the same error
//! numbers and the same tree.
//!
//! | module | what it holds |
//! |---|---|
//! | [`calls`] | the system calls and their outcomes, and the look at the final tree |
//! | [`draw`] | how sequences are drawn |
//! | [`sandbox`] | the temporary directory, the users, and the check that no path leaves the directory |
//! | [`linux`], [`simulated`] | each call on either side |
//!
//! `SEEDSTORM_SEQUENCES` sets how many sequences are drawn, and `TMPDIR` on which file system they run.
//! `docs/programs.md` lists what is not compared.

#![allow(clippy::disallowed_methods, reason = "the real file system is what the simulation is compared with")]

mod calls;
mod draw;
mod linux;
mod sandbox;
mod simulated;

use calls::{Call, Outcome, PathCall, Sequence, Transcript};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngSeed, TestCaseError, TestRunner};
use sandbox::Host;
use std::collections::BTreeSet;

const SEQUENCES: usize = 500;
/// Sequences that share a simulation, which takes longer to start than they take to run.
const BATCH: usize = 100;
/// Differences after which the test gives up.
const SHOWN: usize = 10;

fn agree(call: &Call, real: &Outcome, simulated: &Outcome) -> bool {
    // Versions of Linux differ in what a rename checks first: its trailing slashes, or whether one path leads through
    // the other.
    let has_slash = matches!(call, Call::Path(from, PathCall::Rename(to, _)) if from.1.ends_with('/') || to.1.ends_with('/'));
    real == simulated
        || has_slash && matches!((real, simulated), (Err(libc::ENOTDIR), Err(libc::EINVAL | libc::ENOTEMPTY)))
}

/// Where two transcripts of a sequence part.
fn difference(real: &Transcript, simulated: &Transcript) -> Option<String> {
    let (number, ((call, real), (_, simulated))) = real
        .iter()
        .zip(simulated)
        .enumerate()
        .find(|(_, (real, simulated))| !agree(&real.0, &real.1, &simulated.1))?;
    Some(format!("call {number}, {call:?}\n      Linux: {real:?}\n  simulated: {simulated:?}"))
}

/// Gives the real transcript of each sequence, and how the simulation differs from it.
fn compare(host: &Host, sequences: Vec<Sequence>) -> Vec<(Transcript, Option<String>)> {
    let runs: Vec<_> = sequences.iter().map(|sequence| linux::run(host, sequence)).collect();
    let simulated = simulated::replay(host.users.clone(), runs.clone());
    let differences: Vec<_> =
        runs.iter().zip(&simulated).map(|(run, simulated)| difference(&run.transcript, simulated)).collect();
    runs.into_iter().map(|run| run.transcript).zip(differences).collect()
}

#[test]
fn drawn_sequences_do_what_they_do_on_linux() {
    let count =
        std::env::var("SEEDSTORM_SEQUENCES").map_or(SEQUENCES, |count| count.parse().expect("a number"));
    let config = Config {
        rng_seed: RngSeed::Fixed(1),
        failure_persistence: None,
        max_shrink_iters: 4000,
        ..Config::default()
    };
    let (host, strategy, mut runner) = (Host::new(), draw::sequence(), TestRunner::new(config));
    let (mut calls, mut successes, mut differences, mut errors) = (0, 0, 0, BTreeSet::new());
    for first in (0..count).step_by(BATCH) {
        let trees: Vec<_> =
            (first..count.min(first + BATCH)).map(|_| strategy.new_tree(&mut runner).unwrap()).collect();
        let compared = compare(&host, trees.iter().map(ValueTree::current).collect());
        for (number, (tree, (transcript, difference))) in (first..).zip(trees.into_iter().zip(compared)) {
            let drawn = &transcript[..tree.current().calls.len()];
            calls += drawn.iter().filter(|(_, outcome)| *outcome != calls::SKIPPED).count();
            successes +=
                drawn.iter().filter(|(_, outcome)| outcome.is_ok() && *outcome != calls::SKIPPED).count();
            errors.extend(drawn.iter().filter_map(|(_, outcome)| outcome.as_ref().err().copied()));
            if let Some(difference) = difference {
                let shrunk =
                    runner.run_one(tree, |sequence| match compare(&host, vec![sequence]).remove(0).1 {
                        Some(difference) => Err(TestCaseError::fail(difference)),
                        None => Ok(()),
                    });
                println!("sequence {number} differs at {difference}\nshrunk: {shrunk:?}\n");
                differences += 1;
                assert!(differences < SHOWN, "the simulation differs from Linux; there may be more");
            }
        }
    }
    println!(
        "{count} sequences as {} users: {calls} calls, {successes} successful, errors {errors:?}",
        host.users.len()
    );
    assert_eq!(differences, 0, "the simulation differs from Linux");
    // Sequences in which everything fails alike would show nothing.
    assert!(count < SEQUENCES || (3 * successes > calls && errors.len() >= 12));
}
