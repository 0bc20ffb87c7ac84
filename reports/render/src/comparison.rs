//! Is a load better or worse carried than in an earlier report, or is the difference noise?
//!
//! At every rate that both have, three figures rank all runs of both reports: p50, p99, and the cluster's processor time
//! of a request. The ranks of each run are added up. The sum over all new runs is then compared with that of every other
//! way to choose as many out of all runs: a permutation test of rank sums (O'Brien, 1984). It is one test, however many
//! figures there are, so that an unchanged cluster is called worse in one of twenty comparisons at most.

use crate::format::{NONE, clip, list, plural, rate};
use crate::model::{LatencySummary, LoadReport, LoadStep};
use crate::totals::{is_closed_loop, is_valid};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// How often an unchanged cluster may be called worse, and how often better.
const CHANCE: f64 = 0.05;
/// Less is noise, however often it is seen: machines differ by as much from day to day.
const LEAST_CHANGE: f64 = 0.03;
/// Most runs of both reports together: all ways to choose some of them are tried.
const MOST_RUNS: usize = 20;
/// A single figure counts as doubled or halved at most.
const LARGEST_FACTOR: f64 = 2.0;

/// A load beside that of an earlier report.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct LoadComparison {
    /// Where the earlier report came from.
    pub baseline: String,
    /// Runs there and here.
    pub runs: (u64, u64),
    /// What is to be made of it.
    pub change: LoadChange,
    /// By which share latencies and processor time are higher here, all together.
    pub higher: f64,
    /// The same by rate.
    pub rates: Vec<RateChange>,
    /// Intended latencies of the earlier report at the last of these rates, in its run with the median p99.
    #[serde(default)]
    pub baseline_latency: LatencySummary,
}

/// Whether a load is carried as it was.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LoadChange {
    /// Chance explains what is different.
    #[default]
    Noise,
    /// Better than before.
    Better,
    /// Worse than before.
    Worse,
}

/// By which shares the medians of all runs are higher at a rate; `None` where there is nothing to compare.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RateChange {
    /// Rate asked for.
    pub target_rps: f64,
    /// Median latency from the due time.
    pub p50: Option<f64>,
    /// Its 99th percentile.
    pub p99: Option<f64>,
    /// The cluster's processor time of a request.
    pub cpu: Option<f64>,
}

/// Steps by their rate in thousandths of a request a second; those of a rate are of one run each.
type Runs<'a> = BTreeMap<u64, Vec<&'a LoadStep>>;

fn runs(load: &LoadReport) -> Runs<'_> {
    let mut runs = Runs::new();
    for run in crate::repeats::runs(load) {
        let mut seen = BTreeSet::new();
        for step in run {
            let rate = (step.target_rps * 1e3).round() as u64;
            // Repeats at the knee are no runs of their own.
            if seen.insert(rate) || load.knees.is_empty() {
                runs.entry(rate).or_default().push(step);
            }
        }
    }
    runs
}

/// How many runs a report holds.
fn count(runs: &Runs<'_>) -> usize {
    runs.values().map(Vec::len).max().unwrap_or_default()
}

/// Can so many runs be compared with those of an earlier report at all?
///
/// # Errors
/// Why not, and what would do.
pub fn check(runs_now: usize, before: &LoadReport) -> Result<(), String> {
    let runs_before = count(&runs(before));
    let said = format!("{} in the baseline and {runs_now} now", plural(runs_before as u64, "run"));
    if runs_now + runs_before > MOST_RUNS {
        return Err(format!("{said} are too many; the limit is {MOST_RUNS} in total"));
    }
    let ways = choices(runs_now + runs_before, runs_now);
    if runs_before == 0 || runs_now == 0 || 1.0 / ways as f64 > CHANCE {
        return Err(format!("{said} are too few to tell a change from noise; run both with --repeat 3"));
    }
    Ok(())
}

