//! A fault for the leader, and beside it one for whoever succeeds it. Faults at random times seldom meet the few
//! milliseconds in which a new leader has won, but has not yet settled what its predecessor has left.

use super::{Company, Draft, Draw, FULL_LOAD_MS, action};
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Cue, Kind, When};

/// For so long a cut waits for a write. Few systems have chosen another leader by then.
const WRITE_MS: u64 = 400;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let (target, probe) = (draw.target, draw.target.input.selectors.first());
    let kind = draw.kind(&[Kind::PowerLoss, Kind::Pause, Kind::PowerLoss, Kind::Crash, Kind::Pause])?;
    // A probe asks all machines. Without one, each member of a group is taken for its leader in turn.
    let (machines, mut guesses) = (target.machines(), Vec::new());
    for group in
        machines.chunk_by(|one, other| probe.is_some() || one.group == other.group).filter(|it| it.len() > 1)
    {
        guesses.extend(group.iter().map(|it| (probe.unwrap_or(&it.name), group)));
    }
    let (leader, group) = draw.hand.deal(&guesses).filter(|_| !target.system.faults.at_start)?;
    let others = Vec::from_iter(group.iter().map(|it| it.name.clone()).filter(|name| name != leader));
    // The first sync of a successor is that of its own vote.
    let nth = draw.hand.deal(&[2, 3, 2, 1])?;
    let draft = match kind {
        Kind::Pause => {
            let successor = probe.or_else(|| draw.rng.pick(&others))?;
            pauses(draw, leader, successor)
        }
        _ => {
            // Those that have lost their leader sync nothing until they elect another. So this needs no probe, which
            // would learn of the winner too late.
            let stop = |member: &String| {
                let step = Step::new(0, draw.magnitude(20, 100), action(kind, std::slice::from_ref(member))?);
                Some(step.aimed(a_sync().on(member).nth(nth)))
            };
            let stops = Draft::of(others.iter().filter_map(stop));
            cut(draw, leader)?.beside(WRITE_MS, stops)
        }
    };
    Some(Draft { company: Company::Afterwards, ..Draft::default() }.beside(draw.early_ms() / 2, draft))
}

fn a_sync() -> When {
    When::new(Cue::Sync("*".into()))
}

/// By the second sync a follower has a write. The leader still hears that and answers its client, but can tell no follower
/// that the write counts.
fn cut(draw: &mut Draw<'_>, leader: &String) -> Option<Draft> {
    let for_ms = draw.magnitude(2500, FULL_LOAD_MS);
    let to = draw.target.own.iter().filter(|name| *name != leader).cloned().collect();
    let mute =
        Step::new(0, for_ms, Action::CutOneWay { from: vec![leader.clone()], to }).aimed(a_sync().nth(2));
    let isolation = Step::new(WRITE_MS, for_ms, Action::Isolate { node: leader.clone() });
    draw.allows(Kind::Isolate).then(|| Draft::of([mute, isolation]).lasting(for_ms))
}

/// The leader is paused until it has a successor. That is paused too, and the first wakes: when the successor's lease has
/// run out as well, or at once.
fn pauses(draw: &mut Draw<'_>, leader: &str, successor: &str) -> Draft {
    let half_ms = draw.target.lull_ms() / 2;
    let [second_ms, long_ms] = [(); 2].map(|()| draw.rng.between(half_ms * 2 / 3, half_ms));
    let both_ms = if draw.rng.chance(0.3) { draw.magnitude(1, 300) } else { long_ms };
    let pause = |for_ms, node: &str| Draft::of([Step::new(0, for_ms, Action::Pause { node: node.into() })]);
    pause(second_ms + both_ms, leader)
        .beside(second_ms, pause(both_ms + draw.magnitude(1000, 5000), successor))
}
