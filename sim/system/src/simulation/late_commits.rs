//! A commit that lands after its caller has lost the connection, or has died. A caller that then asks whether it has
//! happened is told no, too early. The faults of one call cannot do that: they strike when the callee has finished.

use super::SystemScenario;
use crate::kinds::Technique;
use rt::sim::rng::{Purpose, Rng};
use seedstorm::Plan;
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{CLIENTS, Kind};

/// In the first half of a stall the commits pile up, and in the second their callers come back.
const STALL_MS: (u64, u64) = (1000, 3000);
const BETWEEN_MS: u64 = 1000;
const DOWN_MS: (u64, u64) = (20, 100);

impl SystemScenario {
    /// The faults of a seed that is taken from `calls`, which has had `turn` seeds before: one of a family, or fewer.
    pub(super) fn late_commits(&self, turn: u64, plan: &Plan) -> Option<Vec<Step>> {
        let machines = &self.system.machines;
        let (period, place) = if machines.iter().any(|it| it.is_external) { (5, 3) } else { (3, 2) };
        let may = |kind| self.may_draw(Technique::Swarm, kind);
        if turn % period != place || !may(Kind::StalledDisk) || !may(Kind::ResetConnections) {
            return None;
        }
        let (own, mut rng) = (self.targets(plan), Rng::named(plan.seed, Purpose::Plan, "late commits"));
        // Whoever starts after another machine probably calls it.
        let waits = |name: &&String| machines.iter().any(|it| it.name == **name && !it.after.is_empty());
        let mut callers = Vec::from_iter(own.iter().filter(waits));
        if callers.is_empty() {
            callers.extend(&own);
        }
        let (mut faults, mut at_ms, mut is_crash) = (Vec::new(), rng.below(500), turn / period % 2 == 1);
        loop {
            let for_ms = rng.between(STALL_MS.0, STALL_MS.1);
            let middle_ms = at_ms + for_ms / 2;
            if middle_ms > plan.duration_ms {
                return Some(faults).filter(|faults| !faults.is_empty());
            }
            let dies = rng.pick(&callers).copied().filter(|_| is_crash && own.len() > 1 && may(Kind::Crash));
            // Nobody knows who commits. The one that dies needs its disk to start again.
            for node in own.iter().filter(|name| Some(*name) != dies).cloned() {
                faults.push(Step::new(at_ms, for_ms, Action::StalledDisk { node }));
            }
            let blows =
                dies.map_or_else(|| resets(&own), |name| vec![Action::Crash { nodes: vec![name.clone()] }]);
            let down_ms = rng.between(DOWN_MS.0, DOWN_MS.1);
            faults.extend(blows.into_iter().map(|action| Step::new(middle_ms, down_ms, action)));
            (at_ms, is_crash) = (at_ms + for_ms + BETWEEN_MS, !is_crash);
        }
    }
}

/// Of all connections between these machines, or between a single one and its clients.
fn resets(own: &[String]) -> Vec<Action> {
    let reset = |one: &String, right| Action::ResetConnections { left: vec![one.clone()], right };
    match own {
        [one] => vec![reset(one, vec![CLIENTS.to_owned()])],
        _ => (1..own.len()).map(|next| reset(&own[next - 1], own[next..].to_vec())).collect(),
    }
}
