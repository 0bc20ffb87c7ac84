//! The *tail* of a step is what its reference run hears outside its request, and a run without it does not. Its
//! statements are the injection points for jobs and callbacks.

use super::PlannedScene;
use super::prediction::is_in_one_transaction;
use crate::jobs::is_a_worker;
use crate::judge::{Asked, Judge, Seen};
use crate::rehearsal::Rehearsal;
use crate::scene::{Fault, InjectionPoint, Request, Scene};
use crate::spec::TrialSpec;
use seedstorm_protocols::trace::{Act, Event};
use std::collections::{BTreeMap, BTreeSet};

/// For one fault, in a trial that is not thorough: in all, and among the first.
const MOST_POINTS: usize = 8;
const MOST_LIKELY: usize = 4;
/// What a run without the step says so often, it says by the clock.
const ROUTINE: usize = 3;

pub(super) struct Tail<'a> {
    rehearsal: &'a Rehearsal,
    pub(super) seen: Seen<'a>,
    /// The shapes that the step has caused.
    caused: BTreeSet<String>,
    /// The places of the events outside the request.
    places: Vec<usize>,
}

fn counts(events: &[Event]) -> BTreeMap<&str, usize> {
    let mut all = BTreeMap::new();
    events.iter().for_each(|it| *all.entry(it.shape()).or_default() += 1);
    all
}

impl<'a> Judge<'a> {
    pub(super) fn tail(&self) -> Asked<Tail<'a>> {
        let (rehearsal, seen) = (self.rehearsal(), self.reference(&[self.setting.own()], self.memory.depth)?);
        let idle = self.reference(&[], self.memory.depth)?;
        let usual = counts(&idle.events);
        let is_caused = |(shape, count): &(&str, usize)| {
            usual
                .get(shape)
                .is_none_or(|it| *it < ROUTINE.min(*count) && !rehearsal.background.contains(*shape))
        };
        let caused = counts(&seen.events).into_iter().filter(is_caused).map(|it| it.0.to_owned()).collect();
        let workers = BTreeSet::from_iter(seen.events.iter().map(|it| it.actor));
        let workers = Vec::from_iter(
            workers.into_iter().filter(|it| is_a_worker(*it, &seen.events, &rehearsal.fronts)),
        );
        let is_outside = |it: &Event| it.at_ns > seen.answers[0].at_ns || workers.contains(&it.actor);
        let places = (0..seen.events.len()).filter(|it| is_outside(&seen.events[*it])).collect();
        Ok(Tail { rehearsal, seen, caused, places })
    }

    /// A scene for each injection point that the tail has for a fault. The `rival` is sent while that is held.
    pub(super) fn aimed_at_its_jobs(
        &mut self,
        spec: &TrialSpec,
        fault: Fault,
        rival: Option<&Request>,
    ) -> Asked<Vec<PlannedScene>> {
        let tail = self.tail()?;
        let (events, places) = (&tail.seen.events, tail.places_for(fault));
        if places.iter().any(|it| events[*it].statement.is_opaque) {
            let name = self.rehearsal().name(self.setting.step);
            self.memory.omissions.insert(format!(
                "the job of `{name}` uses a protocol that Seedstorm cannot read, so faults were aimed at its round trips"
            ));
        }
        // A job goes from its queue to its data and back, and is broken most easily in between.
        let changes_servers =
            |it: &usize| *it == 0 || events[places[*it]].peer != events[places[it - 1]].peer;
        let mut order = Vec::from_iter(0..places.len());
        order.sort_by_key(|it| (!changes_servers(it), *it != 1 && it + 1 != places.len()));
        let most = if spec.is_thorough() { self.most(spec, places.len()) } else { MOST_POINTS };
        if !spec.is_thorough() && places.len() > most {
            self.memory.omissions.insert(format!("a trial took only {most} of the statements of a job"));
        }
        let aimed = order.into_iter().take(most).enumerate().filter_map(|(rank, it)| {
            let leaps = tail.seen.leaps.iter().filter(|before| **before <= places[it]).count();
            let mut aimed = tail.aimed(self.setting.own(), fault, places[it])?;
            aimed.scene.requests.extend(rival.map(|it| Request { leaps, ..it.clone() }));
            Some(PlannedScene {
                is_likely: rank < if fault == Fault::Kill { MOST_LIKELY } else { MOST_LIKELY / 2 },
                ..aimed
            })
        });
        Ok(aimed.collect())
    }
}

