//! Changes of version, one machine after the other or all at once.

use super::{Draft, Draw};
use seedstorm::plan::Kind;
use seedstorm::plan::model::{Action, Step};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Shape {
    Rolling,
    /// Some or all machines, and then back.
    Undone,
    Full,
    /// Some of them, and the others never.
    Partial,
}

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let shape =
        draw.hand.deal(&[Shape::Rolling, Shape::Undone, Shape::Full, Shape::Partial, Shape::Rolling])?;
    let (mut order, mixed_ms) = (draw.target.upgradable(), draw.size(200, 6000));
    order.sort_by_cached_key(|_| draw.rng.bits());
    if [Shape::Partial, Shape::Undone].contains(&shape) {
        let most = order.len().saturating_sub(usize::from(shape == Shape::Partial));
        order.truncate(draw.rng.between(1, most as u64) as usize);
    }
    let mut actions = Vec::from_iter(order.iter().map(|it| Action::Upgrade { node: it.name.clone() }));
    let back = order.iter().rev().filter(|machine| shape == Shape::Undone && machine.may_go_back);
    actions.extend(back.map(|machine| Action::Downgrade { node: machine.name.clone() }));
    if draw.allows(Kind::FullUpgrade) && (shape == Shape::Full || !draw.allows(Kind::Upgrade)) {
        actions = vec![draw.target.full_upgrade()];
    }
    let gap_ms = draw.survey.return_ms + mixed_ms / actions.len().max(1) as u64;
    let change = |action| Draft::of([Step::new(0, draw.magnitude(20, 1000), action)]);
    let draft = actions.into_iter().map(change).reduce(|all, next| all.then(gap_ms, next))?;
    Some(Draft { span_ms: draft.end_ms() + gap_ms, ..draft })
}
