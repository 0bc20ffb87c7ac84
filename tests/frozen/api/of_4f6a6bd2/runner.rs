//! The further flags that `seedstorm_runner` gives the command line of a program in Rust.

use clap::{Args, Command};
use seedstorm_runner::cli::flags::{Campaign, Sweep, Test};

#[track_caller]
fn understands<Flags: Args>(line: &str) {
    Flags::augment_args(Command::new("runner")).try_get_matches_from(line.split(' ')).unwrap();
}

#[test]
fn every_flag_is_understood() {
    understands::<Test<false>>("test --require-sweep --all-notes");
    understands::<Sweep<false>>("sweep --require-sweep --all-notes");
    understands::<Campaign<false>>("campaign --state s --require-sweep --all-notes");
}