impl Tail<'_> {
    fn is_caused(&self, event: &Event) -> bool {
        event.act != Act::Lock && self.caused.contains(event.shape())
    }

    pub(super) fn callbacks(&self) -> impl Iterator<Item = usize> {
        let events = &self.seen.events;
        (0..events.len()).filter(|it| events[*it].act == Act::Callback && self.is_caused(&events[*it]))
    }

    /// The commits of the request itself that follow another, which may have set off the job already.
    pub(super) fn late_commits(&self) -> impl Iterator<Item = usize> {
        let is_a_commit = |it: &Event| it.act == Act::Send && it.statement.commits && !it.is_external;
        let own = (0..self.seen.events.len()).filter(|it| self.places.binary_search(it).is_err());
        own.filter(move |it| is_a_commit(&self.seen.events[*it])).skip(1)
    }

    /// Whether it is a statement with which the step changes more than bookkeeping.
    fn writes(&self, event: &Event) -> bool {
        let is_data = |table: &String| self.rehearsal.bookkeeping.iter().all(|(it, _)| it.name() != table);
        let said = &event.statement;
        event.act == Act::Send
            && self.is_caused(event)
            && (said.is_opaque
                || said.writes.iter().any(is_data)
                || said.calls_a_function && said.reads.is_empty())
    }

    /// In their order.
    pub(super) fn places_for(&self, fault: Fault) -> Vec<usize> {
        let (events, mut all) = (&self.seen.events, BTreeSet::new());
        // The transactions that have written, each by its first write, and the machines that owe an acknowledgement.
        let (mut begun, mut owing) = (Vec::<&Event>::new(), BTreeSet::new());
        for (place, event) in self.places.iter().map(|it| (*it, &events[*it])) {
            if event.file().is_some() {
                let is_an_edge = match self.rehearsal.sqlite_of(event) {
                    Some(_) => self.rehearsal.is_an_edge_in_sqlite(events, place, fault),
                    None => event.statement.is_first_write && self.rehearsal.is_in_a_data_file(event),
                };
                let is_a_point =
                    is_an_edge && self.is_caused(event) && !matches!(fault, Fault::Outage | Fault::LostReply);
                all.extend(is_a_point.then_some(place));
                owing.extend(is_a_point.then_some(event.actor));
                continue;
            }
            let has_begun = begun.iter().any(|it| is_in_one_transaction(it, event));
            // Where nothing can be read, each request stands alone.
            let begins = self.writes(event) && (!has_begun || event.statement.is_opaque);
            let commits = event.statement.commits && (begins || has_begun && !event.statement.is_opaque);
            let has_an_effect =
                event.act == Act::Send && (event.statement.commits || event.statement.is_first_write);
            let acknowledges = has_an_effect && owing.remove(&event.actor);
            begun.extend(begins.then_some(event));
            owing.extend(commits.then_some(event.actor));
            let is_a_point = match fault {
                Fault::LostReply => commits,
                Fault::Kill | Fault::Outage => begins || acknowledges,
                _ => begins || commits,
            };
            all.extend(is_a_point.then_some(place));
        }
        all.into_iter().filter(|it| self.point_at(*it).is_some()).collect()
    }

    /// One that does not depend on when a poller happens to wake.
    fn point_at(&self, place: usize) -> Option<InjectionPoint> {
        let (events, own) = (&self.seen.events, &self.seen.events[place]);
        if self.is_caused(own) {
            return Some(InjectionPoint::at(events, place));
        }
        let is_a_landmark =
            |it: &Event| it.actor == own.actor && (self.is_caused(it) || it.shape() == own.shape());
        let last =
            events[..place].iter().rposition(is_a_landmark).filter(|it| self.is_caused(&events[*it]))?;
        Some(InjectionPoint { then: Some(own.shape().to_owned()), ..InjectionPoint::at(events, last) })
    }

    pub(super) fn aimed(&self, own: Request, fault: Fault, place: usize) -> Option<PlannedScene> {
        let point = self.point_at(place)?;
        let how = match fault {
            Fault::LostReply => "no reply to ",
            Fault::Delay => "seconds before ",
            Fault::Repeat => "twice: ",
            Fault::Overlap => "twice at once, at ",
            _ => "",
        };
        let at = format!("{how}{}", point.words());
        let scene = Scene::new(vec![own], fault, Some(point));
        Some(PlannedScene { at, scene, is_likely: true })
    }
}
