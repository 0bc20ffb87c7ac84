//! Counts the searches that the first tier starts, and fails the test that exceeds `tests/budgets.toml`.

use crate::Outcome;
use std::process::Command;
use std::sync::atomic::{AtomicI64, Ordering};

static OF_FLOWS: AtomicI64 = AtomicI64::new(0);
static OTHERS: AtomicI64 = AtomicI64::new(0);

/// Whether this command line may run more than one seed.
fn is_search(words: &[&str]) -> bool {
    let has = |flag: &[&str]| words.windows(flag.len()).any(|found| found == flag);
    let searches = ["test", "campaign", "shrink", "explain", "renew", "crash-points", "check-determinism"];
    let is_one_run = [&["--seeds", "1"][..], &["--dry-run"], &["--help"]].into_iter().any(has);
    words.first().is_some_and(|subcommand| searches.contains(subcommand)) && !is_one_run
}

/// Call it when a command has ended. One that was refused has cost nothing.
pub fn charge(command: &Command, outcome: &Outcome) {
    let words = Vec::from_iter(command.get_args().filter_map(|word| word.to_str()));
    if cfg!(feature = "second-tier") || !is_search(&words) || outcome.is_refusal() {
        return;
    }
    let is_of_flows = std::thread::current().name().is_some_and(|test| test.starts_with("system::flows::"));
    let (name, counter) = if is_of_flows { ("flows", &OF_FLOWS) } else { ("others", &OTHERS) };
    let budgets: toml::Table = include_str!("../../../../tests/budgets.toml").parse().unwrap();
    let budget = budgets["campaigns"][name].as_integer().unwrap();
    let count = counter.fetch_add(1, Ordering::Relaxed) + 1;
    assert!(
        count <= budget,
        "This is search {count} of the first tier, and `campaigns.{name}` in tests/budgets.toml allows {budget}. \
         The search that was added may be in another test. Replay a written plan instead, or move a search \
         behind #[cfg(feature = \"second-tier\")]."
    );
}

#[test]
fn only_what_may_run_several_seeds_counts() {
    let counts = |line: &str| is_search(&Vec::from_iter(line.split(' ')));
    for line in ["test", "test --seeds 10", "test --jobs 1 --for 2s", "shrink case.toml"] {
        assert!(counts(line), "{line}");
    }
    for line in ["test --seeds 1 --jobs 1", "test --dry-run", "replay case.toml", "docs test"] {
        assert!(!counts(line), "{line}");
    }
}
