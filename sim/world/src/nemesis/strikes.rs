//! Which faults of a plan have taken effect. A run may end at any moment, so that is known of those under way too.

use super::Nemesis;
use crate::plan::model::Step;
use parking_lot::Mutex;
use reports::record::PlannedFault;
use rt::sim::World;
use rt::sim::injection::Injection;
use std::sync::Arc;

type Probe = Box<dyn Fn(&World) -> bool + Send>;

/// What one fault that has begun has come to. Clones share it.
#[derive(Clone, Default)]
pub(super) struct Strike(Arc<Mutex<Signs>>);

#[derive(Default)]
struct Signs {
    at_ns: u64,
    has_bitten: bool,
    injections: Vec<Injection>,
    /// Tells whether it has bitten while it is under way.
    probe: Option<Probe>,
}

impl Strike {
    /// It begins now, or has found the call that it has waited for.
    pub(super) fn set_time(&self, at_ns: u64) {
        self.0.lock().at_ns = at_ns;
    }

    pub(super) fn note(&self, has_bitten: bool) {
        self.0.lock().has_bitten |= has_bitten;
    }

    /// It has taken effect once one of these has bitten, which may be long after its end.
    pub(super) fn follow(&self, injections: &[Injection]) {
        self.0.lock().injections.extend(injections);
    }

    pub(super) fn probe(&self, has_bitten: impl Fn(&World) -> bool + Send + 'static) {
        self.0.lock().probe = Some(Box::new(has_bitten));
    }

    /// It has ended, and now knows better than any note or probe.
    pub(super) fn end(&self, has_bitten: bool) {
        let mut signs = self.0.lock();
        (signs.has_bitten, signs.probe) = (has_bitten, None);
    }

    fn met_ns(&self, world: &World) -> Option<u64> {
        let Signs { at_ns, has_bitten, injections, probe } = &*self.0.lock();
        let is_felt = injections.iter().any(|injection| world.bites(*injection) > 0);
        (*has_bitten || is_felt || probe.as_ref().is_some_and(|probe| probe(world))).then_some(*at_ns)
    }
}

/// Faults that have begun, as their plan has them, each with the time at which it has taken effect.
pub(crate) type Begun = Vec<(Step, Option<u64>)>;

impl Nemesis {
    /// The clone that carries out this fault.
    pub(super) fn for_one(&self, planned: &Step) -> Nemesis {
        let strike = Strike::default();
        strike.set_time(self.world.now_ns());
        self.state().strikes.push((planned.clone(), strike.clone()));
        Nemesis { strike, ..self.clone() }
    }

    /// Must be called on the simulation's thread.
    pub(crate) fn begun(&self) -> Begun {
        let strikes = self.state().strikes.clone();
        strikes.into_iter().map(|(step, strike)| (step, strike.met_ns(&self.world))).collect()
    }
}

pub(crate) fn planned_fault(step: &Step, met_ns: Option<u64>) -> PlannedFault {
    PlannedFault {
        kind: step.kind().name().into(),
        operation: step.action.operation().map(Into::into),
        met_ns,
    }
}

/// What has become of each of `steps`. They are told by their values, since a fork has begun with another plan.
pub(crate) fn fates(steps: &[Step], mut begun: Begun) -> Vec<PlannedFault> {
    let fate = |step: &Step| {
        let place = begun.iter().position(|(other, _)| other == step);
        planned_fault(step, place.and_then(|place| begun.remove(place).1))
    };
    steps.iter().map(fate).collect()
}
