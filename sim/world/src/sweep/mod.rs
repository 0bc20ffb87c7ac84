//! Many seeds of a scenario, as many at a time as there are processors.

pub(crate) mod summary;

use crate::campaign::in_parallel_while;
use crate::evidence::Evidence;
use crate::nemesis::Counts;
use crate::run::{Run, run_confirmed};
use crate::stage::Stage;
use crate::stuck::Patience;
use crate::verdict::Verdict;
use parking_lot::Mutex;
use rt::sim::{Options, processors};
use rt::time::Instant;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;

/// What is left of many runs, in the order of their seeds.
#[derive(Clone, Debug, Default)]
pub struct Sweep {
    /// One for each seed.
    pub runs: Vec<Run>,
    replay: Option<String>,
    gaps: Vec<String>,
    /// Seeds that were left out because others were stuck.
    skipped: u64,
    /// The names of the scenario's coverage points.
    points: Vec<&'static str>,
}

/// Runs `scenario` with each of these seeds. See [`mod@crate::run`] for an example. It stops early if stuck seeds
/// take most of its time.
pub fn sweep<F, Fut, V>(seeds: Range<u64>, scenario: F) -> Sweep
where
    F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
    Fut: Future<Output = V>,
    V: Into<Verdict>,
{
    sweep_with(seeds, &Options::default(), scenario)
}

/// The same in a world with other latencies, disk delays or limits.
pub fn sweep_with<F, Fut, V>(seeds: Range<u64>, options: &Options, scenario: F) -> Sweep
where
    F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
    Fut: Future<Output = V>,
    V: Into<Verdict>,
{
    // Scenarios can be cloned, and not be used by several threads at once.
    let scenario = Mutex::new(scenario);
    let again = || scenario.lock().clone();
    let (patience, wanted) = (Patience::default(), seeds.end.saturating_sub(seeds.start));
    let run = |(): &mut (), seed| {
        let began = Instant::now();
        let ran = (!patience.is_over()).then(|| run_confirmed(seed, options, again))?;
        patience.note(ran.0.fault(), began.elapsed());
        Some(ran)
    };
    let (mut runs, mut evidence) = (Vec::new(), Evidence::default());
    let done = |(run, more)| {
        runs.push(run);
        evidence.add(more);
    };
    in_parallel_while(processors(), seeds, || (), run, done);
    Sweep::of(runs, &evidence, wanted == 1).out_of(wanted)
}

/// Runs `scenario` with one seed after the other until one does not hold; the last run is the one that did not.
///
/// ```
/// use seedstorm::{Stage, Verdict, hunt};
/// let odd = async |stage: Stage| if stage.seed() < 7 { Ok(()) } else { Err(format!("{}", stage.seed())) };
/// let found = hunt(0..1000, odd);
/// assert_eq!((found.runs.len(), found.failures().count()), (8, 1));
/// assert!(hunt(0..7, odd).held());
/// ```
pub fn hunt<F, Fut, V>(seeds: Range<u64>, scenario: F) -> Sweep
where
    F: FnOnce(Stage) -> Fut + Clone + Send + 'static,
    Fut: Future<Output = V>,
    V: Into<Verdict>,
{
    let (mut runs, mut evidence) = (Vec::<Run>::new(), Evidence::default());
    for seed in seeds {
        let (run, more) = run_confirmed(seed, &Options::default(), || scenario.clone());
        runs.push(run);
        evidence.add(more);
        if runs.last().is_some_and(|run| run.verdict != Verdict::Held) {
            break;
        }
    }
    let is_replay = runs.len() == 1;
    Sweep::of(runs, &evidence, is_replay)
}

impl From<Run> for Sweep {
    fn from(run: Run) -> Self {
        Sweep::of(vec![run], &Evidence::default(), true)
    }
}

impl Sweep {
    /// These runs, in the order of their seeds. A replay may be of a quiet seed, and needs no evidence.
    pub(crate) fn of(mut runs: Vec<Run>, evidence: &Evidence, is_replay: bool) -> Self {
        runs.sort_by_key(|run| run.seed);
        let needs_evidence = !is_replay && runs.iter().all(|run| run.verdict == Verdict::Held);
        let gaps = if needs_evidence { evidence.gaps() } else { Vec::new() };
        let sweep = Sweep {
            runs,
            replay: None,
            gaps,
            skipped: 0,
            points: evidence.points().iter().map(|site| site.name()).collect(),
        };
        summary::publish(&sweep);
        sweep
    }

