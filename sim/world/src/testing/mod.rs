//! Scenarios as tests of `cargo test`: what `#[seedstorm::test]` runs.
//!
//! ```
//! use std::time::Duration;
//!
//! #[seedstorm::test(seeds = 200, faults = "crash, power_loss")]
//! async fn it_survives_ten_seconds(stage: seedstorm::Stage) -> Result<(), String> {
//!     stage.machine("idle", async || Ok::<(), std::io::Error>(()));
//!     stage.inject_faults(Duration::from_secs(10)).await;
//!     Ok(())
//! }
//! ```
//!
//! | variable | what runs |
//! |---|---|
//! | `SEEDSTORM_SEEDS=5000` | 5,000 seeds, whatever the test says |
//! | `SEEDSTORM_SEED=17` | this seed only |
//! | `SEEDSTORM_PLAN=seed-17.toml` | the seed and the faults of that file, which a failing test leaves behind |
//! | `SEEDSTORM_EXPLAIN=1` | with such a file, and if it fails: some hundred variations that say why, for a minute |
//! | `SEEDSTORM_CHECK_DETERMINISM=1` | each seed again in a fresh process, where it must be the same |
//! | `SEEDSTORM_JOBS=4` | four seeds at a time |
//!
//! In a test as in a program, logs are seen where a subscriber is set: call
//! `tracing_subscriber::fmt().with_env_filter("info").try_init()` in the scenario. A seed that fails runs twice.
//!
//! A test that fails panics with the evidence of its first failing seeds, the line that runs the first one again, the
//! file with its faults, one with those that are enough, for which it looks for ten seconds, and its
//! [`crate::artifacts`]. Seeds run in processes of the test's own program: as many as there are processors,
//! or one under `cargo nextest`. A seed that hangs, dies, or takes more than a minute or a GiB costs no
//! other. A single seed runs in the test itself.
#![allow(clippy::disallowed_methods, reason = "plans are read and written outside the simulation")]

mod workers;

use crate::artifacts::{Recorded, event_lines, run_recorded, write_lines};
use crate::determinism::{Checked, check_determinism_with};
use crate::explain::{Explain, Threads};
use crate::plan::{Plan, WorldKnobs};
use crate::run::run_with;
use crate::stage::{FaultSource, Stage};
use crate::sweep::Sweep;
use crate::verdict::Verdict;
use rt::sim::processors;
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// A test as its attribute describes it.
#[derive(Clone, Copy, Debug)]
pub struct Test {
    /// Path of the function, the crate included.
    pub path: &'static str,
    /// Its package.
    pub package: &'static str,
    /// Number of seeds.
    pub seeds: u64,
    /// What [`Stage::inject_faults`] draws from, see [`FaultSource`].
    pub faults: &'static str,
}

/// What a test runs this time.
struct Orders {
    seeds: Range<u64>,
    /// Instead of what the seeds draw.
    world: Option<WorldKnobs>,
    source: FaultSource,
    /// The file that they come from.
    plan: Option<String>,
    /// Worker processes at a time.
    jobs: usize,
    check_determinism: bool,
}

/// Runs a test.
///
/// # Panics
/// If a seed does not hold, or the attribute or the environment says what there is not.
pub fn run<F, Fut, V>(test: &Test, scenario: F)
where
    F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
    Fut: Future<Output = V>,
    V: Into<Verdict>,
{
    let orders = test.orders(|name| std::env::var(name).ok()).unwrap_or_else(|mistake| panic!("{mistake}"));
    let Orders { seeds, world, source, plan, jobs, check_determinism } = orders;
    let world = move |seed| world.unwrap_or_else(|| WorldKnobs::of_seed(seed));
    let under = |source: FaultSource| {
        let scenario = scenario.clone();
        move |stage: Stage| scenario(stage.with_faults(source.afresh()))
    };
    let once = |seed| run_with(seed, world(seed).options(), under(source.clone()));
    let planned =
        |plan: Plan| run_with(plan.seed, plan.world.options(), under(FaultSource::plan(plan.faults)));
    let recorded = |seed| run_recorded(seed, world(seed).options(), under(source.clone()));
    workers::serve_if_worker(once, planned, recorded);
    let one = seeds.end - seeds.start == 1;
    let sweep = if one { Sweep::from(once(seeds.start)) } else { workers::sweep(test.name(), seeds, jobs) };
    if check_determinism {
        test.assert_deterministic(&sweep, jobs);
    }
    let Some(failed) = sweep.failures().next() else {
        println!("{sweep}");
        return;
    };
    let seed = failed.seed;
    let again = match &plan {
        Some(path) => format!("SEEDSTORM_PLAN={path}"),
        None => format!("SEEDSTORM_SEED={seed}"),
    };
    let mut lines = vec![format!("{}: {sweep}", test.name()), format!("again:  {again} {}", test.command())];
    if !matches!(failed.verdict, Verdict::Fault(_)) {
        // Once more, to take down its faults and its events.
        let (account, once) = (source.afresh(), scenario.clone());
        let taken = account.clone();
        let again = run_recorded(seed, world(seed).options(), move |stage| once(stage.with_faults(taken)));
        if (again.run.event_hash, &again.run.verdict) != (failed.event_hash, &failed.verdict) {
            let difference = check_determinism_with(seed, world(seed).options(), under(source));
            let difference = difference.err().unwrap_or_else(|| "Run twice in a row it is the same.".into());
            lines
                .push(format!("It may not fail again: something asks the system and not `rt`. {difference}"));
        }
        // A plan that was given is its owner's, who may have edited it.
        if plan.is_none() {
            lines.extend(test.keep_plans(seed, world(seed), &account, jobs));
        }
        lines.extend(test.keep_records(&again));
        lines.extend(plan.and_then(|path| explained(&path, scenario.clone())));
    }
    panic!("{}", lines.join("\n"));
}

