//! Where plans come from.

use crate::draw::{DrawInput, draw};
use crate::plan::{Fault, Plan, PlanError, WorldKnobs};

/// Where a campaign's plans come from. Machines that are always the same are a [`DrawInput`].
pub trait Source {
    /// The plan of a seed.
    fn plan(&self, seed: u64) -> Plan;

    /// Kinds of faults that its plans have.
    fn kinds(&self) -> Vec<&'static str>;

    /// Faults of `kinds` for the machines of `plan`, drawn from its seed.
    fn faults(&self, plan: &Plan, kinds: Vec<&'static str>) -> Vec<Fault>;

    /// Takes out of a varied plan what no plan of this source may have, for its judges would raise a false
    /// alarm. At least one fault has to stay.
    fn restrict(&self, plan: &mut Plan) {
        let _ = plan;
    }

    /// Refuses what cannot be carried out.
    ///
    /// # Errors
    /// [`PlanError`], the first found.
    fn check(&self, plan: &Plan) -> Result<(), PlanError>;
}

impl Source for Box<dyn Source + Send + Sync> {
    fn plan(&self, seed: u64) -> Plan {
        (**self).plan(seed)
    }

    fn kinds(&self) -> Vec<&'static str> {
        (**self).kinds()
    }

    fn faults(&self, plan: &Plan, kinds: Vec<&'static str>) -> Vec<Fault> {
        (**self).faults(plan, kinds)
    }

    fn restrict(&self, plan: &mut Plan) {
        (**self).restrict(plan);
    }

    fn check(&self, plan: &Plan) -> Result<(), PlanError> {
        (**self).check(plan)
    }
}

impl Source for DrawInput {
    fn plan(&self, seed: u64) -> Plan {
        let (scenario, knobs) = Default::default();
        let (duration_ms, world) = (self.duration_ms, WorldKnobs::of_seed(seed));
        Plan { scenario, seed, duration_ms, world, knobs, faults: draw(seed, self) }
    }

    fn kinds(&self) -> Vec<&'static str> {
        self.kinds.clone()
    }

    fn faults(&self, plan: &Plan, kinds: Vec<&'static str>) -> Vec<Fault> {
        draw(plan.seed, &DrawInput { kinds, ..self.clone() })
    }

    fn check(&self, plan: &Plan) -> Result<(), PlanError> {
        plan.check(&[self.machines.as_slice(), &self.clients, &self.selectors].concat())
    }
}
