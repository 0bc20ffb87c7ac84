//! The requests are repeated, and then the outage of each dependency.

use super::{Draft, Draw};
use seedstorm::plan::Kind;
use seedstorm::plan::model::{Action, Step};

const OUTAGE_MS: u64 = 15_000;
/// A machine whose start takes more system calls is paused, and not killed.
const CHEAP_START: u64 = 10_000;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    draw.target.system.unchecked_load()?;
    let [may_kill, may_pause] = [Kind::Crash, Kind::Pause].map(|kind| draw.is_survived(kind));
    let dependencies = draw.dependencies().into_iter().filter(|_| may_kill || may_pause).map(|it| vec![it]);
    let all = Vec::from_iter([Vec::new()].into_iter().chain(dependencies));
    draw.breadth = all.len() as u64;
    let (nodes, round) = draw.in_rounds(&all)?;
    let is_its_turn = round % 2 == 0 && draw.survey.start_calls <= CHEAP_START;
    let kills = !nodes.is_empty() && may_kill && (is_its_turn || !may_pause);
    let for_ms = if nodes.is_empty() { 1 } else { OUTAGE_MS };
    draw.undisturbed([Step::new(0, for_ms, Action::Repetition { nodes, kills })])
}
