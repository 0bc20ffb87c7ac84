//! Races of the steps of a flow. Each round gives every step two more rivals, of which it is itself the first.

use super::{Draft, Draw};
use seedstorm::plan::TrialKind::*;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    draw.trial(2, |step| {
        let rivals = [None].into_iter().chain(step.partners.iter().map(Some));
        rivals.enumerate().map(|(place, rival)| (place / 2, Race, rival)).collect()
    })
}
