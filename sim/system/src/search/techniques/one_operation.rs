//! An operation, and then perhaps others: what one leaves behind shows in the next.

use super::{Company, Draft, Draw, TAIL_MS};

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let (target, all) = (draw.target, Vec::from_iter(&draw.target.system.operations));
    let (operation, count) = (draw.hand.deal(&all)?, draw.size(1, 4));
    let mut draft = Draft::default()
        .beside(draw.early_ms(), Draft::of(target.order(operation, &mut draw.rng)).lasting(TAIL_MS));
    // Each has to be seen to work, which only a survey or a seed without other faults shows for certain.
    let is_unproven = draw.turn < all.len() as u64 && target.surveys() <= all.len() as u64;
    if is_unproven || target.system.runs_an_entry_script(operation) {
        return Some(Draft { company: Company::None, ..draft });
    }
    let later = Vec::from_iter(
        all.iter().filter(|it| it.can_be_repeated() && (!it.has_steps || it.name == operation.name)),
    );
    for _ in 1..count {
        let next = draw.rng.pick(&later).and_then(|next| target.order(next, &mut draw.rng));
        draft = draft.then(draw.magnitude(100, 4000), Draft::of(next).lasting(TAIL_MS));
    }
    Some(draft)
}
