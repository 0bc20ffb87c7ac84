//! One machine is away, for milliseconds or for minutes. Short outages come several times.

use super::{Draft, Draw, LONGEST_CUT_MS, Length, TAIL_MS, action};
use crate::system::Load;
use seedstorm::plan::Kind::{self, *};
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{Blocked, CLIENTS};

const KINDS: [Kind; 6] = [Terminate, Isolate, Pause, Crash, StalledDisk, PowerLoss];
const MOST: u64 = 3;

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    // A file lists dependencies before those who need them.
    let (target, kind) = (draw.target, draw.kind(&KINDS)?);
    let (node, when) = (draw.machine(&[&target.own[..], &target.external].concat())?, draw.moment());
    // Whoever needs another machine gives up at some point, and nobody knows when.
    let serves = |load: &Load| load.targets.iter().any(|it| target.system.machines[*it].name == node);
    let is_a_dependency =
        !target.is_lone() && !node.starts_with('@') && !target.system.loads.iter().any(serves);
    if draw.hand.deal(&[true, false])? && is_a_dependency {
        draw.length = Length::Minutes;
    }
    let (is_cut, for_ms) =
        (kind == Isolate || target.external.contains(&node), draw.length_ms(BlockedConnects));
    let action = match is_cut {
        true if for_ms > LONGEST_CUT_MS => {
            let from = target.own.iter().filter(|it| **it != node).cloned().chain([CLIENTS.into()]).collect();
            Action::BlockedConnects {
                from,
                to: vec![node],
                how: *draw.rng.pick(&[Blocked::Hang, Blocked::Refuse])?,
            }
        }
        true if target.is_lone() => Action::CutSymmetric { left: vec![node], right: vec![CLIENTS.into()] },
        true => Action::Isolate { node },
        false => action(kind, &[node])?,
    };
    let span_ms = if for_ms > target.lull_ms() { TAIL_MS } else { for_ms + TAIL_MS };
    let outage = Draft::of([Step { at_ms: 0, for_ms, action, when }]).lasting(span_ms);
    let (first, count) =
        (Draft::default().beside(draw.early_ms(), outage.clone()), draw.window_ms() / (for_ms + TAIL_MS));
    Some((1..count.min(MOST)).fold(first, |all, _| all.then(draw.survey.return_ms, outage.clone())))
}
