//! What the rehearsal has heard of the calls of each step: what they cost, and what the trials of service aim at. Pure.

use crate::rehearsal::{Effect, Rehearsal, StepProfile, Touch, bare};
use crate::scene::{InjectionPoint, Scene};
use crate::subjects::route;
use reports::record::{Cost, StepCost};
use seedstorm_protocols::Protocol;
use seedstorm_protocols::pattern::without_numbers;
use seedstorm_protocols::trace::{Act, Event, Peer, Traffic};
use seedstorm_template::secrets::MASK;
use std::collections::BTreeSet;

/// Each server that a step calls, with whether it does so inside a transaction on another connection.
type Ways<'r> = BTreeSet<(&'r Peer, bool)>;

/// Whether another connection has a transaction open at this place.
pub(crate) fn is_in_another_transaction(events: &[Event], place: usize) -> bool {
    let is_around = |earlier: &Event| {
        let is_with_it = |it: &Event| {
            (it.connection, it.statement.transaction) == (earlier.connection, earlier.statement.transaction)
        };
        earlier.act == Act::Send
            && earlier.connection != events[place].connection
            && events[place..].iter().any(is_with_it)
    };
    events[..place].iter().any(is_around)
}

impl Rehearsal {
    /// The places of the statements and calls that a step makes before its reply.
    pub(crate) fn calls(&self, step: usize) -> impl DoubleEndedIterator<Item = (usize, &Event)> {
        let is_a_call = |it: &Event| {
            it.act == Act::Send
                && self.is_foreground(it)
                && (it.statement.does_work || it.statement.is_opaque)
        };
        self.profiles[step].own.iter().enumerate().filter(move |it| is_a_call(it.1))
    }

    /// Whether the request of a scene makes the call of its injection point inside a transaction.
    pub(crate) fn is_aimed_into_a_transaction(&self, scene: &Scene) -> bool {
        let own = &self.profiles[scene.requests[0].step].own;
        (0..own.len())
            .find(|it| scene.point.as_ref() == Some(&InjectionPoint::at(own, *it)))
            .is_some_and(|it| is_in_another_transaction(own, it))
    }

