//! What campaigns leave to the next one: a directory with the case file of whatever failed, results by commit, and a page
//! that shows them. `bisect` and `probe` find the commit that made a case fail.

mod bisect;
mod probe;

use crate::cases;
use anyhow::{Context, anyhow, bail, ensure};
use bisect::bisect;
use probe::{Build, Wanted, probe};
use reports::causes::{Cause, causes};
use reports::model::{Report, SeedResult};
use reports::record::{CaseOutcome, KeptCase, Swept};
use reports::trend::{CaseState, KnownCase, Trend};
use seedstorm::campaign::SweepOptions;
use seedstorm::campaign::failure_files::{CASE, SMALLEST, among, write_case};
use seedstorm::campaign::kept::{Case, CaseError, NEARBY};
use seedstorm::campaign::record::Record;
use seedstorm::plan::{Cue, Kind};
use seedstorm::scenario::Selection;
use seedstorm::{Plan, Strategy};
use seedstorm_console::{eprintln, read_text};
use std::collections::BTreeSet;
use std::fs::{self, TryLockError};
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::ptr;
use std::sync::atomic::Ordering;

const RESULTS: &str = "campaigns.json";
const SWEPT: &str = "swept.json";
const CASES: &str = "cases";
const BISECT: &str = "bisect";
const LOCK: &str = "lock";
const PAGE: &str = "index.html";

/// What is known from all campaigns with the same faults.
pub struct CampaignState {
    directory: PathBuf,
    trend: Trend,
    /// The runs near a case that passes.
    pub(crate) nearby: u64,
}

/// A known case that was run again.
pub struct Replayed {
    /// Its file.
    pub file: PathBuf,
    /// What is new about it.
    pub news: Option<String>,
    /// What came of it; `None` if its plan cannot be run any more.
    pub result: Option<SeedResult>,
}

/// Keeps other campaigns out of `directory` until the file is dropped, or this process ends in any way.
pub(crate) fn lock(directory: &Path) -> anyhow::Result<fs::File> {
    let (name, file) = (directory.display(), directory.join(LOCK));
    let file =
        fs::create_dir_all(directory).and_then(|()| fs::File::options().create(true).append(true).open(file));
    let file = file.with_context(|| format!("cannot write to {name}"))?;
    match file.try_lock() {
        Ok(()) => {}
        Err(TryLockError::WouldBlock) => {
            bail!("another campaign is using {name}: wait for it, or give this one a --state of its own")
        }
        Err(TryLockError::Error(error)) => {
            eprintln!("warning: cannot lock {name}, so run only one campaign on it at a time: {error}");
        }
    }
    Ok(file)
}

impl CampaignState {
    /// What is in `directory`, which may not be there yet.
    ///
    /// # Errors
    /// If it cannot be read, or is that of another scenario.
    pub fn open(directory: &Path, scenario: &Selection) -> anyhow::Result<Self> {
        let file = directory.join(RESULTS);
        let name = scenario.arguments().join(" ");
        let trend: Trend = match fs::read(&file) {
            Ok(bytes) => serde_json::from_slice(&bytes)
                .with_context(|| format!("{} was not written by `campaign`", file.display()))?,
            Err(error) if error.kind() == ErrorKind::NotFound => {
                Trend { scenario: name.clone(), ..Trend::default() }
            }
            Err(error) => return Err(error).with_context(|| format!("cannot read {}", file.display())),
        };
        ensure!(
            trend.scenario == name,
            "{} remembers campaigns with the arguments {:?}: give each kind a directory of its own",
            directory.display(),
            trend.scenario
        );
        fs::create_dir_all(directory.join(CASES))
            .with_context(|| format!("cannot create {}", directory.display()))?;
        Ok(CampaignState { directory: directory.to_owned(), trend, nearby: NEARBY })
    }

    /// The seed that no campaign has run yet.
    pub fn next_seed(&self) -> u64 {
        self.trend.next_seed
    }

    /// How far the trials of flows have come. Without that, which an earlier release has not written, they go on by seed.
    pub(crate) fn swept(&self) -> Option<Swept> {
        serde_json::from_slice(&fs::read(self.directory.join(SWEPT)).ok()?).ok()
    }

    /// Where the page is.
    pub fn page(&self) -> PathBuf {
        self.directory.join(PAGE)
    }

    /// Runs every known case again, the newest first. Deleting its file forgets a case.
    ///
    /// # Errors
    /// If a case cannot be read, or what came of them cannot be saved.
    pub fn replay(&mut self, options: &SweepOptions) -> anyhow::Result<Vec<Replayed>> {
        let replayed =
            |(case, news): (KeptCase, _)| Replayed { file: case.file.into(), news, result: case.result };
        Ok(self.retest(options, 0)?.into_iter().map(replayed).collect())
    }

