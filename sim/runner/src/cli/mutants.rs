//! `mutants`.

use super::seeds::shard;
use crate::mutants::{MutantOptions, hunt, workspace_root};
use crate::report_files::{put, read_mutants};
use anyhow::{Context, bail, ensure};
use clap::Args;
use reports::mutants::MutantReport;
use seedstorm::Strategy;
use seedstorm::campaign::Limits;
use seedstorm::mutants::Mutant;
use seedstorm::scenario::{Program, Target};
use seedstorm_console::{CancelToken, eprintln, print};
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

#[derive(Args)]
pub(super) struct Mutants {
    /// The directory of patches.
    #[arg(long, value_name = "DIR", default_value = "tests/mutants")]
    patches: PathBuf,
    /// Only these.
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// Only a part of them: 2/7 is the second of seven.
    #[arg(long, value_parser = shard)]
    shard: Option<(usize, usize)>,
    /// How plans are chosen: random, swarm or guided. Each bug is hunted with all that are named.
    #[arg(long, value_delimiter = ',', default_value = "swarm", value_parser = Strategy::from_str)]
    strategy: Vec<Strategy>,
    /// Wall time for the seeds of each bug and strategy; a test takes as long as it takes.
    #[arg(long, default_value = "60s", value_parser = humantime::parse_duration)]
    budget: Duration,
    /// Campaigns for each, from different first seeds, as far as its time allows.
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u64).range(1..))]
    campaigns: u64,
    /// Wall time to look for the smallest case of each bug that is found [default: no search].
    #[arg(long, value_parser = humantime::parse_duration)]
    shrink: Option<Duration>,
    /// Wall time to explain each smallest case.
    #[arg(long, requires = "shrink", value_parser = humantime::parse_duration)]
    explain: Option<Duration>,
    /// Seeds of each scenario that have to pass without any bug.
    #[arg(long, default_value_t = 30)]
    control_seeds: u64,
    /// An earlier mutants.json: what it has found has to be found again.
    #[arg(long)]
    baseline: Option<PathBuf>,
    /// The directory for mutants.html, mutants.json and mutants.md.
    #[arg(long, value_name = "DIR", default_value = "reports/out")]
    out: PathBuf,
}

impl Mutants {
    pub(super) fn run(self, program: &Program) -> anyhow::Result<u8> {
        let mut dormant = Mutant::read_all(&self.patches)?;
        let mutants = self.chosen(dormant.clone())?;
        let before = self.baseline.as_deref().map(read_mutants).transpose()?;
        if let Some(name) = before.as_ref().and_then(|before| gone(before, &dormant)) {
            let directory = self.patches.display();
            bail!(
                "the baseline has found {name}, and there is no {name}.patch in {directory}: renew the baseline"
            );
        }
        dormant.retain(|mutant| mutant.is_switch() && !mutants.contains(mutant));
        let options = MutantOptions {
            source: workspace_root(program)?,
            target: target(program)?,
            mutants,
            dormant,
            strategies: self.strategy.clone(),
            budget: self.budget,
            campaigns: self.campaigns,
            shrink: self.shrink,
            explain: self.explain,
            control_seeds: self.control_seeds,
            jobs: std::thread::available_parallelism().map_or(1, std::num::NonZero::get),
            limits: Limits::default(),
            cancel: CancelToken::on_ctrl_c().flag(),
            build: program.build_info(),
        };
        let report = hunt(program, &options, |line| eprintln!("{line}"))?;
        self.write(&report)?;
        print!("{}", report.to_markdown());
        let lost = before.as_ref().map(|before| report.lost_since(before)).unwrap_or_default();
        if !lost.is_empty() {
            eprintln!("no longer found: {}", lost.join(", "));
        }
        let left = options.mutants.len().saturating_sub(report.mutants.len());
        if left > 0 {
            eprintln!("ended early: {left} of {} were not hunted", options.mutants.len());
        }
        Ok(exit_code(&report, !lost.is_empty(), left > 0))
    }

