//! The snapshots that a worker has: which one a run begins with, where it leaves new ones, and which make room.

use crate::script::{Course, Parting, Position, Stop};
use std::collections::VecDeque;
use std::time::Duration;

const MOST_SNAPSHOTS: usize = 16;
/// Trials leave one at each step of their flow, and so do their second runs.
const MOST_OF_TRIALS: usize = 72;
/// Snapshots of so many different boots are kept.
const MOST_BOOTS: usize = 3;
/// So many of the latest runs say where later ones will part from a run.
const RECENT: usize = 8;
/// A snapshot has to spare so many times the cost of a fork,
const WORTH_FORKS: u32 = 3;
/// and so many times as much for each one that it descends from: those cannot make room while it lives.
const DEEPER: f64 = 1.35;

pub(super) type Id = u64;

/// `H` holds its process.
pub(super) struct Snapshot<H> {
    id: Id,
    /// Those that it descends from, and dies with.
    ancestors: Vec<Id>,
    course: Course,
    position: Position,
    bytes: u64,
    pub(super) hold: H,
}

pub(super) struct Store<H> {
    /// The one that was used last is last. Using one uses its ancestors after it, so the first has no descendants.
    all: Vec<Snapshot<H>>,
    /// Each with the time at which a fault that waits in the whole run has struck.
    recent: VecDeque<(Course, Option<u64>)>,
    made: Id,
    pub(super) budget_bytes: u64,
}

impl<H> Default for Store<H> {
    fn default() -> Self {
        Store { all: Vec::new(), recent: VecDeque::new(), made: 0, budget_bytes: u64::MAX }
    }
}

impl<H> Store<H> {
    /// The latest moment of a run that there is a snapshot of.
    pub(super) fn best_for(&mut self, course: &Course) -> Option<Id> {
        let fits = |it: &&Snapshot<H>| {
            it.course.parting(course).is_some_and(|parting| it.position.is_before(&parting))
        };
        let id = self.all.iter().filter(fits).max_by_key(|it| (it.position.now_ns, it.position.read_ms))?.id;
        self.touch(id);
        Some(id)
    }

    pub(super) fn get(&self, id: Id) -> Option<&Snapshot<H>> {
        self.all.iter().find(|it| it.id == id)
    }

    /// Itself, and those that it descends from, the nearest first.
    fn line_of(&self, id: Option<Id>) -> Vec<Id> {
        id.and_then(|id| Some([&[id], &self.get(id)?.ancestors[..]].concat())).unwrap_or_default()
    }

    fn touch(&mut self, id: Id) {
        let line = self.line_of(Some(id));
        self.all.sort_by_key(|it| line.iter().position(|id| *id == it.id));
    }

    /// Where a run that begins at a snapshot, or at the start, is to leave new ones.
    pub(super) fn stops_for(&self, course: &Course, from: Option<Id>, fork_cost: Duration) -> Vec<Stop> {
        let at_ms = |ms| Parting { ms, ..Parting::NEVER };
        let line = Vec::from_iter(self.line_of(from).into_iter().filter_map(|id| self.get(id)));
        let is_ahead = |before: &Parting| line.first().is_none_or(|from| from.position.is_before(before));
        // The other seeds of its family will come.
        let shared = course.plan.past().map(|past| [0, course.plan.calm_ms(), past.branch_ms].map(at_ms));
        let mut stops = Vec::from_iter(shared.into_iter().flatten().map(|before| (before, Duration::ZERO)));
        if line.len() < MOST_SNAPSHOTS && line.iter().map(|it| it.bytes).sum::<u64>() < self.budget_bytes {
            // A run cannot tell that an occurrence is about to come, but an earlier run has shown when it does.
            let by_time = |(other, struck_ns): &(Course, Option<u64>)| {
                let Parting { ms, ns, .. } = other.parting(course)?;
                Some(Parting { ms, ns: ns.min(struck_ns.unwrap_or(ns)), ..Parting::NEVER })
            };
            let mut likely = Vec::from_iter(self.recent.iter().filter_map(by_time));
            likely.extend((!likely.is_empty()).then(|| at_ms(0)));
            likely.extend(course.reseed.map(|reseed| Parting { ns: reseed.at_ns, ..Parting::NEVER }));
            likely.extend(course.sparing.iter().map(|it| Parting { ns: it.at_ns, ..Parting::NEVER }));
            let worth = (fork_cost * WORTH_FORKS).mul_f64(DEEPER.powi(line.len() as i32));
            stops.extend(likely.into_iter().map(|before| (before, worth)));
        }
        stops
            .into_iter()
            .filter(|(before, _)| is_ahead(before))
            .map(|(before, worth)| Stop { before, worth })
            .collect()
    }

