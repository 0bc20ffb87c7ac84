//! The seeds that have an upgrade or an operation. The first of each has nothing else, so that it is seen to work.

use super::swarm::OUTAGE_MS;
use super::{LEADER, SystemScenario};
use crate::kinds::Technique;
use crate::operations::Operation;
use crate::system::{Machine, System};
use rt::sim::rng::{Purpose, Rng};
use seedstorm::draw::{DrawInput, draw_together};
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Group, Kind, NOBODY, Past};
use seedstorm::{Plan, Strategy};

/// How long a program is down while its version changes.
const DOWN_MS: (u64, u64) = (50, 700);
/// Other faults begin within this time of what they are to disturb.
const INSIDE_MS: u64 = 3000;
/// By then a fault that waits for a busy site has struck, and nobody has given up on its machine yet.
const SOON_MS: (u64, u64) = (300, 700);
/// For so long a machine that is cut off has not noticed it.
const UNAWARE_MS: u64 = 300;

/// How an operation meets a cut.
#[derive(Clone, Copy)]
enum Cut {
    /// Its machine has just been cut off.
    Before,
    /// That happens when it has just begun.
    During,
    /// Another machine has just been cut off.
    Elsewhere,
}

const CUTS: [Cut; 4] = [Cut::Before, Cut::During, Cut::Before, Cut::Elsewhere];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Upgrade {
    /// One machine after the other.
    Rolling,
    /// Some of them, and the others never.
    Partial,
    Full,
    /// Some or all of them, and then back.
    Undone,
}

/// With whether other faults land inside it.
const UPGRADES: [(Upgrade, bool); 8] = [
    (Upgrade::Rolling, false),
    (Upgrade::Partial, true),
    (Upgrade::Undone, false),
    (Upgrade::Rolling, true),
    (Upgrade::Full, false),
    (Upgrade::Undone, true),
    (Upgrade::Rolling, true),
    (Upgrade::Full, true),
];

fn restart(at_ms: u64, action: Action, rng: &mut Rng) -> Step {
    Step::new(at_ms, rng.between(DOWN_MS.0, DOWN_MS.1), action)
}

impl System {
    /// The first start of such a script is a set-up, which no fault may hit.
    pub(super) fn runs_an_entry_script(&self, operation: &Operation) -> bool {
        operation.fresh_machines().into_iter().any(|index| self.machines[index].has_entry_script())
    }
}

impl SystemScenario {
    fn upgradable(&self) -> Vec<&Machine> {
        self.system.machines.iter().filter(|machine| machine.next.is_some()).collect()
    }

    fn full_upgrade(&self) -> Action {
        Action::FullUpgrade { nodes: self.upgradable().iter().map(|it| it.name.clone()).collect() }
    }

    /// `turn` counts the seeds with an upgrade.
    pub(super) fn upgrades(&self, turn: u64, plan: &Plan, rng: &mut Rng) -> Vec<Step> {
        let may = |kind| self.may_draw(Technique::Upgrades, kind);
        let (shape, is_disturbed) = UPGRADES[(turn % UPGRADES.len() as u64) as usize];
        let (mut rest, mut order) = (self.upgradable(), Vec::new());
        rest.retain(|machine| !machine.is_spare);
        while !rest.is_empty() {
            order.push(rest.swap_remove(rng.below(rest.len() as u64) as usize));
        }
        let goes_back =
            shape == Upgrade::Undone && may(Kind::Downgrade) && order.iter().any(|it| it.may_go_back);
        let is_full = may(Kind::FullUpgrade) && (shape == Upgrade::Full || !may(Kind::Upgrade));
        let most = order.len() as u64 - u64::from(shape == Upgrade::Partial && order.len() > 1);
        if [Upgrade::Partial, Upgrade::Undone].contains(&shape) && !is_full {
            order.truncate(rng.between(1, most) as usize);
        }
        let mut kinds = Vec::from_iter(order.iter().map(|it| Action::Upgrade { node: it.name.clone() }));
        if is_full {
            kinds = vec![self.full_upgrade()];
        } else if goes_back {
            let back = order.iter().rev().filter(|machine| machine.may_go_back);
            kinds.extend(back.map(|machine| Action::Downgrade { node: machine.name.clone() }));
        }
        // Versions that stay mixed do so for most of the run.
        let span_ms = if shape == Upgrade::Partial { plan.duration_ms / 3 } else { plan.duration_ms * 4 / 5 };
        let step_ms = span_ms / kinds.len().max(1) as u64;
        let timed = |(number, action)| restart(number * step_ms + rng.below(step_ms / 4 + 1), action, rng);
        let mut faults = Vec::from_iter((0..).zip(kinds).map(timed));
        if is_disturbed || turn >= UPGRADES.len() as u64 && rng.chance(0.5) {
            faults.extend(self.inside(&faults, plan, rng));
        }
        faults
    }

