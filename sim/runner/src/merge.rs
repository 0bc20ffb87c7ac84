//! `merge`: one report from the shards of a campaign.

use crate::report_files::{finish_after, read, read_score};
use crate::stale::remove_derived;
use clap::Args;
use reports::model::{Report, SeedResult};
use reports::shards::{self, KEPT_SEEDS};
use reports::verdict::Verdict;
use seedstorm_console::eprintln;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

#[cfg(feature = "sim-rt")]
pub(crate) const EXAMPLES: &str = "\
  storm sweep --seeds 10000 --shard 1/2 --out one      on one machine
  storm sweep --seeds 10000 --shard 2/2 --out two      on another one
  storm merge one/report.json two/report.json          where both files are

All shards run the same program with the same arguments, except for --shard and --out. The files of
failing seeds are copied from the directory `failures` beside each report.

Exit codes: those of one sweep over all seeds; 2 if a shard is missing or does not belong.";

/// The flags of `merge`.
#[derive(Args, Debug)]
pub struct MergeCommand {
    /// The report.json of every shard, in any order.
    #[arg(required = true)]
    pub reports: Vec<PathBuf>,
    /// The report.json of an earlier run: the summary says what changed since then.
    #[arg(long, value_name = "FILE")]
    pub baseline: Option<PathBuf>,
    /// The mutants.json of `mutants`: the summary shows its detection score.
    #[arg(long, value_name = "FILE")]
    pub score: Option<PathBuf>,
    /// The directory for the report.
    #[arg(long, value_name = "DIR", default_value = "reports/out")]
    pub out: PathBuf,
}

impl MergeCommand {
    /// Merges the reports, writes and shows the result, and returns its exit code.
    ///
    /// # Errors
    /// If a file cannot be read, or the shards do not belong together.
    pub fn run(&self) -> anyhow::Result<u8> {
        let before = self.baseline.as_deref().map(read).transpose()?;
        let score = self.score.as_deref().map(read_score).transpose()?;
        let (report, is_copied) = self.merged()?;
        let mut report = report.with_score(score);
        report.compare_costs(before.as_ref());
        let has_all = finish_after(&report, &self.out, before.as_ref(), !is_copied);
        Ok(Verdict::of(&report).exit_code_after(!has_all))
    }

    /// One report, with its failures' files in `--out`; false if some of them could not be copied.
    fn merged(&self) -> anyhow::Result<(Report, bool)> {
        let (mut parts, mut origins, mut of_cases) = (Vec::new(), BTreeMap::new(), BTreeMap::new());
        for path in &self.reports {
            let part = read(path)?;
            let seeds = part.simulation.iter().flat_map(|simulation| &simulation.seeds);
            origins.extend(seeds.filter(|seed| !seed.artifacts.is_empty()).map(|seed| (seed.seed, path)));
            of_cases
                .extend(part.simulation.iter().flat_map(|it| it.record().cases).map(|it| (it.file, path)));
            parts.push((path.display().to_string(), part));
        }
        let mut report = shards::merge(parts, KEPT_SEEDS)?;
        let mut has_all = true;
        let mut copy = |seed: &mut SeedResult, origin: &Path, below: PathBuf| {
            let directory = Path::new("failures").join(below).join(format!("seed-{}", seed.seed));
            let (from, to) = (origin.with_file_name(&directory), self.out.join(&directory));
            if let Err(error) = gather(seed, &from, &to) {
                eprintln!("error: cannot copy {} to {}: {error}", from.display(), to.display());
                has_all = false;
            }
        };
        if let Some(simulation) = &mut report.simulation {
            for seed in &mut simulation.seeds {
                origins.get(&seed.seed).into_iter().for_each(|origin| copy(seed, origin, PathBuf::new()));
            }
            simulation.amend(|record| {
                for case in &mut record.cases {
                    let Some((seed, origin)) = case.result.as_mut().zip(of_cases.get(&case.file)) else {
                        continue;
                    };
                    let below =
                        seed.artifacts.first().and_then(|it| Path::new(it).ancestors().nth(2)?.file_name());
                    below.map(PathBuf::from).into_iter().for_each(|below| copy(seed, origin, below));
                }
            });
        }
        Ok((report, has_all))
    }
}

/// Copies the files of a failing seed, if they came with its report, and makes its result name the copies.
fn gather(seed: &mut SeedResult, from: &Path, to: &Path) -> io::Result<()> {
    if !from.is_dir() {
        return Ok(());
    }
    fs::create_dir_all(to)?;
    // A file that is copied onto itself is emptied.
    if fs::canonicalize(from)? != fs::canonicalize(to)? {
        remove_derived(to);
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            if entry.path().is_file() {
                fs::copy(entry.path(), to.join(entry.file_name()))?;
            }
        }
    }
    let mut story = seed.story();
    for path in &mut seed.artifacts {
        let name = Path::new(path.as_str()).file_name().filter(|name| from.join(name).is_file());
        let Some(copy) = name.map(|name| to.join(name).display().to_string()) else { continue };
        if let Some(case) = &mut seed.smallest {
            case.replay = replace_path(&case.replay, path, &copy);
            case.explain = replace_path(&case.explain, path, &copy);
        }
        seed.replay = replace_path(&seed.replay, path, &copy);
        if let Some(page) = story.as_mut().and_then(|story| story.page.as_mut()).filter(|page| *page == path)
        {
            page.clone_from(&copy);
        }
        *path = copy;
    }
    story.iter().for_each(|story| seed.set_story(story));
    Ok(())
}

