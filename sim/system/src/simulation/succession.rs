//! Two faults in a row: one for the leader, and one for whoever succeeds it. Faults at random times seldom meet the few
//! milliseconds in which a new leader has won, but has not yet settled what its predecessor has left.

use super::mix::in_turn;
use super::swarm::{OUTAGE_MS, SETTLING_MS};
use super::{LEADER, SystemScenario};
use crate::kinds::Technique;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::Plan;
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Cue, Kind, When};

/// The first outage is short, so that a system with quick elections has time for another.
const FIRST_OUTAGE_MS: (u64, u64) = (3000, 3500);
/// For so long a cut waits for a write. Few systems have chosen another leader by then.
const WRITE_MS: u64 = 400;
/// A stopped successor is back before anybody has missed it.
const DOWN_MS: (u64, u64) = (20, 100);
/// The syncs of a successor at which it is stopped, one after the other. Its first is that of its own vote.
const SYNCS: [u64; 4] = [2, 3, 2, 1];
/// For so long a successor stays paused after the old leader has woken.
const OVERLAP_MS: (u64, u64) = (2000, 5000);

/// What becomes of the successor.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fate {
    Stopped,
    Paused,
}

/// What the faults of one seed are drawn from.
struct Draw {
    /// Those that may lead, at least two.
    members: Vec<String>,
    /// Without a probe: the place of the member that is taken for the leader.
    guess: Option<usize>,
    duration_ms: u64,
    /// How many seeds with this fate have come before.
    turn: u64,
    rng: Rng,
}

impl SystemScenario {
    /// The faults of a seed that is taken from its technique, whose `turn` is skipped. So it is one that draws at
    /// random, and follows no list. A group without a probe may have no leader at all, and gives only one seed of a
    /// family.
    pub(super) fn succession(&self, technique: Technique, turn: u64, plan: &Plan) -> Option<Vec<Step>> {
        let has_probe = self.has_a_leader_probe();
        let number = match technique {
            Technique::Preemption if has_probe && turn % 2 == 1 => turn - 1,
            Technique::Swarm if has_probe && turn % 6 == 3 => turn / 3,
            Technique::Swarm if turn % 6 == 3 => turn / 6,
            _ => return None,
        };
        let (fate, turn) = in_turn(&[Fate::Stopped, Fate::Paused, Fate::Stopped], number)?;
        let mut rng = Rng::named(plan.seed, Purpose::Plan, "succession");
        let members = rng.pick(&self.electorates(plan))?.clone();
        // The first of a group is often its primary.
        let first = if turn.is_multiple_of(2) { 0 } else { rng.below(members.len() as u64) as usize };
        let guess = (!has_probe).then_some(first);
        let mut draw = Draw { members, guess, duration_ms: plan.duration_ms, turn, rng };
        let may = |kind| self.may_draw(Technique::Swarm, kind);
        let faults = match fate {
            Fate::Stopped => draw.stops(&self.targets(plan), may(Kind::PowerLoss)),
            Fate::Paused => draw.pauses(),
        };
        (!faults.is_empty() && faults.iter().all(|fault| may(fault.kind()))).then_some(faults)
    }

    pub(super) fn has_a_leader_probe(&self) -> bool {
        self.system.machines[0].leads.is_some()
    }

    /// The sets of machines that may have a leader. A probe asks all machines, and otherwise each group is one.
    fn electorates(&self, plan: &Plan) -> Vec<Vec<String>> {
        let (targets, has_probe) = (self.targets(plan), self.has_a_leader_probe());
        let machines = Vec::from_iter(self.system.machines.iter().filter(|it| targets.contains(&it.name)));
        let groups = machines.chunk_by(|one, other| has_probe || one.group == other.group);
        groups.filter(|it| it.len() > 1).map(|it| it.iter().map(|it| it.name.clone()).collect()).collect()
    }
}

impl Draw {
    /// A guess is the next member in each round.
    fn leader(&self, round: usize) -> String {
        let member = |first: usize| self.members[(first + round) % self.members.len()].clone();
        self.guess.map_or_else(|| LEADER.to_owned(), member)
    }

    /// The leader is cut off from `all`, and each member is stopped at one of its next syncs. Those that have lost
    /// their leader sync nothing until they elect another, so that needs no probe, which would learn of the winner too
    /// late.
    fn stops(&mut self, all: &[String], may_lose_power: bool) -> Vec<Step> {
        let (mut faults, mut at_ms, mut round) = (Vec::new(), self.rng.below(500), 0);
        let sync = || When::new(Cue::Sync("*".into()));
        while at_ms + WRITE_MS <= self.duration_ms {
            let (leader, cut_ms) = (self.leader(round), at_ms + WRITE_MS);
            let (shortest, longest) = if round == 0 { FIRST_OUTAGE_MS } else { OUTAGE_MS };
            let for_ms = self.rng.between(shortest, longest);
            // By the second sync a follower has the write. The leader still hears that and answers its client, but can
            // tell no follower that the write counts.
            let to = Vec::from_iter(all.iter().filter(|name| **name != leader).cloned());
            let action = Action::CutOneWay { from: vec![leader.clone()], to };
            faults.push(Step::new(at_ms, for_ms, action).aimed(sync().nth(2)));
            faults.push(Step::new(cut_ms, for_ms, Action::Isolate { node: leader.clone() }));

            let nth = SYNCS[((self.turn % SYNCS.len() as u64) as usize + round) % SYNCS.len()];
            for member in self.members.iter().filter(|name| **name != leader) {
                let nodes = vec![member.clone()];
                let action =
                    if may_lose_power { Action::PowerLoss { nodes } } else { Action::Crash { nodes } };
                let stop = Step::new(cut_ms, self.rng.between(DOWN_MS.0, DOWN_MS.1), action);
                faults.push(stop.aimed(sync().on(member).nth(nth)));
            }
            (at_ms, round) = (cut_ms + for_ms + SETTLING_MS, round + 1);
        }
        faults
    }

    /// The leader is paused until it has a successor. That is paused too, and the first wakes: when the successor's
    /// lease has run out as well, or at once. A file whose leases are long has a long `duration`.
    fn pauses(&mut self) -> Vec<Step> {
        let (leader, rng) = (self.leader(0), &mut self.rng);
        let second_ms = rng.between(self.duration_ms / 2, self.duration_ms);
        let first_ms = rng.below(500).min(second_ms);
        let both_ms = match self.turn % 3 {
            1 => rng.between(1, 300),
            _ => rng.between(self.duration_ms / 2, self.duration_ms).max(1),
        };
        let others = Vec::from_iter(self.members.iter().filter(|name| **name != leader));
        let successor = self.guess.and_then(|_| rng.pick(&others)).map_or(LEADER, |name| name.as_str());
        let pause = |at_ms, for_ms, node: &str| Step::new(at_ms, for_ms, Action::Pause { node: node.into() });
        vec![
            pause(first_ms, second_ms - first_ms + both_ms, &leader),
            pause(second_ms, both_ms + rng.between(OVERLAP_MS.0, OVERLAP_MS.1), successor),
        ]
    }
}
