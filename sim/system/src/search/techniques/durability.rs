//! Whether what a step of a flow has acknowledged is there. Its kinds of trial are in `sim/trials`.

use super::{Draft, Draw};

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    draw.trial("durability")
}
