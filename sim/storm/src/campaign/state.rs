//! What campaigns leave to the next one: a folder with the case file of whatever failed, figures by commit, and a page
//! that shows them.

use super::Task;
use super::bisect::bisect;
use super::probe::probe;
use super::sweep::{SweepOptions, run_all};
use crate::artifacts;
use crate::build_info::replay_case_line;
use crate::scenario::{Knobs, Scenario};
use anyhow::{Context, ensure};
use reports::model::{Report, SeedResult, SeedVerdict};
use reports::trend::{CaseState, KnownCase, Trend};
use seedstorm::{Plan, Strategy};
use std::collections::BTreeSet;
use std::fs;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

const FIGURES: &str = "campaigns.json";
const CASES: &str = "cases";
const BISECT: &str = "bisect";
const PAGE: &str = "index.html";

/// What is known from all campaigns with the same faults.
pub struct CampaignState {
    folder: PathBuf,
    trend: Trend,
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

impl CampaignState {
    /// What is in `folder`, which may not be there yet.
    ///
    /// # Errors
    /// If it cannot be read, or is that of another scenario.
    pub fn open(folder: &Path, scenario: &Scenario) -> anyhow::Result<Self> {
        let file = folder.join(FIGURES);
        let name = scenario.arguments().join(" ");
        let trend: Trend = match fs::read(&file) {
            Ok(bytes) => serde_json::from_slice(&bytes)
                .with_context(|| format!("{} was not written by `storm campaign`", file.display()))?,
            Err(error) if error.kind() == ErrorKind::NotFound => {
                Trend { scenario: name.clone(), ..Trend::default() }
            }
            Err(error) => return Err(error).with_context(|| format!("cannot read {}", file.display())),
        };
        ensure!(
            trend.scenario == name,
            "{} remembers campaigns with the arguments {:?}: give each kind a folder of its own",
            folder.display(),
            trend.scenario
        );
        fs::create_dir_all(folder.join(CASES))
            .with_context(|| format!("cannot create {}", folder.display()))?;
        Ok(CampaignState { folder: folder.to_owned(), trend })
    }

    /// The seed that no campaign has run yet.
    pub fn next_seed(&self) -> u64 {
        self.trend.next_seed
    }

    /// Where the page is.
    pub fn page(&self) -> PathBuf {
        self.folder.join(PAGE)
    }

    /// Runs every known case again, the newest first. Whoever deletes its file forgets a case.
    ///
    /// # Errors
    /// If a case cannot be read, or what came of them cannot be saved.
    pub fn replay(&mut self, options: &SweepOptions) -> anyhow::Result<Vec<Replayed>> {
        let folder = self.folder.join(CASES);
        self.look_into(&folder, &options.build.commit)?;
        let (mut replayed, mut places, mut tasks) = (Vec::new(), Vec::new(), Vec::new());
        for (place, case) in self.trend.cases.iter_mut().enumerate().rev() {
            let file = folder.join(&case.file);
            match read(&file)? {
                Some(plan) => {
                    tasks.push(task(options, plan, &file));
                    places.push(place);
                }
                None => {
                    let news = case.became(CaseState::Outdated, &options.build.commit);
                    replayed.push(Replayed { file, news, result: None });
                }
            }
        }
        for (number, result) in run_all(options, &tasks) {
            let case = &mut self.trend.cases[places[number]];
            let holds = result.verdict == SeedVerdict::Held;
            let state = if holds { CaseState::Fixed } else { CaseState::Fails };
            let news = case.became(state, &options.build.commit);
            replayed.push(Replayed { file: folder.join(&case.file), news, result: Some(result) });
        }
        self.save()?;
        Ok(replayed)
    }

    /// The files are the cases, whatever the figures say: these may be lost, or older than a campaign that died.
    fn look_into(&mut self, folder: &Path, commit: &str) -> anyhow::Result<()> {
        let cannot = || format!("cannot read {}", folder.display());
        let mut files: BTreeSet<String> = BTreeSet::new();
        for entry in fs::read_dir(folder).with_context(cannot)? {
            let name = entry.with_context(cannot)?.file_name().into_string().ok();
            files.extend(name.filter(|name| name.ends_with(".toml")));
        }
        self.trend.cases.retain(|case| files.remove(&case.file));
        for file in files {
            let seed = read(&folder.join(&file))?.map_or(0, |plan| plan.seed);
            let reason = "nobody wrote down why".to_owned();
            let (found, since, state) = (commit.to_owned(), commit.to_owned(), CaseState::Outdated);
            self.trend.cases.push(KnownCase { file, seed, reason, found, state, since, bisection: None });
        }
        Ok(())
    }

