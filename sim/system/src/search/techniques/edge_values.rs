//! Edge values in the steps of a flow that have a body.

use super::{Draft, Draw};
use seedstorm::plan::TrialKind::*;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    draw.trial(1, |step| Vec::from_iter(step.has_body.then_some((0, EdgeValues, None))))
}
