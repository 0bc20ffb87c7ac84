//! Wall clocks that are set, as NTP, a leap second or an operator does it.

use super::{Company, Draft, Draw, clues};
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Cue, Kind, When};

/// Small steps of one seed.
const STEPS: u64 = 3;
const SMALL_MS: u64 = 4000;
/// All of them together leave a member of a cluster this close to its peers. CockroachDB stops at 400 ms.
const SKEW_MS: u64 = 240;

#[derive(Clone, Copy)]
enum Shape {
    Small,
    /// Small steps, and then all clocks go back for good.
    Large,
    /// A machine comes up with a clock that is behind the data on its disk, until NTP sets it right.
    AtAStart,
}

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let (target, system) = (draw.target, &*draw.target.system);
    let shape = draw.hand.deal(&[Shape::Large, Shape::AtAStart, Shape::Large, Shape::Small])?;
    let machine = draw.hand.deal(&target.machines()).filter(|_| !clues::promises_a_lifetime(system))?;
    let peers = target.machines().into_iter().filter(|other| clues::are_peers(machine, other));
    let (node, peers) = (&machine.name, Vec::from_iter(peers.map(|it| it.name.clone())));
    let (small, longest_ms) = (small(draw, node, &peers), system.faults.longest.as_millis() as u64);
    match shape {
        _ if !draw.allows(Kind::ClockOffset) && !draw.allows(Kind::ClockJump) => Some(small),
        Shape::Large if !clues::trusts_another_clock(system) && !system.faults.at_start => {
            // A program that waits for its clock to catch up is found out only by a step beyond its time to recover.
            let recovery_ms = system.faults.recovery.as_millis() as u64;
            let (low, high) =
                draw.hand.deal(&[(recovery_ms * 5 / 4, recovery_ms * 4), (SMALL_MS, recovery_ms)])?;
            let ms = -draw.magnitude(low, high).min(longest_ms).cast_signed();
            let has_own_client = system.loads.iter().any(|load| load.client.is_some());
            let clients = target.input.clients.iter().filter(|name| has_own_client && !name.starts_with('@'));
            let all = system
                .machines
                .iter()
                .filter(|it| it.is_spare)
                .map(|it| &it.name)
                .chain(&target.own)
                .chain(clients);
            let all = all.map(|name| Action::ClockJump { node: name.clone(), ms });
            let large = Draft::of(all.map(|action| Step::new(0, 1000, action)));
            // A companion has to come while the fault that it joins is at work.
            Some(if draw.is_companion {
                large
            } else {
                Draft { company: Company::None, ..small.then(0, large) }
            })
        }
        // The system may not be able to spare a further machine.
        Shape::AtAStart
            if !draw.is_companion
                && system.faults.mix.survives(Kind::Crash)
                && draw.allows(Kind::ClockOffset) =>
        {
            let (down_ms, ms) =
                (draw.magnitude(50, 800), -draw.magnitude(1000, 20_000).min(longest_ms).cast_signed());
            let for_ms = down_ms + draw.settling_ms() + draw.magnitude(1000, 4000);
            let behind = peers.into_iter().map(|node| Step::new(0, for_ms, Action::ClockOffset { node, ms }));
            let stop = Draft::of([Step::new(0, down_ms, Action::Crash { nodes: vec![node.clone()] })]);
            Some(Draft { company: Company::None, ..stop.beside(0, Draft::of(behind)) })
        }
        _ => Some(small),
    }
}

/// Most of them go back, and come in the middle of a request, where a duration is being measured.
fn small(draw: &mut Draw<'_>, machine: &String, peers: &[String]) -> Draft {
    let is_together = peers.len() == 1 || draw.rng.chance(0.5);
    let (slot_ms, mut steps) = (draw.window_ms() / STEPS, Vec::new());
    let most_ms = SMALL_MS.min(draw.target.system.faults.longest.as_millis() as u64);
    for slot in 0..STEPS {
        let size_ms =
            if is_together { draw.magnitude(100, most_ms) } else { draw.magnitude(5, SKEW_MS / STEPS) };
        let (for_ms, rng) = (draw.magnitude(200, slot_ms), &mut draw.rng);
        let (ms, stays) = (size_ms.cast_signed() * if rng.chance(0.85) { -1 } else { 1 }, rng.chance(0.3));
        let cue = rng.pick(&[None, Some(Cue::Message), Some(Cue::Change("*".into()))]).cloned().flatten();
        let when = cue.map(|cue| When::new(cue).on(machine).nth(rng.between(1, 6)));
        let at_ms = slot * slot_ms + rng.below(slot_ms / 3);
        for node in peers.iter().filter(|peer| is_together || *peer == machine).cloned() {
            let action =
                if stays { Action::ClockJump { node, ms } } else { Action::ClockOffset { node, ms } };
            steps.push(Step { at_ms, for_ms, action, when: when.clone() });
        }
    }
    Draft::of(steps).lasting(draw.window_ms())
}
