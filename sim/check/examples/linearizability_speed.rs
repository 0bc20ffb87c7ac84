//! How long the judge of linearizability takes, and how much memory, by the number of clients that work on
//! one register.
//!
//! `cargo run --release -p seedstorm-check --example linearizability_speed`. Each history is judged as it is, and
//! once more with a false read at its end: then everything has to be searched, and the violation to be explained.

#![allow(clippy::disallowed_methods, reason = "it measures real time")]

use check::history::{Operation, Outcome};
use check::linearizability::{Judgement, Limits, Register, RegisterAnswer, RegisterCall, judge};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use std::time::Instant;

type Registered = Operation<RegisterCall, RegisterAnswer>;

/// Operations, clients, and one write in how many is not answered. Memory is told as the most until then, so those
/// that need most come last.
const CASES: [(u64, u64, u64); 7] = [
    (1_000, 10, 1_000_000),
    (1_000, 10, 10),
    (100_000, 10, 1_000_000),
    (100_000, 10, 1_000),
    (1_000, 20, 50),
    (1_000, 40, 50),
    (100_000, 20, 1_000_000),
];
const SEEDS: u64 = 5;

fn between(random: &mut ChaCha8Rng, low: u64, high: u64) -> u64 {
    low + random.next_u64() % (high - low + 1)
}

/// Half writes of unique values, half reads. Each client has an operation under way almost all the time.
fn history(random: &mut ChaCha8Rng, (operations, clients, unknown): (u64, u64, u64)) -> Vec<Registered> {
    let mut effects = Vec::new();
    for client in 0..clients {
        let mut now = between(random, 0, 100);
        for _ in 0..operations / clients {
            let effect = now + between(random, 1, 1_000);
            let end = effect + between(random, 1, 1_000);
            effects.push((effect, now, end, client as u32));
            now = end + between(random, 1, 100);
        }
    }
    effects.sort_unstable();
    let mut state = None;
    let mut operation = |(id, (_, begin_ns, end_ns, client)): (u64, (u64, u64, u64, u32))| {
        let (call, outcome) = if between(random, 0, 1) == 0 {
            (RegisterCall::read("x"), Outcome::Ok(RegisterAnswer::Value(state)))
        } else {
            state = Some(id);
            let is_lost = between(random, 1, unknown) == 1;
            let answered = Outcome::Ok(RegisterAnswer::Written);
            (RegisterCall::write("x", id), if is_lost { Outcome::Unknown("lost".into()) } else { answered })
        };
        Operation { client, id, begin_ns, end_ns: Some(end_ns), call, outcome }
    };
    (0..).zip(effects).map(&mut operation).collect()
}

/// A read of what nobody wrote, after everything else.
fn false_read(history: &[Registered]) -> Registered {
    let begin_ns = history.iter().filter_map(|operation| operation.end_ns).max().unwrap_or(0) + 1;
    let (end_ns, id) = (Some(begin_ns + 1), history.len() as u64);
    let outcome = Outcome::Ok(RegisterAnswer::Value(Some(id)));
    Operation { client: 0, id, begin_ns, end_ns, call: RegisterCall::read("x"), outcome }
}

/// Time, cost, and whether it was decided.
fn measure(history: &[Registered]) -> (f64, String) {
    let began = Instant::now();
    let Judgement { configurations, undecided, .. } = judge(&Register::new(), history, Limits::default());
    let took = began.elapsed().as_secs_f64();
    let undecided = if undecided.is_empty() { "" } else { " undecided" };
    (took, format!("{:>6.0} ms {configurations:>9}{undecided}", took * 1e3))
}

/// The most memory that this process ever held, where the system tells.
fn peak_memory() -> String {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    peak.unwrap_or("unknown").trim().to_owned()
}

fn main() {
    println!("one register, the slowest of {SEEDS} seeds: time and configurations");
    println!(
        "operations  clients  unanswered     legal                 a false read at the end     most memory until then"
    );
    for case in CASES {
        let mut slowest = [(0.0, String::new()), (0.0, String::new())];
        for seed in 0..SEEDS {
            let mut history = history(&mut ChaCha8Rng::seed_from_u64(seed), case);
            for slowest in &mut slowest {
                let measured = measure(&history);
                if measured.0 > slowest.0 {
                    *slowest = measured;
                }
                history.push(false_read(&history));
            }
        }
        let (operations, clients, unknown) = case;
        let [(_, legal), (_, wrong)] = slowest;
        println!("{operations:>10} {clients:>8}  1 in {unknown:<9} {legal}  {wrong:<29} {}", peak_memory());
    }
}
