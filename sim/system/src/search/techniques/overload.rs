//! An open load, and a short trigger under it. Storms need a dependency that was away, and is then too busy to catch up.

use super::{Draft, Draw};
use seedstorm::plan::Kind;
use seedstorm::plan::model::{Action, Step};

/// The load is learnt for a second, and then has to be carried.
const TRIGGER_MS: u64 = 3500;
/// The first outlasts the usual timeouts, and caches of ten seconds.
const PAUSES_MS: [u64; 3] = [11_000, 2000, 5000];
const PERCENTS: [u64; 2] = [200, 100];
const BUSY_PERCENT: u64 = 60;
/// Percentages and lengths: a surge, and a burst.
const SURGES: [(u64, u64); 2] = [(400, 3000), (2000, 250)];

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let (target, dependencies) = (draw.target, draw.dependencies());
    target.system.unchecked_load().filter(|_| target.limit_ms() > TRIGGER_MS)?;
    let paused = target.own.iter().filter(|it| !dependencies.contains(it));
    let paused = dependencies.iter().chain(paused).filter(|_| draw.allows(Kind::Pause)).map(Some);
    let triggers = Vec::from_iter(paused.chain(draw.allows(Kind::Surge).then_some(None)));
    draw.breadth = dependencies.len().max(1) as u64;
    let (paused, round) = draw.in_rounds(&triggers).unwrap_or((None, 0));
    let (for_ms, trigger) = match paused {
        Some(node) => (PAUSES_MS[round % PAUSES_MS.len()], Action::Pause { node: node.clone() }),
        None => (SURGES[round % 2].1, Action::Surge { percent: SURGES[round % 2].0 }),
    };
    // The cost of an answer is charged when the work is done, which suits only a machine that others wait for.
    let busy = paused.filter(|it| dependencies.contains(it)).or(draw.rng.pick(&dependencies));
    // One that waits as it works may not carry the load at any price.
    let busy = busy.filter(|_| round % 4 != 1);
    let (percent, busy) = (PERCENTS[round / PAUSES_MS.len() % 2], Vec::from_iter(busy.cloned()));
    let load = Step::new(0, 1, Action::OpenLoad { percent, busy, busy_percent: BUSY_PERCENT });
    draw.undisturbed([load, Step::new(TRIGGER_MS, for_ms, trigger)])
}
