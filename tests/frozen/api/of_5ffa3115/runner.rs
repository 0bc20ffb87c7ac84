//! The further flags that `seedstorm_runner` gives the command line of a program in Rust.

use clap::{Args, Command};
use seedstorm_runner::cli::flags::{Campaign, Replay, Sweep, Test};

#[track_caller]
fn understands<Flags: Args>(line: &str) {
    Flags::augment_args(Command::new("runner")).try_get_matches_from(line.split(' ')).unwrap();
}

#[test]
fn every_flag_is_understood() {
    understands::<Test<false>>("test --cases cases --nearby 9 --deny-warnings");
    understands::<Sweep<false>>("sweep --cases cases --nearby 9 --deny-warnings");
    understands::<Campaign<false>>("campaign --state s --cases cases --nearby 9 --deny-warnings");
    understands::<Replay<false>>("replay c.toml --json report.json --nearby 9 --deny-warnings");
}
