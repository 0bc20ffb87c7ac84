//! A system as the techniques see it: whom faults may hit, and what operators may do.

use crate::operations::Operation;
use crate::system::{Machine, System};
use crate::techniques::Class;
use rt::sim::rng::Rng;
use seedstorm::draw::DrawInput;
pub(super) use seedstorm::nemesis::FULL_LOAD_MS;
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Kind, NOBODY};
use std::sync::Arc;

/// For how long faults may begin in a file without a `duration`.
const LONGEST_SPAN_MS: u64 = 20_000;

pub(crate) struct Target {
    pub(super) system: Arc<System>,
    /// With the file's `duration`.
    pub(super) input: DrawInput,
    /// The machines that faults may stop.
    pub(crate) own: Vec<String>,
    pub(super) external: Vec<String>,
}

impl System {
    /// After this time, a fault turns into a lull. A file whose leases are long has a long `duration`.
    pub(crate) fn lull_ms(&self) -> u64 {
        FULL_LOAD_MS.max(if self.faults.has_duration {
            2 * self.faults.duration.as_millis() as u64
        } else {
            0
        })
    }

    /// The first start of such a script is a set-up, which no fault may hit.
    pub(super) fn runs_an_entry_script(&self, operation: &Operation) -> bool {
        operation.fresh_machines().into_iter().any(|index| self.machines[index].has_entry_script())
    }
}

impl Target {
    pub(super) fn new(system: Arc<System>, input: DrawInput) -> Self {
        let hit = || system.machines.iter().filter(|it| input.machines.contains(&it.name));
        let names = |is_external| {
            hit().filter(|it| it.is_external == is_external).map(|it| it.name.clone()).collect()
        };
        Target { own: names(false), external: names(true), system, input }
    }

    pub(super) fn lull_ms(&self) -> u64 {
        self.system.lull_ms()
    }

    pub(super) fn limit_ms(&self) -> u64 {
        if self.system.faults.has_duration { self.input.duration_ms } else { LONGEST_SPAN_MS }
    }

    pub(super) fn is_lone(&self) -> bool {
        self.own.len() + self.external.len() == 1
    }

    /// Those of `own`.
    pub(super) fn machines(&self) -> Vec<&Machine> {
        self.system.machines.iter().filter(|it| self.own.contains(&it.name)).collect()
    }

    /// Those that the file allows, and that faults may hit.
    pub(super) fn operations(&self) -> Vec<&Operation> {
        let is_allowed = self.system.faults.mix.allows(Class::Operations, Kind::Operation);
        self.system
            .operations
            .iter()
            .filter(|it| is_allowed && !self.system.runs_an_entry_script(it))
            .collect()
    }

    pub(super) fn operation_of(&self, step: &Step) -> Option<&Operation> {
        self.system.operations.iter().find(|it| step.action.operation() == Some(&it.name))
    }

    /// An operation on a machine for which it can begin.
    pub(super) fn order(&self, operation: &Operation, rng: &mut Rng) -> Option<Step> {
        let (machines, courses) = (&self.system.machines, operation.courses.iter());
        let fitting = courses.filter(|it| it.machine.is_none_or(|own| machines[own].is_spare == it.joins()));
        let node = rng.pick(&Vec::from_iter(fitting))?.machine.map_or(NOBODY, |own| &machines[own].name);
        Some(Step::new(0, 1, Action::Operation { name: operation.name.clone(), node: node.to_owned() }))
    }

    /// Of one member if the file allows that, and else of all machines.
    pub(super) fn upgrade(&self, rng: &mut Rng) -> Option<Action> {
        let one = Action::Upgrade { node: rng.pick(&self.upgradable())?.name.clone() };
        [one, self.full_upgrade()]
            .into_iter()
            .find(|it| self.system.faults.mix.allows(Class::Upgrades, it.kind()))
    }

    pub(super) fn upgradable(&self) -> Vec<&Machine> {
        self.system.machines.iter().filter(|it| it.next.is_some() && !it.is_spare).collect()
    }

    pub(super) fn full_upgrade(&self) -> Action {
        let all = self.system.machines.iter().filter(|it| it.next.is_some());
        Action::FullUpgrade { nodes: all.map(|it| it.name.clone()).collect() }
    }
}

/// A fault of a kind that needs nothing but its machines. One that has a single machine takes the first.
pub(super) fn action(kind: Kind, nodes: &[String]) -> Option<Action> {
    let (node, nodes) = (nodes.first()?.clone(), nodes.to_vec());
    Some(match kind {
        Kind::Terminate => Action::Terminate { nodes },
        Kind::Crash => Action::Crash { nodes },
        Kind::PowerLoss => Action::PowerLoss { nodes },
        Kind::ContainerRestart => Action::ContainerRestart { node },
        Kind::Pause => Action::Pause { node },
        Kind::ThreadPause => Action::ThreadPause { node },
        Kind::Isolate => Action::Isolate { node },
        Kind::StalledDisk => Action::StalledDisk { node },
        Kind::FailedSync => Action::FailedSync { node },
        _ => return None,
    })
}
