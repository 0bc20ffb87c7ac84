//! What happens every day: a machine or the whole system restarts, once or several times, or one machine after the other.

use super::{Draft, Draw, action};
use seedstorm::plan::Kind::{self, *};
use seedstorm::plan::model::{Action, Step};

const KINDS: [Kind; 8] =
    [RollingTerminate, Terminate, PowerLoss, Crash, PowerLoss, Terminate, PowerLoss, RollingRestart];

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let (kind, mut all) = (draw.kind(&KINDS)?, draw.target.own.clone());
    let (one, hits_all) = ([draw.machine(&all)?], draw.hand.deal(&[false, true, false])?);
    let (when, count) = (draw.moment(), if draw.is_companion { 1 } else { draw.size(1, 6) });
    all.sort_by_cached_key(|_| draw.rng.bits());
    let mut draft = Draft::default();
    for _ in 0..if [RollingTerminate, RollingRestart].contains(&kind) {
        count.div_ceil(all.len() as u64)
    } else {
        count
    } {
        let (nodes, down_ms, settling_ms) = (all.clone(), draw.magnitude(1, 2000), draw.settling_ms());
        let (for_ms, action) = match kind {
            RollingTerminate => (settling_ms * all.len() as u64, Action::RollingTerminate { nodes, down_ms }),
            RollingRestart => (settling_ms * all.len() as u64, Action::RollingRestart { nodes, down_ms }),
            _ => (down_ms, action(kind, if hits_all { &all } else { &one })?),
        };
        let step = Step { at_ms: 0, for_ms, action, when: when.clone() };
        draft = draft.then(0, Draft::of([step]).lasting(down_ms + settling_ms));
    }
    Some(Draft::default().beside(draw.early_ms(), draft))
}
