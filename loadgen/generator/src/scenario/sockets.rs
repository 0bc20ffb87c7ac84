//! The steps of a flow that share a WebSocket.

use super::call::Call;
use super::file::{Entry, Fault};
use super::script::Visitor;
use super::visit::Visit;
use super::walk::{Step, Walk};
use super::{Scenario, Session};
use crate::browsing::{Exchange, Redirects};
use crate::connection::{Action, Connections, Heartbeat, Turn};
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Instant;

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

impl Call {
    /// Whether it has a session, and neither opens nor closes that.
    pub(super) fn is_a_message(&self) -> bool {
        self.turn.as_ref().is_some_and(|turn| matches!(turn.action, Action::Use))
    }

    fn is_an_opening(&self, is_found: bool) -> bool {
        self.is_opening
            || is_found
            || self.turn.as_ref().is_some_and(|turn| matches!(turn.action, Action::Open(_)))
    }
}

impl Session {
    /// Whether the WebSocket of a call has been opened.
    pub(super) fn has_the_socket(
        &self,
        call: &Call,
        connections: &Connections,
        visit: &mut Visit<'_>,
    ) -> bool {
        match &call.turn {
            Some(turn) => connections.sessions.has(turn.session),
            None => self
                .message(call, visit)
                .is_ok_and(|message| connections.can_receive(&message.address.target, None)),
        }
    }

    /// Gives the values in the server's greetings, since it may have a token for each socket. If a socket is broken, the
    /// next step on it shows that.
    pub(super) async fn send_openings<'a>(
        &'a self,
        openings: &[&'a Call],
        exchange: &mut Exchange<'a, '_>,
        visit: &mut Visit<'_>,
    ) -> BTreeMap<usize, String> {
        let mut greetings = BTreeMap::new();
        for opening in openings {
            let Ok(mut message) = self.message(opening, visit) else { continue };
            let fetched = exchange.fetch(&mut message, Redirects::Never, Instant::now()).await;
            if let (Ok(answer), Some(Turn { action: Action::Open(_), .. })) = (fetched.answer, &opening.turn)
            {
                greetings.extend(
                    opening.expected.check(&answer, exchange.jar, &mut visit.context).unwrap_or_default(),
                );
                greetings.iter().for_each(|(name, value)| visit.set(*name, value.clone()));
            }
        }
        greetings
    }
}

#[doc(hidden)]
impl Visitor {
    /// From now on, it sends these steps first whenever it opens their socket for a later one.
    pub fn open_sockets_with<'a>(&mut self, steps: impl IntoIterator<Item = &'a Step>) {
        self.openings = steps.into_iter().map(|step| step.call).collect();
    }

    /// Closes all connections but the WebSockets of sessions.
    pub fn hang_up(&mut self) {
        self.connections.hang_up();
    }

    /// The next message of a session whose WebSocket is lost opens another, and does not fail.
    pub fn forget_lost_sockets(&mut self) {
        self.connections.sessions.forget_the_lost();
    }

    /// Opens the WebSockets that its flow has open before a step, for a user who has `walk`.
    pub async fn open_sockets_before(&mut self, step: &Step, walk: &Walk) {
        let Self { session, connections, openings, greetings, .. } = self;
        let earlier =
            step.earlier_calls(&session.scenario).map(|number| (number, session.scenario.call(number)));
        let mut open = BTreeMap::<_, Vec<_>>::new();
        for (number, call) in earlier {
            match &call.turn {
                Some(Turn { session, action: Action::Close }) => drop(open.remove(session)),
                Some(turn) if call.is_an_opening(openings.contains(&number)) => {
                    open.entry(turn.session).or_default().push(call);
                }
                _ => {}
            }
        }
        let (mut jar, mut visit) = (walk.jar(step), walk.visit(step, session));
        let mut exchange = Exchange { router: &session.router, connections, jar: &mut jar };
        let all = Vec::from_iter(open.into_values().flatten());
        greetings.extend(session.send_openings(&all, &mut exchange, &mut visit).await);
    }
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
            call.turn.as_ref().is_some_and(|other| other.session == turn.session)
                && call.is_an_opening(found.contains(number))
                && own.is_a_message()
        };
        earlier.filter(is_needed).map(|(_, call)| call).collect()
    }
}
