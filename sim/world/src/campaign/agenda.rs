//! The first trials of flows: which of them run, in which order, and on which worker. No seed's plan depends on that.

use super::order::Answer;
use super::seeds::Fate;
use super::{Campaign, SweepOptions};
use crate::Strategy;
use crate::scenario::{Agenda, Item};
use crate::stuck::Patience;
use parking_lot::Mutex;
use reports::record::{Cell, Grid, Outcome, Swept};
use reports::shards::Shard;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;

/// What a campaign is asked beyond its [`SweepOptions`], if it has trials.
#[derive(Clone, Debug, Default)]
#[doc(hidden)]
pub struct Wishes {
    /// It ends with the sweep, whatever its number of seeds.
    pub ends_with_the_sweep: bool,
    /// What a trial suspects is confirmed before any other seed runs.
    pub confirms_at_once: bool,
    /// What the campaign before it has left.
    pub earlier: Option<Swept>,
    /// It goes on from earlier campaigns, which have come up to this seed.
    pub next_seed: u64,
}

/// What a campaign tells between the ends of its seeds.
#[doc(hidden)]
pub enum News<'a> {
    /// So many trials of the sweep have run, of so many. As in the report, one that proves not possible does not count.
    Trials(u64, u64),
    /// A sentence about damage that is still to be confirmed.
    Unconfirmed(&'a str),
}

/// How far the agenda has come.
#[derive(Default)]
pub(super) struct Progress {
    /// By their seeds.
    items: BTreeMap<u64, Item>,
    /// Those of the sweep that are to run, each with whether it has.
    has_run: BTreeMap<u64, bool>,
    /// By step, the job that runs its trials.
    owners: BTreeMap<usize, usize>,
    pub(super) swept: Swept,
}

impl Progress {
    /// The first of the `waiting` seeds whose step no other job has begun, since that job has its snapshot and its reference
    /// runs. When none is left, a job takes over the step that would be the last.
    fn take_next(&mut self, job: usize, waiting: &mut Vec<u64>) -> Option<u64> {
        let step = |seed: &u64| Some(self.items.get(seed)?.step);
        let is_free = |seed: &u64| {
            step(seed).is_none_or(|step| self.owners.get(&step).is_none_or(|owner| *owner == job))
        };
        let seed = waiting.remove(waiting.iter().position(is_free).or(waiting.len().checked_sub(1))?);
        self.owners.extend(step(&seed).map(|step| (step, job)));
        Some(seed)
    }
}

/// For each trial, the seed whose shard runs it. A shard gets as many trials of each pass as it would by their own seeds,
/// but of few steps, since the trials of a step share their reference runs.
fn seeds_for_sharding(items: &[Item], shard: Shard) -> BTreeMap<u64, u64> {
    let mut dealt = BTreeMap::new();
    for is_of_the_sweep in [true, false] {
        let is_in_the_pass = |item: &&Item| {
            item.is_of_the_sweep == is_of_the_sweep && shard.seeds.is_none_or(|all| item.seed < all)
        };
        let mut trials = Vec::from_iter(items.iter().filter(is_in_the_pass));
        let mut seeds = Vec::from_iter(trials.iter().map(|trial| trial.seed));
        trials.sort_by_key(|trial| trial.step);
        seeds.sort_by_key(|seed| seed % shard.of);
        dealt.extend(trials.iter().map(|trial| trial.seed).zip(seeds));
    }
    dealt
}

impl SweepOptions {
    /// Whether its first seeds may be the trials of flows.
    #[doc(hidden)]
    pub fn has_an_agenda(&self) -> bool {
        self.survey_of_its_agenda().is_some()
    }

    fn survey_of_its_agenda(&self) -> Option<u64> {
        let (scenario, choice) = (&self.scenario.scenario, self.scenario.choice);
        let last = scenario.survey_of_its_agenda(choice).filter(|_| choice.strategy != Strategy::Guided);
        last.filter(|_| self.first_seed == 0)
    }
}

