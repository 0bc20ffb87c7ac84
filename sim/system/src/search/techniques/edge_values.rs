//! Edge values in the steps of a flow that have a body. Its kinds of trial are in `sim/trials`.

use super::{Draft, Draw};

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    draw.trial("edge_values")
}
