//! The call that a fault has picked out, and what its sender did then.

use super::{Plot, Weight};
use crate::facts::{End, Fact, Fault, What};
use crate::run::{Id, Source};
use crate::words::units::{duration, instant};
use seedstorm_plan::Kind;

/// Words of what becomes of a request, by the kinds of faults that wait for one.
pub(super) fn mishap_of(fault: &Fault) -> Option<&'static str> {
    Some(match fault.known_kind()? {
        Kind::LostReply | Kind::HungConnection => "its reply is lost",
        Kind::HeldRequest => "it is held up",
        Kind::ErrorReply => "a gateway answers",
        Kind::ClientCrash => "its connection breaks",
        _ => return None,
    })
}

impl<'a> Plot<'a> {
    /// How long the sender of a request keeps its connection; `None` if it still has it at the end.
    pub(super) fn wait_ns(&self, request: Id) -> Option<u64> {
        let (end, at_ns) = (self.run.message(request)?.from, self.run.at(request));
        let ends_wait =
            |what: &What| matches!(what, What::Closes(it) | What::Breaks { end: it, .. } if *it == end);
        let facts = &self.run.facts.facts;
        let later = &facts[facts.partition_point(|fact| fact.at_ns < at_ns)..];
        later.iter().find(|fact| ends_wait(&fact.what)).map(|fact| fact.at_ns - at_ns)
    }

    /// The write or the close that a fault has caught, and its end. It is recorded next to the failure.
    fn catch_at(&self, failure: Id) -> Option<(&'a What, End)> {
        let (run, event) = (self.run, self.run.events[failure]);
        let Source::Fact(place, _) = event.source else { return None };
        let Some(What::CallFails { call, about, .. }) = run.what(failure) else { return None };
        let is_then = |fact: &&Fact| call == "request" && fact.at_ns == event.at_ns;
        let (earlier, later) = run.facts.facts.split_at(place);
        let mut near = earlier.iter().rev().take_while(is_then).chain(later.iter().take_while(is_then));
        near.find_map(|fact| {
            let (What::Sends { end, .. } | What::Closes(end)) = &fact.what else { return None };
            let connection = run.facts.connections.get(end.connection)?;
            (connection.client == event.machine && run.name(connection.server) == about)
                .then_some((&fact.what, *end))
        })
    }

    /// The request whose failure this is. Its protocol need not have it answered.
    pub(super) fn request_at(&self, failure: Id) -> Option<Id> {
        let (run, at_ns, (_, end)) = (self.run, self.run.at(failure), self.catch_at(failure)?);
        let is_from = |id: &Id, end: End| run.message(*id).is_some_and(|it| it.from == end);
        let mut replies = run.between(at_ns, at_ns).filter(|id| is_from(id, End { is_client: false, ..end }));
        let answered = replies.find_map(|id| Some(run.request_of(id)).filter(|request| *request != id));
        answered.or_else(|| run.between(0, at_ns).rfind(|id| is_from(id, End { is_client: true, ..end })))
    }

    /// For a request that is answered only by the end of its connection.
    pub(super) fn lost_close_in_words(&self, failure: Id) -> Option<String> {
        let (What::Closes(_), End { connection, is_client: false }) = self.catch_at(failure)? else {
            return None;
        };
        let server = self.run.name(self.run.facts.connections[connection].server);
        Some(format!("its request to {server}: {server} closes the connection, and that is lost on the way"))
    }

    /// How long the sender of a request that a fault has picked out waits, and whether it asks again.
    pub(super) fn tell_sender(&mut self, request: Id, fault: &Fault) {
        let (run, event) = (self.run, self.run.events[request]);
        let is_its = |id: &Id| (run.events[*id].machine, run.events[*id].to) == (event.machine, event.to);
        let again = (request + 1..run.events.len())
            .filter(is_its)
            .find(|id| run.payload(*id) == run.payload(request));
        again.into_iter().for_each(|again| _ = self.add(again, Weight::Step));
        let wait = match self.wait_ns(request) {
            Some(ns) => format!("ends {} later", duration(ns)),
            None => format!(
                "is still open when the run ends, {} later",
                duration(run.facts.end_ns.saturating_sub(event.at_ns))
            ),
        };
        let note = format!(
            "The connection of {}'s request of {} {wait}.",
            run.name(event.machine),
            instant(event.at_ns)
        );
        if !fault.is(Kind::ErrorReply) && !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }
}