    pub(crate) fn ways(&self, step: usize) -> Ways<'_> {
        let events = &self.profiles[step].own;
        self.calls(step).map(|(place, it)| (&it.peer, is_in_another_transaction(events, place))).collect()
    }

    /// `None` unless it is a store.
    pub(crate) fn protocol_of(&self, peer: &Peer) -> Option<Protocol> {
        let is_it = |machine, listener| *peer == Peer::Server(machine, listener);
        self.stores
            .accounts
            .iter()
            .find(|it| is_it(it.machine, it.listener.clone()))
            .map(|it| it.login.protocol)
    }

    pub(crate) fn is_sql(&self, peer: &Peer) -> bool {
        matches!(self.protocol_of(peer), Some(Protocol::Postgres | Protocol::Mysql))
    }

    /// Its calls to servers that are known to be no databases.
    pub(crate) fn dependencies(&self, step: usize) -> impl Iterator<Item = (usize, &Event)> {
        self.calls(step).filter(|it| self.is_to_a_dependency(it.1))
    }

    /// Whether a call only passes the request of a step on, as a reverse proxy does.
    pub(crate) fn passes_on(&self, step: usize, call: &Event) -> bool {
        let profile = &self.profiles[step];
        let own = format!("{} {}", profile.method, profile.path.split('?').next().unwrap_or_default());
        let [own, sent] = [own.as_str(), call.shape()].map(|line| Vec::from_iter(line.split('/')));
        let fits = |(own, sent): (&&str, &&str)| own == sent || own.contains(MASK) || sent.contains('?');
        !call.is_external
            && self.fronts.contains(&call.actor)
            && own.len() == sent.len()
            && own.iter().zip(&sent).all(fits)
    }

    pub(crate) fn is_to_a_dependency(&self, call: &Event) -> bool {
        match self.protocol_of(&call.peer) {
            Some(protocol) => protocol == Protocol::Resp,
            None => call.is_external || !call.statement.is_opaque,
        }
    }

    /// The method and the path without its ids. Where one path serves many operations, a name tells them apart.
    fn route(&self, step: usize) -> (&str, String) {
        let profile = &self.profiles[step];
        let path = without_numbers(profile.path.split('?').next().unwrap_or_default());
        (&profile.method, if profile.is_safe { path } else { route(profile).to_owned() })
    }

    /// Whether it is the first read of its route that works, and can be sent at any time.
    fn is_a_plain_read(&self, step: usize) -> bool {
        let is_plain = |step: usize| {
            let profile = &self.profiles[step];
            profile.shows
                && profile.effect != Effect::Writes
                && profile.failure.is_none()
                && !profile.redirects()
                && !profile.is_like_a_refusal
        };
        is_plain(step) && !(0..step).any(|it| is_plain(it) && self.route(it) == self.route(step))
    }

    /// A step on trial, and the reads up to the next one. The first also has those before it. Each comes with whether it
    /// calls a server in a way in which no earlier one does.
    pub(crate) fn tried_with(&self, step: usize) -> Vec<(usize, bool)> {
        let tried = self.tried();
        let first = if tried.first() == Some(&step) { 0 } else { step };
        let end = tried.iter().copied().find(|it| *it > step).unwrap_or(self.profiles.len());
        let counts = |it: &usize| tried.contains(it) && self.writes(*it) || self.is_a_plain_read(*it);
        let mut known = BTreeSet::new();
        let all = (0..end).filter(counts).map(|it| (it, known.insert((self.writes(it), self.ways(it)))));
        all.filter(|it| it.0 >= first).collect()
    }

    /// The other reads that are `wanted`, first those that call a server and come before the step.
    pub(crate) fn bystanders(&self, step: usize, wanted: impl Fn(usize) -> bool) -> Vec<usize> {
        let mut all = Vec::from_iter(
            (0..self.profiles.len()).filter(|it| *it != step && self.is_a_plain_read(*it) && wanted(*it)),
        );
        all.sort_by_key(|it| (self.calls(*it).next().is_none(), *it > step));
        all
    }

    /// The reads that can be sent right after a step, and ask a service or for a table to which it adds.
    pub(crate) fn lists_of(&self, step: usize) -> Vec<usize> {
        let added = self.data_changes(&self.profiles[step]).filter(|it| it.1 == Touch::Added);
        let tables = BTreeSet::from_iter(added.map(|it| bare(it.0.name())));
        let is_given = |name: &usize| self.profiles[..=step].iter().any(|it| it.gives.contains(name));
        // The first read of a route may have found no rows, and so may have asked for fewer tables.
        let asks = |read: usize| {
            let alike = (read..self.profiles.len()).filter(|it| self.route(*it) == self.route(read));
            let is_about_them = |it: &Event| {
                self.protocol_of(&it.peer).is_none()
                    || it.statement.reads.iter().any(|it| tables.contains(bare(it)))
            };
            alike.flat_map(|it| self.calls(it)).any(|it| is_about_them(it.1))
        };
        self.bystanders(step, |it| {
            !tables.is_empty() && self.profiles[it].needs.iter().all(is_given) && asks(it)
        })
    }

    /// Of each step that works, until its reply. What pollers send meanwhile is left out.
    pub fn costs(&self) -> Vec<StepCost> {
        let of = |profile: &StepProfile| {
            let key = |it: &Event| (it.connection, it.statement.transaction);
            let own = BTreeSet::from_iter(profile.own.iter().filter(|it| self.is_foreground(it)).map(key));
            let sum = |count: fn(Traffic) -> u64| {
                profile.own.iter().filter(|it| own.contains(&key(it))).map(|it| count(it.traffic)).sum()
            };
            let cost = Cost {
                statements: sum(|it| it.statements),
                rows: sum(|it| it.rows),
                round_trips: sum(|it| it.round_trips),
                syncs: profile.syncs,
                bytes: sum(|it| it.bytes),
            };
            StepCost { step: profile.name.clone(), cost }
        };
        self.profiles.iter().filter(|it| it.status.is_some() && it.failure.is_none()).map(of).collect()
    }

    /// The instance that starts in a deploy. Requests go to the first.
    pub(crate) fn newcomer(&self) -> Option<usize> {
        self.fronts.iter().skip(1).next_back().copied()
    }
}
