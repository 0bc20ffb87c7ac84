//! A folder of known bugs, a test that sweeps seeds, and a table of what it finds.

use super::{Ended, Mutant, MutantError, Workshop};
use crate::sweep::summary::{SUMMARIES, Summary};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};
use std::{fmt, fs};

/// Puts the known bugs of any crate back, one at a time, and runs a test with each: a `#[seedstorm::test]`, or
/// one that makes a [`crate::Sweep`] and fails if that does not hold.
///
/// ```no_run
/// use seedstorm::mutants::Hunt;
///
/// let score = Hunt::new(".", "tests/mutants").run(|mutant| format!("--test {}", mutant.scenario))?;
/// println!("{score}");
/// # Ok::<(), seedstorm::mutants::MutantError>(())
/// ```
#[derive(Clone, Debug)]
pub struct Hunt {
    /// The git work tree of the project; of a workspace, its root.
    pub sources: PathBuf,
    /// The folder of patches.
    pub patches: PathBuf,
    /// Where the sources are copied to and compiled. Not the project's own target folder: cargo would take what has the
    /// bugs for what has none.
    pub target: PathBuf,
}

/// What became of each bug, those that were not found first. It is shown as a table in Markdown.
#[derive(Clone, Debug, Default)]
pub struct Score(pub Vec<Hunted>);

/// What became of one bug.
#[derive(Clone, Debug)]
pub struct Hunted {
    /// The bug.
    pub mutant: Mutant,
    /// `None` if every seed held all the same.
    pub found: Option<Found>,
    /// Wall time of its test, without the build.
    pub took: Duration,
}

/// What a sweep that did not hold has said.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    /// Such as `25 of 200 seeds`.
    pub share: String,
    /// The first seed that violated a law.
    pub seed: u64,
    /// What the judge says of that seed.
    pub evidence: String,
}

impl Hunt {
    /// For the project at `sources`, with `patches` relative to it. It compiles in `target/known_bugs`.
    pub fn new(sources: impl Into<PathBuf>, patches: &str) -> Self {
        let sources = sources.into();
        Hunt { patches: sources.join(patches), target: sources.join("target/known_bugs"), sources }
    }

    /// Hunts all of them. `test` gives the arguments of `cargo test` for a bug, such as `--features sim --test lock`.
    ///
    /// # Errors
    /// [`MutantError`] if there is no patch, one does not apply or compile, or its test says nothing about it: because
    /// there is none, it fails without the bug too, or it fails without a violated law.
    pub fn run(&self, test: impl Fn(&Mutant) -> String) -> Result<Score, MutantError> {
        let workshop = Workshop::new(&self.sources, &self.target.join("tree"), &self.target);
        let mut waiting = Mutant::read_all(&self.patches)?;
        // The control: each test once, without any bug.
        let mut controlled: Vec<&Mutant> = waiting.iter().collect();
        controlled.sort_by_key(|mutant| test(mutant));
        controlled.dedup_by_key(|mutant| test(mutant));
        workshop.next_batch(&mut Vec::new())?;
        for mutant in controlled {
            let (Ended { has_passed, output }, sweeps) = cargo_test(&workshop, &test(mutant), None)?;
            if !has_passed || !sweeps.iter().any(|sweep| sweep.has_held) {
                return Err(no_answer(mutant, "has no sweep that passes, even without the bug", &output));
            }
        }
        let mut score = Vec::new();
        while !waiting.is_empty() {
            for mutant in workshop.next_batch(&mut waiting)? {
                score.push(hunt(&workshop, &test(&mutant), mutant)?);
            }
        }
        score.sort_by_key(|hunted| hunted.found.is_some());
        Ok(Score(score))
    }
}

fn hunt(workshop: &Workshop, arguments: &str, mutant: Mutant) -> Result<Hunted, MutantError> {
    let (built, _) = cargo_test(workshop, &format!("--no-run {arguments}"), None)?;
    if !built.has_passed {
        return Err(no_answer(&mutant, "does not compile", &built.output));
    }
    let began = Instant::now();
    let (Ended { has_passed, output }, sweeps) = cargo_test(workshop, arguments, Some(&mutant))?;
    let found = Found::among(sweeps).filter(|_| !has_passed);
    if !has_passed && found.is_none() {
        return Err(no_answer(&mutant, "fails without violating an invariant", &output));
    }
    Ok(Hunted { mutant, found, took: began.elapsed() })
}