    /// The same, after so many `others`. Gives each with what is new about it.
    pub(crate) fn retest(
        &mut self,
        options: &SweepOptions,
        others: usize,
    ) -> anyhow::Result<Vec<(KeptCase, Option<String>)>> {
        let (directory, mut all) = (self.directory.join(CASES), Vec::new());
        self.look_into(&directory, options)?;
        let began = std::time::Instant::now();
        for (number, known) in (others + 1..).zip(self.trend.cases.iter_mut().rev()) {
            let file = directory.join(&known.file);
            let mut kept = match read(&file)? {
                Ok(case) => {
                    let run = |nearby| cases::run(&cases::their_share(options, began), &case, number, nearby);
                    let has_no_time =
                        || cases::their_share(options, began).lasts.is_some_and(|it| it.is_zero());
                    // An earlier campaign has made the whole search, and a state must not outgrow the time of its job.
                    let may_be_brief = || known.state == CaseState::Fixed && has_no_time();
                    let whole = (!may_be_brief()).then(|| run(self.nearby));
                    whole
                        .filter(|it| it.outcome != CaseOutcome::Unproven || !may_be_brief())
                        .unwrap_or_else(|| run(0))
                }
                Err(error) => {
                    let (file, reason) = (file.display().to_string(), format!("it is no case: {error}"));
                    KeptCase { file, outcome: CaseOutcome::Outdated, reason, result: None }
                }
            };
            let news = known.retested(&mut kept, &options.build.commit);
            all.push((kept, news));
        }
        self.save()?;
        Ok(all)
    }

    /// The files are the cases, whatever the results say: these may be lost, or older than a campaign that died.
    fn look_into(&mut self, directory: &Path, options: &SweepOptions) -> anyhow::Result<()> {
        let commit = &options.build.commit;
        let cannot = || format!("cannot read {}", directory.display());
        let mut files: BTreeSet<String> = BTreeSet::new();
        for entry in fs::read_dir(directory).with_context(cannot)? {
            let name = entry.with_context(cannot)?.file_name().into_string().ok();
            files.extend(name.filter(|name| name.ends_with(".toml")));
        }
        self.trend.cases.retain(|case| files.remove(&case.file));
        for file in files {
            let seed = read(&directory.join(&file))?.map_or(0, |case| case.plan.seed);
            let reason = "no reason was recorded".to_owned();
            let (found, since, state) = (commit.to_owned(), commit.to_owned(), CaseState::Outdated);
            self.trend.cases.push(KnownCase { file, seed, reason, found, state, since, bisection: None });
        }
        Ok(())
    }

    /// Keeps what a campaign has found: the minimized case of each cause, unless one like it is kept and fails.
    ///
    /// # Errors
    /// If it cannot be saved.
    pub fn add(&mut self, report: &Report, scenario: &Selection) -> anyhow::Result<()> {
        let directory = self.directory.join(CASES);
        let failing = self.trend.cases.iter().filter(|case| case.state == CaseState::Fails);
        let mut known = Vec::from_iter(failing.filter_map(|it| cases::read(&directory.join(&it.file)).ok()));
        let causes = report.simulation.as_ref().map(causes).unwrap_or_default();
        let (next_seed, found) = (self.trend.next_seed, self.trend.add(report));
        if let Some(swept) = crate::job::swept_in(report) {
            self.trend.next_seed = self.trend.next_seed.max(next_seed);
            let (file, new) = (self.directory.join(SWEPT), self.directory.join(SWEPT).with_extension("new"));
            fs::write(&new, serde_json::to_vec(&swept)?)
                .and_then(|()| fs::rename(&new, &file))
                .with_context(|| format!("cannot write {}", file.display()))?;
        }
        for (case, result) in found {
            let Some((plan, mut record)) = left_by(result, scenario) else { continue };
            let is_its_own =
                |cause: &&Cause<'_>| cause.others.iter().chain([&cause.shown]).any(|it| ptr::eq(*it, result));
            if let Some(signature) = causes.iter().find(is_its_own).and_then(Cause::signature) {
                record = record.signed(signature);
            }
            let is_like =
                |it: &Case| it.record.signature() == record.signature() && aims(&it.plan) == aims(&plan);
            if result.smallest.is_some() && known.iter().any(is_like) {
                self.trend.cases.retain(|other| other.file != case.file);
                continue;
            }
            let file = directory.join(&case.file);
            // Half a case would pass for one that cannot be run any more.
            let new = file.with_extension("new");
            write_case(&new, &plan, result, &scenario.program, &report.build)
                .and_then(|()| if record == Record::default() { Ok(()) } else { record.write_into(&new) })
                .and_then(|()| fs::rename(&new, &file))
                .with_context(|| format!("cannot write {}", file.display()))?;
            known.extend(cases::read(&file).ok());
        }
        self.save()
    }

