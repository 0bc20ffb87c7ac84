//! Faults inside the steps of a flow. An outage shows most of what a kill does, and needs no restart.

use super::{Draft, Draw};
use seedstorm::plan::TrialKind::*;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    draw.trial(2, |step| match (step.calls, step.is_one_transaction) {
        (false, _) => vec![(0, Crash, None)],
        (true, false) => vec![(0, Outage, None), (1, LostReply, None), (1, Crash, None)],
        (true, true) => vec![(0, LostReply, None), (1, Outage, None), (2, Crash, None)],
    })
}