/// A path as commands have it. Reports of the first release have it unquoted.
fn replace_path(command: &str, from: &str, to: &str) -> String {
    let quoted = |path| shlex::try_quote(path).unwrap_or_default();
    let written = if command.contains(&*quoted(from)) { quoted(from) } else { from.into() };
    command.replace(&*written, &quoted(to))
}

#[cfg(test)]
mod tests {
    use super::*;
    use reports::model::{
        BuildInfo, SCHEMA_VERSION, SeedVerdict, SimulationReport, SmallestCase, ViolationReport,
    };
    use reports::shards::Shard;

    const FILES: [&str; 2] = ["smallest.toml", "timeline.html"];

    fn write(report: &Report, out: &Path) -> anyhow::Result<()> {
        fs::create_dir_all(out)?;
        crate::report_files::write_json(report, &out.join("report.json"))
    }

    #[test]
    fn a_moved_path_stays_one_word() {
        assert_eq!(
            replace_path("storm replay a/c.toml --dirty", "a/c.toml", "b c"),
            "storm replay 'b c' --dirty"
        );
        for command in ["storm replay 'a b'", "storm replay a b"] {
            assert_eq!(replace_path(command, "a b", "c"), "storm replay c");
        }
    }

    /// One of two shards. Its only seed has failed, on a machine where `--out` was `out`.
    fn shard(number: u64) -> Report {
        let seed = number - 1;
        let artifacts = FILES.map(|name| format!("out/failures/seed-{seed}/{name}")).to_vec();
        let smallest = SmallestCase {
            replay: format!("storm replay {}", artifacts[0]),
            explain: format!("storm explain {}", artifacts[0]),
            ..SmallestCase::default()
        };
        let judge = format!("judge-{seed}");
        let result = SeedResult {
            seed,
            verdict: SeedVerdict::Violated,
            violations: vec![ViolationReport { judge: judge.clone(), ..ViolationReport::default() }],
            law: judge,
            smallest: Some(smallest),
            artifacts,
            ..SeedResult::default()
        };
        let simulation = Some(SimulationReport {
            seeds_requested: 1,
            seeds: vec![result],
            shard: Some(Shard { number, of: 2, seeds: Some(2) }),
            ..SimulationReport::default()
        });
        let build = BuildInfo { commit: "4f0c2d9".into(), ..BuildInfo::default() };
        Report { schema_version: SCHEMA_VERSION, build, simulation, ..Report::default() }
    }

    #[test]
    fn files_of_failures_are_copied_and_only_those_are_linked() {
        let directory = tempfile::tempdir().unwrap();
        let [one, two, merged] = ["one", "two", "merged"].map(|name| directory.path().join(name));
        write(&shard(1), &one).unwrap();
        // This one has come without its files.
        write(&shard(2), &two).unwrap();
        let (left, stale) = (one.join("failures/seed-0"), merged.join("failures/seed-0/explained.html"));
        fs::create_dir_all(&left).unwrap();
        for name in FILES {
            fs::write(left.join(name), name).unwrap();
        }
        fs::create_dir_all(stale.parent().unwrap()).unwrap();
        fs::write(&stale, "another bug").unwrap();
        // The second time, the files are in their place already.
        for out in [&merged, &one] {
            let reports = vec![one.join("report.json"), two.join("report.json")];
            let merge = MergeCommand { reports, baseline: None, score: None, out: out.clone() };
            let (report, has_all) = merge.merged().unwrap();
            assert!(has_all);
            crate::report_files::write(&report, out, None).unwrap();
            let read = |name: &str| fs::read_to_string(out.join(name)).unwrap();
            assert_eq!(read("failures/seed-0/timeline.html"), "timeline.html");
            let page = read("index.html");
            assert!(page.contains(r#"href="failures/seed-0/timeline.html""#));
            assert!(page.contains("seed-1/timeline.html") && !page.contains(r#"href="failures/seed-1/"#));
            let (case, summary) = (out.join("failures/seed-0/smallest.toml"), read("summary.md"));
            assert!(
                summary.contains(&format!("saved: {}/", out.join("failures/seed-0").display())),
                "{summary}"
            );
            for words in ["storm replay", "storm explain"] {
                assert!(summary.contains(&format!("{words} {}", case.display())), "{summary}");
            }
        }
        assert!(!stale.exists());
    }
}
