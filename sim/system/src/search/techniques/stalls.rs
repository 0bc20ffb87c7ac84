//! Work that is held up while whoever has asked for it loses touch. A caller that then asks whether its commit has happened
//! is told no, too early. The faults of one call cannot do that: they strike when the callee has finished.

use super::{Draft, Draw, action};
use crate::techniques::Class;
use seedstorm::plan::model::{Action, Step};
use seedstorm::plan::{CLIENTS, Kind};

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    // Whoever leaves out `calls` does not want a request to outlive its caller.
    let faults = &draw.target.system.faults;
    if faults.is_plain && faults.mix.switched_off.is_none() && !faults.mix.has(Class::Calls) {
        return None;
    }
    let (own, first) =
        (&draw.target.own, draw.kind(&[Kind::ResetConnections, Kind::Crash, Kind::Terminate])?);
    // A file lists callers after those whom they call.
    let caller =
        draw.hand.deal(&Vec::from_iter(own.iter().rev())).filter(|_| draw.allows(Kind::StalledDisk))?;
    let mut draft = Draft::default();
    for kind in [first, Kind::ResetConnections] {
        let stop = action(kind, std::slice::from_ref(caller));
        // Nobody knows who commits. One that is stopped needs its disk to start again.
        let stalled = own.iter().filter(|name| stop.is_none() || *name != caller || own.len() == 1).cloned();
        // In the first part of a stall the commits pile up, and in the second their callers come back.
        let piling_ms = draw.magnitude(200, 1500);
        let for_ms = piling_ms + draw.settling_ms() + draw.magnitude(300, 1200);
        let stall = Draft::of(stalled.map(|node| Step::new(0, for_ms, Action::StalledDisk { node })));
        let (breaks, down_ms) =
            (stop.map_or_else(|| resets(own), |stop| vec![stop]), draw.magnitude(10, 100));
        let breaks = Draft::of(breaks.into_iter().map(|action| Step::new(0, down_ms, action)));
        draft = draft.then(draw.magnitude(200, 1000), stall.beside(piling_ms, breaks));
    }
    Some(draft)
}

/// Of all connections between these machines, or between a single one and its clients.
fn resets(own: &[String]) -> Vec<Action> {
    let reset = |one: &String, right| Action::ResetConnections { left: vec![one.clone()], right };
    match own {
        [one] => vec![reset(one, vec![CLIENTS.to_owned()])],
        _ => (1..own.len()).map(|next| reset(&own[next - 1], own[next..].to_vec())).collect(),
    }
}