    /// `turn` counts the seeds with an operation.
    pub(super) fn operations(&self, turn: u64, plan: &Plan, rng: &mut Rng) -> Vec<Step> {
        let all = &self.system.operations;
        let (operation, is_first) = (&all[(turn % all.len() as u64) as usize], turn < all.len() as u64);
        let Some(first) = self.operation(operation, rng.below(plan.duration_ms / 5 + 1), rng) else {
            return Vec::new();
        };
        let (node, mut faults) = (first.action.machines()[0].to_owned(), vec![first.clone()]);
        if is_first || self.system.runs_an_entry_script(operation) {
            return faults;
        }
        // What one leaves behind shows in the next.
        let later = Vec::from_iter(all.iter().filter(|it| !it.has_steps || it.name == operation.name));
        for _ in 0..rng.below(3) {
            let at_ms = rng.between(first.at_ms, plan.duration_ms);
            let next = rng.pick(&later).copied().filter(|it| it.can_be_repeated());
            faults.extend(next.and_then(|next| self.operation(next, at_ms, rng)));
        }
        let has_next = self.upgradable().iter().any(|machine| machine.name == node);
        if has_next && self.may_draw(Technique::Upgrades, Kind::Upgrade) && rng.chance(0.5) {
            let lead_ms = (2 * DOWN_MS.1).min(plan.duration_ms / 2);
            faults.iter_mut().for_each(|fault| fault.at_ms = (fault.at_ms + lead_ms).min(plan.duration_ms));
            faults.push(restart(0, Action::Upgrade { node }, rng));
        }
        let is_fair = |fault: &Step| !(operation.takes_a_copy() && Group::Damage.has(fault.kind()));
        faults.extend(self.inside(&faults[..1], plan, rng).into_iter().filter(is_fair));
        faults
    }

    /// Adds an operation soon after each fault of the seed is due, or only after the first if it has steps.
    pub(super) fn operate_during_pauses(&self, turn: u64, plan: &mut Plan, rng: &mut Rng) {
        let operation = &self.system.operations[(turn % self.system.operations.len() as u64) as usize];
        let moments = Vec::from_iter(plan.faults.iter().map(|fault| fault.at_ms));
        for due_ms in moments.into_iter().take(if operation.has_steps { 1 } else { usize::MAX }) {
            let at_ms = (due_ms + rng.between(SOON_MS.0, SOON_MS.1)).min(plan.duration_ms);
            plan.faults.extend(self.operation(operation, at_ms, rng).map(Into::into));
        }
        plan.faults.sort_by_key(|fault| fault.at_ms);
    }

    /// In every sixth round of the operations, in place of faults at random times: one machine of several is cut off
    /// for long. A leader then takes an order that it cannot carry out, and has to take it back later.
    pub(super) fn operation_beside_a_cut(&self, turn: u64, plan: &Plan) -> Option<Vec<Step>> {
        let (all, targets) = (&self.system.operations, self.targets(plan));
        let (operation, round) = (&all[(turn % all.len() as u64) as usize], turn / all.len() as u64);
        let may = self.may_draw(Technique::Operations, Kind::Operation)
            && self.may_draw(Technique::Swarm, Kind::Isolate);
        if round % 6 != 3 || targets.len() < 2 || !may || self.system.runs_an_entry_script(operation) {
            return None;
        }
        let rng = &mut Rng::named(plan.seed, Purpose::Plan, "operation beside a cut");
        let cut = CUTS[(round / 6 % CUTS.len() as u64) as usize];
        let begin_ms = rng.below(500);
        let (operation_ms, cut_ms) = match cut {
            // Some take milliseconds, and some take a second.
            Cut::During => {
                let within_ms = 8 << rng.below(8);
                (begin_ms, begin_ms + rng.below(within_ms))
            }
            _ => (begin_ms + rng.below(UNAWARE_MS), begin_ms),
        };
        let mut order = self.operation(operation, operation_ms.min(plan.duration_ms), rng)?;
        let own = order.action.machines()[0].to_owned();
        let is_elsewhere = matches!(cut, Cut::Elsewhere) || !targets.contains(&own);
        let node = match (is_elsewhere, self.has_a_leader_probe()) {
            (true, true) => LEADER.to_owned(),
            (true, false) => (*rng.pick(&Vec::from_iter(targets.iter().filter(|it| **it != own)))?).clone(),
            (false, true) if self.can_begin_anywhere(operation) => {
                order.action.rename(&own, LEADER);
                LEADER.to_owned()
            }
            (false, _) => own,
        };
        let for_ms = rng.between(OUTAGE_MS.0, OUTAGE_MS.1);
        let outage = Step::new(cut_ms.min(plan.duration_ms), for_ms, Action::Isolate { node });
        let mut faults = vec![outage, order];
        faults.sort_by_key(|fault| fault.at_ms);
        Some(faults)
    }

