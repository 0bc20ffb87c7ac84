//! What inputs begin with: what the product itself writes today, and files that are kept in `corpus/TARGET`. These
//! hold texts that nobody's encoder writes, seeds as they once were, and whatever has once broken a decoder.

use crate::{Target, mutate};
use std::panic;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Inputs that broke a decoder are written here.
const FOUND: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../reports/out/fuzz");

/// Seeds of a target that are written at a time.
const KEPT_SEEDS: usize = 4;

/// The folder of all kept files.
pub fn folder() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/corpus"))
}

/// The files that are kept for a target, in the order of their names.
///
/// # Errors
/// If one cannot be read.
pub fn kept(target: &Target) -> io::Result<Vec<Vec<u8>>> {
    let entries = match fs::read_dir(folder().join(target.name)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };
    let paths: io::Result<Vec<PathBuf>> = entries.map(|entry| entry.map(|entry| entry.path())).collect();
    let mut paths = paths?;
    paths.sort();
    paths.into_iter().map(fs::read).collect()
}

/// Everything that a target's inputs are made of.
///
/// # Errors
/// If a kept file cannot be read.
pub fn all(target: &Target) -> io::Result<Vec<Vec<u8>>> {
    let (seeds, mut kept) = ((target.seeds)(), kept(target)?);
    kept.retain(|bytes| !seeds.contains(bytes));
    Ok([seeds, kept].concat())
}

/// Writes a target's shortest seeds to its folder in `corpus`. They are named after their content, so that those of
/// older encoders stay.
///
/// # Errors
/// If one cannot be written.
pub fn keep_seeds(corpus: &Path, target: &Target) -> io::Result<()> {
    let (folder, mut seeds) = (corpus.join(target.name), (target.seeds)());
    fs::create_dir_all(&folder)?;
    seeds.sort_by_key(Vec::len);
    for seed in seeds.iter().take(KEPT_SEEDS) {
        fs::write(folder.join(format!("seed-{:08x}", crc32c::crc32c(seed))), seed)?;
    }
    Ok(())
}

/// Feeds a target with inputs that are made of `corpus`, by their numbers.
///
/// # Panics
/// If one breaks the decoder. The input is written to `reports/out/fuzz` before that.
pub fn feed(target: &Target, corpus: &[Vec<u8>], numbers: impl Iterator<Item = u64>) {
    for number in numbers {
        let input = mutate::input(corpus, number);
        if let Err(panic) = panic::catch_unwind(|| target.feed(&input)) {
            let path = Path::new(FOUND).join(format!("{}-{number}", target.name));
            let written = fs::create_dir_all(FOUND).and_then(|()| fs::write(&path, &input));
            eprintln!("{}: input {number} broke it: {}", target.name, input.escape_ascii());
            match written {
                Ok(()) => eprintln!("It is in {}; keep it in tests/fuzz/corpus.", path.display()),
                Err(error) => eprintln!("It cannot be written to {}: {error}", path.display()),
            }
            panic::resume_unwind(panic);
        }
    }
}
