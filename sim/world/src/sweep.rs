//! Many seeds of a scenario, as many at a time as there are processors.

use crate::campaign::in_parallel;
use crate::nemesis::Counts;
use crate::run::{Run, run_with};
use crate::stage::Stage;
use crate::verdict::Verdict;
use parking_lot::Mutex;
use rt::sim::sites::Kind;
use rt::sim::{Options, processors};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Range;

/// What is left of many runs, in the order of their seeds.
#[derive(Clone, Debug, Default)]
pub struct Sweep {
    /// One for each seed.
    pub runs: Vec<Run>,
    replay: Option<String>,
}

/// Runs `scenario` with each of these seeds. See [`mod@crate::run`] for an example.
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
    let run = |(): &mut (), seed| run_with(seed, options.clone(), again());
    let mut runs = Vec::new();
    in_parallel(processors(), seeds, || (), run, |run| runs.push(run));
    Sweep::of(runs)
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
    let mut runs: Vec<Run> = Vec::new();
    for seed in seeds {
        runs.push(run_with(seed, Options::default(), scenario.clone()));
        if runs.last().is_some_and(|run| run.verdict != Verdict::Held) {
            break;
        }
    }
    Sweep::of(runs)
}

impl From<Run> for Sweep {
    fn from(run: Run) -> Self {
        Sweep::of(vec![run])
    }
}

impl Sweep {
    /// These runs, in the order of their seeds.
    pub(crate) fn of(mut runs: Vec<Run>) -> Self {
        runs.sort_by_key(|run| run.seed);
        Sweep { runs, replay: None }
    }

    /// Says how a seed is run again: the command line, with `{seed}` where the seed stands. Failing runs are
    /// then shown with it.
    pub fn replayed_by(mut self, command: &str) -> Self {
        self.replay = Some(command.to_owned());
        self
    }

    /// True if every run held.
    pub fn held(&self) -> bool {
        self.failures().next().is_none()
    }

    /// The runs that did not hold.
    pub fn failures(&self) -> impl Iterator<Item = &Run> {
        self.runs.iter().filter(|run| run.verdict != Verdict::Held)
    }

    /// Exit code for a program: 0 if all held, 1 if a law was broken, 2 if something could not be judged.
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
    /// States that `rt::sometimes!` and `rt::reachable!` wait for in this program, and that no run has met: what they
    /// stand for was not tested. Those of `rt` itself are its own tests' business.
    pub fn unreached(&self) -> Vec<&'static str> {
        let met: BTreeSet<&str> =
            self.runs.iter().flat_map(|run| run.reached.keys().map(String::as_str)).collect();
        let states = rt::sim::sites().into_iter();
        let states = states.filter(|site| matches!(site.kind(), Kind::Sometimes | Kind::Reachable));
        let states = states.filter(|site| !site.module().starts_with("rt::"));
        states.map(|site| site.name()).filter(|name| !met.contains(name)).collect()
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
            0 => write!(f, "all {all} seeds passed")?,
            _ => write!(f, "{failed} of {all} seeds failed")?,
        }
        write!(f, "; {simulated:.0} simulated seconds")?;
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
