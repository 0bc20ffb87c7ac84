//! Wall clocks that are set, as NTP and leap seconds do it.

use super::{Setting, clues, crash};
use crate::system::Machine;
use rt::sim::rng::Rng;
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Cue, When};

/// Steps of one seed.
const STEPS: u64 = 3;
/// All of them together leave a member of a cluster this close to its peers. CockroachDB stops at 400 ms.
const SKEW_MS: u64 = 240;

/// Steps of one machine's clock from `from_ms` on, most of them back, and in the middle of a request.
pub(super) fn while_busy(rng: &mut Rng, setting: &Setting<'_>, from_ms: u64) -> Vec<Step> {
    let Some((machine, peers)) = one_with_its_peers(rng, setting) else { return Vec::new() };
    // As a leap second or a bad time server does it.
    let is_together = peers.len() == 1 || rng.chance(0.5);
    let hit = if is_together { peers } else { vec![machine] };
    let Some(slot_ms) = setting.input.duration_ms.checked_sub(from_ms).map(|ms| ms / STEPS) else {
        return Vec::new();
    };
    let mut faults = Vec::new();
    for slot in 0..STEPS {
        let size_ms = match rng.between(0, 3) {
            _ if !is_together => rng.between(5, SKEW_MS / STEPS),
            0 => rng.between(128, 999),
            1 => 1000,
            _ => rng.between(1000, 4000),
        };
        let ms = size_ms.cast_signed() * if rng.chance(0.85) { -1 } else { 1 };
        let (at_ms, for_ms) =
            (from_ms + slot * slot_ms + rng.between(0, slot_ms / 3), rng.between(300, 2000));
        // A step by time nearly always lands between two requests, where no duration is being measured.
        let when = match rng.between(0, 2) {
            0 => None,
            1 => Some(Cue::Message),
            _ => Some(Cue::Change("*".into())),
        }
        .map(|cue| When::new(cue).on(&machine.name).nth(rng.between(1, 6)));
        let stays = rng.chance(0.3);
        for node in hit.iter().map(|it| it.name.clone()) {
            let action =
                if stays { Action::ClockJump { node, ms } } else { Action::ClockOffset { node, ms } };
            faults.push(Step { at_ms, for_ms, action, when: when.clone() });
        }
    }
    faults
}

/// A machine comes up with a clock that is behind the data on its disk, until NTP sets it right.
pub(super) fn behind_after_a_restart(rng: &mut Rng, setting: &Setting<'_>) -> Vec<Step> {
    let Some((machine, peers)) = one_with_its_peers(rng, setting) else { return Vec::new() };
    let (at_ms, down_ms) = (setting.early_ms(rng), rng.between(100, 800));
    let (ms, for_ms) = (-rng.between(2000, 20_000).cast_signed(), down_ms + rng.between(3000, 6000));
    let behind = |it: &&Machine| Step::new(at_ms, for_ms, Action::ClockOffset { node: it.name.clone(), ms });
    std::iter::once(crash(&[machine], at_ms, down_ms)).chain(peers.iter().map(behind)).collect()
}

/// A machine is among its own peers.
fn one_with_its_peers<'a>(
    rng: &mut Rng,
    setting: &'a Setting<'_>,
) -> Option<(&'a Machine, Vec<&'a Machine>)> {
    let all = setting.timekeepers();
    // Those that serve the workload are busy for certain, so they count twice.
    let targets = setting.system.loads.iter().flat_map(|load| &load.targets);
    let serving = targets.map(|index| &setting.system.machines[*index]);
    let serving = serving.filter(|machine| all.iter().any(|it| it.name == machine.name));
    let machine = *rng.pick(&Vec::from_iter(all.iter().copied().chain(serving)))?;
    Some((machine, all.into_iter().filter(|other| clues::are_peers(machine, other)).collect()))
}