/// Compares a load with that of an earlier report, which came from `baseline`.
///
/// # Errors
/// As [`check`], or if the two have no rate in common that could be offered in all runs.
pub fn compare(now: &LoadReport, before: &LoadReport, baseline: &str) -> Result<LoadComparison, String> {
    let (here, there) = (runs(now), runs(before));
    let (runs_now, runs_before) = (count(&here), count(&there));
    check(runs_now, before)?;
    let mut figures = Vec::new();
    let mut rates = Vec::new();
    let mut baseline_latency = LatencySummary::default();
    for (rate, steps) in here.iter().filter(|(_, steps)| steps.len() == runs_now) {
        let Some(earlier) = there.get(rate).filter(|steps| steps.len() == runs_before) else { continue };
        let all: Vec<&LoadStep> = steps.iter().chain(earlier).copied().collect();
        if !all.iter().all(|step| is_valid(step)) {
            continue;
        }
        let of_rate: [Option<Vec<f64>>; 3] =
            [p50, p99, cpu].map(|figure| all.iter().map(|step| figure(step)).collect());
        let change = |values: &Option<Vec<f64>>| {
            let (here, there) = values.as_ref()?.split_at(runs_now);
            Some(median(here) / median(there) - 1.0).filter(|change| change.is_finite())
        };
        let [p50, p99, cpu] = of_rate.each_ref().map(change);
        rates.push(RateChange { target_rps: *rate as f64 / 1e3, p50, p99, cpu });
        let mut by_p99 = earlier.clone();
        by_p99.sort_by_key(|step| step.intended.p99_us);
        baseline_latency = by_p99[runs_before / 2].intended.clone();
        figures.extend(of_rate.into_iter().flatten());
    }
    if figures.is_empty() {
        let name = |rate: &u64| {
            if *rate == 0 { "a closed loop".to_owned() } else { format!("{}/s", *rate as f64 / 1e3) }
        };
        let rates: Vec<String> = there.keys().map(name).collect();
        return Err(format!(
            "no rate is valid in every run of both reports; the baseline has {}",
            list(&rates, 8)
        ));
    }
    let higher = overall(&figures, runs_now);
    let (as_high, as_low) = chances(&rank_sums(&figures), runs_now);
    let change = if as_high <= CHANCE && higher >= LEAST_CHANGE {
        LoadChange::Worse
    } else if as_low <= CHANCE && higher <= -LEAST_CHANGE {
        LoadChange::Better
    } else {
        LoadChange::Noise
    };
    let runs = (runs_before as u64, runs_now as u64);
    Ok(LoadComparison { baseline: baseline.to_owned(), runs, change, higher, rates, baseline_latency })
}

fn p50(step: &LoadStep) -> Option<f64> {
    Some(if step.carried { step.intended.p50_us as f64 } else { f64::INFINITY })
}

fn p99(step: &LoadStep) -> Option<f64> {
    Some(if step.carried { step.intended.p99_us as f64 } else { f64::INFINITY })
}

/// `None` if the cluster was not in the generator's process.
fn cpu(step: &LoadStep) -> Option<f64> {
    let seconds = step.cluster_cpus? * step.duration_seconds;
    Some(if step.carried { seconds / step.ok.max(1) as f64 } else { f64::INFINITY })
}

fn median(values: &[f64]) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let half = sorted.len() / 2;
    if sorted.len() % 2 == 1 { sorted[half] } else { (sorted[half - 1] + sorted[half]) / 2.0 }
}

/// By which share all figures together are higher in the first `here` runs: the geometric mean.
fn overall(figures: &[Vec<f64>], here: usize) -> f64 {
    let factor = |values: &Vec<f64>| {
        let (here, there) = values.split_at(here);
        let factor = median(here) / median(there);
        // Both missed the rate.
        if factor.is_nan() { 1.0 } else { factor.clamp(1.0 / LARGEST_FACTOR, LARGEST_FACTOR) }
    };
    let sum: f64 = figures.iter().map(|values| factor(values).ln()).sum();
    (sum / figures.len() as f64).exp() - 1.0
}

