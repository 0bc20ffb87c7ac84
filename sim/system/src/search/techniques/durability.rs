//! Whether what a step of a flow has acknowledged is there.

use super::{Draft, Draw};
use seedstorm::plan::TrialKind::*;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    draw.trial(1, |step| {
        [(0, PowerLoss, None)].into_iter().chain(step.has_replicas.then_some((0, Lag, None))).collect()
    })
}
