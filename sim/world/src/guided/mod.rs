//! A campaign that learns: plans that met something rare are varied, the others are not.
//!
//! Most runs draw their plans as the swarm does, seed after seed. The others change a plan that is known to lead
//! somewhere: to a mark (`rt::sometimes!`, `rt::reachable!`) that few plans reach, to one that was reached more often
//! than ever, or to one under a kind of fault that had never bitten there. What becomes of a run is not looked at.
//!
//! Where runs tell which edges of the control flow they took, those count instead of the marks: a variation branches
//! from a run that was the first to take some edge, at the moment when it did.
//!
//! Plans come in generations. Each is made of what the generations before it have met, in the order of their plans: the
//! first seed decides the whole campaign, however many runs go on at a time and whichever ends first.
//!
//! ```
//! use seedstorm::draw::{DrawInput, FaultProfile};
//! use seedstorm::guided::{Guided, Met};
//! use seedstorm::stage::FaultSource;
//! use seedstorm::{Stage, Verdict, run_with};
//! use std::time::Duration;
//!
//! async fn scenario(stage: Stage) {
//!     for name in ["a", "b", "c"] {
//!         stage.machine(name, async || Ok::<(), std::io::Error>(()));
//!     }
//!     stage.inject_faults(Duration::from_secs(5)).await;
//! }
//!
//! let input = DrawInput {
//!     machines: ["a", "b", "c"].map(str::to_owned).to_vec(),
//!     clients: Vec::new(),
//!     selectors: Vec::new(),
//!     duration_ms: 5000,
//!     max_faults: 4,
//!     kinds: FaultProfile::Network.kinds(),
//! };
//! let mut campaign = Guided::new(input, 0);
//! for planned in campaign.next_generation() {
//!     let plan = &planned.plan;
//!     let faults = FaultSource::plan(plan.faults.clone());
//!     let under_faults = move |stage: Stage| scenario(stage.with_faults(faults));
//!     let run = run_with(plan.seed, plan.world.options(), under_faults);
//!     assert_eq!(run.verdict, Verdict::Held, "{}", plan.to_toml());
//!     campaign.learn(planned, &Met::from(&run));
//! }
//! ```

mod corpus;
mod frontier;
mod source;
#[cfg(test)]
mod tests;
mod vary;

use crate::plan::Plan;
pub use corpus::Met;
use corpus::{Corpus, Feature};
use frontier::Frontier;
use rt::sim::edges::Edge;
use rt::sim::rng::{Purpose, Rng};
pub use source::Source;
use std::sync::Arc;

/// One of so many plans is a variation in a young campaign. A bug that one seed in hundreds finds is found sooner by new
/// seeds than by variations, so these may delay it by a fifth at most.
const VARIED_EARLY: u64 = 6;
/// One of so many later on: what is still hidden then is too rare to wait for a seed that draws it.
const VARIED_LATER: u64 = 2;
/// Plans for which a campaign is young.
const YOUNG: u64 = 1000;
/// The same where edges are known. Until then nearly every seed takes a new one.
const YOUNG_WITH_EDGES: u64 = 32;
/// Plans of the first generations.
const FEWEST: u64 = 16;
/// Plans of the last ones. The more is known, the less a single run adds to it, and the more processors have work.
const MOST: u64 = 256;

/// A campaign whose plans come from a source.
pub struct Guided<S> {
    source: S,
    next_seed: u64,
    planned: u64,
    rng: Rng,
    corpus: Corpus,
    frontier: Frontier,
}

/// What is to be run next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Planned {
    /// The plan.
    pub plan: Plan,
    origin: Origin,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Origin {
    Seed,
    /// A variation of a plan that met this.
    Feature(Feature),
    /// A branch of a run that took a rare edge.
    Edge,
}

impl Planned {
    /// True if no seed draws this plan: it has to be kept, to be run again.
    pub fn is_varied(&self) -> bool {
        self.origin != Origin::Seed
    }
}

impl<S: Source> Guided<S> {
    /// A campaign that knows nothing yet. It draws from `first_seed` and those that follow.
    pub fn new(source: S, first_seed: u64) -> Self {
        let rng = Rng::named(first_seed, Purpose::Plan, "guided");
        let (corpus, frontier) = Default::default();
        Guided { source, next_seed: first_seed, planned: 0, rng, corpus, frontier }
    }

    /// The next plans.
    pub fn next_generation(&mut self) -> Vec<Planned> {
        let size = (self.planned / 4).clamp(FEWEST, MOST);
        let numbers = self.planned + 1..=self.planned + size;
        self.planned += size;
        let young = if self.frontier.is_empty() { YOUNG } else { YOUNG_WITH_EDGES };
        let is_drawn =
            |number: u64| !number.is_multiple_of(if number <= young { VARIED_EARLY } else { VARIED_LATER });
        numbers.map(|number| self.next_plan(is_drawn(number))).collect()
    }

    /// Takes in what a plan has met: all of a generation, in the order in which they were given, before the next one.
    pub fn learn(&mut self, planned: Planned, met: &Met) {
        self.learn_with_edges(planned, met, &[]);
    }

    /// The same, with the edges that its run took.
    pub fn learn_with_edges(&mut self, planned: Planned, met: &Met, edges: &[Edge]) {
        let plan = Arc::new(planned.plan);
        self.frontier.learn(&plan, edges);
        match &planned.origin {
            Origin::Seed => self.corpus.learn(&plan, None, met, &mut self.rng),
            Origin::Feature(aim) => self.corpus.learn(&plan, Some(aim), met, &mut self.rng),
            Origin::Edge => {}
        }
    }

    fn next_plan(&mut self, is_drawn: bool) -> Planned {
        if !is_drawn && let Some((plan, at_ms)) = self.frontier.pick(&mut self.rng) {
            return Planned {
                plan: vary::branch(&plan, at_ms, &self.source, &mut self.rng),
                origin: Origin::Edge,
            };
        }
        let model = if is_drawn { None } else { self.corpus.pick(&mut self.rng) };
        let Some((aim, plan)) = model else {
            let seed = self.next_seed;
            self.next_seed = seed.wrapping_add(1);
            return Planned { plan: self.source.plan(seed), origin: Origin::Seed };
        };
        let (aim, plan) = (aim.clone(), plan.clone());
        let other = self.corpus.pick(&mut self.rng).map_or_else(|| plan.clone(), |(_, other)| other.clone());
        Planned { plan: vary::vary(&plan, &other, &self.source, &mut self.rng), origin: Origin::Feature(aim) }
    }
}