/// By run, its ranks in all figures added up, twice so that ties are whole numbers.
fn rank_sums(figures: &[Vec<f64>]) -> Vec<u64> {
    let runs = figures.first().map_or(0, Vec::len);
    let rank = |values: &Vec<f64>, run: usize| {
        let below = values.iter().filter(|value| **value < values[run]).count();
        let equal = values.iter().filter(|value| **value == values[run]).count();
        (2 * below + equal + 1) as u64
    };
    (0..runs).map(|run| figures.iter().map(|values| rank(values, run)).sum()).collect()
}

/// In which share of all ways to choose `here` runs their sum is as high as that of the first ones, and as low.
fn chances(sums: &[u64], here: usize) -> (f64, f64) {
    let seen: u64 = sums[..here].iter().sum();
    let (mut all, mut high, mut low) = (0_u64, 0_u64, 0_u64);
    for chosen in 0_u32..1 << sums.len() {
        if chosen.count_ones() as usize != here {
            continue;
        }
        let sum: u64 = (0..sums.len()).filter(|run| (chosen >> run) & 1 == 1).map(|run| sums[run]).sum();
        all += 1;
        high += u64::from(sum >= seen);
        low += u64::from(sum <= seen);
    }
    (high as f64 / all as f64, low as f64 / all as f64)
}

/// Ways to choose `some` of `all`.
fn choices(all: usize, some: usize) -> u64 {
    (0..some as u64).fold(1, |ways, taken| ways * (all as u64 - taken) / (taken + 1))
}

impl LoadComparison {
    /// What is to be made of it, as a sentence.
    pub fn sentence(&self) -> String {
        let side = if self.higher < 0.0 { "lower" } else { "higher" };
        let cost = if self.rates.iter().any(|rate| rate.cpu.is_some()) { " and CPU time" } else { "" };
        let figures = format!("latencies{cost} are {:.0} % {side}", self.higher.abs() * 1e2);
        let (there, here) = self.runs;
        let (baseline, runs) = (&self.baseline, format!("{} against {there}", plural(here, "run")));
        match self.change {
            LoadChange::Worse => format!("Worse than {baseline}: {figures} overall ({runs})."),
            LoadChange::Better => format!("Better than {baseline}: {figures} overall ({runs})."),
            LoadChange::Noise => {
                format!("Compared with {baseline}, {figures}, which is within noise ({runs}).")
            }
        }
    }

