//! Failed writes and full disks at any moment. A program may stop, but must not acknowledge what it has not stored.

use super::{Draft, Draw, TAIL_MS};
use seedstorm::plan::Kind;
use seedstorm::plan::model::{Action, Step};

const FAULTS: u64 = 3;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let kind = draw.kind(&[Kind::DiskFull, Kind::WriteError, Kind::DisksFull])?;
    let (node, most_bytes) = (draw.machine(&draw.target.own)?, draw.size(64, 1 << 20));
    let slot_ms = draw.window_ms() / FAULTS;
    let step = |slot| {
        let (node, free_bytes) = (node.clone(), draw.magnitude(1, most_bytes) - 1);
        let action = match kind {
            Kind::DiskFull => Action::DiskFull { node, free_bytes },
            Kind::WriteError => Action::WriteError { node, after: draw.magnitude(1, 64) },
            _ => Action::DisksFull { nodes: draw.target.own.clone(), free_bytes },
        };
        let for_ms = if slot + 1 == FAULTS { draw.length_ms(kind) } else { draw.magnitude(100, slot_ms) };
        Step::new(slot * slot_ms + draw.rng.below(slot_ms / 4), for_ms, action)
    };
    Some(Draft::of((0..FAULTS).map(step)).lasting(slot_ms * (FAULTS - 1) + TAIL_MS))
}