    /// Says how many seeds were asked for.
    pub(crate) fn out_of(self, wanted: u64) -> Self {
        Sweep { skipped: wanted.saturating_sub(self.runs.len() as u64), ..self }
    }

    /// Says how a seed is run again: the command line, with `{seed}` where the seed stands. Failing runs are
    /// then shown with it.
    pub fn replayed_by(mut self, command: &str) -> Self {
        self.replay = Some(command.to_owned());
        self
    }

    /// True if every run held, and the sweep has no [gaps](Sweep::gaps).
    pub fn held(&self) -> bool {
        self.failures().next().is_none() && self.gaps.is_empty()
    }

    /// The runs that did not hold.
    pub fn failures(&self) -> impl Iterator<Item = &Run> {
        self.runs.iter().filter(|run| run.verdict != Verdict::Held)
    }

    /// Exit code for a program: 0 if all held, 1 if a law was broken, 2 if it is inconclusive.
    pub fn exit_code(&self) -> u8 {
        let violated = |run: &Run| matches!(run.verdict, Verdict::Violated(_));
        if self.held() {
            0
        } else if self.failures().any(violated) {
            1
        } else {
            2
        }
    }

    /// All faults by kind. One that fired and never bit has shown nothing.
    pub fn faults(&self) -> BTreeMap<&'static str, Counts> {
        let mut all: BTreeMap<&'static str, Counts> = BTreeMap::new();
        for (kind, counts) in self.runs.iter().flat_map(|run| &run.faults.counts) {
            let sum = all.entry(kind).or_default();
            sum.armed += counts.armed;
            sum.fired += counts.fired;
            sum.bit += counts.bit;
        }
        all
    }
}

impl Sweep {
    /// The scenario's coverage points (`rt::sometimes!`, `rt::reachable!`) that no run has reached: what they stand for
    /// was not tested. Those of other tests in the same binary are left out.
    pub fn unreached(&self) -> Vec<&'static str> {
        let met: BTreeSet<&str> =
            self.runs.iter().flat_map(|run| run.reached.keys().map(String::as_str)).collect();
        self.points.iter().copied().filter(|name| !met.contains(name)).collect()
    }

    /// Why it is inconclusive although every seed passed: faults were asked for and none took effect, or no operation
    /// of a checked history succeeded. [`Stage::allow_no_faults`] and [`Stage::allow_no_success`] opt out. A sweep of a
    /// single seed is taken for a replay, and has no gaps.
    ///
    /// ```
    /// use seedstorm::prelude::*;
    /// let forgetful = sweep(0..5, async |stage: Stage| drop(stage.with_faults("crash".parse().unwrap())));
    /// assert!(!forgetful.held() && forgetful.gaps()[0].contains("inject_faults"));
    /// ```
    pub fn gaps(&self) -> &[String] {
        &self.gaps
    }
}

/// Failing runs first, then a line for all.
impl fmt::Display for Sweep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        /// Failing runs that are shown; the first ones tell the story.
        const SHOWN: usize = 5;
        for run in self.failures().take(SHOWN) {
            writeln!(f, "{run}")?;
            if let Some(command) = &self.replay {
                writeln!(f, "  replay: {}", command.replace("{seed}", &run.seed.to_string()))?;
            }
        }
        let (all, failed) = (self.runs.len(), self.failures().count());
        let simulated: f64 = self.runs.iter().map(|run| run.simulated.as_secs_f64()).sum();
        if failed > SHOWN {
            writeln!(f, "only the first {SHOWN} failures are shown")?;
        }
        match failed {
            0 if self.gaps.is_empty() => write!(f, "all {all} seeds passed")?,
            0 => write!(f, "INCONCLUSIVE: none of {all} seeds failed, but they show nothing")?,
            _ => write!(f, "{failed} of {all} seeds failed")?,
        }
        write!(f, "; {simulated:.0} simulated seconds")?;
        if self.skipped > 0 {
            write!(f, "\n  stopped early because runs did not end: {} seeds were not run", self.skipped)?;
        }
        self.gaps.iter().try_for_each(|gap| write!(f, "\n  {gap}"))?;
        let faults = self.faults();
        if faults.is_empty() && self.runs.iter().all(Run::is_known) {
            write!(f, "\n  no faults were injected")?;
        }
        for (kind, counts) in faults {
            write!(f, "\n  {kind}: injected {}, took effect {}", counts.fired, counts.bit)?;
        }
        self.unreached().iter().try_for_each(|state| write!(f, "\n  never reached: {state}"))
    }
}
