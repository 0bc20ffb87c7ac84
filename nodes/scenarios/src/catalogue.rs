//! The catalogue of scenarios and their knobs.

use crate::scenario::{self, Chores, ClusterKnobs, Knobs, MAIN, Records, Scenario};
use crate::system::SYSTEMS;
use seedstorm::plan::Knob;
use seedstorm::{Fault, FaultProfile, Plan, PlanError, Strategy};

/// Those that are not called after a system.
const GENERAL: [(&str, &str, FaultProfile); 3] = [
    (
        MAIN,
        "knobs and faults drawn from the seed: links, connections, processes, disks, clocks",
        FaultProfile::Swarm,
    ),
    ("calm", "knobs drawn from the seed, no faults: what fails here fails on a good day", FaultProfile::Calm),
    (
        BENCH,
        "1 control and 3 workers, 4 partitions, 50 operations a second, faults: the measured one",
        FaultProfile::Swarm,
    ),
];

/// The measured one.
const BENCH: &str = "bench";

/// All scenarios: the general ones with clients of the first system, and one of each other system.
pub fn scenarios() -> Vec<Scenario> {
    let general = GENERAL.into_iter().map(|(name, about, faults)| Scenario {
        name,
        about,
        faults,
        usual: faults,
        strategy: Strategy::Swarm,
        system: SYSTEMS[0],
        fixed: name == BENCH,
    });
    let of_systems = SYSTEMS.iter().skip(1).map(|&system| Scenario {
        name: system.name(),
        about: system.about(),
        faults: FaultProfile::Swarm,
        usual: FaultProfile::Swarm,
        strategy: Strategy::Swarm,
        system,
        fixed: false,
    });
    general.chain(of_systems).collect()
}

/// Names of all scenarios, in a line.
fn scenario_names() -> String {
    scenarios().iter().map(|scenario| scenario.name).collect::<Vec<_>>().join(", ")
}

/// All knobs: the cluster's, and each system's.
pub fn all_knobs() -> Vec<Knob> {
    let own = SYSTEMS.iter().flat_map(|system| system.knobs());
    ClusterKnobs::ALL.iter().chain(Chores::ALL).chain(Records::ALL).chain(own).copied().collect()
}

impl Scenario {
    /// The scenario of that name.
    pub fn named(name: &str) -> Option<Self> {
        scenarios().into_iter().find(|scenario| scenario.name == name)
    }
}

impl Knobs {
    /// The knobs of `plan`; the plan is checked as a whole.
    ///
    /// # Errors
    /// [`PlanError`]. Under a name that nobody knows the clients of another system would work.
    pub fn of(plan: &Plan) -> Result<Self, PlanError> {
        let name = plan.scenario.clone();
        let scenario = Scenario::named(&name)
            .ok_or_else(|| PlanError::UnknownScenario { name, known: scenario_names() })?;
        Knobs::checked(plan, scenario.system)
    }
}

/// Faults of `kinds` for a plan, drawn from its seed.
pub fn faults_for(plan: &Plan, kinds: Vec<&'static str>) -> Vec<Fault> {
    let system = Scenario::named(&plan.scenario).map_or(SYSTEMS[0], |scenario| scenario.system);
    scenario::faults_for(plan, system, Strategy::Swarm, kinds)
}

/// True for a state that only clients of another system than `name` lead to: states of a system begin with
/// its name and a colon.
pub fn is_foreign(state: &str, name: &str) -> bool {
    let owner = state.split(':').next().unwrap_or_default();
    owner != name && SYSTEMS.iter().any(|known| known.name() == owner)
}