    pub(super) fn note_run(&mut self, course: Course, struck_ns: Option<u64>) {
        self.recent.push_front((course, struck_ns));
        self.recent.truncate(RECENT);
    }

    /// Adds one, and drops the least recently used ones that there is no room for. Its own line always stays.
    pub(super) fn add(
        &mut self,
        parent: Option<Id>,
        course: Course,
        position: Position,
        bytes: u64,
        hold: H,
    ) -> Id {
        self.made += 1;
        let (id, ancestors) = (self.made, self.line_of(parent));
        let needed = ancestors.len() + 1;
        self.all.push(Snapshot { id, ancestors, course, position, bytes, hold });
        self.touch(id);
        while self.all.len() > needed && self.is_crowded() {
            self.all.remove(0);
        }
        id
    }

    fn is_crowded(&self) -> bool {
        let boots = self.all.iter().filter(|it| it.ancestors.is_empty()).count();
        let bytes: u64 = self.all.iter().map(|it| it.bytes).sum();
        let trials = self.all.iter().filter(|it| it.course.plan.is_a_trial()).count();
        self.all.len() > MOST_SNAPSHOTS + trials.min(MOST_OF_TRIALS)
            || boots > MOST_BOOTS + trials.min(2)
            || bytes > self.budget_bytes
    }

    pub(super) fn clear(&mut self) {
        self.all.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::{Past, Plan};

    fn course(seed: u64) -> Course {
        let (world, knobs, faults) = Default::default();
        let plan = Plan { scenario: "s".into(), seed, duration_ms: 900, world, knobs, faults };
        Course {
            plan: plan.after(Past::grown(seed / 25, 5000)),
            reseed: None,
            sparing: None,
            keeps_events: false,
            skips_control: false,
            scouts: false,
        }
    }

    fn at(read_ms: u64) -> Position {
        Position { now_ns: read_ms * 1_000_000, read_ms, seen: Vec::new() }
    }

    #[test]
    fn a_run_begins_at_the_latest_moment_that_it_shares() {
        let mut store = Store::default();
        let boot = store.add(None, course(0), at(0), 1, ());
        let grown = store.add(Some(boot), course(0), at(5000), 1, ());
        let own = store.add(Some(grown), course(0), at(5100), 1, ());
        let young = Course { plan: course(1).plan.after(Past::young(0)), ..course(1) };
        let best = [course(0), course(1), young, course(25)].map(|course| store.best_for(&course));
        assert_eq!(best, [Some(own), Some(grown), Some(boot), None]);
    }

    #[test]
    fn memory_stays_within_the_budget_and_no_snapshot_outlives_its_parent() {
        let mut store = Store { budget_bytes: 50, ..Store::default() };
        for seed in 0..200 {
            let mut parent = store.best_for(&course(seed));
            for read_ms in [0, 5000, 5100].into_iter().skip(parent.map_or(0, |_| 2)) {
                parent = Some(store.add(parent, course(seed), at(read_ms), 10, ()));
            }
            assert!(store.all.len() <= 5, "{} snapshots", store.all.len());
            assert!(store.all.iter().flat_map(|it| &it.ancestors).all(|id| store.get(*id).is_some()));
        }
        store.budget_bytes = 20;
        let from = store.best_for(&course(199));
        store.note_run(course(199), None);
        assert!(store.stops_for(&course(199), from, Duration::ZERO).is_empty());
    }
}
