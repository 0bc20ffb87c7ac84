//! Crowds, repeated faults and slow dependencies for the steps of a flow. Its kinds of trial are in `sim/trials`.

use super::{Draft, Draw};

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    draw.trial("pools")
}