/// Why the plan of a file fails, if somebody wants to know.
fn explained<F, Fut, V>(path: &str, scenario: F) -> Option<String>
where
    F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
    Fut: Future<Output = V>,
    V: Into<Verdict>,
{
    std::env::var_os("SEEDSTORM_EXPLAIN")?;
    let plan = read_plan(Path::new(path)).ok()?;
    let explanation = Explain::default().run(&plan, &Threads::of(scenario))?;
    Some(format!("\n{explanation}"))
}

impl Test {
    /// As the test harness calls it: without the crate.
    fn name(&self) -> &'static str {
        self.path.split_once("::").map_or(self.path, |(_, name)| name)
    }

    fn command(&self) -> String {
        format!("cargo test -p {} -- --exact {}", self.package, self.name())
    }

    fn orders(&self, variable: impl Fn(&str) -> Option<String>) -> Result<Orders, String> {
        let number = |name: &str| {
            let parse =
                |text: String| text.parse::<u64>().map_err(|_| format!("{name} is {text:?} and no number"));
            variable(name).map(parse).transpose()
        };
        let source: FaultSource =
            self.faults.parse().map_err(|error| format!("faults of {}: {error}", self.name()))?;
        // Nextest runs a test on each processor already.
        let usual_jobs = if variable("NEXTEST").is_some() { 1 } else { processors() };
        let jobs = number("SEEDSTORM_JOBS")?.and_then(|jobs| usize::try_from(jobs).ok());
        let jobs = jobs.unwrap_or(usual_jobs).max(1);
        let check_determinism = number("SEEDSTORM_CHECK_DETERMINISM")?.is_some_and(|wanted| wanted > 0);
        if let Some(path) = variable("SEEDSTORM_PLAN") {
            let plan = read_plan(Path::new(&path))?;
            return Ok(Orders {
                seeds: only(plan.seed)?,
                world: Some(plan.world),
                source: FaultSource::plan(plan.faults),
                plan: Some(path),
                jobs,
                check_determinism,
            });
        }
        let seeds = match number("SEEDSTORM_SEED")? {
            Some(seed) => only(seed)?,
            None => 0..number("SEEDSTORM_SEEDS")?.unwrap_or(self.seeds).max(1),
        };
        Ok(Orders { seeds, world: None, source, plan: None, jobs, check_determinism })
    }

    /// Runs the seeds again in fresh processes, and panics if one differs.
    fn assert_deterministic(&self, sweep: &Sweep, jobs: usize) {
        let Checked { differences, unknown } = workers::check_determinism(self.name(), sweep, jobs);
        let (name, all) = (self.name(), sweep.runs.len());
        if let Some(difference) = differences.first() {
            panic!(
                "{name}: {} of {all} seeds differ in a fresh process: something outlives a run, or asks the \
                 system and not `rt`\nseed {}, {}",
                differences.len(),
                difference.seed,
                difference.first
            );
        }
        // A sweep that did not hold tells more by itself.
        if sweep.held() {
            assert!(unknown.is_empty(), "{name}: {}", unknown.join("\n"));
            println!("all {all} seeds are the same in a fresh process");
        }
    }

    /// How the files of a seed begin.
    fn file_stem(&self, seed: u64) -> String {
        format!("{}-{seed}", self.name().replace("::", "-"))
    }

    /// Leaves the events of a run behind, and its history if it has one. Says where.
    fn keep_records(&self, recorded: &Recorded) -> Vec<String> {
        let keep = |what: &str, extension: &str, lines: &mut dyn Iterator<Item = String>| {
            let path = folder().join(format!("{}-{what}.{extension}", self.file_stem(recorded.run.seed)));
            match std::fs::create_dir_all(folder()).and_then(|()| write_lines(&path, lines)) {
                Ok(()) => format!("{what}: {}", path.display()),
                Err(error) => format!("{what}: could not be written to {}: {error}", path.display()),
            }
        };
        let mut said = vec![keep("events", "log", &mut event_lines(&recorded.events))];
        if !recorded.history.is_empty() {
            said.push(keep("history", "jsonl", &mut recorded.history.iter().cloned()));
        }
        said
    }

    /// Leaves a seed's faults behind, if there are any, and the fewest that are enough. Says where.
    fn keep_plans(&self, seed: u64, world: WorldKnobs, account: &FaultSource, jobs: usize) -> Vec<String> {
        let (duration, faults) = account.injected();
        if faults.is_empty() {
            return Vec::new();
        }
        let duration_ms = u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        let plan =
            Plan { scenario: self.name().into(), seed, duration_ms, world, knobs: BTreeMap::new(), faults };
        let name = self.file_stem(seed);
        let mut lines = vec![self.keep_plan("faults", &name, &plan, "a file to edit")];
        let (all, smallest) = (plan.faults.len(), workers::shrink(self.name(), &plan, jobs));
        if let Some(smallest) = smallest.filter(|smallest| smallest.plan.faults.len() < all) {
            let said = format!("{} of {all} faults", smallest.plan.faults.len());
            lines.push(self.keep_plan("enough", &format!("{name}-smallest"), &smallest.plan, &said));
        }
        lines
    }

    /// Writes a plan, and says how to run it.
    fn keep_plan(&self, what: &str, name: &str, plan: &Plan, about: &str) -> String {
        let path = folder().join(format!("{name}.toml"));
        let written = std::fs::create_dir_all(folder()).and_then(|()| std::fs::write(&path, plan.to_toml()));
        let path = path.display();
        match written {
            Ok(()) => format!("{what}: SEEDSTORM_PLAN={path} {}    ({about})", self.command()),
            Err(error) => format!("{what}: could not be written to {path}: {error}"),
        }
    }
}