    /// Looks for the commits that made cases fail, and calls `told` with each step. A search that cannot be carried out
    /// is left to the next campaign.
    ///
    /// # Errors
    /// If a result cannot be saved.
    pub fn bisect(&mut self, options: &SweepOptions, told: impl Fn(&str)) -> anyhow::Result<()> {
        self.bisect_with(None, options, told)
    }

    /// The same, where `build` is a shell command that builds the programs of a system file.
    pub(crate) fn bisect_with(
        &mut self,
        build: Option<&str>,
        options: &SweepOptions,
        told: impl Fn(&str),
    ) -> anyhow::Result<()> {
        if self.trend.to_bisect().is_empty() {
            return Ok(());
        }
        let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
        let program = &options.scenario.program;
        let (source, build) = match &program.system_file {
            Some(file) => {
                let tracked = bisect::git(&program.directory, &["rev-parse", "HEAD"]);
                let source = tracked.map(|_| program.directory.clone());
                (
                    source.map_err(|_| anyhow!("the system file is in no git repository")),
                    Build::System(file, build),
                )
            }
            None => (crate::mutants::workspace_root(program), Build::Cargo(&cargo)),
        };
        match source {
            Ok(source) => self.bisect_in(&source, build, options, told),
            Err(error) => {
                told(&format!("not bisected: {error:#}"));
                Ok(())
            }
        }
    }

    /// The same among the commits of `source`, which are built as `build` says.
    fn bisect_in(
        &mut self,
        source: &Path,
        build: Build<'_>,
        options: &SweepOptions,
        told: impl Fn(&str),
    ) -> anyhow::Result<()> {
        for (index, good) in self.trend.to_bisect() {
            if options.cancel.load(Ordering::Relaxed) {
                break;
            }
            let directory = std::path::absolute(self.directory.join(BISECT))?;
            let case = &mut self.trend.cases[index];
            let (file, tree) = (self.directory.join(CASES).join(&case.file), directory.join("tree"));
            let mut log = fs::create_dir_all(&directory)
                .and_then(|()| fs::File::create(directory.join(&case.file).with_extension("log")))
                .with_context(|| format!("cannot write to {}", directory.display()))?;
            told(&format!("bisecting {} between {good} and {}", file.display(), case.since));
            let found = bisect(source, &tree, (good.as_str(), case.since.as_str()), |commit| {
                let verb = if matches!(build, Build::System(_, None)) { "trying" } else { "building" };
                told(&format!("  {verb} {commit}"));
                writeln!(log, "== {commit}")?;
                probe(
                    options,
                    build,
                    (source, &tree),
                    Wanted { file: &file, reason: &case.reason, nearby: self.nearby },
                    &log,
                )
            });
            match &found {
                Ok(found) => told(&format!("  {}", found.text())),
                Err(error) => told(&format!("  not bisected: {error:#}")),
            }
            case.bisection = found.ok();
            self.save()?;
        }
        Ok(())
    }

    fn save(&self) -> anyhow::Result<()> {
        let results = serde_json::to_vec_pretty(&self.trend)?;
        for (name, bytes) in
            [(RESULTS, results), (PAGE, reports::html::trend::page(&self.trend).into_bytes())]
        {
            let (path, new) = (self.directory.join(name), self.directory.join(format!("{name}.new")));
            // An interruption leaves the old file whole.
            fs::write(&new, bytes)
                .and_then(|()| fs::rename(&new, &path))
                .with_context(|| format!("cannot write {}", path.display()))?;
        }
        Ok(())
    }
}

/// A file that cannot be read at all may be a case that fails, and is the outer error.
fn read(file: &Path) -> anyhow::Result<Result<Case, CaseError>> {
    Ok(Case::parse(file, &read_text(file).with_context(|| format!("cannot read {}", file.display()))?))
}

/// The smallest plan that has failed. The file that it left has its faults written out; a varied plan is only there.
fn left_by(result: &SeedResult, scenario: &Selection) -> Option<(Plan, Record)> {
    let left = [SMALLEST, CASE].iter().find_map(|name| cases::read(among(&result.artifacts, name)?).ok());
    let drawn = || {
        (scenario.choice.strategy != Strategy::Guided).then(|| scenario.surveyed_plan(result.seed).ok())?
    };
    left.map(|case| (case.plan, case.record)).or_else(|| Some((drawn()?, Record::default())))
}

/// The kind of each fault, and what it waits for.
fn aims(plan: &Plan) -> Vec<(Kind, Option<Cue>)> {
    plan.faults.iter().map(|fault| (fault.kind.kind(), fault.when().map(|when| when.cue))).collect()
}

#[cfg(test)]
mod tests {
    use super::bisect::git;
    use super::*;
    use crate::fixture::options;
    use reports::model::{BuildInfo, SeedVerdict, SimulationReport, ViolationReport};
    use seedstorm::scenario::Choice;

