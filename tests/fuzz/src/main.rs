//! `fuzz`: feeds the decoders for as long as it is told to, on any toolchain.

#![allow(clippy::disallowed_methods, reason = "it writes files for another fuzzer")]

use clap::Parser;
use fuzz::{Target, corpus, targets};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;
use std::{fs, io};

/// Counts what decoders ask for.
#[cfg(feature = "sim")]
#[global_allocator]
static ALLOCATOR: rt::profile::CountingAllocator = rt::profile::CountingAllocator;

/// Inputs between two lines that tell how far it is.
const ROUND: u64 = 1_000_000;
/// Inputs between two looks at the clock.
const STEP: u64 = 1_000;

/// Feeds decoders with bytes that nobody meant to send. It ends at the first one that breaks.
#[derive(Parser)]
struct Options {
    /// Inputs for each target
    #[arg(long, default_value_t = ROUND)]
    inputs: u64,
    /// Time for each target, instead of a number of inputs
    #[arg(long, conflicts_with = "inputs")]
    seconds: Option<u32>,
    /// Number of the first input
    #[arg(long, default_value_t = 0)]
    from: u64,
    /// Writes what inputs are made of, a folder for each target, and ends: another fuzzer can begin with it
    #[arg(long, value_name = "FOLDER")]
    write_corpus: Option<PathBuf>,
    /// Adds a few seeds of each target to tests/fuzz/corpus, and ends
    #[arg(long, conflicts_with = "write_corpus")]
    keep_seeds: bool,
    /// Prints the names of the targets, and ends
    #[arg(long)]
    list: bool,
    /// All of them where none is named
    targets: Vec<String>,
}

fn write_corpus(folder: &Path, target: &Target) -> io::Result<()> {
    let folder = folder.join(target.name);
    fs::create_dir_all(&folder)?;
    for (number, bytes) in corpus::all(target)?.into_iter().enumerate() {
        fs::write(folder.join(format!("seed-{number}")), bytes)?;
    }
    Ok(())
}

fn feed(options: &Options, target: &Target) -> io::Result<()> {
    let corpus = corpus::all(target)?;
    corpus.iter().for_each(|input| target.feed(input));
    let inputs = if options.seconds.is_some() { u64::MAX } else { options.inputs };
    let (mut next, end) = (options.from, options.from.saturating_add(inputs));
    let began = Instant::now();
    loop {
        let stop = next.saturating_add(STEP).min(end);
        corpus::feed(target, &corpus, next..stop);
        next = stop;
        let (done, seconds) = (next - options.from, began.elapsed().as_secs_f64());
        let is_over = next == end || options.seconds.is_some_and(|most| seconds >= f64::from(most));
        if is_over || done.is_multiple_of(ROUND) {
            let (name, rate) = (target.name, done as f64 / seconds);
            let state = if is_over { "done" } else { "so far" };
            println!("{name}: {done} inputs {state} in {seconds:.1} s, {rate:.0} inputs/s");
        }
        if is_over {
            return Ok(());
        }
    }
}

fn main() -> ExitCode {
    let options = Options::parse();
    let known = || targets().map(|target| target.name).collect::<Vec<_>>().join(", ");
    if let Some(unknown) = options.targets.iter().find(|name| Target::named(name).is_none()) {
        eprintln!("there is no target {unknown}; there are {}", known());
        return ExitCode::from(2);
    }
    let is_wanted =
        |target: &&Target| options.targets.is_empty() || options.targets.iter().any(|it| it == target.name);
    for target in targets().filter(is_wanted) {
        if options.list {
            println!("{}", target.name);
            continue;
        }
        let done = match &options.write_corpus {
            Some(folder) => write_corpus(folder, target),
            None if options.keep_seeds => corpus::keep_seeds(corpus::folder(), target),
            None => feed(&options, target),
        };
        if let Err(error) = done {
            eprintln!("{}: {error}", target.name);
            return ExitCode::from(2);
        }
    }
    ExitCode::SUCCESS
}
