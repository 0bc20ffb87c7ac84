//! What a failing test leaves behind, and the lines that name it.

use super::Test;
use crate::campaign::failure_files::{CASE, EVENTS, HISTORY, OUTPUT, SMALLEST, TIMELINE, among};
use crate::campaign::shrink::minimize;
use crate::campaign::{SweepOptions, Task, keep_files, run_all, slot};
use crate::determinism::first_difference;
use crate::scenario::Keep;
use crate::{Plan, stuck};
use reports::bundle;
use reports::causes::causes;
use reports::model::{Report, SeedResult, SeedVerdict};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io};

/// Wall time for the smallest plan: somebody is waiting for the test.
const SHRINKING: Duration = Duration::from_secs(10);
/// Causes of failure that get a timeline.
const CAUSES: usize = 5;

/// A test with a seed that did not pass.
pub(super) struct Failure<'a> {
    pub(super) test: &'a Test,
    pub(super) options: &'a SweepOptions,
    /// The plan of `SEEDSTORM_PLAN`, if that is what ran.
    pub(super) given: Option<Task>,
}

impl Failure<'_> {
    /// Saves the files of the first failing seeds and the report's page, and says where they are.
    pub(super) fn keep(&self, mut report: Report) -> Vec<String> {
        let mut directory = directory().join(self.test.path.replace("::", "-"));
        if self.given.is_some() {
            // The plan may be one of the files of the test's last failure.
            directory.push("replay");
        }
        let Some(simulation) = &mut report.simulation else { return Vec::new() };
        let shown: Vec<u64> = causes(simulation).iter().take(CAUSES).map(|cause| cause.shown.seed).collect();
        let mut failing = simulation.seeds.iter_mut().filter(|seed| seed.verdict != SeedVerdict::Held);
        let Some(first) = failing.next() else { return Vec::new() };
        let mut lines = vec![format!("replay: {}", first.replay)];
        // What killed a worker would kill the test, and a thread that spins would stay in it.
        if first.harness_fault.as_deref().is_some_and(stuck::did_not_end) {
            let task = self.task(first.seed, &directory);
            first.artifacts =
                keep_files(self.options, &mut slot(self.options), &task, first).unwrap_or_default();
        } else if first.verdict == SeedVerdict::Violated || first.events > 0 {
            lines.extend(self.record(first, &directory));
        }
        // The copies go with the seed's own plan, so they are made before the minimized run replaces the files.
        let files = self.name_files(first);
        lines.extend(self.keep_plans(first));
        let story = first.story().filter(|story| !story.is_empty());
        for other in
            failing.filter(|seed| shown.contains(&seed.seed) && seed.verdict == SeedVerdict::Violated)
        {
            let again = run_all(self.options, &[self.task(other.seed, &directory)]).remove(&0);
            again.iter().filter_map(SeedResult::story).for_each(|story| other.set_story(&story));
            other.artifacts = again.map(|again| again.artifacts).unwrap_or_default();
        }
        lines.push(match write_report(&report, &directory) {
            Ok(page) => format!("page: {}", page.display()),
            Err(error) => format!("page: cannot write to {}: {error}", directory.display()),
        });
        lines.extend(files);
        lines.extend(story.map(|story| format!("\n{}", reports::terminal::story(&story, false).trim_end())));
        lines
    }

    fn task(&self, seed: u64, directory: &Path) -> Task {
        let drawn = || Task::of_seed(self.options, self.options.scenario.plan(seed), true);
        Task { artifacts: Some(directory.join("failures")), ..self.given.clone().unwrap_or_else(drawn) }
    }

    /// Runs a seed again for its files, in this process so that its logs are the test's. Warns if it went another way.
    fn record(&self, seed: &mut SeedResult, directory: &Path) -> Option<String> {
        let (task, scenario) = (self.task(seed.seed, directory), &self.options.scenario);
        let again = task.clone().run(scenario, Some(rt::sim::Options::default().wall_limit));
        let story = again.story();
        seed.artifacts = again.artifacts;
        if (&again.event_hash, again.verdict, &again.violations)
            == (&seed.event_hash, seed.verdict, &seed.violations)
        {
            story.iter().for_each(|story| seed.set_story(story));
            return None;
        }
        let events = || {
            let outcome =
                scenario.run(task.plan.clone(), Keep { events: true, ..Keep::default() }, String::new());
            let events = outcome.map(|outcome| outcome.events).unwrap_or_default();
            events.into_iter().map(|(event, origin)| format!("{event} (task of {origin})"))
        };
        let difference = first_difference(events(), events()).map_or_else(
            || "Two runs in a row have the same events.".to_owned(),
            |found| format!("Event {}: first {}; then {}", found.number, found.one, found.other),
        );
        Some(format!(
            "It may not fail again: something asks the operating system instead of `rt`. {difference}"
        ))
    }

    /// Names the faults of a seed, if it has any, and looks for the fewest that are enough.
    fn keep_plans(&self, seed: &mut SeedResult) -> Vec<String> {
        let case = among(&seed.artifacts, CASE).and_then(|case| fs::read_to_string(case).ok());
        let has_faults =
            case.is_some_and(|case| Plan::from_toml(&case).is_ok_and(|plan| !plan.faults.is_empty()));
        // A plan that was given is its owner's, who may have edited it.
        if self.given.is_some() || !has_faults {
            return Vec::new();
        }
        let line = |what: &str, file: PathBuf, about: &str| {
            let command = self.options.scenario.program.replay_case_line(&file, &self.options.build);
            format!("{what}: {command}    ({about})")
        };
        let mut lines =
            Vec::from_iter(self.copy(seed, CASE, ".toml").map(|it| line("faults", it, "a file to edit")));
        minimize(self.options, seed, SHRINKING);
        if let Some(case) = &seed.smallest {
            let (left, all) = (case.faults.len() as u64, case.faults_before);
            let file = (left < all).then(|| self.copy(seed, SMALLEST, "-smallest.toml")).flatten();
            lines.extend(file.map(|file| line("minimized", file, &format!("{left} of {all} faults"))));
        }
        lines
    }

    /// Names the timeline, the events and the history of a seed, or says why it has none.
    fn name_files(&self, seed: &SeedResult) -> Vec<String> {
        let has_history =
            among(&seed.artifacts, HISTORY).is_some_and(|it| it.metadata().is_ok_and(|it| it.len() > 0));
        let files = [
            ("timeline", among(&seed.artifacts, TIMELINE).map(Path::to_owned)),
            ("output", among(&seed.artifacts, OUTPUT).map(Path::to_owned)),
            ("events", self.copy(seed, EVENTS, "-events.log")),
            ("history", has_history.then(|| self.copy(seed, HISTORY, "-history.jsonl")).flatten()),
        ];
        let named = files.into_iter().filter_map(|(what, file)| Some(format!("{what}: {}", file?.display())));
        named.chain(seed.artifacts.iter().filter(|file| file.starts_with("not saved: ")).cloned()).collect()
    }

    /// Copies a file of a seed to `TEST-SEED` and this ending, where scripts find it without reading the output. If
    /// that fails, the original will do.
    fn copy(&self, seed: &SeedResult, name: &str, ending: &str) -> Option<PathBuf> {
        let file = among(&seed.artifacts, name)?;
        let copy = directory().join(format!("{}-{}{ending}", self.test.name().replace("::", "-"), seed.seed));
        Some(fs::copy(file, &copy).map_or_else(|_| file.to_owned(), |_| copy))
    }
}

