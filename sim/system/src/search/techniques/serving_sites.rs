//! Faults at the call sites of a system that serves. Those for rare sites wait all the time, and those for busy ones come
//! one after the other.

use super::{Aim, Batch, Beginning, Company, Draft, Draw, Pass, TAIL_MS, action, at_visit, waiting};
use reports::marks::Age;
use seedstorm::plan::Kind;
use seedstorm::plan::model::Step;
use std::cmp::Reverse;

const PASSES: [Pass; 7] = {
    use Pass::*;
    [Errors, FailedSyncs, SingleErrors, OtherStops, Pauses, OrderlyStops, Likeliest]
};
/// A short trial leaves rarer sites to the later passes, unless its restarts bring them about.
const SHORT_WAIT_MS: u64 = 1500;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let draft = of_passes(draw, &PASSES)?;
    // A companion that comes afterwards would only make the first pass longer.
    Some(if draft.company == Company::Afterwards { Draft { company: Company::None, ..draft } } else { draft })
}

pub(super) fn of_passes(draw: &mut Draw<'_>, passes: &[Pass]) -> Option<Draft> {
    let rare = draw.sites(|site| {
        (site.visits > 0 && !site.is_busy()).then_some((site.dwindles(), Reverse(site.visits)))
    });
    let busy = draw.sites(|site| site.is_busy().then_some(Reverse(site.visits)));
    // With more faults than passages, the first sites of a path would have them all in every seed.
    let passage_ms = rare.iter().map(|site| site.wait_ms() + draw.survey.return_ms).min().unwrap_or(0);
    let passages = (draw.target.limit_ms() / passage_ms.max(1)).max(1) as usize;
    let lists = [(rare, draw.affordable(6).min(passages)), (busy, draw.affordable(12))];
    let Batch { pass, mut aims, company, is_short } = draw.batch(passes, &lists)?;
    if pass == Pass::SingleErrors {
        return Some(
            aims.into_iter()
                .fold(Draft::default(), |all, aim| all.then(draw.settling_ms(), then_a_stop(draw, aim))),
        );
    }
    if let Some((_, last)) = aims.last_mut().filter(|_| pass == Pass::Pauses) {
        last.for_ms = draw.length_ms(last.kind());
    }
    let longest_wait_ms = aims.iter().map(|(site, _)| site.wait_ms()).max().unwrap_or(0).min(SHORT_WAIT_MS);
    let (mut busy, rare): (Vec<_>, Vec<_>) = aims.into_iter().partition(|(site, _)| site.is_busy());
    let (mut draft, mut next_ms, mut spared_ms) = (waiting(&rare), draw.early_ms() / 2, 0);
    // A caller has its faults while its database goes on.
    let groups = Vec::from_iter(busy.iter().map(|(site, _)| &site.group));
    busy.sort_by_key(|(site, _)| groups.iter().position(|it| **it == site.group));
    let mut group = groups.first().copied();
    for (site, step) in busy {
        next_ms += if group.replace(&site.group) == group { 0 } else { 3 * TAIL_MS };
        // In a short trial each waits behind the one before, and meets the first request that gets so far.
        let work_ms = draw.survey.return_ms + draw.magnitude(40, 320);
        let gap_ms = step.for_ms.min(draw.target.lull_ms()) + if is_short { 0 } else { work_ms };
        spared_ms += if is_short { work_ms } else { 0 };
        draft = draft.beside(next_ms, Draft::of([at_visit(step, draw.magnitude(1, 3))]));
        next_ms += gap_ms;
    }
    // Rare sites mostly lie on one path, such as a compaction, and each fault ends one passage of it.
    let wait_ms =
        rare.iter().map(|(site, _)| (site.wait_ms() + draw.survey.return_ms) * rare.len() as u64).max();

    let is_young = draw.rng.pick(&rare).is_some_and(|(site, _)| site.dwindles()) && draw.rng.chance(0.7);
    let beginning = is_young.then_some(Beginning::Shared(Age::FirstStart));
    let span_ms = draft.span_ms + spared_ms + wait_ms.unwrap_or(0) + TAIL_MS;
    let draft = Draft { span_ms, beginning, company, ..draft };
    Some(if is_short {
        draft.until_settled(draw.survey.return_ms + longest_wait_ms + TAIL_MS)
    } else {
        draft
    })
}

/// What an error path has broken on the disk shows only at the next start, and later work may cover it up.
fn then_a_stop(draw: &mut Draw<'_>, (site, error): Aim<'_>) -> Draft {
    let nodes = Vec::from_iter(error.action.machines().into_iter().map(str::to_owned));
    let kind = draw.rng.pick(&[Kind::Crash, Kind::Crash, Kind::Terminate, Kind::PowerLoss]);
    let stop = kind.and_then(|kind| Some(Step::new(0, draw.magnitude(10, 300), action(*kind, &nodes)?)));
    let (when, error) = (error.when.clone(), Draft::of([error]).lasting(site.wait_ms()));
    match site.is_busy() && draw.rng.chance(0.7) {
        true => {
            error.beside(0, Draft::of(stop.map(|stop| at_visit(Step { when, ..stop }, 2)))).lasting(TAIL_MS)
        }
        false => error.then(draw.magnitude(1000, 3000), Draft::of(stop)),
    }
}
