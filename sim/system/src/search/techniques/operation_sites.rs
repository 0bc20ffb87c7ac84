//! An operation or an upgrade, and beside it faults at the call sites that its survey has met in it.

use super::{Batch, Company, Draft, Draw, Pass, TAIL_MS, at_visit, recovery_sites};
use seedstorm::plan::model::{Deed, Property, Step};

const PASSES: [Pass; 6] =
    [Pass::Likeliest, Pass::Errors, Pass::OtherStops, Pass::FailedSyncs, Pass::Pauses, Pass::Interruptions];
/// What makes a part of the work count comes first.
const DEEDS: [Deed; 6] = [Deed::Rename, Deed::Sync, Deed::Call, Deed::Change, Deed::Write, Deed::Reply];

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let order =
        Some(Step::from(draw.survey.fault.as_ref()?)).filter(|it| it.kind().has(Property::Operated))?;
    let Some(operation) = draw.target.operation_of(&order) else { return recovery_sites::draw(draw) };
    // It may commit where the workload does.
    let sites = draw.sites(|site| {
        let ms = site.after_fault_ms.filter(|ms| site.visits == 0 || *ms <= order.for_ms)?;
        // The steps of an operation stop and start machines, whose first words on the network are many and alike.
        let can_wait = operation.has_steps && !site.is_on_disk();
        Some((can_wait, site.visits > 0, DEEDS.iter().position(|it| *it == site.call.deed), ms))
    });
    let most = sites.len().div_ceil(4).clamp(1, if operation.has_steps { 2 } else { 4 });
    let Batch { aims, company, .. } = draw.batch(&PASSES, &[(sites, most)])?;
    // It may not be possible to repeat it, so all of its faults wait in one try.
    if operation.has_steps {
        let mut draft = Draft { company, ..Draft::of([Step::new(0, 1, order.action.clone())]) };
        for (site, step) in aims {
            // The workload would set off a fault at a site that serving reaches before the operation gets there.
            let at_ms = if site.visits > 0 { draw.rng.below(order.for_ms.max(1)) } else { 0 };
            let span_ms = draft.span_ms.max(site.after_fault_ms?.max(order.for_ms))
                + step.for_ms
                + draw.survey.return_ms / 2;
            draft = draft.beside(at_ms, Draft::of([step])).lasting(span_ms + TAIL_MS);
        }
        return Some(draft);
    }
    // A stop ends the command, so each site has a try of its own. The next one meets what was left behind.
    let once = Draft::of([Step::new(0, 1, order.action.clone())]);
    let mut draft = Draft { company, ..Draft::default() };
    for (site, step) in aims {
        let nth = if company == Company::Any && draw.rng.chance(0.5) { draw.magnitude(1, 8) } else { 1 };
        let span_ms = site.after_fault_ms?.max(order.for_ms) + step.for_ms + TAIL_MS;
        let hit = once.clone().beside(0, Draft::of([at_visit(step, nth)])).lasting(span_ms);
        draft = draft.then(draw.settling_ms(), hit);
    }
    let is_repeated = draw.hand.deal(&[true, false, true])?;
    Some(if is_repeated { draft.then(draw.settling_ms(), once.lasting(TAIL_MS)) } else { draft })
}
