//! The statements of a request at which a fault is aimed.

use super::PlannedScene;
use crate::jobs::is_a_worker;
use crate::judge::{Asked, Judge, Seen};
use crate::player::is_promised;
use crate::rehearsal::Rehearsal;
use crate::scene::{Fault, InjectionPoint, Order, Scene};
use crate::spec::TrialSpec;
use seedstorm_protocols::pattern::without_numbers;
use seedstorm_protocols::trace::{Act, Event, FILE_READ};

/// Of one request, in a first trial and in a thorough one.
const MOST_POINTS: [usize; 2] = [12, 60];

/// Where a statement stands in its transaction.
#[derive(Clone, Copy)]
pub(super) struct Standing {
    /// It is the first write.
    pub(super) begins: bool,
    pub(super) commits: bool,
    /// It is the first work of a transaction that writes what an earlier one has read. A hold at the write may come too
    /// late, when the locks that keep a rival out are taken.
    pub(super) follows_a_check: bool,
    /// It is the first read after a commit, and the request writes again. It may take the rival's row for its own.
    pub(super) reads_back: bool,
    /// The step also changes files or calls an external machine, which no rollback undoes.
    pub(super) has_other_effects: bool,
}

impl<'a> Judge<'a> {
    /// How many of so many injection points or values a trial takes.
    pub(super) fn most(&mut self, spec: &TrialSpec, count: usize) -> usize {
        let most = MOST_POINTS[usize::from(spec.is_thorough())];
        if count > most {
            self.memory
                .omissions
                .insert(format!("a trial took only {most} of a step's statements or edge values"));
        }
        most.min(count)
    }

    /// A scene for each statement of the first request that is `wanted`. A thorough trial wants all.
    pub(super) fn aimed(
        &mut self,
        spec: &TrialSpec,
        (requests, fault): (Order, Fault),
        wanted: fn(Standing) -> bool,
    ) -> Asked<Vec<PlannedScene>> {
        let (rehearsal, step) = (self.rehearsal(), requests[0].step);
        let seen = self.reference(&requests[..1], self.memory.depth)?;
        let events = &seen.events;
        let is_own = self.window(spec, (step, fault), seen);
        let has_tables = events.iter().any(|it| is_own(it) && !it.statement.writes.is_empty());
        let has_other_effects = events.iter().any(|it| it.is_external || rehearsal.is_in_a_data_file(it));
        // Only the stores have shown that the step writes, so any function that it calls may do that.
        let may_write = |it: &Event| it.statement.calls_a_function && rehearsal.has_hidden_writes(step);
        let standing = |event: &Event| standing_of(event, events, &may_write, has_other_effects);
        let counts = |place: usize, it: &Event| match it.file() {
            Some(_) if matches!(fault, Fault::Outage | Fault::LostReply) => false,
            Some(_) if it.act == Act::Lock => {
                fault == Fault::Hold && rehearsal.is_a_gap_in_sqlite(events, place, spec)
            }
            _ if spec.is_thorough() => true,
            Some(_) if rehearsal.sqlite_of(it).is_some() => {
                rehearsal.is_an_edge_in_sqlite(events, place, fault)
            }
            Some(_) => it.statement.is_first_write && !has_tables && rehearsal.is_in_a_data_file(it),
            None => wanted(standing(it)),
        };
        let mut places =
            Vec::from_iter((0..events.len()).filter(|it| is_own(&events[*it]) && counts(*it, &events[*it])));
        // A hold at a write can be repeated on real processes.
        places.sort_by_key(|it| events[*it].act == Act::Lock);
        let likely = match requests.last() {
            Some(rival) if rehearsal.is_heard(step) => {
                let rival = self.reference(std::slice::from_ref(rival), self.memory.depth)?;
                rehearsal.likeliest(fault, (events, &places), &rival.events)
            }
            _ => places.clone(),
        };
        let most = self.most(spec, places.len());
        let spread = (0..most).map(|it| places[it * (places.len() - 1) / (most - 1).max(1)]);
        let mut chosen = Vec::from_iter(spread);
        // Of SQLite's many injection points, only a lock lies between two transactions.
        let is_needed =
            |it: &usize| events[*it].act == Act::Lock || likely.len() < places.len() && likely.contains(it);
        chosen.extend(Vec::from_iter(
            places.iter().filter(|it| is_needed(it) && !chosen.contains(it)).take(most),
        ));
        let chosen = chosen.into_iter().map(|it| (InjectionPoint::at(events, it), likely.contains(&it)));
        let after_commits = rehearsal.reads_after_commits(events, is_own).filter(|_| fault == Fault::Hold);
        let aimed = |(point, is_likely): (InjectionPoint, bool)| {
            let at = format!("{}: {}", rehearsal.name(step), point.words());
            PlannedScene { at, scene: Scene::new(requests.clone(), fault, Some(point)), is_likely }
        };
        Ok(chosen.chain(after_commits.take(most).map(|point| (point, false))).map(aimed).collect())
    }