impl Wishes {
    /// The seeds in stages: the trials of steps that have changed, the rest of the sweep, and what follows it. Within each,
    /// what has never run comes first, and what has passed comes last. Seeds of other techniques, which lie between the
    /// trials, keep their places.
    fn stages(&self, items: &[Item], surveys: u64) -> [Vec<u64>; 3] {
        let earlier = self.earlier.as_ref();
        let has_changed =
            |item: &Item| earlier.is_some_and(|it| item.traces.iter().any(|own| !it.has_trace(*own)));
        let has_passed = |item: &Item| earlier.is_some_and(|it| it.has_passed(item.fingerprint));
        let is_done = |item: &Item| earlier.is_some_and(|it| it.is_done(item.fingerprint));
        let rank = |item: &Item| u8::from(is_done(item)) + u8::from(has_passed(item));
        let stage = |item: &Item| match item.is_of_the_sweep {
            true if has_changed(item) => {
                Some((0, earlier.is_some_and(|it| it.has_trace(item.traces[0])).into()))
            }
            true if self.ends_with_the_sweep || !has_passed(item) => Some((1, rank(item))),
            _ if self.ends_with_the_sweep || has_passed(item) && self.next_seed > 0 => None,
            _ => Some((2, rank(item))),
        };
        let by_seed = BTreeMap::from_iter(items.iter().map(|it| (it.seed, it)));
        let of_another = |seed| (!self.ends_with_the_sweep && seed >= self.next_seed).then_some((2, 0));
        let seeds = surveys..items.last().map_or(0, |it| it.seed + 1);
        let placed = seeds
            .filter_map(|seed| Some((by_seed.get(&seed).map_or(of_another(seed), |it| stage(it))?, seed)));
        let mut stages = [const { Vec::new() }; 3];
        BTreeSet::from_iter(placed).into_iter().for_each(|((stage, _), seed)| stages[stage].push(seed));
        stages
    }
}

