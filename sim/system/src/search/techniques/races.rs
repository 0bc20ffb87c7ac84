//! Races of the steps of a flow. The first round has each step with itself, and each further one gives it two more rivals.

use super::{Draft, Draw};
use seedstorm::plan::TrialKind::*;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    draw.trial(3, |step| {
        let rivals = [None].into_iter().chain(step.partners.iter().map(Some));
        rivals.enumerate().map(|(place, rival)| (place.div_ceil(2), Race, rival)).collect()
    })
}
