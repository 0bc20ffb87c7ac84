//! Faults at random times. A plain file's seeds take turns: many kinds, one long outage after another, and few kinds.

use super::SystemScenario;
use super::mix::in_turn;
use rt::sim::rng::Rng;
use seedstorm::draw::{DrawInput, draw_together};
use seedstorm::plan::Family;
use seedstorm::plan::model::{Action, Step};
use seedstorm::{Plan, Strategy};

/// How likely it is that a seed has an entry of `kinds`, and how many of a group's kinds it then has.
const ENTRY_CHANCE: f64 = 0.55;
const KINDS_OF_AN_ENTRY: usize = 3;
/// An outage outlasts elections and short leases, and the next begins when the system has had time to settle.
pub(super) const OUTAGE_MS: (u64, u64) = (5000, 11_000);
pub(super) const SETTLING_MS: u64 = 1500;

impl SystemScenario {
    /// `turn` counts the seeds of the swarm.
    pub(super) fn swarm(&self, turn: u64, plan: &Plan, rng: &mut Rng, strategy: Strategy) -> Vec<Step> {
        let takes_turns = self.system.faults.is_plain && strategy != Strategy::Random;
        let outages = (takes_turns && turn % 3 == 1).then(|| self.outages(turn / 3, plan, rng));
        let mut faults = outages.filter(|faults| !faults.is_empty()).unwrap_or_else(|| {
            let kinds = match takes_turns && !turn.is_multiple_of(3) {
                true => self.few_kinds(turn - turn / 3 - 1, rng),
                false => self.many_kinds(rng, strategy),
            };
            Step::all_of(&draw_together(Strategy::Random, plan.seed, &self.input(plan, kinds)))
        });
        // Only its links can be hit.
        let own = self.targets(plan);
        for external in self.system.machines.iter().filter(|machine| machine.is_external) {
            for fault in faults.iter_mut().filter(|fault| fault.kind().family() != Family::Network) {
                rng.pick(&own).into_iter().for_each(|other| fault.action.rename(&external.name, other));
            }
        }
        faults
    }

    /// One machine of several is away for long, the leader if there is one, and nothing else happens.
    fn outages(&self, turn: u64, plan: &Plan, rng: &mut Rng) -> Vec<Step> {
        let (DrawInput { selectors, .. }, own) = (self.input(plan, Vec::new()), self.targets(plan));
        let (mut faults, mut at_ms) = (Vec::new(), rng.below(500));
        while at_ms <= plan.duration_ms && own.len() > 1 {
            let node = selectors.first().or_else(|| rng.pick(&own)).cloned().unwrap_or_default();
            let action = match turn % 5 {
                0 | 3 => Action::Pause { node },
                1 | 4 => Action::StalledDisk { node },
                _ => Action::Isolate { node },
            };
            let for_ms = rng.between(OUTAGE_MS.0, OUTAGE_MS.1);
            faults.push(Step::new(at_ms, for_ms, action));
            at_ms += for_ms + SETTLING_MS;
        }
        faults.retain(|fault| !self.system.faults.without.contains(&fault.kind().name()));
        faults
    }

    /// Each entry of the file weighs the same, whether it is one kind or thirteen.
    fn many_kinds(&self, rng: &mut Rng, strategy: Strategy) -> Vec<&'static str> {
        let groups = &self.system.faults.groups;
        let mut chosen: Vec<_> =
            groups.iter().filter(|_| strategy == Strategy::Random || rng.chance(ENTRY_CHANCE)).collect();
        if chosen.is_empty() {
            chosen.extend(rng.pick(groups));
        }
        chosen.repeat(KINDS_OF_AN_ENTRY).into_iter().filter_map(|kinds| rng.pick(kinds).copied()).collect()
    }

    /// The next kind of the next group, alone or with one other. Among many, a pause is cut short by a crash, and a cut
    /// lies between machines that are down.
    fn few_kinds(&self, turn: u64, rng: &mut Rng) -> Vec<&'static str> {
        let all = &self.system.faults.groups;
        let groups = Vec::from_iter(all.iter().filter(|kinds| kinds.len() > 1).rev());
        let own = in_turn(&groups, turn).and_then(|(kinds, round)| Some(in_turn(kinds, round + 1)?.0));
        let other =
            rng.pick(all).and_then(|kinds| rng.pick(kinds)).filter(|_| own.is_none() || rng.chance(0.5));
        own.into_iter().chain(other.copied()).collect()
    }
}