    /// The probe may name any machine of one's own, and an order to one that the operation is not for ends the run.
    fn can_begin_anywhere(&self, operation: &Operation) -> bool {
        let mut own = self.system.machines.iter().enumerate().filter(|(_, machine)| !machine.is_external);
        own.all(|(index, _)| operation.courses.iter().any(|course| course.machine == Some(index)))
    }

    /// On a machine for which it can begin.
    fn operation(&self, operation: &Operation, at_ms: u64, rng: &mut Rng) -> Option<Step> {
        let machines = &self.system.machines;
        let fits = operation
            .courses
            .iter()
            .filter(|it| it.machine.is_none_or(|own| machines[own].is_spare == it.joins()));
        let fitting =
            Vec::from_iter(fits.map(|course| course.machine.map_or(NOBODY, |own| &machines[own].name)));
        let action =
            Action::Operation { name: operation.name.clone(), node: (*rng.pick(&fitting)?).to_owned() };
        Some(Step::new(at_ms, 1, action))
    }

    /// A few of the file's other faults, close to one of these; and perhaps a stop of its machine.
    fn inside(&self, own: &[Step], plan: &Plan, rng: &mut Rng) -> Vec<Step> {
        let (groups, Some(target)) = (&self.system.faults.groups, rng.pick(own)) else { return Vec::new() };
        let kinds =
            Vec::from_iter((0..2).filter_map(|_| rng.pick(groups).and_then(|it| rng.pick(it)).copied()));
        let input = DrawInput { duration_ms: INSIDE_MS, max_faults: 3, ..self.input(plan, kinds) };
        let mut faults = Step::all_of(&draw_together(Strategy::Random, rng.bits(), &input));
        let from_ms = target.at_ms.saturating_sub(INSIDE_MS / 3);
        faults.iter_mut().for_each(|fault| fault.at_ms += from_ms);

        let nodes = target.action.machines().into_iter().filter(|name| *name != NOBODY).map(str::to_owned);
        let nodes = Vec::from_iter(nodes);
        let stops = [Action::Crash { nodes: nodes.clone() }, Action::PowerLoss { nodes }];
        let is_allowed = |action: &&Action| {
            groups.concat().contains(&action.kind().name()) && !action.machines().is_empty()
        };
        if let Some(action) = rng.pick(&stops).filter(is_allowed).filter(|_| rng.chance(0.5)).cloned() {
            // Some take milliseconds, and some take seconds.
            let within_ms = 2 << rng.below(11);
            let at_ms = target.at_ms + target.for_ms + rng.below(within_ms);
            faults.push(Step::new(at_ms, rng.between(20, 1000), action));
        }
        faults
    }

    /// What the survey of a seed's family has in place of a stop, so that the sites which only this reaches are aimed at.
    /// Families take turns, and one in each round has the stop.
    pub(super) fn surveyed_maintenance(&self, seed: u64, at_ms: u64, rng: &mut Rng) -> Option<Step> {
        let may_operate = self.may_draw(Technique::Operations, Kind::Operation);
        let operations = if may_operate { &self.system.operations[..] } else { &[] };
        let upgrades = usize::from(self.system.faults.has(Technique::Upgrades));
        let place = (seed / Past::FAMILY % (operations.len() + upgrades + 1) as u64) as usize;
        if let Some(operation) = operations.get(place) {
            return self
                .operation(operation, at_ms, rng)
                .filter(|_| !self.system.runs_an_entry_script(operation));
        } else if place == operations.len() + upgrades {
            return None;
        }
        let members = Vec::from_iter(self.upgradable().into_iter().filter(|machine| !machine.is_spare));
        let one = Action::Upgrade { node: rng.pick(&members)?.name.clone() };
        let action = [one, self.full_upgrade()]
            .into_iter()
            .find(|it| self.may_draw(Technique::Upgrades, it.kind()))?;
        Some(restart(at_ms, action, rng))
    }
}