fn cargo_test(
    workshop: &Workshop,
    arguments: &str,
    on: Option<&Mutant>,
) -> Result<(Ended, Vec<Summary>), MutantError> {
    let file = workshop.target().join("sweeps.jsonl");
    let unusable = |source| MutantError::File { path: file.clone(), source };
    fs::write(&file, "").map_err(unusable)?;
    let mut cargo = workshop.cargo("test");
    cargo.args(arguments.split_whitespace()).args(["--", "--show-output"]).env(SUMMARIES, &file);
    Ok((workshop.run(&mut cargo, on)?, Summary::read_all(&file).map_err(unusable)?))
}

fn no_answer(mutant: &Mutant, what: &'static str, said: &str) -> MutantError {
    MutantError::Test { name: mutant.name.clone(), what, said: said.to_owned() }
}

impl Found {
    /// From the first sweep in which a seed has failed.
    fn among(sweeps: Vec<Summary>) -> Option<Found> {
        let Summary { seeds, failed, violation, .. } = sweeps.into_iter().find(|sweep| sweep.failed > 0)?;
        violation.map(|(seed, evidence)| Found {
            share: format!("{failed} of {seeds} seeds"),
            seed,
            evidence,
        })
    }
}

impl Score {
    /// Bugs that were not found, though their patches do not say that something is `missing` for it.
    pub fn lost(&self) -> impl Iterator<Item = &Mutant> {
        let missed = self.0.iter().filter(|hunted| hunted.found.is_none()).map(|hunted| &hunted.mutant);
        missed.filter(|mutant| mutant.missing.is_none())
    }

    /// For CI: 1 if any bug is [lost](Score::lost).
    pub fn exit_code(&self) -> ExitCode {
        ExitCode::from(u8::from(self.lost().next().is_some()))
    }
}

impl fmt::Display for Score {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cell = |text: &str| text.replace('|', "\\|");
        writeln!(f, "| known bug | found in | first by | seconds |\n|---|---|---|---:|")?;
        for Hunted { mutant, found, took } in &self.0 {
            let (share, first) = match (found, &mutant.missing) {
                (Some(found), _) => (&*found.share, format!("seed {}: {}", found.seed, found.evidence)),
                (None, Some(missing)) => ("**no seed**", format!("what is missing: {missing}")),
                (None, None) => ("**no seed**", "add a checker, or a line `missing: …` to the patch".into()),
            };
            let (name, bug, first) = (&mutant.name, cell(&mutant.bug), cell(&first));
            writeln!(f, "| **{name}**: {bug} | {share} | {first} | {:.1} |", took.as_secs_f64())?;
        }
        let found = self.0.iter().filter(|hunted| hunted.found.is_some()).count();
        write!(f, "\n{found} of {} known bugs were found.", self.0.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Stage;

    #[test]
    fn a_folder_without_patches_is_an_error() {
        let hunted = Hunt::new(env!("CARGO_MANIFEST_DIR"), "src").run(|_| String::new());
        assert!(matches!(hunted, Err(MutantError::Empty(_))), "{hunted:?}");
    }

    #[test]
    fn only_a_violated_law_is_a_find() {
        let said = |violated_from: u64| {
            let scenario = move |stage: Stage| async move {
                rt::always!(stage.seed() < violated_from, "example: the seed is small");
            };
            Summary::of(&crate::sweep(0..5, scenario))
        };
        let found = Found::among(vec![said(5), said(3)]).unwrap();
        assert_eq!((found.seed, &*found.share), (3, "2 of 5 seeds"));
        assert!(found.evidence.contains("the seed is small"), "{found:?}");
        assert_eq!(Found::among(vec![said(5)]), None);
        let hung = Summary { violation: None, ..said(4) };
        assert_eq!(Found::among(vec![hung, said(3)]), None);
    }
}