impl Campaign<'_> {
    /// Runs the surveys and the agenda, as far as they are among `most` seeds. Gives the seed after its last, or `None`
    /// if the campaign ends with it.
    pub(super) fn follow_the_agenda(
        &self,
        patience: &Patience,
        most: u64,
        take: &mut impl FnMut(Fate),
    ) -> Option<u64> {
        let options = self.options;
        let Some(last) = options.survey_of_its_agenda().filter(|_| most > 0) else {
            return Some(self.wishes.next_seed);
        };
        let is_own = |seed: &u64, most: u64| match options.shard {
            Some(shard) => seed % shard.of == shard.number - 1 && seed / shard.of < most,
            None => *seed < most,
        };
        let ends_with_the_sweep = self.wishes.ends_with_the_sweep;
        let limit = if ends_with_the_sweep { u64::MAX } else { most };
        let surveys = Vec::from_iter((0..=last).filter(|it| is_own(it, most)));
        // The other jobs boot meanwhile.
        let work = |job, number| match surveys.get(number as usize) {
            Some(seed) => self.run_seed(patience, job, *seed),
            None => {
                let told = self.draw(patience, job, last + 1)?.of_the_survey;
                self.loose_evidence.lock().add(told);
                Some(Fate::Skipped)
            }
        };
        let others = if (last + 1..=last + options.shard.map_or(1, |it| it.of)).any(|it| is_own(&it, limit)) {
            options.jobs.max(surveys.len() + usize::from(!surveys.contains(&last)))
        } else {
            surveys.len()
        };
        self.deal(patience, (0..others as u64, |number| number), work, take);
        let Agenda { items, has_more } =
            options.scenario.scenario.agenda(&self.surveys.findings(last).unwrap_or_default());
        let dealt = options.shard.map(|shard| seeds_for_sharding(&items, shard)).unwrap_or_default();
        let is_own = |seed: &u64, most: u64| is_own(dealt.get(seed).unwrap_or(seed), most);
        // A shard that has no part in the sweep, or a state that has been through it, runs its number of seeds.
        let is_done = |it: &Item| self.wishes.earlier.as_ref().is_some_and(|all| all.is_done(it.fingerprint));
        let is_to_run = |it: &Item| {
            it.is_of_the_sweep && is_own(&it.seed, limit) && !(self.wishes.next_seed > 0 && is_done(it))
        };
        let ends = ends_with_the_sweep && !has_more && items.iter().any(is_to_run);
        let most = most.saturating_add(self.wishes.next_seed);
        let wishes = Wishes { ends_with_the_sweep: ends, ..self.wishes.clone() };
        let mut stages = wishes.stages(&items, last + 1);
        let in_the_sweep =
            BTreeSet::from_iter(items.iter().filter(|it| it.is_of_the_sweep).map(|it| it.seed));
        let is_wanted = |seed: &u64| is_own(seed, if in_the_sweep.contains(seed) { limit } else { most });
        stages.iter_mut().for_each(|seeds| seeds.retain(is_wanted));
        let end = items.last().map_or(last, |it| it.seed) + 1;
        self.begin_the_agenda(items, &stages[..2].concat(), |seed| is_own(&seed, u64::MAX));
        for (stage, seeds) in stages.into_iter().enumerate() {
            self.suspects.lock().can_wait = stage < 2;
            let (count, waiting) = (seeds.len() as u64, Mutex::new(seeds));
            let next = |job| self.progress.lock().take_next(job, &mut waiting.lock());
            let work = |job, _| self.run_seed(patience, job, next(job)?);
            self.deal(patience, (0..count, |number| number), work, take);
            self.confirm(take);
        }
        (!ends).then_some(end.max(self.wishes.next_seed))
    }

    fn begin_the_agenda(&self, items: Vec<Item>, sweep: &[u64], is_own: impl Fn(u64) -> bool) {
        let (mut swept, earlier) = (Swept::default(), self.wishes.earlier.clone().unwrap_or_default());
        for item in &items {
            item.traces.iter().for_each(|trace| swept.add_trace(*trace));
            let has_passed = is_own(item.seed) && earlier.has_passed(item.fingerprint);
            swept.set_passed(item.fingerprint, has_passed);
            if has_passed {
                self.loose_evidence.lock().grid.add(match self.wishes.next_seed {
                    0 => Cell { has_passed_in_the_baseline: true, ..item.cell.clone() },
                    _ => Cell { outcome: Outcome::PassedEarlier, ..item.cell.clone() },
                });
            }
        }
        if self.wishes.earlier.is_some() && !items.is_empty() {
            let changed =
                BTreeSet::from_iter(items.iter().map(|it| it.traces[0]).filter(|it| !earlier.has_trace(*it)));
            let passed = items.iter().filter(|it| earlier.has_passed(it.fingerprint)).count();
            self.loose_evidence.lock().notes.insert(format!(
                "Since the last campaign, {} of the steps have changed what they do to their stores, and were tried first. \
                 Next came the trials that had not passed before; {passed} had.",
                changed.len()
            ));
        }
        let has_run = BTreeMap::from_iter(sweep.iter().map(|seed| (*seed, false)));
        self.tell_of_the_sweep(&has_run);
        *self.progress.lock() = Progress {
            items: items.into_iter().map(|it| (it.seed, it)).collect(),
            has_run,
            swept,
            owners: BTreeMap::new(),
        };
    }

    /// `grid` is what the run of the seed has made of its trial.
    pub(super) fn count_a_trial(&self, seed: u64, grid: &Grid) {
        let has_run = &mut self.progress.lock().has_run;
        if grid.cells.iter().any(|cell| cell.outcome == Outcome::NotPossible) {
            has_run.remove(&seed);
        }
        has_run.entry(seed).and_modify(|has_run| *has_run = true);
        self.tell_of_the_sweep(has_run);
    }

    fn tell_of_the_sweep(&self, has_run: &BTreeMap<u64, bool>) {
        if !has_run.is_empty() && !self.options.cancel.load(Ordering::Relaxed) {
            let done = has_run.values().filter(|has_run| **has_run).count();
            (self.listener)(News::Trials(done as u64, has_run.len() as u64));
        }
    }

    /// For the next campaign.
    pub(super) fn note_a_trial(&self, seed: u64, has_passed: bool, answer: &Answer) {
        let Progress { items, swept, .. } = &mut *self.progress.lock();
        let Some(item) = items.get(&seed) else { return };
        if has_passed && (answer.result.is_set_aside() || lacks_a_verdict(&answer.evidence.grid)) {
            swept.set_without_a_verdict(item.fingerprint);
        } else {
            swept.set_passed(item.fingerprint, has_passed);
        }
    }
}

