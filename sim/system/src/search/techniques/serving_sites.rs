//! Faults at the call sites of a system that serves. Those for rare sites wait all the time, and those for busy ones come
//! one after the other.

use super::{Batch, Beginning, Draft, Draw, Pass, TAIL_MS, at_visit, waiting};
use reports::marks::Age;
use std::cmp::Reverse;

const PASSES: [Pass; 8] = {
    use Pass::*;
    [Errors, OtherStops, Pauses, Likeliest, OrderlyStops, Likeliest, Errors, Likeliest]
};

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    of_passes(draw, &PASSES)
}

pub(super) fn of_passes(draw: &mut Draw<'_>, passes: &[Pass]) -> Option<Draft> {
    let rare = draw.sites(|site| {
        (site.visits > 0 && !site.is_busy()).then_some((site.dwindles(), Reverse(site.visits)))
    });
    let busy = draw.sites(|site| site.is_busy().then_some(Reverse(site.visits)));
    let lists = [(rare, draw.affordable(6)), (busy, draw.affordable(12))];
    let Batch { pass, mut aims, company } = draw.batch(passes, &lists)?;
    if let Some((_, last)) = aims.last_mut().filter(|_| pass == Pass::Pauses) {
        last.for_ms = draw.length_ms(last.kind());
    }
    let (busy, rare): (Vec<_>, Vec<_>) = aims.into_iter().partition(|(site, _)| site.is_busy());
    let (mut draft, mut next_ms) = (waiting(&rare), draw.early_ms() / 2);
    for (_, step) in busy {
        let gap_ms = step.for_ms.min(draw.target.lull_ms()) + draw.survey.return_ms + draw.magnitude(40, 320);
        draft = draft.beside(next_ms, Draft::of([at_visit(step, draw.magnitude(1, 4))]));
        next_ms += gap_ms;
    }
    let wait_ms =
        rare.iter().map(|(site, _)| site.wait_ms() + draw.survey.return_ms * rare.len() as u64).max();
    // A machine is restarted at the end if a disk error has hit it, which shows what its error path has left by then.
    let tail_ms = if pass == Pass::Errors { draw.magnitude(TAIL_MS, 4000) } else { TAIL_MS };
    let is_young = draw.rng.pick(&rare).is_some_and(|(site, _)| site.dwindles()) && draw.rng.chance(0.7);
    let beginning = is_young.then_some(Beginning::Shared(Age::FirstStart));
    Some(Draft { span_ms: draft.span_ms + wait_ms.unwrap_or(0) + tail_ms, beginning, company, ..draft })
}
