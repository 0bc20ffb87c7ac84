//! Threads that are stalled between system calls, for the whole window, since each stall tries only one place.

use super::{Draft, Draw};
use seedstorm::plan::model::{Action, Step};

/// The longest stalls of a seed. Built-in clients send a request every 20 ms, and Go looks for one that nobody has
/// noticed after 10 ms. Longer stalls meet more rivals, but fewer of them fit into a run.
const STALLS_MS: (u64, u64) = (25, 200);
const MOST_MACHINES: usize = 3;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let mut machines = draw.target.machines();
    machines.retain(|machine| !machine.limits.host_processor);
    machines.sort_by_cached_key(|_| draw.rng.bits());
    let (max_ms, for_ms) =
        (draw.size(STALLS_MS.0, STALLS_MS.1), draw.target.input.duration_ms.min(2 * draw.window_ms()));
    let for_ms = if draw.is_companion { draw.window_ms() } else { for_ms };
    let stall = |node| Action::Preemption {
        node,
        choice: draw.rng.below(1 << 32),
        max_ms,
        part: 1,
        stalled_in: Vec::new(),
    };
    let actions = machines.iter().take(MOST_MACHINES).map(|it| it.name.clone()).map(stall);
    Some(Draft::of(actions.map(|action| Step::new(0, for_ms, action))).lasting(for_ms))
}