    /// Which events of its reference run count as those of a request.
    fn window<'w>(
        &self,
        spec: &'w TrialSpec,
        (step, fault): (usize, Fault),
        seen: Seen<'w>,
    ) -> impl Fn(&Event) -> bool + use<'w>
    where
        'a: 'w,
    {
        let (rehearsal, setting, events): (&'w Rehearsal, _, _) =
            (self.rehearsal(), self.setting, &seen.get().events);
        let promises_later = fault != Fault::Hold
            && events.iter().any(|it| is_promised(it, &setting.promises, &setting.machines));
        // A case of an earlier release may name any statement after the reply.
        let is_named =
            move |it: &Event| spec.at.as_ref().is_some_and(|at| at.contains(&format!(": {} #", it.shape())));
        let first_callback_ns = first_callback_ns(events);
        // A fault in a worker has trials of its own, which wait for leases. Its polls belong to no request.
        let has_jobs = fault != Fault::Hold && rehearsal.has_jobs(step);
        move |it: &Event| {
            let is_a_poll = rehearsal.background.contains(it.shape());
            let is_of_a_worker =
                (has_jobs || is_a_poll) && is_a_worker(it.actor, events, &rehearsal.fronts) && !is_named(it);
            !is_of_a_worker
                && ![Act::Receive, Act::Callback].contains(&it.act)
                && (it.at_ns <= seen.answers[0].at_ns
                    || promises_later
                        && rehearsal.is_foreground(it)
                        && (it.at_ns < first_callback_ns || is_named(it)))
        }
    }

    /// The same for the step on trial alone.
    pub(super) fn aimed_at_the_step(
        &mut self,
        spec: &TrialSpec,
        fault: Fault,
        wanted: fn(Standing) -> bool,
    ) -> Asked<Vec<PlannedScene>> {
        self.aimed(spec, (vec![self.setting.step.into()], fault), wanted)
    }
}

impl Rehearsal {
    /// Whether an event is the first write of a transaction, or the last one of all if the fault is a kill. Only the locks
    /// tell transactions apart, so without any, each write counts.
    pub(super) fn is_an_edge_in_sqlite(&self, events: &[Event], place: usize, fault: Fault) -> bool {
        let is_own = |it: &&Event| {
            self.sqlite_of(it) == self.sqlite_of(&events[place])
                && (it.act == Act::Lock || self.is_in_a_journal(it))
        };
        let (mut before, mut after) =
            (events[..place].iter().filter(is_own), events[place + 1..].iter().filter(is_own));
        self.is_in_a_journal(&events[place])
            && (before.next_back().is_none_or(|it| it.act == Act::Lock)
                || before.all(|it| it.act != Act::Lock)
                || fault == Fault::Kill && after.all(|it| it.act == Act::Lock))
    }

    /// The first read after each of a request's transactions of SQLite but the last. Reads are no events of a reference
    /// run, so each is known by the lock of that transaction.
    fn reads_after_commits(
        &self,
        events: &[Event],
        is_own: impl Fn(&Event) -> bool,
    ) -> impl Iterator<Item = InjectionPoint> {
        let is_a_lock = |place: &usize| is_own(&events[*place]) && self.begins_to_write(events, *place);
        let mut locks = Vec::from_iter((0..events.len()).filter(is_a_lock));
        locks.pop();
        locks.into_iter().filter_map(|place| {
            let read = format!("{FILE_READ}{}", without_numbers(self.sqlite_of(&events[place])?));
            Some(InjectionPoint { then: Some(read), ..InjectionPoint::at(events, place) })
        })
    }

    /// Whether an event is a lock that begins a transaction of SQLite that writes.
    fn begins_to_write(&self, events: &[Event], place: usize) -> bool {
        let next = events[place + 1..].iter().find(|it| it.act == Act::Lock || self.is_in_a_journal(it));
        events[place].act == Act::Lock && next.is_some_and(|it| it.act != Act::Lock)
    }

    /// Whether a lock begins a transaction that writes, and a rival may need that lock before it comes to its own check.
    fn is_a_gap_in_sqlite(&self, events: &[Event], place: usize, spec: &TrialSpec) -> bool {
        self.begins_to_write(events, place)
            && (spec.is_thorough()
                || spec.other.is_some()
                || events[..place].iter().any(|it| it.act == Act::Lock))
    }
}

/// Only the trials of jobs ask whether the sender of a callback repeats it, so a request's injection points end there.
fn first_callback_ns(events: &[Event]) -> u64 {
    events.iter().find(|it| it.act == Act::Callback).map_or(u64::MAX, |it| it.at_ns)
}

fn standing_of(
    event: &Event,
    all: &[Event],
    may_write: &dyn Fn(&Event) -> bool,
    has_other_effects: bool,
) -> Standing {
    let is_with = |it: &&Event| {
        (it.connection, it.statement.transaction) == (event.connection, event.statement.transaction)
    };
    let own = Vec::from_iter(all.iter().filter(is_with));
    let ends_a_call = event.statement.ends_its_transaction && own.iter().any(|it| may_write(it));
    let is_checked = |table: &String| {
        all.iter().any(|it| it.at_ns < event.at_ns && !is_with(&it) && it.statement.reads.contains(table))
    };
    let is_the_first_work =
        own.iter().find(|it| it.statement.does_work).is_some_and(|it| std::ptr::eq(*it, event));
    Standing {
        begins: event.statement.is_first_write || may_write(event),
        commits: event.statement.commits || ends_a_call || own.len() == 1 && may_write(event),
        follows_a_check: is_the_first_work
            && own.iter().any(|it| may_write(it) || it.statement.writes.iter().any(is_checked)),
        reads_back: is_the_first_work && !event.statement.reads.is_empty() && is_between_writes(event, all),
        has_other_effects,
    }
}

/// Whether nothing has been read since the last commit before an `event`, and another commit follows.
fn is_between_writes(event: &Event, all: &[Event]) -> bool {
    let Some(place) = all.iter().position(|other| std::ptr::eq(other, event)) else { return false };
    let latest =
        all[..place].iter().rfind(|other| other.statement.commits || !other.statement.reads.is_empty());
    latest.is_some_and(|other| other.statement.commits)
        && all[place + 1..].iter().any(|other| other.statement.commits)
}

impl Standing {
    /// Whether to break off here can leave more than a transaction that is rolled back.
    pub(super) fn is_between_effects(self) -> bool {
        self.begins || self.commits && self.has_other_effects
    }
}