/// Writes a report in all forms, and returns its page.
fn write_report(report: &Report, directory: &Path) -> io::Result<PathBuf> {
    fs::create_dir_all(directory)?;
    let files =
        bundle::files(report, None, &|path| directory.join(path).is_file()).map_err(io::Error::other)?;
    files.into_iter().try_for_each(|(name, bytes)| fs::write(directory.join(name), bytes))?;
    Ok(directory.join(bundle::PAGE))
}

/// What `SEEDSTORM_OUT` names; else `seedstorm` in the target directory that holds the test's binary, or in the system's
/// temporary directory.
fn directory() -> PathBuf {
    if let Some(chosen) = std::env::var_os("SEEDSTORM_OUT").filter(|chosen| !chosen.is_empty()) {
        return chosen.into();
    }
    let binary = std::env::current_exe().ok();
    let profile = binary.as_deref().and_then(profile_directory);
    let usual = profile.map_or_else(std::env::temp_dir, Path::to_path_buf).join("seedstorm");
    // The command of that name, if it was built into the same target directory.
    if usual.is_file() { usual.with_file_name("seedstorm-failures") } else { usual }
}

/// Such as `target/debug`. Cargo puts a test into `build/PACKAGE/HASH/out` there, and an example into `examples`.
fn profile_directory(binary: &Path) -> Option<&Path> {
    let directory = binary.parent()?;
    let build = directory.ancestors().nth(3).filter(|it| it.ends_with("build") && directory.ends_with("out"));
    build.unwrap_or(directory).parent()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn failures_go_to_the_directory_of_the_profile_wherever_cargo_has_put_the_binary() {
        for place in ["build/shop/0f3a/out/orders-0f3a", "examples/storm", "deps/orders-0f3a"] {
            let profile = Path::new("/build/target/debug");
            assert_eq!(profile_directory(&profile.join(place)), Some(profile), "{place}");
        }
    }
}