    /// With `sh` in index of cargo, `cargo build` runs this file of the worktree.
    const BUILD: &str = r#"set -e
        case "$*" in *--release*) out=$CARGO_TARGET_DIR/release ;; *) out=$CARGO_TARGET_DIR/debug ;; esac
        test -s storm
        mkdir -p "$out"
        cp storm "$out"
        chmod +x "$out/storm"
    "#;

    /// A `storm` that holds (h), violates durability (f), violates only another invariant (o), or does not build.
    fn program(letter: char) -> String {
        let end = match letter {
            'h' => "exit 0",
            'f' => "echo '  violated liveness: late'; echo '  violated durability: gone'; exit 1",
            'o' => "echo '  violated liveness: durability: unknown'; exit 1",
            _ => return String::new(),
        };
        format!("#!/bin/sh\ntest \"$1\" = replay && grep -q '^seed = ' \"$2\" || exit 2\n{end}\n")
    }

    /// What is kept of a bisection in a repository with a commit for each letter, whose subjects count
    /// from 0. A campaign passed at the first commit, and one at the last violated durability. Gives the result
    /// and the log.
    fn bisected(history: &str) -> (String, String) {
        let (source, directory) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let run = |line: &str| git(source.path(), &line.split(' ').collect::<Vec<_>>()).unwrap();
        run("init");
        fs::write(source.path().join("build"), BUILD).unwrap();
        for (number, letter) in history.chars().enumerate() {
            fs::write(source.path().join("storm"), program(letter)).unwrap();
            run("add --force build storm");
            let author = "-c user.name=test -c user.email=test@example.com";
            run(&format!("{author} commit --no-gpg-sign --no-verify --allow-empty -m {number}"));
        }
        let options = options(Choice::default());
        let scenario = options.scenario.clone();
        let mut memory = CampaignState::open(directory.path(), &scenario).unwrap();
        let held = SeedResult { verdict: SeedVerdict::Held, ..SeedResult::default() };
        let violations = vec![ViolationReport { judge: "durability".into(), ..ViolationReport::default() }];
        let violated = SeedResult { verdict: SeedVerdict::Violated, violations, ..SeedResult::default() };
        for (back, result) in [(history.len() - 1, held), (0, violated)] {
            let commit = run(&format!("rev-parse --short=10 HEAD~{back}"));
            let build = BuildInfo { commit, ..BuildInfo::default() };
            let simulation = Some(SimulationReport { seeds: vec![result], ..SimulationReport::default() });
            memory.add(&Report { build, simulation, ..Report::default() }, &scenario).unwrap();
        }
        memory.bisect_in(source.path(), Build::Cargo("sh".as_ref()), &options, |_| ()).unwrap();
        assert_eq!(run("worktree list").lines().count(), 1);
        let kept = CampaignState::open(directory.path(), &scenario).unwrap().trend;
        let case = &kept.cases[0];
        let log = fs::read_to_string(directory.path().join(BISECT).join(&case.file).with_extension("log"));
        (case.bisection.as_ref().unwrap().text(), log.unwrap())
    }

    #[test]
    fn a_new_failure_is_bisected_past_a_commit_that_does_not_build() {
        let (text, log) = bisected("hhshff");
        assert!(text.starts_with("first bad commit: ") && text.ends_with("(4)"), "{text}\n{log}");
        assert!(log.contains("violated durability: gone"), "{log}");
    }

    #[test]
    fn another_checker_is_not_the_same_failure() {
        let (text, log) = bisected("hof");
        assert!(text.starts_with("commits were skipped") && text.contains("(2)"), "{text}\n{log}");
    }

    #[test]
    fn files_are_cases_whatever_the_results_say() {
        let directory = tempfile::tempdir().unwrap();
        let options = options(Choice::default());
        let scenario = options.scenario.clone();
        let mut memory = CampaignState::open(directory.path(), &scenario).unwrap();
        assert!(memory.replay(&options).unwrap().is_empty());
        let cases = directory.path().join(CASES);
        // No plan of today: so nothing is run here.
        fs::write(cases.join("lost.toml"), "seed = 'x'").unwrap();
        let replayed = memory.replay(&options).unwrap();
        assert_eq!(replayed.len(), 1);
        assert!(replayed[0].file.ends_with("lost.toml") && replayed[0].result.is_none());
        fs::remove_file(cases.join("lost.toml")).unwrap();
        assert!(memory.replay(&options).unwrap().is_empty(), "it is forgotten");
        // What cannot be read may be a case that fails.
        fs::create_dir(cases.join("directory.toml")).unwrap();
        let error = memory.replay(&options).map(drop).unwrap_err();
        assert!(error.to_string().contains("directory.toml"), "{error:#}");
    }
}