    /// A line for each rate, below a heading.
    pub fn lines(&self) -> Vec<String> {
        let percent = |change: Option<f64>| change.map_or("-".to_owned(), |c| format!("{:+.0} %", c * 1e2));
        let line = |[rate, p50, p99, cpu]: [&str; 4]| format!("{rate:>9}{p50:>10}{p99:>10}{cpu:>16}");
        let heading =
            format!("{}  against {}", line(["target/s", "p50", "p99", "CPU/request"]), self.baseline);
        let lines = self.rates.iter().map(|change| {
            let [p50, p99, cpu] = [change.p50, change.p99, change.cpu].map(percent);
            let target =
                if is_closed_loop(change.target_rps) { NONE.to_owned() } else { rate(change.target_rps) };
            line([&target, &p50, &p99, &cpu])
        });
        [clip(&heading, 100)].into_iter().chain(lines).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs of two rates; each run's latencies are this many times the usual.
    fn load(factors: &[f64]) -> LoadReport {
        let step = |factor: f64, target_rps: f64| LoadStep {
            target_rps,
            duration_seconds: 10.0,
            ok: 1_000,
            carried: true,
            intended: LatencySummary {
                p50_us: (1_000.0 * factor) as u64,
                p99_us: (9_000.0 * factor) as u64,
                ..LatencySummary::default()
            },
            ..LoadStep::default()
        };
        let steps = factors.iter().flat_map(|factor| [step(*factor, 200.0), step(*factor, 500.0)]);
        LoadReport { steps: steps.collect(), ..LoadReport::default() }
    }

    fn change(now: &[f64], before: &[f64]) -> LoadChange {
        compare(&load(now), &load(before), "old.json").expect("comparable").change
    }

    #[test]
    fn only_what_every_run_shows_is_no_noise() {
        let before = [1.0, 1.02, 0.98];
        assert_eq!(change(&[1.2, 1.3, 1.1], &before), LoadChange::Worse);
        assert_eq!(change(&[0.8, 0.9, 0.7], &before), LoadChange::Better);
        assert_eq!(change(&[1.2, 1.3, 1.01], &before), LoadChange::Noise);
        assert_eq!(change(&before, &before), LoadChange::Noise);
        // Seen in every run, and too little to matter.
        assert_eq!(change(&[1.025, 1.025, 1.025], &before), LoadChange::Noise);
        // With more runs, one that falls out does not hide it.
        let before = [1.0, 1.02, 0.98, 1.01, 0.99];
        assert_eq!(change(&[1.2, 1.3, 1.1, 1.2, 1.005], &before), LoadChange::Worse);
    }

    /// Every way in which six different runs may fall on two sides is equally likely if nothing has changed.
    #[test]
    fn an_unchanged_cluster_is_called_worse_in_one_of_twenty_comparisons() {
        let runs = [1.0, 1.2, 1.4, 1.6, 1.8, 2.0];
        let (mut all, mut worse, mut better) = (0, 0, 0);
        for chosen in (0_u32..64).filter(|chosen| chosen.count_ones() == 3) {
            let side = |wanted: u32| -> Vec<f64> {
                (0..6).filter(|run| (chosen >> run) & 1 == wanted).map(|run| runs[run]).collect()
            };
            let change = change(&side(1), &side(0));
            all += 1;
            worse += u32::from(change == LoadChange::Worse);
            better += u32::from(change == LoadChange::Better);
        }
        assert_eq!((all, worse, better), (20, 1, 1));
    }

    #[test]
    fn a_rate_that_is_missed_is_worse_than_any_latency() {
        let before = load(&[1.0, 1.02, 0.98]);
        let mut now = load(&[0.97, 0.96, 0.95]);
        for step in &mut now.steps {
            step.carried = false;
        }
        let found = compare(&now, &before, "old.json").expect("comparable");
        assert_eq!(found.change, LoadChange::Worse);
        assert!((found.higher - 1.0).abs() < 1e-9, "{found:?}");
        // JSON knows no infinity.
        assert!(found.rates.iter().all(|rate| rate.p50.is_none() && rate.cpu.is_none()), "{found:?}");
        assert_eq!(compare(&now, &now, "old.json").expect("comparable").change, LoadChange::Noise);
    }

    #[test]
    fn what_cannot_be_compared_is_refused_with_what_would_do() {
        let refusal = |now: &LoadReport, before: &LoadReport| compare(now, before, "old.json").unwrap_err();
        let three = load(&[1.0; 3]);
        assert!(refusal(&load(&[1.0]), &load(&[1.0])).ends_with("run both with --repeat 3"));
        assert!(refusal(&three, &load(&[])).starts_with("0 runs in the baseline and 3 now"));
        assert!(refusal(&load(&[1.0; 18]), &three).contains("20 in total"));
        assert!(check(3, &three).is_ok() && check(2, &three).is_err() && check(1, &load(&[1.0; 19])).is_ok());
        let mut other = three.clone();
        other.steps.iter_mut().for_each(|step| step.target_rps += 1.0);
        assert!(refusal(&three, &other).ends_with("the baseline has 201/s, 501/s"));
    }

    #[test]
    fn a_comparison_is_told_in_words_and_lines() {
        let found =
            compare(&load(&[1.2, 1.3, 1.1]), &load(&[1.0, 1.02, 0.98]), "old.json").expect("comparable");
        let sentence = "Worse than old.json: latencies are 20 % higher overall (3 runs against 3).";
        assert_eq!(found.sentence(), sentence);
        assert_eq!(found.baseline_latency.p99_us, 9_000);
        let lines = found.lines();
        assert_eq!(lines[1].split_whitespace().collect::<Vec<_>>(), ["200", "+20", "%", "+20", "%", "-"]);
        assert_eq!(lines.len(), 3);
    }

    #[test]
    fn repeats_at_the_knee_are_no_runs() {
        let mut path = LoadReport { repeats_from: vec![2], ..load(&[1.0; 4]) };
        path.knees = crate::knee::knees(&path);
        assert_eq!(count(&runs(&path)), 2);
    }
}
