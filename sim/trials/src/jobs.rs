//! What the rehearsal has heard of the work that follows a request. Pure.

use crate::observation::Observation;
use crate::rehearsal::{Rehearsal, StepProfile, bare};
use seedstorm_protocols::trace::{Act, Event, Peer};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// Whether a step has jobs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Jobs {
    #[default]
    None,
    /// A poller or a schedule looks at what it changes.
    Possible,
    Heard,
}

/// Whether nobody calls a machine in these `events`, so that no request waits for it.
pub(crate) fn is_a_worker(machine: usize, events: &[Event], fronts: &BTreeSet<usize>) -> bool {
    let calls_it =
        |it: &Event| matches!(it.peer, Peer::Server(called, _) if called == machine && it.actor != machine);
    !fronts.contains(&machine) && !events.iter().any(calls_it)
}

/// Whether a statement comes on the connection that the read itself uses. While a read waits, a job may borrow that.
fn is_sent_by_the_read(read: &StepProfile, event: &Event) -> bool {
    let first = read.own.iter().find(|other| (other.actor, &other.peer) == (event.actor, &event.peer));
    !read.waits
        && first
            .is_some_and(|first| first.connection == event.connection && first.statement.writes.is_empty())
}

/// The machines that send a statement which one with a lower index sends too.
pub(crate) fn echoing<'e>(events: impl IntoIterator<Item = &'e Event>) -> BTreeSet<usize> {
    let mut actors = BTreeMap::<_, BTreeSet<_>>::new();
    for event in events.into_iter().filter(|it| it.act == Act::Send && !it.statement.is_opaque) {
        actors.entry(event.shape()).or_default().insert(event.actor);
    }
    actors.into_values().flat_map(|it| it.into_iter().skip(1)).collect()
}

impl Rehearsal {
    /// What has had an effect from a step up to the next that is no read, and was not part of a request.
    fn tail(&self, step: usize) -> Vec<&Event> {
        let changed = self.data_changes(&self.profiles[step]).map(|(asset, _)| asset);
        let own = changed.filter(|asset| !self.session_keys.contains(asset));
        let own = BTreeSet::from_iter(own.map(|asset| bare(asset.name())));
        let reads = self.profiles[step + 1..].iter().take_while(|it| it.is_safe);
        // A read that waits for a job hears it too.
        let during = reads.clone().flat_map(|profile| {
            profile.own.iter().filter(|event| {
                is_a_worker(event.actor, &profile.own, &self.fronts)
                    || event.statement.writes.iter().any(|table| own.contains(bare(table)))
                        && !is_sent_by_the_read(profile, event)
            })
        });
        let first = &self.profiles[step];
        let early = first.own.iter().filter(|it| is_a_worker(it.actor, &first.own, &self.fronts));
        let has_an_effect = |it: &&Event| {
            self.is_foreground(it)
                && (matches!(it.act, Act::Receive | Act::Callback)
                    || !self.tables_written(it).is_empty()
                    || it.statement.is_opaque
                    || self.is_in_a_journal(it))
        };
        let unfed = self.unfed_workers(step);
        early
            .chain(&first.late)
            .chain(during)
            .chain(reads.flat_map(|it| &it.late))
            .filter(has_an_effect)
            .filter(|event| !unfed.contains(&event.actor))
            .collect()
    }

    /// The workers that get their jobs from a queue to which a step adds nothing. What they do after it is an earlier
    /// step's job, which has waited for its time.
    fn unfed_workers(&self, step: usize) -> BTreeSet<usize> {
        let profile = &self.profiles[step];
        let reads = self.profiles[step + 1..].iter().take_while(|read| read.is_safe);
        let events =
            Vec::from_iter([profile].into_iter().chain(reads).flat_map(|it| it.own.iter().chain(&it.late)));
        let changed = BTreeSet::from_iter(self.data_changes(profile).map(|(asset, _)| bare(asset.name())));
        let mut queues = BTreeMap::<usize, BTreeSet<&Peer>>::new();
        for delivery in self.events().filter(|event| event.act == Act::Receive && self.is_foreground(event)) {
            queues.entry(delivery.actor).or_default().insert(&delivery.peer);
        }
        let is_fed = |worker: usize, queues: &BTreeSet<&Peer>| {
            let feeds_it = |event: &&Event| {
                let may_enqueue =
                    queues.contains(&event.peer) && !self.is_only_for_sessions_and_caches(event);
                event.actor != worker && (may_enqueue || event.is_external)
            };
            let polls = self.events().filter(|event| event.actor == worker && !self.is_foreground(event));
            !is_a_worker(worker, &profile.own, &self.fronts)
                || events.iter().any(feeds_it)
                || polls.flat_map(|poll| &poll.statement.reads).any(|table| changed.contains(bare(table)))
        };
        queues
            .into_iter()
            .filter(|(worker, queues)| !is_fed(*worker, queues))
            .map(|(worker, _)| worker)
            .collect()
    }

    /// The machines that run by the clock, and have no part in the visit.
    pub(crate) fn schedulers(&self) -> BTreeSet<usize> {
        let has_a_part = |machine: usize| {
            let is_called =
                |event: &Event| matches!(event.peer, Peer::Server(called, _) if called == machine);
            [&self.fronts, &self.replicas, &self.stores.machines].iter().any(|all| all.contains(&machine))
                || self.events().any(|event| event.actor == machine || is_called(event))
        };
        self.schedules.machines.iter().copied().filter(|machine| !has_a_part(*machine)).collect()
    }

