//! A run as one list of events, in which a message stands for the calls that have carried it.

use crate::facts::{End, Facts, What};
use crate::wire::{self, Masks, Message, Part, Protocol};
use seedstorm_template::secrets::Secrets;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// A place in [`Run::events`].
pub(crate) type Id = usize;

pub(crate) struct Run<'a> {
    pub(crate) facts: &'a Facts,
    /// In order of time.
    pub(crate) events: Vec<Event>,
    /// Whether what programs have sent, stored and printed may be quoted.
    pub(crate) payloads: bool,
    /// For the secrets that only its messages reveal.
    pub(crate) masks: Masks,
    messages: Vec<Message>,
    /// By message.
    parts: Vec<Vec<Part>>,
    /// By message: its event, and the message that first answers it.
    links: Vec<(Id, Option<usize>)>,
    /// The last message of each end that may be a reply, although it is not known to what.
    strays: BTreeMap<End, Id>,
}

#[derive(Clone, Copy)]
pub(crate) struct Event {
    pub(crate) at_ns: u64,
    pub(crate) machine: usize,
    /// The receiver of a message.
    pub(crate) to: Option<usize>,
    pub(crate) thread: Option<u32>,
    pub(crate) source: Source,
}

/// Where more is known of an event. Of those of one instant, the earlier variant comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    Operation(usize),
    Fault(usize),
    FaultEnd(usize),
    /// A place in the facts, and the message that begins there.
    Fact(usize, Option<usize>),
    Violation(usize),
}

impl<'a> Run<'a> {
    pub(crate) fn new(facts: &'a Facts, secrets: &Secrets, payloads: bool) -> Self {
        let (mut messages, parts, masks) = wire::decode(facts);
        for message in messages.iter_mut().filter(|_| secrets.all().next().is_some()) {
            (message.text, message.detail) = (secrets.hide(&message.text), secrets.hide(&message.detail));
        }
        let mut events = Vec::from_iter(messages.iter().enumerate().map(|(place, message)| {
            let (fact, connection) =
                (&facts.facts[message.fact], &facts.connections[message.from.connection]);
            let ends = [connection.server, connection.client];
            let [machine, to] =
                [message.from.is_client, !message.from.is_client].map(|it| ends[usize::from(it)]);
            let source = Source::Fact(message.fact, Some(place));
            Event { at_ns: fact.at_ns, machine, to: Some(to), thread: fact.thread, source }
        }));
        events.extend(others(facts));
        events.sort_by_cached_key(|event| (event.at_ns, rank(facts, event)));
        let (mut links, mut strays) = (vec![(0, None); messages.len()], BTreeMap::new());
        for (id, event) in events.iter().enumerate() {
            if let Source::Fact(_, Some(place)) = event.source {
                links[place].0 = id;
                if let Some(request) = messages[place].answers {
                    links[request].1.get_or_insert(place);
                } else if facts.is_cut || messages[place].protocol == Protocol::Other {
                    strays.insert(messages[place].from, id);
                }
            }
        }
        Run { facts, events, payloads, masks, messages, parts, links, strays }
    }

    pub(crate) fn at(&self, id: Id) -> u64 {
        self.events[id].at_ns
    }

    pub(crate) fn all(&self) -> Range<Id> {
        0..self.events.len()
    }

    /// The events from one instant to another, both included.
    pub(crate) fn between(&self, from_ns: u64, to_ns: u64) -> Range<Id> {
        let first = self.events.partition_point(|event| event.at_ns < from_ns);
        first..self.events.partition_point(|event| event.at_ns <= to_ns).max(first)
    }

    pub(crate) fn find(&self, source: Source) -> Option<Id> {
        self.events.iter().position(|event| event.source == source)
    }

    pub(crate) fn message(&self, id: Id) -> Option<&Message> {
        let Source::Fact(_, Some(place)) = self.events[id].source else { return None };
        Some(&self.messages[place])
    }

    /// The reads with which a message has been taken in.
    pub(crate) fn parts(&self, id: Id) -> &[Part] {
        let Source::Fact(_, Some(place)) = self.events[id].source else { return &[] };
        &self.parts[place]
    }

    /// The last of them before an event.
    pub(crate) fn read_before(&self, message: Id, event: Id) -> Option<&Part> {
        let Source::Fact(place, _) = self.events[event].source else { return None };
        self.parts(message).iter().rfind(|part| part.fact < place)
    }

