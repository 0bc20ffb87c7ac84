//! The cluster as a scenario: which machines, which knobs, which plan for a seed. What there is to choose from is in
//! [`crate::catalogue`].

pub mod abuse;
mod arrivals;
mod barrage;
mod chores;
mod deposed;
mod draw;
mod knobs;
mod places;
mod records;
mod regions;
mod sequences;
mod system;
pub mod workload;

pub use arrivals::Arrivals;
use check::sort::SharedSort;
pub use chores::Chores;
pub(crate) use chores::{OPERATOR, SPARES};
pub(crate) use deposed::CROWD;
pub use draw::Draw;
pub use knobs::{ClusterKnobs, Knobs};
pub(crate) use places::OPERATOR_NUMBER;
pub use places::{TOKEN, api_of, client_ip, client_names, ip_of, machine_names, peer_of, secret};
pub use records::Records;
use regions::lost_regions;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::draw::{DrawInput, FaultProfile, Strategy, add_aimed, draw, draw_together};
use seedstorm::guided::Source;
use seedstorm::plan::WorldKnobs;
use seedstorm::{Fault, Plan, PlanError};
pub use system::System;
pub use workload::Workload;

/// A way to run a cluster.
#[derive(Clone, Copy)]
pub struct Scenario {
    /// Its name in plans and on the command line.
    pub name: &'static str,
    /// What it is for, in a sentence.
    pub about: &'static str,
    /// Faults that it draws from.
    pub faults: FaultProfile,
    /// Those that it draws from where nothing else is said.
    pub(crate) usual: FaultProfile,
    /// How a campaign chooses its plans.
    pub strategy: Strategy,
    /// Whose clients work.
    pub system: &'static dyn System,
    /// The measured one: nothing but its faults is drawn.
    pub(crate) fixed: bool,
}

/// The one that is run where nothing else is said.
pub(crate) const MAIN: &str = "storm";

/// Kinds of faults of the measured scenario: they stay the same, so that its figures can be compared.
const MEASURED: [&str; 7] =
    ["cut_symmetric", "cut_one_way", "isolate", "crash", "power_loss", "power_loss_at_write", "pause"];

impl Scenario {
    /// The same scenario with other faults.
    pub fn with_faults(self, faults: FaultProfile) -> Self {
        Scenario { faults, ..self }
    }

    /// The same scenario with plans that are chosen in another way.
    pub fn with_strategy(self, strategy: Strategy) -> Self {
        Scenario { strategy, ..self }
    }

    /// Arguments on the command line that name it, and the plans that its seeds draw.
    pub fn arguments(&self) -> Vec<String> {
        let mut arguments = Vec::new();
        if self.name != MAIN {
            arguments.extend(["--scenario".to_owned(), self.name.to_owned()]);
        }
        if self.faults != self.usual {
            arguments.extend(["--faults".to_owned(), self.faults.to_string()]);
        }
        if self.strategy == Strategy::Random {
            arguments.extend(["--strategy".to_owned(), self.strategy.to_string()]);
        }
        arguments
    }

