//! An operation that begins while something else is under way.

use super::{Draft, Draw, FULL_LOAD_MS, Pass, TAIL_MS, serving_sites};
use crate::operations::Operation;
use crate::techniques::Class;
use seedstorm::plan::Kind;
use seedstorm::plan::model::{Action, Step};

/// Has the order, and gives it together with something else.
type Other = fn(&mut Draw<'_>, &Operation, Step) -> Option<Draft>;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let (target, mix) = (draw.target, &draw.target.system.faults.mix);
    let others: [(Other, bool); 4] = [
        (operation, target.operations().iter().any(|it| it.may_overlap)),
        (cut, target.own.len() > 1 && mix.survives(Kind::Isolate)),
        (paused_thread, mix.allows(Class::Sites, Kind::ThreadPause)),
        (new_version, mix.has(Class::Upgrades)),
    ];
    let (other, _) = draw.hand.deal(&Vec::from_iter(others.into_iter().filter(|it| it.1)))?;
    let operation = draw.hand.deal(&target.operations())?;
    let order = target.order(operation, &mut draw.rng)?;
    other(draw, operation, order).map(|draft| Draft { span_ms: draft.span_ms + TAIL_MS, ..draft })
}

/// Some operations take milliseconds and some take seconds, so those that can be repeated meet at several distances.
fn operation(draw: &mut Draw<'_>, first: &Operation, order: Step) -> Option<Draft> {
    let may_join =
        |it: &&Operation| first.may_overlap && it.may_overlap && !(it.takes_a_copy() && first.takes_a_copy());
    let second = draw.hand.deal(&Vec::from_iter(draw.target.operations().into_iter().filter(may_join)))?;
    let distances: &[_] = if first.can_be_repeated() && second.can_be_repeated() {
        &[(1, 10), (10, 100), (100, 1000)]
    } else {
        &[(1, 1000)]
    };
    let mut draft = Draft::default();
    for (low, high) in distances {
        let other =
            draw.target.order(second, &mut draw.rng).filter(|it| *it != order || first.can_be_repeated())?;
        let pair = Draft::of([order.clone()]).beside(draw.magnitude(*low, *high) - 1, Draft::of([other]));
        draft = draft.then(draw.magnitude(500, 2000), pair);
    }
    Some(draft)
}

/// A leader takes an order that it cannot carry out, and has to take it back later.
fn cut(draw: &mut Draw<'_>, operation: &Operation, mut order: Step) -> Option<Draft> {
    let (target, mut node) = (draw.target, (*order.action.machines().first()?).to_owned());
    // The probe may name any machine of one's own, and an order to one that the operation is not for ends the run.
    let mut own = target.system.machines.iter().enumerate().filter(|(_, machine)| !machine.is_external);
    let is_for_all =
        own.all(|(index, _)| operation.courses.iter().any(|course| course.machine == Some(index)));
    if draw.rng.chance(0.25) || !target.own.contains(&node) {
        node = draw.machine(&target.own)?;
    } else if let Some(leader) = target.input.selectors.first().filter(|_| is_for_all) {
        order.action.rename(&std::mem::replace(&mut node, leader.clone()), leader);
    }
    let cut = Draft::of([Step::new(0, draw.magnitude(3000, FULL_LOAD_MS), Action::Isolate { node })]);
    let (order, ms) = (Draft::of([order]), draw.magnitude(1, 500));
    let both = if draw.rng.chance(0.7) { cut.beside(ms, order) } else { order.beside(ms, cut) };
    Some(Draft::default().beside(draw.early_ms(), both))
}

/// By then a pause that waits for a busy site has struck, and nobody has given up on its machine yet.
fn paused_thread(draw: &mut Draw<'_>, operation: &Operation, _: Step) -> Option<Draft> {
    let mut draft = serving_sites::of_passes(draw, &[Pass::Pauses])?;
    draft.steps.iter_mut().for_each(|pause| pause.for_ms = pause.for_ms.clamp(1500, FULL_LOAD_MS));
    for pause in draft.steps.clone().iter().rev().take(if operation.has_steps { 1 } else { usize::MAX }) {
        let order = Draft::of(draw.target.order(operation, &mut draw.rng));
        draft = draft.beside(pause.at_ms + draw.magnitude(200, 800), order);
    }
    Some(draft)
}

fn new_version(draw: &mut Draw<'_>, _: &Operation, order: Step) -> Option<Draft> {
    let upgrade = Step::new(0, draw.magnitude(20, 1000), draw.target.upgrade(&mut draw.rng)?);
    Some(Draft::of([upgrade]).then(draw.settling_ms(), Draft::of([order])))
}
