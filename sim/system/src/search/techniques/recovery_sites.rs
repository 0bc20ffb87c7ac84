//! The fault of the survey, and beside it faults at the call sites that only the way back from that reaches. Each stop is
//! followed by another recovery, in which the next site comes.

use super::{Batch, Draft, Draw, Pass, TAIL_MS, waiting};
use seedstorm::plan::model::Step;

const PASSES: [Pass; 6] =
    [Pass::Errors, Pass::OtherStops, Pass::Likeliest, Pass::FailedSyncs, Pass::Pauses, Pass::Likeliest];

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    // In the middle of its work, so that the recovery has something to repair.
    let first = Step { at_ms: 0, when: draw.moment(), ..draw.survey.fault.as_ref()?.into() };
    let most = if first.action.operation().is_some() { 2 } else { draw.affordable(20) };
    let sites = draw.sites(|site| site.after_fault_ms.filter(|_| site.visits == 0));
    let Batch { aims, company, is_short, .. } = draw.batch(&PASSES, &[(sites, most)])?;
    let latest_ms = aims.iter().filter_map(|(site, _)| site.after_fault_ms).max()?;
    let starts_ms: u64 = aims.iter().map(|(_, step)| step.for_ms + draw.survey.return_ms / 2).sum();
    let draft = Draft::of([first]).beside(0, waiting(&aims)).lasting(latest_ms + starts_ms + TAIL_MS);
    Some(if is_short { draft.until_settled(latest_ms + TAIL_MS) } else { Draft { company, ..draft } })
}
