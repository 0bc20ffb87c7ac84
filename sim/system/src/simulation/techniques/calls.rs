//! Faults of one call. Nobody knows who calls whom, so each waits for the n-th call that any machine makes.

use super::Setting;
use crate::System;
use rt::sim::rng::Rng;
use seedstorm::plan::Kind;
use seedstorm::plan::model::{Action, Step};
use seedstorm_workloads::spec::Kind as Promise;

/// How often a fault is for a call of a client, where the system has calls of its own. Cuts and resets do much the same.
const OF_A_CLIENT: f64 = 0.15;
/// How often it is for a call to an external machine, if there is one.
const TO_AN_EXTERNAL: f64 = 0.5;
/// A fault counts up to one of these. Systems have few sorts of calls or many.
const SORTS: [u64; 3] = [3, 10, 30];
const EXTERNAL_SORTS: u64 = 4;
/// How long a request is held: it has to outlast its caller's timeout, and the retry. The load goes on meanwhile.
const HOLDS_MS: [(u64, u64); 5] = [(500, 3000), (1500, 4000), (3000, 7000), (5500, 8000), (8000, 16_000)];
/// With more, a caller that has a long timeout could still be waiting when its time to recover is up.
const MOST_HUNG: usize = 1;

/// The names of those who call and are called.
struct Parties {
    own: Vec<String>,
    external: Vec<String>,
    /// Those of the workload.
    clients: Vec<String>,
}

pub(super) fn draw(rng: &mut Rng, Setting { system, input, turn }: &Setting<'_>) -> Vec<Step> {
    let names = |is_external| {
        let machines = system
            .machines
            .iter()
            .filter(|it| it.is_external == is_external && input.machines.contains(&it.name));
        Vec::from_iter(machines.map(|machine| machine.name.clone()))
    };
    // The first client runs the test commands, whose end is a verdict.
    let clients = input.clients.iter().filter(|name| !name.starts_with('@'));
    let clients = clients.skip(system.tests.is_some().into()).cloned().collect();
    let parties = Parties { own: names(false), external: names(true), clients };
    let possible = parties.kinds(system);
    let few = Vec::from_iter((0..rng.between(1, 3)).filter_map(|_| rng.pick(&possible).copied()));
    // One seed in three has every kind.
    let kinds = match turn.is_multiple_of(3) {
        true => possible,
        false => (0..rng.between(3, 10)).filter_map(|_| rng.pick(&few).copied()).collect(),
    };

    let mut faults: Vec<Step> = Vec::new();
    for kind in kinds {
        let hung = faults.iter().filter(|fault| fault.kind() == Kind::HungConnection).count();
        let kind = if kind == Kind::HungConnection && hung >= MOST_HUNG { Kind::LostReply } else { kind };
        // They wait for their call and then last, so later ones would make the run longer.
        let at_ms = rng.below(input.duration_ms * 3 / 5 + 1);
        let drawn = parties.draw(rng, kind).into_iter();
        faults.extend(drawn.map(|(action, for_ms)| Step::new(at_ms, for_ms, action)));
    }
    faults
}

/// A history cannot say that a lock has ended with its holder's process.
fn may_hold_locks(system: &System) -> bool {
    system
        .loads
        .iter()
        .any(|load| load.client.is_some() && matches!(load.workload.kind, Promise::Mutex | Promise::Lease))
}

pub(super) fn omissions(system: &System) -> Vec<String> {
    let has_lookups = system.machines.len() > 1;
    let all = [
        may_hold_locks(system).then_some("no client was killed, because it may hold a lock"),
        (has_lookups && system.faults.at_start)
            .then_some("no lookup of a name failed, because of `at_start`"),
    ];
    all.into_iter().flatten().map(str::to_owned).collect()
}

impl Parties {
    /// Those that are of use and fair, each as often as it is to be drawn.
    fn kinds(&self, system: &System) -> Vec<Kind> {
        let (has_inner_calls, has_clients) = (system.machines.len() > 1, !self.clients.is_empty());
        let all = [
            (Kind::LostReply, 3, has_inner_calls || has_clients),
            (Kind::HeldRequest, 3, has_inner_calls || has_clients),
            (Kind::HungConnection, 2, has_inner_calls),
            (Kind::ErrorReply, 4, !self.external.is_empty()),
            (Kind::FailedLookup, 1, has_inner_calls && !system.faults.at_start),
            (Kind::ClientCrash, 1, has_clients && !may_hold_locks(system)),
        ];
        all.into_iter()
            .filter(|(.., is_possible)| *is_possible)
            .flat_map(|(kind, weight, _)| vec![kind; weight])
            .collect()
    }

    /// What begins together, each with its length.
    fn draw(&self, rng: &mut Rng, kind: Kind) -> Vec<(Action, u64)> {
        let any = |rng: &mut Rng, names: &[String]| rng.pick(names).cloned().unwrap_or_default();
        let at_once_or = |rng: &mut Rng, low, high| if rng.chance(0.5) { 1 } else { rng.between(low, high) };
        let (from, to, nth) = self.call(rng, kind);
        let (action, for_ms) = match kind {
            Kind::HeldRequest => {
                let (low, high) = rng.pick(&HOLDS_MS).copied().unwrap_or_default();
                (Action::HeldRequest { from, to, nth }, rng.between(low, high))
            }
            Kind::HungConnection => (Action::HungConnection { from, to, nth }, rng.between(2000, 5000)),
            Kind::ErrorReply => {
                // A caller may take a 429 for a promise that nothing was done.
                let errors =
                    [(429, false), (429, false), (500, false), (500, true), (503, false), (503, true)];
                let (status, applied) = rng.pick(&errors).copied().unwrap_or_default();
                let (node, nth) = (any(rng, &self.external), rng.between(1, EXTERNAL_SORTS));
                (Action::ErrorReply { node, status, applied, nth }, at_once_or(rng, 300, 4000))
            }
            Kind::ClientCrash => (
                Action::ClientCrash { node: any(rng, &self.clients), nth: rng.between(1, 4) },
                rng.between(1, 1000),
            ),
            Kind::FailedLookup => {
                let node = any(rng, &self.own);
                let others = self.own.iter().chain(&self.external).filter(|other| **other != node).cloned();
                // Whoever has its connections looks nothing up.
                let reset = Action::ResetConnections { left: vec![node.clone()], right: others.collect() };
                let mut both = vec![(Action::FailedLookup { node }, rng.between(1000, 6000))];
                both.extend(rng.chance(0.5).then_some((reset, 1)));
                return both;
            }
            _ => (Action::LostReply { from, to, nth }, at_once_or(rng, 200, 6000)),
        };
        vec![(action, for_ms)]
    }

    /// Its `from`, `to` and `nth`.
    fn call(&self, rng: &mut Rng, kind: Kind) -> (Vec<String>, Vec<String>, u64) {
        let is_alone = self.own.len() + self.external.len() == 1;
        if kind != Kind::HungConnection && !self.clients.is_empty() && (is_alone || rng.chance(OF_A_CLIENT)) {
            return (Vec::from_iter(rng.pick(&self.clients).cloned()), Vec::new(), rng.between(1, SORTS[0]));
        }
        if let Some(external) = rng.pick(&self.external).filter(|_| rng.chance(TO_AN_EXTERNAL)) {
            return (self.own.clone(), vec![external.clone()], rng.between(1, EXTERNAL_SORTS));
        }
        let sorts = rng.pick(&SORTS).copied().unwrap_or(1);
        (self.own.clone(), Vec::new(), rng.between(1, sorts))
    }
}
