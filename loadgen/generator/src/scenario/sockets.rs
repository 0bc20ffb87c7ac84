//! The steps of a flow that share a WebSocket.

use super::Scenario;
use super::call::Call;
use super::file::{Entry, Fault};
use crate::connection::{Action, Heartbeat, Turn};
use std::collections::BTreeMap;
use std::ops::Range;

/// Gives the `calls` of these `steps` their turns. A session has the place of its first step among the requests of the
/// load, which is `first` for the first of these.
pub(super) fn assign_turns(steps: &[Entry], calls: &mut [Call], first: usize) -> Result<(), Fault> {
    let mut open = BTreeMap::new();
    for (place, (step, call)) in (first..).zip(steps.iter().zip(calls)) {
        let number = step.socket.as_ref().map(|number| *number.get_ref());
        let session = number.and_then(|number| open.get(&number).copied());
        if step.close && (session.is_none() || call.method != "GET") {
            return Err(Fault::at(
                &step.path,
                "a step with `close` has the `socket` of an earlier one, and no body",
            ));
        } else if !step.heartbeats.is_empty() && (number.is_none() || session.is_some()) {
            return Err(Fault::at(&step.path, "`heartbeats` is for the first step of a `socket`"));
        }
        let Some(number) = number else { continue };
        let heartbeat = |(message, reply): (&String, &String)| Heartbeat {
            message: message.clone(),
            reply: reply.clone(),
        };
        let action = match session {
            None => Action::Open(step.heartbeats.iter().map(heartbeat).collect()),
            Some(_) if step.close => Action::Close,
            Some(_) => Action::Use,
        };
        call.turn = Some(Turn { session: *open.entry(number).or_insert(place), action });
        open.retain(|other, _| !step.close || *other != number);
    }
    Ok(())
}

impl Scenario {
    /// What has to be said on a new socket before a call. `earlier` are the calls of its flow before it, and `found` those
    /// that an experiment has shown to be openings.
    pub(super) fn openings(&self, own: &Call, earlier: Range<usize>, found: &[usize]) -> Vec<&Call> {
        let earlier = earlier.map(|number| (number, self.call(number)));
        let Some(turn) = &own.turn else {
            // Without sessions, a page may have opened its socket again and again, so the latest openings count.
            let is_alike = |call: &&Call| {
                call.is_on_a_socket
                    && (&call.path_shown, call.recorded_user) == (&own.path_shown, own.recorded_user)
            };
            let alike = earlier.rev().map(|(_, call)| call).filter(is_alike);
            let latest = alike.skip_while(|call| !call.is_opening && !own.is_opening);
            let mut all = Vec::from_iter(latest.take_while(|call| call.is_opening));
            all.reverse();
            return all;
        };
        let is_needed = |(number, call): &(usize, &Call)| {
            call.turn.as_ref().is_some_and(|other| {
                let is_opening =
                    matches!(other.action, Action::Open(_)) || call.is_opening || found.contains(number);
                other.session == turn.session && is_opening && matches!(turn.action, Action::Use)
            })
        };
        earlier.filter(is_needed).map(|(_, call)| call).collect()
    }
}