    /// Kinds of faults that it draws from.
    pub fn kinds(&self) -> Vec<&'static str> {
        if self.fixed { MEASURED.to_vec() } else { self.faults.kinds() }
    }

    /// The plan of a seed.
    pub fn plan(&self, seed: u64) -> Plan {
        let mut plan = if self.fixed { self.measured(seed) } else { self.drawn(seed) };
        let kinds = self.kinds();
        if self.fixed || !sequences::arrange(&mut plan, &kinds) {
            self.draw_faults(&mut plan, kinds.clone());
            // A fault that comes alone stays alone.
            if self.has_operator() && plan.faults.len() > 1 {
                chores::add(&mut plan, &kinds);
                barrage::add(&mut plan, &kinds);
            }
        }
        if self.has_operator() {
            chores::add_harmless(&mut plan, &kinds);
        }
        plan
    }

    /// The other profiles have expectations of their own.
    fn has_operator(&self) -> bool {
        use FaultProfile::{Clock, Disk, Network, Swarm, Upgrade};
        !self.fixed && matches!(self.faults, Swarm | Network | Disk | Clock | Upgrade)
    }

    fn draw_faults(&self, plan: &mut Plan, kinds: Vec<&'static str>) {
        plan.faults = faults_for(plan, self.system, self.strategy, kinds);
        self.system.adapt_faults(&ClusterKnobs::of(&plan.knobs), &mut plan.faults);
        if self.faults == FaultProfile::Long {
            draw::adapt_to_long(plan);
        }
    }

    fn measured(&self, seed: u64) -> Plan {
        let knobs = ClusterKnobs { clients: 4, series: 16, ..ClusterKnobs::default() }.values();
        let (scenario, world) = (self.name.into(), WorldKnobs::default());
        Plan { scenario, seed, duration_ms: 60_000, world, knobs, faults: Vec::new() }
    }

    fn drawn(&self, seed: u64) -> Plan {
        let draw = Draw { seed, faults: self.faults };
        let mut rng = Rng::numbered(seed, Purpose::Plan, 1);
        let mut cluster = ClusterKnobs::draw(&draw, &mut rng);
        let drawn_ms = rng.between(8, 25) * 1000;
        let mut duration_ms =
            if draw.is_long() { draw.long_ms(self.system.long_minutes()) } else { drawn_ms };
        let mut world = WorldKnobs::draw(&mut rng);
        // A calm day is calm in the code too.
        world.buggify &= self.faults != FaultProfile::Calm;
        let own = self.system.draw(&draw, &mut cluster);
        // More seeds find more than longer ones, unless something has to expire.
        if self.faults == FaultProfile::Swarm
            && cluster.key_memory_ms.is_none()
            && !own.contains_key("retention_s")
        {
            duration_ms = 4000 + drawn_ms * 2 / 5;
        }
        let mut knobs = cluster.values();
        knobs.extend(own);
        // Distri's own clients count the documents.
        if self.has_operator() && self.system.name() != "distri" {
            knobs.extend(Records::draw(&draw, &cluster));
        }
        Plan { scenario: self.name.into(), seed, duration_ms, world, knobs, faults: Vec::new() }
    }
}

impl Source for Scenario {
    fn plan(&self, seed: u64) -> Plan {
        Scenario::plan(self, seed)
    }

    fn kinds(&self) -> Vec<&'static str> {
        Scenario::kinds(self)
    }

    fn faults(&self, plan: &Plan, kinds: Vec<&'static str>) -> Vec<Fault> {
        let mut plan = plan.clone();
        self.draw_faults(&mut plan, kinds);
        plan.faults
    }

    fn restrict(&self, plan: &mut Plan) {
        self.system.adapt_faults(&ClusterKnobs::of(&plan.knobs), &mut plan.faults);
    }

    fn check(&self, plan: &Plan) -> Result<(), PlanError> {
        Knobs::checked(plan, self.system).map(|_| ())
    }
}

/// Faults of `kinds` for a plan, drawn from its seed.
pub(crate) fn faults_for(
    plan: &Plan,
    system: &dyn System,
    strategy: Strategy,
    kinds: Vec<&'static str>,
) -> Vec<Fault> {
    let cluster = ClusterKnobs::of(&plan.knobs);
    let selectors = places::selectors(cluster.partitions).collect();
    let machines = machine_names(cluster.workers);
    let mut clients = client_names(cluster.clients);
    clients.extend(system.machines(&plan.knobs).into_iter().map(str::to_owned));
    let duration_ms = plan.duration_ms;
    let input = DrawInput { machines, clients, selectors, duration_ms, max_faults: 12, kinds };
    let is_measured = input.kinds == MEASURED;
    let mut faults =
        if is_measured { draw(plan.seed, &input) } else { draw_together(strategy, plan.seed, &input) };
    // A fault that comes alone stays alone.
    if !is_measured && faults.len() > 1 {
        add_aimed(plan.seed, &input, &mut faults);
        faults.extend(deposed::leaders(plan, cluster.workers, cluster.partitions, &input.kinds));
        faults.extend(deposed::unheard(plan, &cluster, &input.kinds));
        faults.shared_sort_by_key(|fault| fault.at_ms);
    }
    if let Some(regions @ 2..) = cluster.regions {
        faults.extend(lost_regions(plan, cluster.workers, regions, &input.kinds));
        faults.shared_sort_by_key(|fault| fault.at_ms);
    }
    faults
}