/// `seedstorm` in the target folder, where the test's program lies; else in the system's temporary one.
fn folder() -> PathBuf {
    let program = std::env::current_exe().ok();
    let profile = program.as_deref().and_then(Path::parent).and_then(Path::parent);
    profile.map_or_else(std::env::temp_dir, Path::to_path_buf).join("seedstorm")
}

/// A single seed.
fn only(seed: u64) -> Result<Range<u64>, String> {
    let end = seed.checked_add(1).ok_or_else(|| format!("the last seed is {}", u64::MAX - 1))?;
    Ok(seed..end)
}

fn read_plan(path: &Path) -> Result<Plan, String> {
    let name = path.display().to_string();
    let text = std::fs::read_to_string(path).map_err(|error| format!("SEEDSTORM_PLAN, {name}: {error}"))?;
    let plan = Plan::from_toml(&text).and_then(|plan| plan.check_knobs(&[]).map(|()| plan));
    plan.map_err(|error| error.in_file(&name, &text))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEST: Test = Test { path: "mine::laws::holds", package: "mine", seeds: 7, faults: "network" };

    fn orders(variables: &[(&str, &str)]) -> Result<Orders, String> {
        let find =
            |name: &str| variables.iter().find(|(known, _)| *known == name).map(|(_, value)| (*value).into());
        TEST.orders(find)
    }

    fn seeds(variables: &[(&str, &str)]) -> Result<Range<u64>, String> {
        orders(variables).map(|orders| orders.seeds)
    }

    #[test]
    fn under_nextest_a_test_has_one_worker() {
        let jobs = |variables: &[(&str, &str)]| orders(variables).map(|orders| orders.jobs);
        assert_eq!(jobs(&[]), Ok(processors()));
        assert_eq!(jobs(&[("NEXTEST", "1")]), Ok(1));
        assert_eq!(jobs(&[("NEXTEST", "1"), ("SEEDSTORM_JOBS", "3")]), Ok(3));
    }

    #[test]
    fn the_environment_goes_before_the_attribute() {
        assert_eq!(TEST.name(), "laws::holds");
        assert_eq!(seeds(&[]), Ok(0..7));
        assert_eq!(seeds(&[("SEEDSTORM_SEEDS", "5000")]), Ok(0..5000));
        assert_eq!(seeds(&[("SEEDSTORM_SEEDS", "5000"), ("SEEDSTORM_SEED", "17")]), Ok(17..18));
        assert_eq!(seeds(&[("SEEDSTORM_SEED", "x")]), Err("SEEDSTORM_SEED is \"x\" and no number".into()));
        assert!(seeds(&[("SEEDSTORM_SEED", &u64::MAX.to_string())]).is_err(), "it would be none at all");
        let error = seeds(&[("SEEDSTORM_PLAN", "/nowhere.toml")]).unwrap_err();
        assert!(error.starts_with("SEEDSTORM_PLAN, /nowhere.toml: "), "{error}");
        let plan = std::env::temp_dir().join(format!("seedstorm-knobs-{}.toml", std::process::id()));
        std::fs::write(&plan, "scenario = \"holds\"\nseed = 3\nduration_ms = 10\n[knobs]\nworkers = 5\n")
            .unwrap();
        let error = seeds(&[("SEEDSTORM_PLAN", &plan.display().to_string())]).unwrap_err();
        std::fs::remove_file(&plan).unwrap();
        assert!(
            error.ends_with(":5: knob \"workers\" is not known to this scenario; there are none"),
            "{error}"
        );
        let error = Test { faults: "crush", ..TEST }.orders(|_| None).map(|_| ()).unwrap_err();
        assert!(error.starts_with("faults of laws::holds: no kind of fault and no profile"), "{error}");
    }
}