    pub(crate) fn jobs_of(&self, step: usize) -> Jobs {
        let profile = &self.profiles[step];
        let is_looked_at =
            self.data_changes(profile).any(|(it, _)| self.schedules.named.contains(bare(it.name())));
        match () {
            // What a read that waits has seen change is the job of an earlier step.
            () if profile.is_safe && !profile.redirects() && profile.late_changes.is_empty() => Jobs::None,
            () if !self.tail(step).is_empty() => Jobs::Heard,
            () if is_looked_at => Jobs::Possible,
            () => Jobs::None,
        }
    }

    /// Whether the injection point of a scene was in its first request, and neither in a job nor before a callback.
    pub(crate) fn has_hit_the_request(&self, seen: &Observation) -> bool {
        let is_in_it = |it: &Event| {
            it.at_ns <= seen.answers[0].at_ns && !is_a_worker(it.actor, &seen.events, &self.fronts)
        };
        seen.caught.is_some_and(|place| is_in_it(&seen.events[place]))
            && seen.events.iter().all(|it| it.act != Act::Callback)
    }

    pub(crate) fn has_jobs(&self, step: usize) -> bool {
        step < self.profiles.len() && self.jobs_of(step) == Jobs::Heard
    }

    /// Whether an external machine may call back after a step. That may take longer than the visit waits.
    pub(crate) fn may_be_called_back(&self, step: usize) -> Jobs {
        let tail = self.tail(step);
        let calls_out = self.profiles[step].own.iter().chain(tail.iter().copied()).any(|it| it.is_external);
        match () {
            () if self.jobs_of(step) != Jobs::None && tail.iter().any(|it| it.act == Act::Callback) => {
                Jobs::Heard
            }
            () if calls_out
                && (self.schedules.change_data || self.events().any(|it| it.act == Act::Callback)) =>
            {
                Jobs::Possible
            }
            () => Jobs::None,
        }
    }

    /// The replicas that have done for a step, or on a schedule, what another has done too. That may be a race, which
    /// no reference run must have, so they wait for the other.
    pub(crate) fn echoing_replicas(&self, step: usize, with_schedules: bool) -> Vec<usize> {
        let tail = if step < self.profiles.len() { self.tail(step) } else { Vec::new() };
        let ticking = self.schedules.echoing.iter().filter(|_| with_schedules).copied();
        BTreeSet::from_iter(echoing(tail).into_iter().chain(ticking)).into_iter().collect()
    }

    /// The later steps that can be sent right after a step, and touch what its jobs do.
    pub(crate) fn rivals_of_its_jobs(&self, step: usize) -> Vec<usize> {
        let (tail, profile) = (self.tail(step), &self.profiles[step]);
        let named = tail.iter().flat_map(|it| &it.statement.writes).map(|it| bare(it));
        let tables =
            BTreeSet::from_iter(named.chain(self.data_changes(profile).map(|(it, _)| bare(it.name()))));
        let is_given = |name: &usize| self.profiles[..=step].iter().any(|it| it.gives.contains(name));
        let is_a_rival = |other: &usize| {
            let other_profile = &self.profiles[*other];
            self.writes(*other)
                && !other_profile.is_safe
                && other_profile.needs.iter().all(is_given)
                && (tables.is_empty()
                    || self.data_changes(other_profile).any(|(it, _)| tables.contains(bare(it.name()))))
        };
        let mut all = Vec::from_iter((step + 1..self.profiles.len()).filter(is_a_rival));
        all.sort_by_key(|it| !self.profiles[*it].needs.iter().any(|name| profile.gives.contains(name)));
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{DATABASE, REDIS, WEB, WORKER, read, rehearsal, step_that_adds_to, write};
    use crate::lab::Asset;

    fn job() -> Vec<Event> {
        vec![
            Event { act: Act::Receive, ..read(WORKER, REDIS, "queue") },
            write(WORKER, DATABASE, "thumbnails"),
        ]
    }

    #[test]
    fn a_job_belongs_only_to_a_step_that_may_have_enqueued_it() {
        let jobs = |statement: Event, poll: &str| {
            let mut step = StepProfile { late: job(), ..step_that_adds_to("orders") };
            step.own.push(statement);
            step.late.push(read(WORKER, DATABASE, poll));
            let mut rehearsal = rehearsal(vec![step]);
            rehearsal.session_keys.insert(Asset::Keys(REDIS, "sessions".into()));
            rehearsal.background.insert(format!("read {poll}"));
            rehearsal.jobs_of(0)
        };
        assert_eq!(jobs(write(WEB, REDIS, "queue"), "other"), Jobs::Heard);
        assert_eq!(jobs(write(WEB, REDIS, "sessions"), "other"), Jobs::None);
        assert_eq!(jobs(write(WEB, REDIS, "sessions"), "orders"), Jobs::Heard, "its table is an outbox");
    }

    #[test]
    fn what_the_next_page_writes_by_itself_is_no_job() {
        let jobs = |connection, waits| {
            let own =
                vec![read(WEB, DATABASE, "tokens"), Event { connection, ..write(WEB, DATABASE, "tokens") }];
            let page = StepProfile { is_safe: true, waits, own, ..StepProfile::default() };
            rehearsal(vec![step_that_adds_to("tokens"), page]).jobs_of(0)
        };
        assert_eq!([jobs(1, false), jobs(2, false), jobs(1, true)], [Jobs::None, Jobs::Heard, Jobs::Heard]);
    }

    #[test]
    fn a_machine_with_a_part_in_the_visit_is_never_paused() {
        let cron = REDIS + 1;
        let mut rehearsal = rehearsal(vec![StepProfile { late: job(), ..step_that_adds_to("orders") }]);
        rehearsal.schedules.machines = [WEB, WORKER, DATABASE, cron].into();
        assert_eq!(rehearsal.schedulers(), [cron].into());
    }
}
