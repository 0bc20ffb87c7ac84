//! Faults of one call. Nobody knows who calls whom, so each waits for the n-th call that any machine makes.

use super::{Draft, Draw, clues};
use seedstorm::plan::Kind::{self, *};
use seedstorm::plan::model::{Action, Deed, Step};

/// How often a fault is for a call of a client, where the system has calls of its own. Cuts and resets do much the same.
const OF_A_CLIENT: f64 = 0.15;
/// How often it is for a call to an external machine, if there is one.
const TO_AN_EXTERNAL: f64 = 0.5;
/// A fault counts up to so many sorts of calls.
const SORTS: u64 = 30;
const FEW_SORTS: u64 = 4;

/// With whether the call has taken effect. A caller may take a 429 for a promise that it has not.
const ERRORS: [(u64, bool); 6] =
    [(429, false), (429, false), (500, false), (500, true), (503, false), (503, true)];

pub(super) fn draw(draw: &mut Draw<'_>) -> Option<Draft> {
    let (target, system) = (draw.target, &*draw.target.system);
    // The first client runs the test commands, whose end is a verdict.
    let clients = target.input.clients.iter().filter(|name| !name.starts_with('@'));
    let clients = Vec::from_iter(clients.skip(system.tests.is_some().into()).cloned());
    let (has_inner_calls, has_clients) = (has_inner_calls(draw), !clients.is_empty());
    let all = [
        // Only this technique has them, while a stop or a cut loses replies too.
        (ErrorReply, has_inner_calls && !target.external.is_empty()),
        (LostReply, has_inner_calls || has_clients),
        (HeldRequest, has_inner_calls || has_clients),
        (HungConnection, has_inner_calls),
        (FailedLookup, has_inner_calls && !system.faults.at_start),
        (ClientCrash, has_clients && !clues::may_hold_locks(system)),
    ];
    let possible = Vec::from_iter(all.into_iter().filter(|it| it.1 && draw.allows(it.0)).map(|it| it.0));
    let (main, has_all, count) =
        (draw.kind(&possible)?, draw.hand.deal(&[true, false, true])?, draw.size(2, 10));
    // After two hung calls, a caller that has a long timeout could still be waiting when its time to recover is up.
    let mut kinds = vec![if main == HungConnection { LostReply } else { main }; count as usize];
    kinds.extend(possible.into_iter().filter(|kind| has_all && *kind != main));
    let (mut steps, last_ms) = (Vec::new(), draw.window_ms() * 3 / 4);
    for kind in kinds {
        // A held request has to outlast its caller's timeout, and the retry.
        let is_at_once = matches!(kind, LostReply | ErrorReply) && draw.rng.chance(0.5);
        let (at_ms, for_ms) =
            (draw.rng.below(last_ms), if is_at_once { 1 } else { draw.magnitude(300, 4000) });
        steps.extend(
            actions(draw, kind, &clients)?.into_iter().map(|action| Step::new(at_ms, for_ms, action)),
        );
    }
    let for_ms = draw.length_ms(main);
    steps.extend(
        actions(draw, main, &clients)?.into_iter().map(|action| Step::new(last_ms / 2, for_ms, action)),
    );
    steps.iter_mut().filter(|step| step.kind() == ResetConnections).for_each(|step| step.for_ms = 1);
    Some(Draft::of(steps).lasting(draw.window_ms()))
}

/// A call that is too rare for a survey still gets one turn in four.
fn has_inner_calls(draw: &Draw<'_>) -> bool {
    let sites = &draw.survey.sites;
    let are_likely = sites.is_empty() || sites.iter().any(|site| site.call.deed == Deed::Call);
    !draw.target.is_lone() && (are_likely || draw.turn % 4 == 3)
}

/// What begins together.
fn actions(draw: &mut Draw<'_>, kind: Kind, clients: &[String]) -> Option<Vec<Action>> {
    let seen = draw.survey.sites.iter().filter(|site| site.call.deed == Deed::Call).count() as u64;
    let sorts = if seen > 0 { SORTS.min(3 * seen) } else { SORTS };
    let (target, few, many) = (draw.target, draw.rng.between(1, FEW_SORTS), draw.magnitude(1, sorts));
    let (client, external) = (draw.rng.pick(clients).cloned(), draw.rng.pick(&target.external).cloned());
    let is_of_a_client = kind != HungConnection && (!has_inner_calls(draw) || draw.rng.chance(OF_A_CLIENT));
    let (from, to, nth) = match (client.clone(), external.clone()) {
        (Some(client), _) if is_of_a_client => (vec![client], Vec::new(), few),
        (_, Some(external)) if draw.rng.chance(TO_AN_EXTERNAL) => (target.own.clone(), vec![external], few),
        _ => (target.own.clone(), Vec::new(), many),
    };
    Some(vec![match kind {
        HeldRequest => Action::HeldRequest { from, to, nth },
        HungConnection => Action::HungConnection { from, to, nth },
        ClientCrash => Action::ClientCrash { node: client?, nth: few },
        ErrorReply => {
            let (status, applied) = *draw.rng.pick(&ERRORS)?;
            Action::ErrorReply { node: external?, status, applied, nth: few }
        }
        FailedLookup => {
            let node = draw.rng.pick(&target.own)?.clone();
            let right = target.input.machines.iter().filter(|other| **other != node).cloned().collect();
            // Whoever has its connections looks nothing up.
            let reset =
                draw.rng.chance(0.5).then(|| Action::ResetConnections { left: vec![node.clone()], right });
            return Some([Action::FailedLookup { node }].into_iter().chain(reset).collect());
        }
        _ => Action::LostReply { from, to, nth },
    }])
}
