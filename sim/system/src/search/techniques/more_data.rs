//! Ten times the data for the reads of a flow. Its kinds of trial are in `sim/trials`.

use super::{Draft, Draw};

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    draw.trial("more_data")
}