/// A run passes also if it could not hold its trial, which says nothing about the step.
fn lacks_a_verdict(grid: &Grid) -> bool {
    grid.cells.iter().any(|cell| matches!(cell.outcome, Outcome::NotPossible | Outcome::Deferred))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_trial_that_was_not_possible_is_not_remembered_as_passed() {
        let of = |outcome| Grid { cells: vec![Cell { outcome, ..Cell::default() }], ..Grid::default() };
        let outcomes = [Outcome::NotPossible, Outcome::Deferred, Outcome::Passed];
        assert_eq!(outcomes.map(|it| lacks_a_verdict(&of(it))), [true, true, false]);
    }

    /// Three steps with two trials of the sweep each, one race of the first with the last, and one later trial each.
    fn items(traces: [u64; 3]) -> Vec<Item> {
        let own = |step: usize| vec![traces[step]];
        let trials = [0, 1, 2, 0, 1, 2]
            .map(own)
            .into_iter()
            .chain([vec![traces[0], traces[2]]])
            .chain([0, 1, 2].map(own));
        let item = |(seed, traces): (u64, Vec<u64>)| {
            let fingerprint = seed + 100 * traces.iter().sum::<u64>();
            Item { seed, fingerprint, traces, is_of_the_sweep: seed < 8, ..Item::default() }
        };
        [1, 2, 3, 4, 5, 6, 7, 8, 10, 11].into_iter().zip(trials).map(item).collect()
    }

    #[test]
    fn a_job_keeps_to_the_steps_that_it_has_begun_until_none_of_them_is_left() {
        let steps = [0, 1, 0, 1, 2, 0, 2, 1];
        let items = (0..).zip(steps).map(|(seed, step)| (seed, Item { seed, step, ..Item::default() }));
        let (mut progress, mut waiting) =
            (Progress { items: items.collect(), ..Progress::default() }, Vec::from_iter(0..9));
        let taken = [0, 1, 1, 1, 1, 1, 1, 1, 1, 0].map(|job| progress.take_next(job, &mut waiting));
        assert_eq!(
            taken,
            [0, 1, 3, 4, 6, 7, 8, 5, 2].map(Some).into_iter().chain([None]).collect::<Vec<_>>()[..]
        );
    }

    #[test]
    fn shards_keep_their_numbers_of_seeds_and_split_few_steps() {
        let item =
            |seed: u64| Item { seed, step: seed as usize % 7, is_of_the_sweep: seed < 50, ..Item::default() };
        let items = Vec::from_iter((1..90).map(item));
        for (of, seeds) in [(2, None), (3, None), (4, Some(30)), (5, Some(70))] {
            let dealt = seeds_for_sharding(&items, Shard { number: 1, of, seeds });
            let wanted = BTreeSet::from_iter(1..seeds.unwrap_or(90));
            assert_eq!(BTreeSet::from_iter(dealt.keys().copied()), wanted);
            assert_eq!(BTreeSet::from_iter(dealt.values().copied()), wanted);
            let sweep = dealt.iter().filter(|(seed, _)| item(**seed).is_of_the_sweep);
            let parts = BTreeSet::from_iter(sweep.map(|(seed, other)| (item(*seed).step, other % of)));
            assert!((parts.len() as u64) < 7 + of, "{of}: {parts:?}");
        }
    }

    #[test]
    fn changed_steps_come_first_and_then_what_has_never_passed() {
        let (before, now, mut earlier) = (items([1, 2, 3]), items([1, 2, 4]), Swept::default());
        assert_eq!(Wishes::default().stages(&before, 1), [vec![], (1..8).collect(), vec![8, 9, 10, 11]]);
        [1, 2, 3].into_iter().for_each(|trace| earlier.add_trace(trace));
        before[..4].iter().for_each(|it| earlier.set_passed(it.fingerprint, true));
        let wishes = Wishes { earlier: Some(earlier), ..Wishes::default() };
        assert_eq!(wishes.stages(&now, 1), [vec![3, 6, 7], vec![5], vec![8, 9, 10, 11, 1, 2, 4]]);
        let to_the_end = Wishes { ends_with_the_sweep: true, ..wishes.clone() };
        assert_eq!(to_the_end.stages(&now, 1), [vec![3, 6, 7], vec![5, 1, 2, 4], vec![]]);
        let with_a_state = Wishes { next_seed: 10, ..wishes };
        assert_eq!(with_a_state.stages(&now, 1), [vec![3, 6, 7], vec![5], vec![8, 10, 11]]);
    }

    #[test]
    fn trials_without_a_verdict_wait_for_those_that_have_never_run() {
        let (all, mut earlier) = (items([1, 2, 3]), Swept::default());
        [1, 2, 3].into_iter().for_each(|trace| earlier.add_trace(trace));
        all[..2].iter().for_each(|it| earlier.set_without_a_verdict(it.fingerprint));
        let wishes = Wishes { earlier: Some(earlier), ..Wishes::default() };
        assert_eq!(wishes.stages(&all, 1)[1], [3, 4, 5, 6, 7, 1, 2]);
    }
}
