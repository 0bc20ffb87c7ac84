//! `storm sweep --shard` and `storm merge`: one campaign on several machines.

use crate::campaign::sweep::{KEPT_SEEDS, SweepOptions};
use crate::job;
use anyhow::{Context, ensure};
use clap::Args;
use reports::model::{Report, SeedResult};
use reports::shards::{self, Shard};
use reports::verdict::Verdict;
use seedstorm::Strategy;
use server::eprintln;
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

pub(super) const EXAMPLES: &str = "\
Examples:
  cargo storm sweep --seeds 10000 --shard 1/2 --out one      on one machine
  cargo storm sweep --seeds 10000 --shard 2/2 --out two      on another one
  cargo storm merge one/report.json two/report.json          where both files are
  cargo storm merge shards/*/report.json --baseline main.json --out merged

All shards run the same program with the same arguments, but for --shard and --out. The files of failing seeds
are copied from the folder `failures` beside each report.

Exit codes: as of one sweep over all seeds; 2 if a shard is missing or does not belong to the others.";

#[derive(Args)]
pub(super) struct Merge {
    /// The report.json of every shard, in any order.
    #[arg(required = true)]
    reports: Vec<PathBuf>,
    /// The report.json of an earlier run: the summary says what changed since then.
    #[arg(long)]
    baseline: Option<PathBuf>,
    /// The mutants.json of `storm mutants`: the summary shows its detection score.
    #[arg(long, value_name = "FILE")]
    score: Option<PathBuf>,
    /// Folder for the report.
    #[arg(long, default_value = "reports/out")]
    out: PathBuf,
}

impl Merge {
    pub(super) fn run(&self) -> anyhow::Result<ExitCode> {
        let before = self.baseline.as_deref().map(job::read).transpose()?;
        let score = self.score.as_deref().map(job::read_score).transpose()?;
        let (report, is_copied) = self.merged()?;
        let report = report.with_score(score);
        let is_written = job::finish(&report, &self.out, before.as_ref());
        Ok(ExitCode::from(Verdict::of(&report).exit_code_after(!(is_copied && is_written))))
    }

    /// One report, with its failures' files in `--out`; false if some of them could not be copied.
    fn merged(&self) -> anyhow::Result<(Report, bool)> {
        let (mut parts, mut origins) = (Vec::new(), BTreeMap::new());
        for path in &self.reports {
            let part = job::read(path)?;
            let seeds = part.simulation.iter().flat_map(|simulation| &simulation.seeds);
            origins.extend(seeds.filter(|seed| !seed.artifacts.is_empty()).map(|seed| (seed.seed, path)));
            parts.push((path.display().to_string(), part));
        }
        let mut report = shards::merge(parts, KEPT_SEEDS)?;
        let mut has_all = true;
        for seed in report.simulation.iter_mut().flat_map(|simulation| &mut simulation.seeds) {
            let Some(origin) = origins.get(&seed.seed) else { continue };
            let folder = format!("failures/seed-{}", seed.seed);
            let (from, to) = (origin.with_file_name(&folder), self.out.join(&folder));
            if let Err(error) = gather(seed, &from, &to) {
                eprintln!("error: cannot copy {} to {}: {error}", from.display(), to.display());
                has_all = false;
            }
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
        // Those of an earlier campaign would pass for this one's; mostly there are none.
        for stale in ["smallest.toml", "explained.toml", "explained.html"] {
            let _ = fs::remove_file(to.join(stale));
        }
        for entry in fs::read_dir(from)? {
            let entry = entry?;
            if entry.path().is_file() {
                fs::copy(entry.path(), to.join(entry.file_name()))?;
            }
        }
    }
    for path in &mut seed.artifacts {
        let name = Path::new(path.as_str()).file_name().filter(|name| from.join(name).is_file());
        let Some(copy) = name.map(|name| to.join(name).display().to_string()) else { continue };
        if let Some(case) = &mut seed.smallest {
            case.replay = case.replay.replace(path.as_str(), &copy);
            case.explain = case.explain.replace(path.as_str(), &copy);
        }
        *path = copy;
    }
    Ok(())
}

/// Leaves of a campaign what `--shard` means; `goes_on`: for a time, whatever the number of seeds.
pub(super) fn cut(
    options: &mut SweepOptions,
    (number, of): (usize, usize),
    goes_on: bool,
) -> anyhow::Result<()> {
    ensure!(
        options.scenario.strategy != Strategy::Guided,
        "a guided campaign learns from all its runs and has no shards: give each machine a --first-seed of its own"
    );
    let seeds = (!goes_on).then_some(options.seeds);
    let shard = Shard { number: number as u64, of: of as u64, seeds };
    ensure!(
        seeds.is_none_or(|seeds| seeds >= shard.of),
        "{of} shards are too many for {} seeds: some would be empty",
        options.seeds
    );
    options.seeds = shard.share(options.seeds);
    options.shard = Some(shard);
    Ok(())
}

/// Leaves a shard's report where `storm merge` is told to find it.
pub(super) fn write(report: &Report, out: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(out).with_context(|| format!("cannot create {}", out.display()))?;
    let path = out.join("report.json");
    fs::write(&path, reports::json::to_bytes(report)?)
        .with_context(|| format!("cannot write {}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use reports::model::{
        BuildInfo, SCHEMA_VERSION, SeedVerdict, SimulationReport, SmallestCase, ViolationReport,
    };

    const FILES: [&str; 2] = ["smallest.toml", "timeline.html"];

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
        let folder = tempfile::tempdir().unwrap();
        let [one, two, merged] = ["one", "two", "merged"].map(|name| folder.path().join(name));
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
            let merge = Merge { reports, baseline: None, score: None, out: out.clone() };
            let (report, has_all) = merge.merged().unwrap();
            assert!(has_all);
            job::write(&report, out, None).unwrap();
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