    /// What happened, unless it is a message or none of the facts.
    pub(crate) fn what(&self, id: Id) -> Option<&'a What> {
        let Source::Fact(place, None) = self.events[id].source else { return None };
        Some(&self.facts.facts[place].what)
    }

    pub(crate) fn printed(&self, id: Id) -> Option<&'a str> {
        let Some(What::Prints(line)) = self.what(id) else { return None };
        Some(line)
    }

    pub(crate) fn reply_to(&self, request: Id) -> Option<Id> {
        let Source::Fact(_, Some(place)) = self.events[request].source else { return None };
        Some(self.links[self.links[place].1?].0)
    }

    /// Whether it is a request of which it is certain that nothing answers it.
    pub(crate) fn is_unanswered(&self, id: Id) -> bool {
        let Some(request) = self.message(id).filter(|it| it.is_request) else { return false };
        let peer = End { is_client: !request.from.is_client, ..request.from };
        self.reply_to(id).is_none() && self.strays.get(&peer).is_none_or(|stray| *stray < id)
    }

    /// The request that a message answers, or else the event itself.
    pub(crate) fn request_of(&self, id: Id) -> Id {
        self.message(id).and_then(|it| it.answers).map_or(id, |request| self.links[request].0)
    }

    pub(crate) fn name(&self, machine: usize) -> &'a str {
        self.facts.machines.get(machine).map_or("scenario", |it| &it.name)
    }

    pub(crate) fn is_client(&self, machine: usize) -> bool {
        self.facts.machines.get(machine).is_none_or(|it| it.is_client)
    }

    /// Whether a client takes part in it.
    pub(crate) fn involves_client(&self, id: Id) -> bool {
        let Event { machine, to, .. } = self.events[id];
        self.is_client(machine) || to.is_some_and(|to| self.is_client(to))
    }
}

/// Its order among the events of its instant. A fault that strikes just after a call comes after what that has done.
fn rank(facts: &Facts, event: &Event) -> (Source, bool) {
    let Source::Fault(place) = event.source else { return (event.source, false) };
    let is_after = facts.faults[place].struck_at().is_some_and(|it| it.is_after);
    let then = facts.facts.partition_point(|it| it.at_ns < event.at_ns)
        ..facts.facts.partition_point(|it| it.at_ns <= event.at_ns);
    let is_call = |place: &usize| {
        is_after && facts.facts[*place].machine == event.machine && facts.facts[*place].thread.is_some()
    };
    then.rev()
        .find(is_call)
        .map_or((event.source, false), |call| (Source::Fact(call, Some(usize::MAX)), true))
}

/// All events but the messages of connections.
fn others(facts: &Facts) -> Vec<Event> {
    let event = |at_ns, machine, source| Event { at_ns, machine, to: None, thread: None, source };
    let (mut events, nobody) = (Vec::new(), facts.machines.len());
    let lost_names = BTreeSet::from_iter(facts.facts.iter().filter_map(|fact| match &fact.what {
        What::LosesName { path, .. } => Some((fact.at_ns, fact.machine, path)),
        _ => None,
    }));
    for (place, fact) in facts.facts.iter().enumerate() {
        let to = match fact.what {
            // A file that loses its name loses all of its bytes, however well they were synced.
            What::LosesData { ref path, lengths: (_, 0), .. }
                if lost_names.contains(&(fact.at_ns, fact.machine, path)) =>
            {
                continue;
            }
            What::Connects(_) | What::Sends { .. } | What::Closes(_) => continue,
            What::Arrives { .. } | What::Reads { .. } => continue,
            What::Datagram { to, .. } => Some(to),
            _ => None,
        };
        events.push(Event {
            to,
            thread: fact.thread,
            ..event(fact.at_ns, fact.machine, Source::Fact(place, None))
        });
    }
    for (place, operation) in facts.operations.iter().enumerate() {
        events.push(event(operation.begin_ns, operation.machine, Source::Operation(place)));
    }
    for (place, fault) in facts.faults.iter().enumerate() {
        let machine = fault.machines.first().copied().unwrap_or(nobody);
        events.push(event(fault.from_ns, machine, Source::Fault(place)));
        events.extend(
            (fault.to_ns > fault.from_ns).then(|| event(fault.to_ns, machine, Source::FaultEnd(place))),
        );
    }
    for (place, violation) in facts.violations.iter().enumerate() {
        events.push(event(violation.at_ns.unwrap_or(facts.end_ns), nobody, Source::Violation(place)));
    }
    events
}
