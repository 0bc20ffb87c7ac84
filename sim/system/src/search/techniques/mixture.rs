//! Faults of the file's groups at random times. Among many kinds, a pause is cut short by a crash, and a cut lies between
//! machines that are down. So most seeds of a plain file have only one or two.

use super::{Draft, Draw, action};
use seedstorm::Strategy;
use seedstorm::draw::{DrawInput, draw_together};
use seedstorm::plan::model::{Action, Property, Step};
use seedstorm::plan::{Family, Group};

/// How likely it is that a seed has a further entry of `kinds`, and how many of a group's kinds it then has.
const ENTRY_CHANCE: f64 = 0.4;
const KINDS_OF_AN_ENTRY: usize = 3;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let (target, faults) = (draw.target, &draw.target.system.faults);
    let (groups, has_all) = (&faults.mix.groups, draw.strategy == Strategy::Random);
    // Each entry weighs the same, whether it is one kind or thirteen.
    let entry = draw.hand.deal(&Vec::from_iter(groups))?;
    let longest = groups.iter().map(Vec::len).max()?;
    let in_turn =
        Vec::from_iter((0..longest).flat_map(|place| groups.iter().filter_map(move |it| it.get(place))));
    let (own, has_many) = (*draw.hand.deal(&in_turn)?, draw.hand.deal(&[true, false, false])?);
    // Were a caller always stopped together with its dependency, it would never have to do without that.
    let places = Vec::from_iter(target.own.iter().flat_map(|name| [None, Some(name.clone())]));
    let place = draw.hand.deal(&places)?.or(draw.place.clone()).filter(|it| target.own.contains(it));
    let rng = &mut draw.rng;
    let mut chosen =
        Vec::from_iter(groups.iter().filter(|it| *it != entry && (has_all || rng.chance(ENTRY_CHANCE))));
    chosen.push(entry);
    let mut kinds =
        Vec::from_iter(chosen.repeat(KINDS_OF_AN_ENTRY).into_iter().filter_map(|it| rng.pick(it).copied()));
    if faults.is_plain && !has_all && !has_many {
        kinds = vec![own, own, *rng.pick(&kinds)?];
    }
    let times = if draw.is_companion {
        1
    } else if faults.is_plain {
        2
    } else {
        4
    };
    let duration_ms = target.input.duration_ms.min(draw.window_ms() * times);
    let input = DrawInput { duration_ms, max_faults: duration_ms / 1250, kinds, ..target.input.clone() };
    let mut steps = Step::all_of(&draw_together(Strategy::Random, draw.rng.bits(), &input));
    steps.retain(|step| step.at_ms <= duration_ms);
    for step in &mut steps {
        resize(&mut step.action, draw);
        if let Some(there) = action(step.kind(), place.as_slice()) {
            step.action = there;
        }
        // Only its links can be hit.
        for external in &target.external {
            let other = draw.rng.pick(&target.own).filter(|_| step.kind().family() != Family::Network);
            other.into_iter().for_each(|other| step.action.rename(external, other));
        }
    }
    let last = steps.last_mut()?;
    if !last.kind().has(Property::Momentary) && !Group::Damage.has(last.kind()) {
        last.for_ms = draw.length_ms(last.kind());
    }
    Some(Draft::of(steps).lasting(duration_ms))
}

/// Draws again what a profile has on a narrow or a linear scale.
fn resize(action: &mut Action, draw: &mut Draw<'_>) {
    // What is under way at the end of a fault stays slow, which must not count against a bound.
    let has_bounds = draw.target.system.loads.iter().any(|it| it.workload.max_outage.is_some());
    match action {
        Action::SlowDisk { min_ms, max_ms, .. } => {
            *max_ms = draw.magnitude(5, if has_bounds { 800 } else { 8000 });
            *min_ms = draw.rng.below(*max_ms / 2);
        }
        Action::LossyLink { loss_percent, .. } => *loss_percent = draw.magnitude(2, 60),
        Action::Flapping { period_ms, .. } => *period_ms = draw.magnitude(10, 5000),
        Action::ThinLink { bytes_per_s, .. } => *bytes_per_s = draw.magnitude(1 << 10, 1 << 20),
        Action::RollingRestart { down_ms, .. } | Action::RollingTerminate { down_ms, .. } => {
            *down_ms = draw.magnitude(1, 4000)
        }
        _ => {}
    }
}