    fn chosen(&self, all: Vec<Mutant>) -> anyhow::Result<Vec<Mutant>> {
        for name in &self.only {
            ensure!(
                all.iter().any(|mutant| mutant.name == *name),
                "there is no {name}.patch in {}",
                self.patches.display()
            );
        }
        let (one, of) = self.shard.unwrap_or((1, 1));
        let is_chosen = |(index, mutant): &(usize, Mutant)| {
            index % of == one - 1 && (self.only.is_empty() || self.only.contains(&mutant.name))
        };
        let chosen: Vec<Mutant> =
            all.into_iter().enumerate().filter(is_chosen).map(|(_, mutant)| mutant).collect();
        ensure!(!chosen.is_empty(), "there is no patch to try in {}", self.patches.display());
        Ok(chosen)
    }

    fn write(&self, report: &MutantReport) -> anyhow::Result<()> {
        std::fs::create_dir_all(&self.out)
            .with_context(|| format!("cannot create {}", self.out.display()))?;
        let json = serde_json::to_vec_pretty(report)?;
        let forms = [
            ("mutants.html", reports::html::score::page(report).into_bytes()),
            ("mutants.json", json),
            ("mutants.md", report.to_markdown().into_bytes()),
        ];
        forms.into_iter().try_for_each(|(name, bytes)| put(&self.out.join(name), &bytes))
    }
}

/// A bug that was found before, and whose patch is not there any more: nobody would miss it.
fn gone<'a>(before: &'a MutantReport, patches: &[Mutant]) -> Option<&'a str> {
    let mut found = before.mutants.iter().filter(|old| old.is_found()).map(|old| old.name.as_str());
    found.find(|name| patches.iter().all(|mutant| mutant.name != *name))
}

/// Bugs that were not hunted may no longer be found, so a part is no success.
fn exit_code(report: &MutantReport, has_lost: bool, is_part: bool) -> u8 {
    let cried_wolf = report.control.as_ref().is_some_and(|control| control.found_by.is_some());
    match (cried_wolf || has_lost, is_part) {
        (true, _) => 1,
        (false, true) => 2,
        (false, false) => 0,
    }
}

/// The target directory that this program lies in.
fn target(program: &Program) -> anyhow::Result<PathBuf> {
    let binary = std::env::current_exe().context("this program does not know where it is")?;
    let depth = if matches!(program.target, Target::Example(_)) { 3 } else { 2 };
    Ok(binary.ancestors().nth(depth).context("this program is not in a target directory")?.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use reports::mutants::{MutantCampaign, MutantScore};

    #[test]
    fn a_bug_of_the_baseline_cannot_be_dropped_in_silence() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(
            directory.path().join("canary.patch"),
            "bug: b\nseen: s\njudge: always\nscenario: idle\n",
        )
        .unwrap();
        let patches = Mutant::read_all(directory.path()).unwrap();
        let found = |name: &str| {
            let campaign = MutantCampaign { found_by: Some("always".into()), ..MutantCampaign::default() };
            MutantScore { name: name.into(), campaigns: vec![campaign], ..MutantScore::default() }
        };
        let mut before = MutantReport { mutants: vec![found("canary")], ..MutantReport::default() };
        assert_eq!(gone(&before, &patches), None);
        before.mutants.push(found("deleted"));
        assert_eq!(gone(&before, &patches), Some("deleted"));
    }

    #[test]
    fn a_hunt_that_was_ended_early_is_no_success() {
        let quiet = MutantReport { control: Some(MutantCampaign::default()), ..MutantReport::default() };
        assert_eq!(exit_code(&quiet, false, false), 0);
        assert_eq!(exit_code(&quiet, false, true), 2);
        assert_eq!(exit_code(&quiet, true, true), 1);
        let found_by = Some("durability".to_owned());
        let control = Some(MutantCampaign { found_by, ..MutantCampaign::default() });
        assert_eq!(exit_code(&MutantReport { control, ..quiet }, false, true), 1, "a false alarm");
    }
}