    /// Keeps what a campaign has found.
    ///
    /// # Errors
    /// If it cannot be saved.
    pub fn add(&mut self, report: &Report, scenario: &Scenario) -> anyhow::Result<()> {
        for (case, result) in self.trend.add(report) {
            let Some(plan) = plan_of(result, scenario) else { continue };
            let file = self.folder.join(CASES).join(&case.file);
            // Half a case would pass for one that cannot be run any more.
            let new = file.with_extension("new");
            artifacts::write_case(&new, &plan, result, &report.build)
                .and_then(|()| fs::rename(&new, &file))
                .with_context(|| format!("cannot write {}", file.display()))?;
        }
        self.save()
    }

    /// Looks for the commits that made cases fail, and calls `told` with each step. A search that cannot be carried out
    /// is left to the next campaign.
    ///
    /// # Errors
    /// If a result cannot be saved.
    pub fn bisect(&mut self, options: &SweepOptions, told: impl Fn(&str)) -> anyhow::Result<()> {
        for (place, good) in self.trend.to_bisect() {
            if options.cancel.load(Ordering::Relaxed) {
                break;
            }
            let folder = std::path::absolute(self.folder.join(BISECT))?;
            let case = &mut self.trend.cases[place];
            let (file, tree) = (self.folder.join(CASES).join(&case.file), folder.join("tree"));
            let mut log = fs::create_dir_all(&folder)
                .and_then(|()| fs::File::create(folder.join(&case.file).with_extension("log")))
                .with_context(|| format!("cannot write to {}", folder.display()))?;
            told(&format!("bisecting {} between {good} and {}", file.display(), case.since));
            let source = Path::new(env!("CARGO_MANIFEST_DIR"));
            let found = bisect(source, &tree, (good.as_str(), case.since.as_str()), |commit| {
                told(&format!("  building {commit}"));
                writeln!(log, "== {commit}")?;
                probe(options, &tree, &file, &log)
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
        let figures = serde_json::to_vec_pretty(&self.trend)?;
        for (name, bytes) in
            [(FIGURES, figures), (PAGE, reports::html::trend::page(&self.trend).into_bytes())]
        {
            let (path, new) = (self.folder.join(name), self.folder.join(format!("{name}.new")));
            // Whoever is interrupted here still has what was there before.
            fs::write(&new, bytes)
                .and_then(|()| fs::rename(&new, &path))
                .with_context(|| format!("cannot write {}", path.display()))?;
        }
        Ok(())
    }
}

/// The plan of a case file; `None` if it means nothing to this program.
fn read(file: &Path) -> anyhow::Result<Option<Plan>> {
    let text = fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    Ok(Plan::from_toml(&text).ok().filter(|plan| Knobs::of(plan).is_ok()))
}

fn task(options: &SweepOptions, plan: Plan, file: &Path) -> Task {
    Task {
        replay: replay_case_line(file, &options.build),
        plan,
        timeline: false,
        continued: None,
        // Its file says all that is needed, and new seeds leave theirs there.
        artifacts: None,
        build: options.build.clone(),
    }
}

/// The plan that failed. A varied one is only in the file that it left.
fn plan_of(result: &SeedResult, scenario: &Scenario) -> Option<Plan> {
    if scenario.strategy != Strategy::Guided {
        return Some(scenario.plan(result.seed));
    }
    result.artifacts.iter().find_map(|file| read(Path::new(file)).ok().flatten())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::build_info;
    use crate::campaign::Workers;
    use std::sync::Arc;

    #[test]
    fn files_are_cases_whatever_the_figures_say() {
        let folder = tempfile::tempdir().unwrap();
        let scenario = Scenario::named("storm").unwrap();
        let options = SweepOptions {
            scenario,
            first_seed: 0,
            seeds: 1,
            shard: None,
            lasts: None,
            jobs: 1,
            workers: Workers::Threads,
            artifacts: None,
            cancel: Arc::default(),
            build: build_info::current(),
        };
        let mut memory = CampaignState::open(folder.path(), &scenario).unwrap();
        assert!(memory.replay(&options).unwrap().is_empty());
        let cases = folder.path().join(CASES);
        // No plan of today: so nothing is run here.
        fs::write(cases.join("lost.toml"), "seed = 'x'").unwrap();
        let replayed = memory.replay(&options).unwrap();
        assert_eq!(replayed.len(), 1);
        assert!(replayed[0].file.ends_with("lost.toml") && replayed[0].result.is_none());
        fs::remove_file(cases.join("lost.toml")).unwrap();
        assert!(memory.replay(&options).unwrap().is_empty(), "it is forgotten");
        // What cannot be read may be a case that fails.
        fs::create_dir(cases.join("folder.toml")).unwrap();
        let error = memory.replay(&options).map(drop).unwrap_err();
        assert!(error.to_string().contains("folder.toml"), "{error:#}");
    }
}
